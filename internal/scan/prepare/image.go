package prepare

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/packages"
	"github.com/mcphub/mcphub/internal/packages/images"
	"github.com/mcphub/mcphub/internal/scan"
)

// Limits of an image, unpacked.
const (
	maxLayers     = 128
	maxImageBytes = 4 << 30
	maxImageFiles = 500_000
)

// systemDirs are where an operating system keeps its files. Everything else in an image counts as the server's own.
var systemDirs = []string{"bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "libx32", "media", "mnt", "opt", "proc", "root", "run", "sbin", "sys", "tmp", "usr", "var"}

// addImage adds each layer as a part, so that files count which a later layer deletes.
func (p *Preparer) addImage(ctx context.Context, t *scan.Target, ref images.Reference, locked *install.Locked) error {
	layers, err := p.layers(ctx, ref, locked)
	if err != nil {
		return fmt.Errorf("the image %s could not be downloaded: %w", ref.Repository, err)
	}

	if len(layers) > maxLayers {
		return fmt.Errorf("the image %s has %d layers; the limit is %d", ref.Repository, len(layers), maxLayers)
	}

	left, system := &room{bytes: maxImageBytes, files: maxImageFiles}, []byte(nil)

	for i, layer := range layers {
		part := scan.Part{Kind: scan.Image, Name: fmt.Sprintf("%s layer %d", ref.Repository, i+1)}
		if part.Dir, err = p.newDir("layer"); err != nil {
			return err
		}

		if system, err = unpackLayer(ctx, layer, part.Dir, left, system); err != nil {
			return fmt.Errorf("%s could not be unpacked: %w", part.Name, err)
		}

		entries, err := os.ReadDir(part.Dir)
		if err != nil {
			return err
		}

		for _, e := range entries {
			if !slices.Contains(systemDirs, e.Name()) {
				part.Own = append(part.Own, e.Name())
			}
		}

		p.addUnlocked(t, part)
	}

	return nil
}

// Images returns the references of a manifest's images, which are their keys in Preparer.Layers.
func Images(m *manifest.Manifest) (all []string) {
	for _, spec := range m.Servers {
		if ref, ok, err := packages.ImageIn(m, spec); ok && err == nil && !slices.Contains(all, spelled(ref)) {
			all = append(all, spelled(ref))
		}
	}

	return all
}

func spelled(ref images.Reference) string {
	if ref.Digest != "" {
		return ref.At(ref.Digest)
	}

	return ref.Repository + ":" + cmp.Or(ref.Tag, "latest")
}

func (p *Preparer) layers(ctx context.Context, ref images.Reference, locked *install.Locked) ([]v1.Layer, error) {
	if files, ok := p.Layers[spelled(ref)]; ok {
		layers := make([]v1.Layer, len(files))

		for i, file := range files {
			var err error
			if layers[i], err = tarball.LayerFromFile(file); err != nil {
				return nil, err
			}
		}

		return layers, nil
	}

	if p.Packages.Offline {
		return nil, errors.New("--offline is set")
	}

	access, err := p.Packages.ImageAccess()
	if err != nil {
		return nil, err
	}

	digest := packages.LockedImage(locked, ref)
	if digest == "" {
		if digest, err = images.Resolve(ctx, ref, access, access); err != nil {
			return nil, err
		}
	}

	img, err := images.Open(ctx, ref, digest, access, access)
	if err != nil {
		return nil, err
	}

	return img.Layers()
}

// room is what is left of the limits of an image.
type room struct{ bytes, files int64 }

// unpackLayer writes the regular files of a layer. It makes no links, so nothing can lead out of dir. system is the
// os-release of the layers below, which a layer with a package database needs, too. The result is the one for those above.
func unpackLayer(ctx context.Context, layer v1.Layer, dir string, left *room, system []byte) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()

	body, err := layer.Uncompressed()
	if err != nil {
		return nil, err
	}
	defer body.Close()

	for r := tar.NewReader(body); ctx.Err() == nil; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			if _, err := io.CopyN(io.Discard, body, 1<<20); !errors.Is(err, io.EOF) { // its digest is compared at the end
				return nil, cmp.Or(err, errors.New("it has data after its end"))
			}

			return describeSystem(root, system)
		}

		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return nil, err
		}

		if left.bytes, left.files = left.bytes-h.Size, left.files-1; h.Size > maxImageBytes || left.bytes < 0 || left.files < 0 {
			return nil, fmt.Errorf("the image has more than %d GiB or %d files", maxImageBytes>>30, maxImageFiles)
		}

		name := strings.TrimPrefix(path.Clean("/"+h.Name), "/")
		if h.Typeflag != tar.TypeReg && h.Typeflag != tar.TypeGNUSparse || strings.HasPrefix(path.Base(name), ".wh.") {
			continue
		}

		if err := writeFile(root, name, h.FileInfo().Mode(), r); err != nil {
			return nil, err
		}
	}

	return nil, ctx.Err()
}

func writeFile(root *os.Root, name string, mode os.FileMode, r io.Reader) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}

	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644|mode&0o100)
	if err != nil {
		return err
	}

	_, err = io.Copy(f, r)

	return errors.Join(err, f.Close())
}

func describeSystem(root *os.Root, below []byte) ([]byte, error) {
	for _, name := range []string{"etc/os-release", "usr/lib/os-release"} {
		if info, err := root.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() < 64<<10 {
			return root.ReadFile(name)
		}
	}

	if below == nil {
		return nil, nil
	}

	return below, writeFile(root, "etc/os-release", 0, strings.NewReader(string(below)))
}
