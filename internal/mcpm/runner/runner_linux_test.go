package runner

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/mcpm/runner/seat"
)

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func newKey(t *testing.T) string {
	identity, err := age.GenerateX25519Identity()
	must(t, err)

	return identity.String()
}

func TestFilesOutlastTheirEncryption(t *testing.T) {
	t.Parallel()

	dir, key, outside := seat.Dir(t.TempDir()), newKey(t), t.TempDir()
	note := filepath.Join(dir.Saved(), "not UTF-8 \xff")
	written := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

	must(t, decrypt(dir, key))
	must(t, os.MkdirAll(dir.Saved(), 0o700))
	must(t, os.WriteFile(note, []byte("a diary"), 0o500))
	must(t, os.Chtimes(note, written, written))
	must(t, os.Symlink(outside, filepath.Join(dir.Saved(), "link")))
	must(t, syscall.Mkfifo(filepath.Join(dir.Saved(), "pipe"), 0o600))

	if encrypt(dir, 1) == nil || !exists(note) {
		t.Fatal("files above the limit must stay as they are")
	}

	must(t, encrypt(dir, 1<<20))

	if decrypt(dir, newKey(t)) == nil || exists(dir.Open()) {
		t.Fatal("the files are open without their key")
	}

	must(t, decrypt(dir, key))

	info, err := os.Stat(note)
	must(t, err)

	target, err := os.Readlink(filepath.Join(dir.Saved(), "link"))
	must(t, err)

	if info.Size() != 7 || info.Mode() != 0o500 || !info.ModTime().Equal(written) || target != outside {
		t.Errorf("%d bytes, %v, %v, link to %s", info.Size(), info.Mode(), info.ModTime(), target)
	}
}

func TestNotesOutlastACrashAndNameTheirSeat(t *testing.T) {
	t.Parallel()

	before := &spool{dir: t.TempDir()}
	must(t, before.addAll(hosted.Seat{Member: "ann"}, strings.NewReader(`{"member": "bob", "call": {"tool": "query"}}`)))
	must(t, before.add([]byte(`{"cut off`)))

	after := &spool{dir: before.dir}

	batch, notes, err := after.oldest()
	must(t, err)

	if len(notes) != 1 || notes[0].Member != "ann" || notes[0].Call.Tool != "query" {
		t.Errorf("notes: %+v", notes)
	}

	must(t, after.remove(batch))

	if batch, _, _ := after.oldest(); batch != "" {
		t.Error("the batch is sent again")
	}
}

func TestOnlyTheHubGetsAnAnswer(t *testing.T) {
	t.Parallel()

	r := &Runner{Hub: hosted.Peer{Credential: "key"}, secret: "secret"}

	for _, credential := range []string{"", "Bearer ", "Bearer key"} {
		w := httptest.NewRecorder()
		req := httptest.NewRequest(http.MethodPost, hosted.FilesPath, nil)
		req.Header.Set("Authorization", credential)
		r.ServeHTTP(w, req)

		if w.Code != http.StatusMisdirectedRequest {
			t.Errorf("%q: status %d", credential, w.Code)
		}
	}
}

func TestReadyOnceAHubHasAnswered(t *testing.T) {
	t.Parallel()

	for want, settings := range map[int]*hosted.Settings{http.StatusServiceUnavailable: nil, http.StatusOK: {}} {
		r := &Runner{}
		r.settings.Store(settings)

		w := httptest.NewRecorder()
		r.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))

		if w.Code != want {
			t.Errorf("status %d, want %d", w.Code, want)
		}
	}
}
