// Command gateway measures mcpm gateway with twelve servers: ten of the starter catalog, one that hangs at its start, and
// one that crashes. It reports the time to the first list of tools, the latency that the gateway adds to a call, and
// memory. With -idle, it measures the ten servers behind mcpm run instead.
// It needs Linux, Node.js, Python, and access to their package registries or to bench/mirror.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"time"
)

func main() {
	switch os.Getenv(faultVariable) {
	case "hangs":
		fmt.Fprintln(os.Stderr, "waiting for the database")
		time.Sleep(time.Hour)

		return
	case "crashes":
		fmt.Fprintln(os.Stderr, "cannot open the database")
		os.Exit(3)
	}

	p := &project{}

	flag.StringVar(&p.mcpm, "mcpm", "bin/mcpm", "the `program` to measure")
	flag.StringVar(&p.mcphub, "mcphub", "bin/mcphub", "the `program` of the hub")
	flag.StringVar(&p.dir, "dir", "", "keep the installed servers in this `directory` for further runs")
	flag.StringVar(&p.other, "other", "", "another mcpm `program` for -idle, such as an earlier release")

	idle := flag.Duration("idle", 0, "only measure the memory of ten servers behind mcpm run, after this idle `time`")
	starts := flag.Int("starts", 5, "number of starts after the first")
	calls := flag.Int("calls", 1000, "number of calls on each connection")

	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	if err := run(ctx, p, *idle, *starts, *calls); err != nil {
		fmt.Fprintln(os.Stderr, "gateway:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, p *project, idle time.Duration, starts, calls int) (err error) {
	if starts < 1 || calls < 1 {
		return errors.New("-starts and -calls must be at least 1")
	}

	if p.dir == "" {
		if p.dir, err = os.MkdirTemp("", "bench-gateway-*"); err != nil {
			return err
		}
		defer os.RemoveAll(p.dir)
	}

	if err := p.prepare(ctx); err != nil {
		return err
	}

	if idle > 0 {
		return p.compareIdle(ctx, idle)
	}

	if err := p.starts(ctx, starts); err != nil {
		return err
	}

	return p.use(ctx, calls)
}
