// Package witness is a witness of transparency logs, see c2sp.org/tlog-witness. It cosigns a checkpoint only if it extends
// the last one that it cosigned, so a log cannot get cosignatures for two different histories.
package witness

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/mcphub/mcphub/internal/format/proof"
)

const (
	maxRequest = 32 << 10
	maxProof   = 63 // maxProof is a number of hashes.
)

// Config configures a Witness.
type Config struct {
	Name string // Name appears in the cosignatures.
	Dir  string // Dir has the key and the checkpoints. No other process may use it.

	Hubs []string        // Hubs has the URLs of the hubs whose trust roots the witness follows.
	Logs []proof.NoteKey // Logs has the keys of other logs.

	HTTP *http.Client
	Log  *slog.Logger
	Now  func() time.Time
}

// Witness is an http.Handler.
type Witness struct {
	Config
	http.Handler

	key      ed25519.PrivateKey
	hubs     []*followed
	accepted *proof.Restore // accepted may be nil.
	mu       sync.Mutex     // mu is held from reading the last checkpoint until the next one is stored.
}

// New returns a witness. It creates its key at the first start.
func New(c Config) (*Witness, error) {
	w := &Witness{Config: c}
	if err := w.open(); err != nil {
		return nil, err
	}

	mux := http.NewServeMux()
	mux.HandleFunc("POST /add-checkpoint", w.addCheckpoint)
	mux.HandleFunc("GET /{log}/checkpoint", w.lastCheckpoint)
	mux.HandleFunc("GET /{$}", func(out http.ResponseWriter, _ *http.Request) { fmt.Fprintln(out, w.Key()) })
	w.Handler = mux

	return w, nil
}

// Serve answers requests until the context ends.
func (w *Witness) Serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{Handler: w, ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 16 << 10}

	defer context.AfterFunc(ctx, func() { server.Close() })()

	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return nil
}

// Key returns the key with which others verify its cosignatures.
func (w *Witness) Key() proof.NoteKey {
	return proof.WitnessKey(w.Name, w.key.Public().(ed25519.PublicKey))
}

// request is the body of add-checkpoint.
type request struct {
	old        int64
	proof      []tlog.Hash
	checkpoint *proof.Checkpoint
}

func parseRequest(body string) (r request, err error) {
	head, note, _ := strings.Cut(body, "\n\n")
	lines := strings.Split(head, "\n")

	size, _ := strings.CutPrefix(lines[0], "old ")
	if r.old, err = strconv.ParseInt(size, 10, 64); err != nil || r.old < 0 || lines[0] != fmt.Sprint("old ", r.old) {
		return r, errors.New(`the first line must be "old SIZE"`)
	}

	if len(lines) > 1+maxProof {
		return r, fmt.Errorf("the proof has more than %d hashes", maxProof)
	}

	for _, line := range lines[1:] {
		h, err := tlog.ParseHash(line)
		if err != nil {
			return r, errors.New("the proof has an invalid hash")
		}

		r.proof = append(r.proof, h)
	}

	if r.checkpoint, err = proof.ParseCheckpoint(note); err == nil && r.old > r.checkpoint.Tree.N {
		err = errors.New("the old size is larger than the checkpoint")
	}

	return r, err
}

func (w *Witness) addCheckpoint(out http.ResponseWriter, in *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(out, in.Body, maxRequest))
	if err != nil {
		http.Error(out, "the request is too large or incomplete", http.StatusBadRequest)
		return
	}

	r, err := parseRequest(string(body))
	if err != nil {
		http.Error(out, err.Error(), http.StatusBadRequest)
		return
	}

	if status := w.authenticate(in.Context(), r.checkpoint); status != http.StatusOK {
		http.Error(out, "the log is unknown, or the checkpoint has no valid signature of it", status)
		return
	}

	status, text := w.cosign(in.Context(), r)

	out.Header().Set("Content-Type", "text/plain; charset=utf-8")

	if status == http.StatusConflict {
		out.Header().Set("Content-Type", "text/x.tlog.size")
	}

	out.WriteHeader(status)
	_, _ = io.WriteString(out, text) // The log asks again.
}

// cosign returns the status and the body of the answer.
func (w *Witness) cosign(ctx context.Context, r request) (int, string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	c := r.checkpoint

	failed := func(err error) (int, string) {
		w.Log.ErrorContext(ctx, "could not use the files of the witness", "error", err)
		return http.StatusServiceUnavailable, "the witness cannot use its files\n"
	}

	last, err := w.continued(c.Origin)
	if err != nil {
		return failed(err)
	}

	if r.old != last.Tree.N {
		return http.StatusConflict, fmt.Sprintf("%d\n", last.Tree.N)
	}

	if len(r.proof) > 0 && (r.old == 0 || r.old == c.Tree.N) {
		return http.StatusUnprocessableEntity, "the proof must be empty\n"
	}

	if err := c.Extends(last, r.proof); err != nil {
		file := w.file(c.Origin) + ".refused"
		w.Log.ErrorContext(ctx, "refused a checkpoint", "log", c.Origin, "reason", err, "file", file, "saving", w.save(file, []byte(c.String())))

		return http.StatusUnprocessableEntity, err.Error() + "\n"
	}

	line := c.Cosign(w.Name, w.key, w.Now())

	// The checkpoint is stored first, so that the witness cosigns no other history after a crash. One from after a restore replaces
	// the lost one, even if it adds nothing.
	if c.Tree.N > last.Tree.N || w.endsRestore(last, c) {
		if err := w.save(w.file(c.Origin), []byte(c.String()+line)); err != nil {
			return failed(err)
		}
	}

	return http.StatusOK, line
}

// lastCheckpoint lets monitors compare what the witness has seen. The path has the SHA-256 of the origin.
func (w *Witness) lastCheckpoint(out http.ResponseWriter, in *http.Request) {
	name := in.PathValue("log")
	if len(name) != 64 || strings.Trim(name, "0123456789abcdef") != "" {
		http.NotFound(out, in)
		return
	}

	text, err := os.ReadFile(w.path(name))
	if c, bad := proof.ParseCheckpoint(string(text)); err != nil || bad != nil || c.Restricted() {
		http.NotFound(out, in)
		return
	}

	out.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = out.Write(text) // The client has disconnected.
}
