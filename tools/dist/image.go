package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	layers "github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// image builds a container image of the hub for Linux, as an archive with an OCI layout. It contains nothing but the
// program, which has certificate authorities of its own.
func (r *dist) image() error {
	if !r.hub {
		return nil
	}

	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)

	var loadable layers.Manifest

	for _, t := range r.targets {
		if t.os != "linux" {
			continue
		}

		img, err := r.imageFor(t)
		if err != nil {
			return err
		}

		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: img, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: t.os, Architecture: t.arch}}})

		m, err := img.Manifest()
		if err != nil {
			return err
		}

		loadable = append(loadable, layers.Descriptor{
			Config: "blobs/sha256/" + m.Config.Digest.Hex, Layers: []string{"blobs/sha256/" + m.Layers[0].Digest.Hex},
			RepoTags: []string{"mcphub:" + r.version + "-" + t.arch},
		})
	}

	dir, err := os.MkdirTemp("", "image-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	named := mutate.AppendManifests(mutate.IndexMediaType(empty.Index, types.OCIImageIndex), mutate.IndexAddendum{
		Add: index, Descriptor: v1.Descriptor{Annotations: map[string]string{"org.opencontainers.image.ref.name": "mcphub:" + r.version}},
	})

	if _, err := layout.Write(dir, named); err != nil {
		return err
	}

	// Without containerd's image store, docker load only reads this file, which has one image for each architecture.
	list, err := json.Marshal(loadable)
	if err != nil {
		return err
	}

	files := []file{{name: "manifest.json", mode: 0o644, text: list}}

	err = filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		text, err := os.ReadFile(path)
		files = append(files, file{name: filepath.ToSlash(strings.TrimPrefix(path, dir+string(filepath.Separator))), mode: 0o644, text: text})

		return err
	})
	if err != nil {
		return err
	}

	text, err := plainTar(files, r.time, nil)
	if err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(r.out, "mcphub_"+r.version+"_image.tar"), text, 0o644)
}

// user is the number of the user that runs the hub.
const user = 65532

func (r *dist) imageFor(t target) (v1.Image, error) {
	program, err := os.ReadFile(r.built("mcphub", t))
	if err != nil {
		return nil, err
	}

	owner := func(name string) int {
		if name == "data/" {
			return user
		}

		return 0
	}

	text, err := plainTar([]file{{"usr/bin/mcphub", 0o755, program}, {"tmp/", 0o1777, nil}, {"data/", 0o700, nil}}, r.time, owner)
	if err != nil {
		return nil, err
	}

	layer, err := layers.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }, layers.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}

	img := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)

	img, err = mutate.Append(img, mutate.Addendum{Layer: layer, History: v1.History{CreatedBy: "mcphub " + r.version, Created: v1.Time{Time: r.time}}})
	if err != nil {
		return nil, err
	}

	about, err := img.ConfigFile()
	if err != nil {
		return nil, err
	}

	about = about.DeepCopy()
	about.OS, about.Architecture, about.Created = t.os, t.arch, v1.Time{Time: r.time}
	about.Config = v1.Config{
		Entrypoint: []string{"/usr/bin/mcphub"}, Cmd: []string{"serve", "--addr", "0.0.0.0:8080", "--data", "/data"},
		WorkingDir: "/data", User: fmt.Sprint(user, ":", user),
		ExposedPorts: map[string]struct{}{"8080/tcp": {}}, Volumes: map[string]struct{}{"/data": {}}, Env: []string{"PATH=/usr/bin", "HOME=/data"},
		Labels: map[string]string{
			"org.opencontainers.image.source": r.homepage, "org.opencontainers.image.version": r.version, "org.opencontainers.image.licenses": "Apache-2.0",
		},
	}

	return mutate.ConfigFile(img, about)
}
