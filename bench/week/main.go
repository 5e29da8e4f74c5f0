//go:build linux

// Command week runs a week in the life of a hub in a few minutes: three hubs under load behind the nginx configuration of
// docs/operate/deploy.md, with their own Redis, and PostgreSQL with a standby, through the troubles that operators meet. It fails if a read
// fails, a publish is lost, or a cause is not reported. Run it as root, which a small disk needs, in the repository.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

// options are the settings of a run.
type options struct {
	root    string
	program string // program is the path of mcphub, which is built if it is empty.
	readers int
	calm    time.Duration // calm is the duration of the load before and after each event.
	keep    bool
}

func main() {
	o := options{root: "."}

	flag.StringVar(&o.program, "mcphub", "", "program to run (default: build it)")
	flag.IntVar(&o.readers, "readers", 8, "clients, each with up to 50 reads a second")
	flag.DurationVar(&o.calm, "calm", 3*time.Second, "time under load before and after each event")
	flag.BoolVar(&o.keep, "keep", false, "keep the directory with the logs")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o, week, os.Stdout)

	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "week:", err)
		os.Exit(1)
	}
}

// run lives through the events, and prints a row for each.
func run(ctx context.Context, o options, events []event, out io.Writer) error {
	s, err := newSite(ctx, o)
	defer s.close()

	if err != nil {
		return err
	}

	if err := s.load.start(ctx, o.readers); err != nil {
		return err
	}

	fmt.Fprintln(out, "| event | reads | failed | slowest | publishes | retried | reported |\n|---|---|---|---|---|---|---|")

	var failures []string

	for _, e := range events {
		s.reported = nil

		if err := s.live(ctx, e); err != nil {
			return fmt.Errorf("%s: %w\n%s", e.name, err, s.logs())
		}

		t := s.load.take()
		fmt.Fprintf(out, "| %s | %d | %d | %.1f s | %d | %d | %s |\n", e.name, t.reads,
			len(t.failed), t.slowest.Seconds(), t.publishes, len(t.retried), strings.Join(s.reported, "<br>"))

		if !e.pausesWrites {
			t.failed = append(t.failed, t.retried...)
		}

		if len(t.failed) > 0 {
			failures = append(failures, fmt.Sprintf("%s: %d requests failed, first %s", e.name, len(t.failed), t.failed[0]))
		}
	}

	s.load.stop()

	confirmed := s.load.confirmed()
	if err := s.load.verify(ctx, s.load.base, confirmed); err != nil {
		return err
	}

	if err := s.countWork(ctx, len(confirmed)); err != nil {
		return err
	}

	fmt.Fprintf(out, "\nAll %d confirmed publishes are published once, with the same bytes.\n", len(confirmed))

	if len(failures) > 0 {
		return fmt.Errorf("%s\n%s", strings.Join(failures, "\n"), s.logs())
	}

	return nil
}

// live runs an event under load, and waits until the hubs have recovered and publishing works.
func (s *site) live(ctx context.Context, e event) error {
	if err := pause(ctx, s.calm); err != nil {
		return err
	}

	if err := e.happen(s, ctx); err != nil {
		return err
	}

	for _, h := range s.hubs {
		if err := h.healthy(ctx); err != nil {
			return err
		}
	}

	if err := s.load.progress(ctx); err != nil {
		return err
	}

	return pause(ctx, s.calm)
}
