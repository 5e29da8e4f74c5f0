// Command hosting measures a hosted endpoint with a real npm server, beside that server alone and another gateway. See bench/README.md.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	server  = "npm:@modelcontextprotocol/server-everything"
	members = 4
	idle    = 10 * time.Second
)

type options struct {
	bin, addr string
	duration  time.Duration
	other     session
}

func main() {
	var o options

	flag.StringVar(&o.bin, "bin", "bin", "directory with mcphub and mcpm")
	flag.StringVar(&o.addr, "addr", "127.0.0.1:18090", "address for the hub")
	flag.DurationVar(&o.duration, "duration", 5*time.Second, "duration of each load")
	flag.StringVar(&o.other.url, "other", "", "URL of another gateway with the same server")
	flag.StringVar(&o.other.token, "other-token", "", "its bearer token")
	flag.StringVar(&o.other.tool, "other-tool", "echo", "its name of the tool echo")
	flag.Parse()

	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "hosting:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	dir, err := os.MkdirTemp("", "bench-hosting-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	h, err := startHub(o, dir)
	if err != nil {
		return err
	}
	defer h.process.Stop()

	for _, step := range []func() error{h.deploy, h.firstCall, h.memory, h.abandoned, h.calls} {
		if err := step(); err != nil {
			return err
		}
	}

	return nil
}

// firstCall measures a call after the gateway has ended, and its files were encrypted.
func (h *hub) firstCall() error {
	var times []time.Duration

	for range 5 {
		for len(processesBelow(h.process.PID)) > 1 { // The runner stays.
			time.Sleep(time.Second)
		}

		begun := time.Now()

		if err := h.sessions[0].call(); err != nil {
			return err
		}

		times = append(times, time.Since(begun))
	}

	slices.Sort(times)
	fmt.Printf("first call to a stopped server, median of five: %s\n", times[2].Round(time.Millisecond))

	return nil
}

func (h *hub) memory() error {
	for _, s := range slices.Repeat(h.sessions, 100) {
		if err := s.call(); err != nil {
			return err
		}
	}

	own := 0

	for _, p := range processesBelow(h.process.PID)[1:] {
		if p.program != "node" {
			own += p.pss
		}
	}

	fmt.Printf("PSS of an active member without their server: %.1f MiB\n", float64(own)/1024/members)

	return nil
}

func (h *hub) abandoned() error {
	before := len(processesBelow(h.process.PID))

	for _, s := range slices.Repeat(h.sessions, 1000/members) {
		if err := s.initialize(); err != nil { // s is a copy.
			return err
		}

		if _, err := s.post(request("tools/list", "{}")); err != nil {
			return err
		}
	}

	fmt.Printf("processes before and after 1,000 abandoned connections: %d, %d\n", before, len(processesBelow(h.process.PID)))

	return nil
}

func (h *hub) calls() error {
	alone, stop, err := h.startAlone()
	if err != nil {
		return err
	}
	defer stop()

	var ours []func() error
	for _, s := range slices.Repeat(h.sessions, 16/members) {
		ours = append(ours, s.call)
	}

	fmt.Print("\n| way | clients | calls a second | p50 | p95 |\n|---|---|---|---|---|\n")

	err = errors.Join(h.load("the server alone", alone), h.load("hosted", ours[0]), h.load("hosted", ours...))
	if err != nil {
		return err
	}

	if h.other.url == "" {
		return nil
	}

	if err := h.other.initialize(); err != nil {
		return err
	}

	return errors.Join(h.load("other gateway", h.other.call), h.load("other gateway", slices.Repeat([]func() error{h.other.call}, 16)...))
}

// load lets each client send one call after the other. The first half of the time only warms up.
func (h *hub) load(name string, clients ...func() error) error {
	var wg sync.WaitGroup

	from := time.Now().Add(h.duration)
	times := make([][]time.Duration, len(clients))
	failures := make([]error, len(clients))

	for i, call := range clients {
		wg.Go(func() {
			for failures[i] == nil && time.Since(from) < h.duration {
				begun := time.Now()
				failures[i] = call()

				if begun.After(from) {
					times[i] = append(times[i], time.Since(begun).Round(10*time.Microsecond))
				}
			}
		})
	}

	wg.Wait()

	if err := cmp.Or(failures...); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}

	all := slices.Concat(times...)
	slices.Sort(all)
	fmt.Printf("| %s | %d | %.0f | %s | %s |\n", name, len(clients), float64(len(all))/h.duration.Seconds(), all[len(all)/2], all[len(all)*95/100])

	return nil
}
