package runner

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"

	"filippo.io/age"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/mcpm/runner/seat"
)

// While a seat has no gateway, its files are one tar archive, encrypted with age. The runner only stores the public key.

func archiveOf(d seat.Dir) string   { return filepath.Join(string(d), "files.age") }
func recipientOf(d seat.Dir) string { return filepath.Join(string(d), "recipient") }
func scratchOf(d seat.Dir) string   { return filepath.Join(string(d), "scratch") }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func remove(dir string) error {
	return os.RemoveAll(dir) //nolint:forbidigo // The files are in the archive, or their member has deleted them.
}

// stored returns the seats that have files here.
func (r *Runner) stored() (ids []string) {
	entries, _ := os.ReadDir(r.seatsDir()) // The start of a gateway reports what is wrong.
	for _, e := range entries {
		ids = append(ids, e.Name())
	}

	return ids
}

func (r *Runner) erase(id string) {
	if err := remove(string(r.dirOf(id))); err != nil {
		r.Report.Warnf("cannot delete the files of the seat %s: %v", id, err)
	}
}

func (r *Runner) encrypt(id string) {
	if err := encrypt(r.dirOf(id), r.packLimit()); err != nil {
		r.Report.Warnf("the files of the seat %s are not encrypted: %v", id, err)
	}
}

// packLimit leaves room for what servers save before they are stopped. Sparse files could otherwise fill the disk.
func (r *Runner) packLimit() int64 { return 4 * r.settings.Load().Limits.Files }

func encrypt(d seat.Dir, limit int64) error {
	unlock, err := d.Lock()
	if err != nil {
		return err
	}
	defer unlock()

	if err := remove(scratchOf(d)); err != nil {
		return err
	}

	if !exists(d.Open()) {
		return nil
	}

	err = atomicfile.Write(archiveOf(d), 0o600, func(w io.Writer) error { return writeEncrypted(w, d, limit) })
	if err != nil {
		return err
	}

	// A directory that is partly deleted must never count as the open one.
	if err := atomicfile.Move(d.Open(), scratchOf(d)); err != nil {
		return err
	}

	return remove(scratchOf(d))
}

func writeEncrypted(to io.Writer, d seat.Dir, limit int64) error {
	key, err := atomicfile.Read(recipientOf(d))
	if err != nil {
		return err
	}

	recipient, err := age.ParseX25519Recipient(string(key))
	if err != nil {
		return err
	}

	w, err := age.Encrypt(to, recipient)
	if err != nil {
		return err
	}

	if err := pack(w, d.Open(), limit); err != nil {
		return err
	}

	return w.Close()
}

// decrypt opens the files of a seat. Files that are still open are newer than the archive.
func decrypt(d seat.Dir, key string) error {
	identity, err := age.ParseX25519Identity(key)
	if err != nil {
		return err
	}

	unlock, err := d.Lock()
	if err != nil {
		return err
	}
	defer unlock()

	if !exists(archiveOf(d)) {
		return store.WriteFile(recipientOf(d), []byte(identity.Recipient().String()), 0o600)
	}

	if exists(d.Open()) {
		return nil
	}

	if err := remove(scratchOf(d)); err != nil {
		return err
	}

	if err := readArchive(d, identity, func(from io.Reader) error { return unpack(from, scratchOf(d)) }); err != nil {
		return err
	}

	return atomicfile.Move(scratchOf(d), d.Open())
}

func readArchive(d seat.Dir, identity age.Identity, read func(io.Reader) error) error {
	file, err := os.Open(archiveOf(d))
	if err != nil {
		return err
	}
	defer file.Close()

	plain, err := age.Decrypt(file, identity)
	if err != nil {
		return err
	}

	return read(plain)
}

// export answers with the files of a seat as a tar archive. It first ends the gateway, so that they are consistent.
func (r *Runner) export(w io.Writer, s hosted.Seat) error {
	if p := r.running()[s.ID]; p != nil {
		p.stop()
		<-p.done
	}

	identity, err := age.ParseX25519Identity(s.FilesKey)
	if err != nil {
		return err
	}

	d := r.dirOf(s.ID)

	switch {
	case exists(d.Open()):
		err = pack(w, d.Open(), math.MaxInt64)
	case exists(archiveOf(d)):
		err = readArchive(d, identity, func(from io.Reader) error {
			_, err := io.Copy(w, from)
			return err
		})
	default:
		return core.Errorf(core.NotFound, "this runner has no files of the seat")
	}

	if err != nil {
		r.Report.Warnf("cannot export the files of the seat %s: %v", s.ID, err)
		panic(http.ErrAbortHandler) // The member must not take a part of the files for all of them.
	}

	return nil
}
