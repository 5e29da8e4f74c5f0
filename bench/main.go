// Command bench measures the hub under load, together with two references in the same run: the same bytes from a bare
// net/http handler (the ceiling), and the official MCP registry on PostgreSQL with the same data (the peer). It prints
// the figures and their ratios. See bench/README.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/bench/synthetic"
)

type options struct {
	servers, versions, connections int
	port                           int
	duration                       time.Duration
	dir, postgres, only            string
	peer                           bool
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "ceiling" {
		if err := ceiling(os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}

		return
	}

	var o options
	flag.IntVar(&o.servers, "servers", 27000, "servers in the catalog")
	flag.IntVar(&o.versions, "versions", 100000, "versions in the catalog")
	flag.IntVar(&o.connections, "connections", 16, "number of concurrent connections")
	flag.IntVar(&o.port, "port", 18079, "first of four ports on 127.0.0.1 for the measured programs")
	flag.DurationVar(&o.duration, "duration", 5*time.Second, "duration of each load test")
	flag.StringVar(&o.dir, "dir", filepath.Join(".cache", "bench"), "directory for data and programs, which are kept between runs")
	flag.StringVar(&o.postgres, "postgres", os.Getenv("MCPHUB_TEST_POSTGRES"), "PostgreSQL URL for the hub and the official registry; empty skips both")
	flag.StringVar(&o.only, "only", "", "run only these parts, separated by commas: start, reads, gallery, pages, publish, mcpm")
	flag.BoolVar(&o.peer, "peer", true, "also measure the official registry")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// run prepares what is missing, and then runs the parts.
func run(ctx context.Context, o options) error {
	if err := os.MkdirAll(o.dir, 0o755); err != nil {
		return err
	}

	rows := synthetic.Catalog(o.servers, o.versions)

	b := &bench{options: o, rows: rows}
	defer b.stopAll()

	if err := b.prepare(ctx); err != nil {
		return err
	}

	for _, part := range []struct {
		name string
		run  func(context.Context) error
	}{{"start", b.start}, {"reads", b.reads}, {"gallery", b.gallery}, {"pages", b.pages}, {"publish", b.publish}, {"mcpm", b.mcpm}} {
		if !slices.ContainsFunc(strings.Split(o.only, ","), func(text string) bool { return strings.Contains(part.name, text) }) {
			continue
		}

		if err := part.run(ctx); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}

		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
	}

	return nil
}
