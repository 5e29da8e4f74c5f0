package catalog

import (
	"archive/zip"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/archive"
)

// starter is the starter catalog with a file for each server, and a list of their search terms. Reading the whole catalog would
// take longer than a search may.
//
//go:generate go run ../../../tools/starter starter.zip
//go:embed starter.zip
var starter string

// The terms are not in the index, because decoding them as JSON would take most of the time of a search. Their file has a line
// for each server and field.
const (
	indexFile = "index.json"
	termsFile = "terms.txt"
)

var openStarter = sync.OnceValues(func() (*archive.Zip, error) {
	return archive.OpenZip(strings.NewReader(starter), int64(len(starter)), archive.Limits{})
})

// starterFile is the file of a server.
type starterFile struct {
	Manifest, ServerJSON json.RawMessage
	PublishedAt          time.Time
}

func fileOf(name core.Name) string { return string(name) + ".json" }

func readStarter(file string, into any) error {
	files, err := openStarter()
	if err != nil {
		return fmt.Errorf("starter catalog: %w", err)
	}

	data, err := fs.ReadFile(files, file) //nolint:gocritic // WriteStarter wrote the file.
	if err != nil {
		return err
	}

	return json.Unmarshal(data, into)
}

// starterIndex returns the search terms of the starter catalog. Callers must not change them.
var starterIndex = sync.OnceValues(func() (all []*listing, err error) {
	if err := readStarter(indexFile, &all); err != nil {
		return nil, err
	}

	files, _ := openStarter() // It was just read.

	terms, err := fs.ReadFile(files, termsFile)
	if err != nil {
		return nil, err
	}

	rest := string(terms)

	for _, l := range all {
		l.Terms = map[string]string{}
		for _, field := range fields {
			l.Terms[field], rest, _ = strings.Cut(rest, "\n")
		}
	}

	return all, nil
})

// Tested returns the version of a server that the starter catalog has, or nil.
func Tested(name core.Name) (*Release, error) {
	var file starterFile

	if err := readStarter(fileOf(name), &file); errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrInvalid) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	m, _, err := manifest.Parse(file.Manifest)
	if err != nil {
		return nil, err
	}

	r := &Release{Registry: store.Starter, Entry: catalogs.Entry{
		Server: &core.Server{Name: name, Origin: catalogs.OriginStarter},
		Version: &core.Version{
			Name:        name,
			Version:     m.Version,
			State:       core.Published,
			Mirrored:    true,
			ServerJSON:  file.ServerJSON,
			PublishedAt: file.PublishedAt,
		},
	}}
	r.UseManifest(m, core.FormatServer, false)

	return r, nil
}

// scanFile returns the name of a scan's file. Scans have their own files because servers are read more often.
func scanFile(digest string) string { return "scans/" + strings.ReplaceAll(digest, ":", "-") + ".json" }

// Scan returns the scan that comes with the starter catalog for the manifest with a digest, or nil.
func Scan(digest string) *wire.Security {
	var r findings.Report
	if readStarter(scanFile(digest), &r) != nil {
		return nil
	}

	out := wire.NewSecurity(r.Scored(findings.Origin{}))
	out.State = core.Published
	out.Full = true

	return out
}

// WriteStarter writes the archive that mcpm contains.
func WriteStarter(to io.Writer, entries []catalogs.Entry) error {
	archive := zip.NewWriter(to)
	add := func(name string, v any) error {
		w, err := archive.Create(name)
		if err != nil {
			return err
		}

		return json.NewEncoder(w).Encode(v)
	}

	scans, err := catalogs.StarterScans(entries)
	if err != nil {
		return err
	}

	var index []*listing

	for _, e := range entries {
		l := listingOf(&e)
		index = append(index, l)

		if err := add(fileOf(e.Version.Name), starterFile{e.Version.Manifest, e.Version.ServerJSON, e.Version.PublishedAt}); err != nil {
			return err
		}

		if s := scans[e.Version.Name]; s != nil {
			l.Server.Verdict = s.Verdict()

			if err := add(scanFile(s.Digest), s.Report); err != nil {
				return err
			}
		}
	}

	slices.SortFunc(index, func(a, b *listing) int { return strings.Compare(a.Server.Name, b.Server.Name) })

	if err := add(indexFile, index); err != nil {
		return err
	}

	terms, err := archive.CreateHeader(&zip.FileHeader{Name: termsFile, Method: zip.Store})
	if err != nil {
		return err
	}

	for _, l := range index {
		for _, field := range fields {
			if _, err := fmt.Fprintln(terms, l.Terms[field]); err != nil {
				return err
			}
		}
	}

	return archive.Close()
}
