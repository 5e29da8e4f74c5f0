package cli_test

import (
	"bytes"
	"context"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/cli"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// TestQuestionHoldsNobodyUp: while one install waits for an answer, another one can finish, and the first does not undo
// it.
func TestQuestionHoldsNobodyUp(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()

	keys, typed := io.Pipe()
	said := &screen{on: "Install?", shown: make(chan struct{})}
	code := make(chan int, 1)

	go func() {
		io := &term.IO{In: keys, Out: io.Discard, Err: said, InTTY: true, ErrTTY: true}
		code <- cli.Main(t.Context(), w.env(io), []string{"install", "@acme/postgres", "--no-hosts"})
	}()

	<-said.shown

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	var errs bytes.Buffer

	other := cli.Main(ctx, w.env(&term.IO{In: strings.NewReader(""), Out: io.Discard, Err: &errs}),
		[]string{"install", "io.github.acme/tickets", "--no-hosts", "--yes"})
	if other != 0 {
		t.Errorf("the second install: exit %d\n%s", other, errs.String())
	}

	if _, err := typed.Write([]byte("y\n")); err != nil {
		t.Fatal(err)
	}

	if got := <-code; got != 7 || !strings.Contains(said.String(), "changed while mcpm was waiting for your answer") {
		t.Errorf("the first install: exit %d\n%s", got, said)
	}

	if is := w.read("shop/mcp.json"); !strings.Contains(is, "tickets") || strings.Contains(is, "postgres") {
		t.Errorf("mcp.json: %s", is)
	}
}

// TestWaitsAloud: a command that waits for another one says so, and can be interrupted.
func TestWaitsAloud(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()

	unlock, err := store.Home{Dir: w.path("home/.mcpm")}.Guard(store.Project{Dir: w.path("shop")})
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()

	ctx, interrupt := context.WithCancel(t.Context())
	said := &screen{on: "Waiting for another mcpm process that changes " + w.path("shop"), shown: make(chan struct{})}

	code := make(chan int, 1)
	go func() {
		code <- cli.Main(ctx, w.env(&term.IO{In: strings.NewReader(""), Out: io.Discard, Err: said}), []string{"install", "@acme/postgres", "--yes"})
	}()

	<-said.shown
	interrupt()

	if got := <-code; got != 130 {
		t.Errorf("exit %d\n%s", got, said)
	}
}

// screen stores output, and closes shown when it contains a text.
type screen struct {
	mu    sync.Mutex
	text  bytes.Buffer
	on    string
	shown chan struct{}
	once  sync.Once
}

func (s *screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.text.Write(b)

	if strings.Contains(s.text.String(), s.on) {
		s.once.Do(func() { close(s.shown) })
	}

	return len(b), nil
}

func (s *screen) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.text.String()
}
