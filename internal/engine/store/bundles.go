package store

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/lib/archive"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
)

// HasBundle reports whether a bundle is in the store.
func (h Home) HasBundle(a Artifact) bool {
	dir, err := h.bundlePath(a.Integrity)
	return err == nil && isDir(dir) && isFile(dir+".tgz")
}

// listingSuffix ends the name of the file that lists the packages in a bundle.
const listingSuffix = ".packages.json"

// BundleListing returns the place for a list of the packages in a bundle, which is removed with the bundle.
func (h Home) BundleListing(a Artifact) (string, error) {
	dir, err := h.bundlePath(a.Integrity)
	if err != nil {
		return "", err
	}

	return dir + listingSuffix, nil
}

// Download opens a download at an offset. If the server cannot start there, it fails with Unavailable and is called
// again with 0.
type Download func(from int64) (io.ReadCloser, error)

// SaveBundle reads a bundle, verifies its integrity and unpacks it into the store. Interrupted downloads are kept and
// continue the next time; files that fail the check are not. It is safe for concurrent processes.
func (h Home) SaveBundle(a Artifact, open Download) (err error) {
	defer func() { err = diskError(err) }()

	dir, err := h.bundlePath(a.Integrity)
	if err != nil {
		return err
	}

	unlock, err := h.Lock("store-" + filepath.Base(dir)[:16])
	if err != nil {
		return err
	}
	defer unlock()

	if h.HasBundle(a) {
		return nil
	}

	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}

	// The lock allows only one writer.
	tmp, err := os.OpenFile(filepath.Join(filepath.Dir(dir), partPrefix+filepath.Base(dir)), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer tmp.Close()

	if err := resumeDownload(tmp, a.Integrity, bundle.DefaultLimits.Packed, open); err != nil {
		return err
	}

	if err := tmp.Sync(); err != nil {
		return err
	}

	if err := h.removeBundleDir(dir); err != nil { // A directory without its archive is not trusted.
		return err
	}

	if _, err := bundle.Unpack(tmp, dir, bundle.DefaultLimits); err != nil {
		return errors.Join(err, atomicfile.Discard(tmp))
	}

	return atomicfile.Replace(tmp, dir+".tgz") // The archive marks the directory as complete.
}

// partPrefix is the prefix of incomplete downloads.
const partPrefix = ".part-"

// resumeDownload completes a download and seeks to its beginning. If the kept part of an earlier try does not match, it
// downloads everything again, once.
func resumeDownload(tmp *os.File, integrity string, limit int64, open Download) error {
	from, err := tmp.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}

	err = download(tmp, from, integrity, limit, open)
	if from > 0 && err != nil && !errors.Is(err, errInterrupted) { // The kept part is useless, or the hub does not support offsets.
		err = download(tmp, 0, integrity, limit, open)
	}

	if k := core.KindOf(err); k == core.Integrity || k == core.TooLarge {
		return errors.Join(err, atomicfile.Discard(tmp))
	}

	return err
}

// errInterrupted is the cause of a download that can be continued.
var errInterrupted = errors.New("install: the download was interrupted")

func download(tmp *os.File, from int64, integrity string, limit int64, open Download) error {
	r, err := open(from)
	if err != nil {
		return err
	}
	defer r.Close()

	if err := tmp.Truncate(from); err != nil {
		return err
	}

	if _, err := tmp.Seek(from, io.SeekStart); err != nil {
		return err
	}

	n, err := io.Copy(tmp, io.LimitReader(r, limit+1-from))
	if errors.As(err, new(*fs.PathError)) {
		return diskError(err)
	}

	if err != nil {
		return core.Errorf(core.Unavailable, "the download stopped after %d bytes", from+n).
			WithHint("try again; the download continues from there").WithCause(errors.Join(errInterrupted, err))
	}

	if from+n > limit {
		return core.Errorf(core.TooLarge, "it has more than %d bytes", limit)
	}

	return checkIntegrity(tmp, integrity)
}

func checkIntegrity(tmp *os.File, integrity string) error {
	if _, err := tmp.Seek(0, io.SeekStart); err != nil {
		return err
	}

	if err := digest.CheckSRI(integrity, tmp); err != nil {
		return err
	}

	_, err := tmp.Seek(0, io.SeekStart)

	return err
}

