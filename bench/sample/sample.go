// Package sample makes releases for benchmarks to publish.
package sample

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"errors"
	"fmt"
	"mime/multipart"
)

// Release is a version with a bundle of 30 kB.
type Release struct {
	Manifest, Bundle []byte
	Form             []byte // Form is the body of the request that publishes it.
	FormType         string
}

// New returns a release whose bundle differs from all others.
func New(name, version, description string) (Release, error) {
	manifest := fmt.Appendf(nil, `{"name": %q, "version": %q, "description": %q, "license": "MIT", "servers": {"service": {"command": "bin/service"}}}`,
		name, version, description)
	program := make([]byte, 30_000)
	rand.Read(program)

	// Errors of these writers stay until Close, and buffers have none.
	var bundle, form bytes.Buffer

	zip := gzip.NewWriter(&bundle)

	files := tar.NewWriter(zip)
	for name, data := range map[string][]byte{"mcp.json": manifest, "bin/service": program} {
		_ = files.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(data))})
		_, _ = files.Write(data)
	}

	err := errors.Join(files.Close(), zip.Close())
	parts := multipart.NewWriter(&form)
	err = errors.Join(err, parts.WriteField("manifest", string(manifest)), parts.WriteField("bundle", bundle.String()), parts.Close())

	return Release{manifest, bundle.Bytes(), form.Bytes(), parts.FormDataContentType()}, err
}
