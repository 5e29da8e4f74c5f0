package prepare

import (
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
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/images"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/archive"
)

// Limits of an image, unpacked.
const (
	maxLayers     = 128
	maxImageBytes = 4 << 30
	maxImageFiles = 500_000
	maxConfig     = 8 << 20   // maxConfig is in bytes.
	maxNames      = 128 << 20 // maxNames limits the bytes of all paths, which are kept in memory.
)

// systemDirs are where an operating system keeps its files. Everything else in an image counts as the server's own.
var systemDirs = []string{
	"bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "libx32", "media", "mnt", "opt", "proc", "root", "run", "sbin", "sys", "tmp", "usr", "var",
}

// addImage adds each layer as a separate part, so that files which a later layer deletes are still scanned.
func (p *Preparer) addImage(ctx context.Context, t *findings.Target, ref images.Reference, s *Subject) error {
	config, layers, err := p.layers(ctx, ref, s.Locked)
	if err != nil {
		return fmt.Errorf("the image %s could not be downloaded: %w", ref.Repository, err)
	}

	return p.unpackImage(ctx, ref, s, config, layers, func(part findings.Part) { p.addUnlocked(t, part) })
}

// unpackImage keeps an image in a subject, and calls add for each layer.
func (p *Preparer) unpackImage(
	ctx context.Context, ref images.Reference, s *Subject, config *v1.ConfigFile, layers []v1.Layer, add func(findings.Part),
) (err error) {
	if len(layers) > maxLayers {
		return fmt.Errorf("the image %s has %d layers; the limit is %d", ref.Repository, len(layers), maxLayers)
	}

	files := archive.NewTar(nil, imageLimits) // Each layer continues it, so that the limits apply to the whole image.
	system := []byte(nil)
	img := &Image{Config: config.Config, layers: make([]layer, len(layers))}

	for i, packed := range layers {
		part := findings.Part{Kind: findings.Image, Name: fmt.Sprintf("%s layer %d", ref.Repository, i+1)}
		if part.Dir, err = p.newDir("layer"); err != nil {
			return err
		}

		img.layers[i].dir = part.Dir
		if system, err = img.layers[i].unpack(ctx, packed, files, system); err != nil {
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

		add(part)
	}

	if s.images == nil {
		s.images = map[string]*Image{}
	}

	s.images[imageKey(ref)] = img

	return nil
}

// Image returns an image that was fetched completely, or nil.
func (s *Subject) Image(ref images.Reference) *Image { return s.images[imageKey(ref)] }

// Images returns the references of a manifest's images, which are their keys in Preparer.Layers.
func Images(m *manifest.Manifest) (all []string) {
	for _, spec := range m.Servers {
		if ref, ok, err := packages.ImageIn(m, spec); ok && err == nil && !slices.Contains(all, imageKey(ref)) {
			all = append(all, imageKey(ref))
		}
	}

	return all
}

func imageKey(ref images.Reference) string {
	if ref.Digest != "" {
		return ref.At(ref.Digest)
	}

	return ref.Repository + ":" + cmp.Or(ref.Tag, "latest")
}

func (p *Preparer) layers(ctx context.Context, ref images.Reference, locked *store.Locked) (*v1.ConfigFile, []v1.Layer, error) {
	if files := p.Layers[imageKey(ref)]; len(files) > 0 {
		return storedLayers(files[0], files[1:])
	}

	if p.Packages.Offline {
		return nil, nil, errOffline
	}

	access, err := p.Packages.ImageAccess()
	if err != nil {
		return nil, nil, err
	}

	digest := packages.LockedImage(locked, ref)
	ref = p.Packages.CurrentSource(cmp.Or(locked, &store.Locked{}), ref)

	if digest == "" {
		if digest, err = images.Resolve(ctx, ref, access, access); err != nil {
			return nil, nil, err
		}
	}

	img, err := images.Open(ctx, ref, digest, access, access)
	if err != nil {
		return nil, nil, err
	}

	m, err := img.Manifest()
	if err != nil {
		return nil, nil, err
	}

	if m.Config.Size < 0 || m.Config.Size > maxConfig {
		return nil, nil, fmt.Errorf("its configuration has %d bytes; the limit is %d", m.Config.Size, maxConfig)
	}

	config, err := img.ConfigFile()
	if err != nil {
		return nil, nil, err
	}

	layers, err := img.Layers()

	return config, layers, err
}

// storedLayer is a file with a layer. Only its content is read.
type storedLayer struct {
	partial.CompressedLayer
	path string
}

// Compressed implements partial.CompressedLayer.
func (l storedLayer) Compressed() (io.ReadCloser, error) { return os.Open(l.path) }

func storedLayers(configFile string, files []string) (*v1.ConfigFile, []v1.Layer, error) {
	f, err := os.Open(configFile)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()

	layers := make([]v1.Layer, len(files))

	for i, file := range files {
		if layers[i], err = partial.CompressedToLayer(storedLayer{path: file}); err != nil {
			return nil, nil, err
		}
	}

	config, err := v1.ParseConfigFile(io.LimitReader(f, maxConfig))

	return config, layers, err
}

// imageLimits apply to all layers together.
var imageLimits = archive.Limits{Entries: maxImageFiles, Total: maxImageBytes, Names: maxNames, Explain: explainImageLimit}

func explainImageLimit(v *archive.Violation) error {
	if v.Rule == archive.NamesTooLong {
		return fmt.Errorf("the paths in the image have more than %d MiB", maxNames>>20)
	}

	return fmt.Errorf("the image has more than %d GiB or %d files", maxImageBytes>>30, maxImageFiles)
}

// unpack writes the regular files of a layer. It makes no links, so nothing can lead out of its directory. system
// is the os-release of the layers below, which a layer with a package database needs, too. The result is the one for those above.
func (l *layer) unpack(ctx context.Context, packed v1.Layer, files *archive.Tar, system []byte) ([]byte, error) {
	root, err := os.OpenRoot(l.dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()

	body, err := packed.Uncompressed()
	if err != nil {
		return nil, err
	}
	defer body.Close()

	files.Continue(body)

	for e, err := range files.All() {
		if err != nil {
			return nil, err
		}

		if err := ctx.Err(); err != nil {
			return nil, err
		}

		name := inImage(e.Name)
		l.entries = append(l.entries, entry{name, e.Link, e.Type})

		hasContent := e.Type == archive.File || e.Type == archive.GNUSparse
		if !hasContent || strings.HasPrefix(path.Base(name), whiteout) {
			continue
		}

		if err := writeFile(root, name, e.Mode, files); err != nil {
			return nil, err
		}
	}

	if _, err := io.CopyN(io.Discard, body, 1<<20); !errors.Is(err, io.EOF) { // The digest is compared at the end of the stream.
		return nil, cmp.Or(err, errors.New("it has data after its end"))
	}

	return describeSystem(root, system)
}

func writeFile(root *os.Root, name string, mode os.FileMode, r io.Reader) error {
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}

	perm := os.FileMode(0o644)
	if mode&0o111 != 0 {
		perm = 0o755
	}

	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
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
