package recalls

import (
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Remote is a hub that can be asked.
type Remote struct {
	Cache
	Client *wire.Client
	Root   func(ctx context.Context, online bool) (*proof.Root, error)
	Absent func(url string) error // Absent returns an error if another program has the address. It may be nil.
	Now    func() time.Time
	Report progress.Reporter
}

// Refresh downloads the list of recalls if it has changed. It fails with NotFound if the hub has none, and with Integrity if the
// list is forged or older than the stored one. After a failure, the stored list stays in force.
func (r *Remote) Refresh(ctx context.Context) error { return r.refresh(ctx, false) }

// refresh is Refresh. If cached is set, a shared cache may answer.
func (r *Remote) refresh(ctx context.Context, cached bool) error {
	if r.Absent != nil {
		if err := r.Absent(r.URL); err != nil {
			return err
		}
	}

	before := r.State()

	serial := before.List.Serial
	if before.Refused != "" || before.Keys == "" || !isFullyReadable(r.path(recallsFile)) {
		serial = 0
	}

	envelope, err := r.Client.Recalls(ctx, serial, cached)
	if err != nil {
		return err
	}

	if envelope == nil {
		return nil
	}

	if !json.Valid(envelope) { // A captive portal may have answered with its sign-in page.
		return core.Errorf(core.Unavailable, "%s did not send a list of recalls", r.URL)
	}

	list, keys, err := r.verifyList(ctx, envelope)
	if err == nil {
		err = r.Change(func(s *State) error { return r.accept(s, list, keys, before) })
	}

	if core.KindOf(err) != core.Integrity {
		return err
	}

	if cached { // A cache may still have the list before the stored one, which is no attack.
		return r.refresh(ctx, false)
	}

	_ = r.Change(func(s *State) error { s.Refused = err.Error(); return nil }) // The refusal is more useful to the caller than a failure to store it.

	return core.Errorf(core.Integrity, "the list of recalls from %s was refused: %v", r.URL, err).WithHint("%s", r.resetHint()).WithCause(err)
}

// isFullyReadable reports whether a database can be read to its end.
func isFullyReadable(path string) bool {
	db, err := osv.Open(path)
	if err != nil {
		return false
	}
	defer db.Close()

	return db.Each(func(*osv.Record) error { return nil }) == nil
}

// verifyList verifies the signature of a list and parses it. keys is the new value for State.Keys.
func (r *Remote) verifyList(ctx context.Context, envelope []byte) (list *osv.RecallList, keys string, err error) {
	var (
		root    *proof.Root
		payload []byte
	)

	for _, online := range []bool{false, true} {
		if root, err = r.Root(ctx, online); err == nil {
			payload, err = root.Open(envelope, osv.RecallListType)
		}

		if core.KindOf(err) != core.NotFound && !errors.Is(err, proof.ErrUnknownKey) {
			break
		}
	}

	if err != nil {
		return nil, "", err
	}

	list = &osv.RecallList{}
	if err := json.Unmarshal(payload, list); err != nil || list.Serial <= 0 {
		return nil, "", proof.Broken("its content is invalid").WithCause(err)
	}

	revoked := 0 // A stolen key could have signed any serial number, so each revocation changes keys, which resets the serial check.

	for _, k := range root.Keys {
		if k.Revoked {
			revoked++
		}
	}

	return list, fmt.Sprint(root.Origin, " ", revoked), nil
}

// accept stores a verified list. before is the state at the time of the request.
func (r *Remote) accept(s *State, list *osv.RecallList, keys string, before State) error {
	if err := list.Follows(before.List.Serial); err != nil && keys == before.Keys {
		return err
	}

	if list.Serial < s.List.Serial && keys == s.Keys { // Another process stored a newer list during the request.
		return nil
	}

	// A proxy that ignores conditional requests sends the same list again. It is not written, because that would make gateways reload.
	if list.Serial == s.List.Serial && keys == s.Keys && isFullyReadable(r.path(recallsFile)) {
		s.Refused = ""
		return nil
	}

	if err := r.holdDroppedRecalls(*s, list, keys); err != nil {
		return err
	}

	s.List = *list
	s.Keys = keys
	s.Refused = ""
	s.List.Records = nil

	return r.write(recallsFile, list.Records)
}

// Depth says which databases a command needs.
type Depth int

const (
	Extract Depth = iota + 1
	Whole
	Present // Present updates the databases already on this machine, ignoring the daily limit, since an update may lift a recall.
)

// smallFile is the size up to which a changed database is downloaded at once. Others are downloaded once a day.
const smallFile = 256 << 10

// Download gets the databases that the kept list names, unless this machine has them.
func (r *Remote) Download(ctx context.Context, depth Depth) error {
	s := r.State()

	for name, offered := range map[string]osv.File{extractFile: s.List.Extract, databaseFile: s.List.Database} {
		have := s.Copies[name]
		if offered.Digest == "" || !depth.wants(name, have.Digest != "") {
			continue
		}

		// A large file is downloaded at most once a day, unless it may lift a recall.
		recent := depth != Present && offered.Size > smallFile && r.Now().Sub(have.At).Abs() < daily
		current := have.Digest == offered.Digest || recent

		if current && canOpen(r.path(name)) {
			continue
		}

		if err := r.download(ctx, name, offered); err != nil {
			return err
		}
	}

	return nil
}

func (d Depth) wants(file string, present bool) bool {
	switch d {
	case Present:
		return present
	case Extract:
		return file == extractFile
	case Whole:
		return file == databaseFile
	}

	return false
}

func canOpen(path string) bool {
	db, err := osv.Open(path)
	return err == nil && db.Close() == nil
}

func (r *Remote) download(ctx context.Context, name string, offered osv.File) error {
	body, err := r.Client.AdvisoryDatabase(ctx, offered.Digest)
	if err != nil {
		return err
	}
	defer body.Close()

	if offered.Size > smallFile {
		defer r.Report.Progress("downloading advisories", 0).Done()
	}

	r.removeLeftovers()

	packed, err := os.CreateTemp(r.dir, atomicfile.TempPrefix+"*")
	if err != nil {
		return writeError(err)
	}
	defer atomicfile.Discard(packed)

	sum := sha256.New()
	if _, err := io.Copy(io.MultiWriter(packed, sum), io.LimitReader(body, min(offered.Size, osv.MaxFile))); err != nil {
		return core.Errorf(core.Unavailable, "cannot download the advisory database from %s: %v", r.URL, err)
	}

	if got := "sha256:" + hex.EncodeToString(sum.Sum(nil)); got != offered.Digest {
		return core.Errorf(core.Integrity, "the advisory database from %s has the digest %s, but the hub signed %s", r.URL, got, offered.Digest).
			WithHint("try again; if the problem persists, contact the operator of the hub")
	}

	if err := r.unpack(io.NewSectionReader(packed, 0, offered.Size), name); err != nil {
		return writeError(err)
	}

	return r.Change(func(s *State) error {
		if s.Copies == nil {
			s.Copies = map[string]Copy{}
		}

		s.Copies[name] = Copy{offered.Digest, r.Now()}

		if name == databaseFile {
			delete(s.Copies, extractFile)
			os.Remove(r.path(extractFile))
		}

		return nil
	})
}

func (r *Remote) unpack(packed io.Reader, name string) error {
	content, err := gzip.NewReader(packed)
	if err != nil {
		return err
	}

	return atomicfile.Write(r.path(name), 0o600, func(w io.Writer) error {
		_, err := io.Copy(w, io.LimitReader(content, osv.MaxFile))
		return err
	})
}

// removeLeftovers removes the downloads of processes that were killed.
func (r *Remote) removeLeftovers() {
	files, _ := os.ReadDir(r.dir) // If the directory is missing, the download fails and reports that.

	for _, f := range files {
		temporary := strings.HasPrefix(f.Name(), atomicfile.TempPrefix) || strings.HasPrefix(f.Name(), "new-") // Earlier builds used "new-".
		if info, err := f.Info(); err == nil && temporary && time.Since(info.ModTime()) > daily {
			os.Remove(r.path(f.Name()))
		}
	}
}

// Update refreshes the list within a time, and then downloads databases.
func (r *Remote) Update(ctx context.Context, patience time.Duration, depth Depth) error {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	if err := r.Refresh(limited); err != nil {
		return cmp.Or(ctx.Err(), err)
	}

	return r.Download(ctx, depth)
}