// OpenBundle compares every file of a bundle with the locked archive and returns its directory. It fails with NotFound
// if the bundle is not in the store, and with Integrity and the file name if a file was changed or removed. It also
// returns files that were added.
func (h Home) OpenBundle(a Artifact) (dir string, added []string, err error) {
	dir, err = h.bundlePath(a.Integrity)
	if err != nil {
		return "", nil, err
	}

	if !h.HasBundle(a) {
		return "", nil, core.Errorf(core.NotFound, "its bundle is not on this machine").WithHint("mcpm install")
	}

	f, err := os.Open(dir + ".tgz")
	if err != nil {
		return "", nil, diskError(err)
	}
	defer f.Close()

	if err := digest.CheckSRI(a.Integrity, f); err != nil {
		return "", nil, tamperedError(dir, filepath.Base(dir)+".tgz", err.Error())
	}

	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return "", nil, diskError(err)
	}

	known, err := compareTree(f, dir)
	if err != nil {
		return "", nil, err
	}

	err = filepath.WalkDir(dir, func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		if d.IsDir() {
			return nil
		}

		if rel, _ := filepath.Rel(dir, p); !known[rel] {
			added = append(added, rel)
		}

		return nil
	})

	return dir, added, diskError(err)
}

// BundleFile returns a verified file of a bundle, or nil if the store has no such file.
func (h Home) BundleFile(a Artifact, name string, limit int64) ([]byte, error) {
	dir, err := h.bundlePath(a.Integrity)
	if err != nil {
		return nil, err
	}

	if !isFile(filepath.Join(dir, name)) {
		return nil, nil
	}

	_, added, err := h.OpenBundle(a)
	if err != nil {
		return nil, err
	}

	if slices.Contains(added, name) {
		return nil, nil
	}

	return ReadFile(filepath.Join(dir, name), limit)
}

// compareTree compares the archive with the unpacked files.
func compareTree(tgz io.Reader, dir string) (map[string]bool, error) {
	files, err := archive.NewTarGzip(bufio.NewReaderSize(tgz, 256<<10), archive.Limits{}) // The limits were checked when it was unpacked.
	if err != nil {
		return nil, tamperedError(dir, "the archive", err.Error())
	}

	known := map[string]bool{}

	for e, err := range files.All() {
		if err != nil {
			return nil, tamperedError(dir, "the archive", err.Error())
		}

		if e.Type != archive.File {
			continue
		}

		rel := filepath.Clean(filepath.FromSlash(e.Name))
		if !filepath.IsLocal(rel) {
			return nil, tamperedError(dir, rel, "it links to a file outside the bundle")
		}

		known[rel] = true

		f, err := os.Open(filepath.Join(dir, rel))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, tamperedError(dir, rel, "the file is missing")
		}

		if err != nil {
			return nil, diskError(err)
		}

		same, err := sameBytes(files, f)
		f.Close()

		if err != nil {
			return nil, diskError(err)
		}

		if !same {
			return nil, tamperedError(dir, rel, "the file was changed")
		}
	}

	return known, nil
}

func sameBytes(a, b io.Reader) (bool, error) {
	x := make([]byte, 64<<10)
	y := make([]byte, 64<<10)
	for {
		n, errA := io.ReadFull(a, x)

		m, errB := io.ReadFull(b, y)
		if n != m || !bytes.Equal(x[:n], y[:m]) {
			return false, nil
		}

		if isEOF(errA) && isEOF(errB) {
			return true, nil
		}

		if errA != nil && !isEOF(errA) {
			return false, errA
		}

		if errB != nil && !isEOF(errB) {
			return false, errB
		}
	}
}

func isEOF(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

func tamperedError(dir, file, why string) error {
	return core.Errorf(core.Integrity, "it does not match the lockfile").WithIssues([]core.Issue{
		{Message: "file      " + file}, {Message: "problem   " + strings.TrimSpace(why)}, {Message: "path      " + dir},
	}).WithHint("mcpm cache verify --repair")
}

func isDir(p string) bool {
	info, err := os.Stat(p)
	return err == nil && info.IsDir()
}

func isFile(p string) bool {
	info, err := os.Stat(p)
	return err == nil && info.Mode().IsRegular()
}
