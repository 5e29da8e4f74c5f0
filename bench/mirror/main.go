// Command mirror serves npm and PyPI packages on this machine, for tests and benchmarks. See internal/engine/packages/mirror.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages/mirror"
)

func main() {
	port := flag.Int("port", 18200, "port on 127.0.0.1; 0 for a free one")
	opts := mirror.Options{Log: os.Stderr}

	flag.StringVar(&opts.Dir, "dir", ".cache/registries", "`directory` that keeps the packages")
	flag.BoolVar(&opts.Offline, "offline", false, "only serve packages that are in the directory")
	flag.DurationVar(&opts.Delay, "delay", 0, "delay each response, for example 30ms")
	flag.Int64Var(&opts.Bandwidth, "bandwidth", 0, "`bytes` per second for all responses together; 0 for no limit")

	flag.Usage = func() {
		fmt.Fprint(flag.CommandLine.Output(), "usage: mirror [options] [TYPE:NAME[@VERSION] ...]\n\nIt first downloads the packages, such "+
			"as npm:left-pad@1.3.0 or pypi:six, with their dependencies.\n\n")
		flag.PrintDefaults()
	}

	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	if err := run(ctx, *port, opts, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "mirror:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, port int, opts mirror.Options, packages []string) error {
	m, err := mirror.New(ctx, opts)
	if err != nil {
		return err
	}

	for _, p := range packages {
		kind, name, _ := strings.Cut(p, ":")

		version := ""
		if at := strings.LastIndex(name, "@"); at > 0 {
			name, version = name[:at], name[at+1:]
		}

		if err := m.Fill(kind, name, version); err != nil {
			return err
		}
	}

	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}

	fmt.Printf("npm_config_registry=http://%[1]s/npm/\nUV_DEFAULT_INDEX=http://%[1]s/simple/\nPIP_INDEX_URL=http://%[1]s/simple/\n", l.Addr())

	s := &http.Server{Handler: m.Handler(), ReadHeaderTimeout: 10 * time.Second}

	context.AfterFunc(ctx, func() { _ = s.Close() })

	if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return nil
}
