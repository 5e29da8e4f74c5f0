package hosting

import (
	"archive/tar"
	"archive/zip"
	"context"
	"errors"
	"io"
	"net/http"
	"path"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
)

// Files returns a function that writes a person's saved files as a zip archive, with a folder for each runner that has some.
func (s *Service) Files(ctx context.Context, actor core.Actor, name core.Name) (func(io.Writer) error, error) {
	_, st, err := s.ownSeat(ctx, actor, name)
	if err != nil {
		return nil, err
	}

	all, err := s.readRunners(ctx)
	if err != nil {
		return nil, err
	}

	return func(w io.Writer) error {
		out := zip.NewWriter(w)

		if _, alive := all[st.Value.Home]; !alive && st.Value.Home != "" {
			if _, err := out.Create("INCOMPLETE - a runner with your files is not running"); err != nil {
				return err
			}
		}

		for _, r := range all {
			if err := s.addFiles(ctx, out, st, r); err != nil {
				return err
			}
		}

		return out.Close()
	}, nil
}

func (s *Service) addFiles(ctx context.Context, out *zip.Writer, st *seat, r runner) error {
	files, err := s.peer(r, http.Header{hosted.SeatHeader: {s.seatHeader(st, r)}}).Open(ctx, hosted.FilesPath, nil)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}
	defer files.Close()

	entries := tar.NewReader(files) //nolint:forbidigo // The runner limits the size, and nothing is written to a disk here.

	for {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}

		if err != nil {
			return err
		}

		if err := addEntry(out, "files-"+store.ShortHash(r.ID), header, entries); err != nil {
			return err
		}
	}
}

// addEntry adds what a server has saved. Neither a link nor a backslash may lead out of the folder on the person's machine.
func addEntry(out *zip.Writer, folder string, header *tar.Header, content io.Reader) error {
	name, saved := strings.CutPrefix(path.Clean(header.Name), hosted.SavedDir+"/")
	if !saved || header.Typeflag == tar.TypeDir {
		return nil
	}

	if header.Typeflag == tar.TypeSymlink {
		name += ".link.txt"
		content = strings.NewReader(header.Linkname)
	}

	w, err := out.CreateHeader(&zip.FileHeader{Name: folder + "/" + strings.ReplaceAll(name, `\`, "%5C"), Method: zip.Deflate, Modified: header.ModTime})
	if err != nil {
		return err
	}

	_, err = io.Copy(w, content)

	return err
}
