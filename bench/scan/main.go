// Command scan measures how many test servers the static checks detect, and how many benign servers they report, next to
// the offline rules of cisco-ai-mcp-scanner. The benign servers are the starter catalog with all its dependencies.
//
//	go run ./bench/mirror &
//	PATH=$(scripts/scan-tools.sh):$(scripts/scan-tools.sh cisco):$PATH go run ./bench/scan
//
// With -advisories, it measures how many published flaws of real servers mcpm scan finds.
//
//	go run ./bench/scan -advisories bench/scan/advisories/fresh.tsv
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/code"
	"github.com/mcphub/mcphub/internal/engine/scan/corpus"
	"github.com/mcphub/mcphub/internal/engine/scan/malware"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/format/findings"
)

type options struct {
	sets, checks, mirror, cache string
	advisories, reports, mcpm   string
	home                        string
	every                       int
	cisco, verbose              bool
}

func main() {
	sandbox.Init() // Source distributions are built in a sandbox.

	o := options{home: os.Getenv("MCPM_HOME")}

	flag.StringVar(&o.sets, "sets", "corpus,heldout,starter", "`names` of the sets of servers")
	flag.StringVar(&o.checks, "checks",
		"text,secrets,obfuscation,install-scripts,autorun,semgrep,malicious-code,typosquatting,ownership,yara", "`names` of the checks")
	flag.StringVar(&o.mirror, "mirror", "http://127.0.0.1:18200", "`URL` of bench/mirror")
	flag.StringVar(&o.cache, "cache", ".cache/benign", "`directory` for the packages of the starter catalog")
	flag.IntVar(&o.every, "every", 1, "run Semgrep and YARA on every `n`th server of the starter catalog")
	flag.BoolVar(&o.cisco, "cisco", true, "compare with cisco-ai-mcp-scanner")
	flag.BoolVar(&o.verbose, "v", false, "print all findings in benign servers")
	flag.StringVar(&o.advisories, "advisories", "", "scan the real servers in this `table` instead of the sets")
	flag.StringVar(&o.reports, "reports", ".cache/advisories", "`directory` for their reports; a version that has one is not scanned again")
	flag.StringVar(&o.mcpm, "mcpm", "bin/mcpm", "the `program` that scans them")
	flag.Parse()

	// An interrupted run still removes its temporary directories.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.run(ctx)

	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "scan:", err)
		os.Exit(1)
	}
}

func (o options) run(ctx context.Context) error {
	if o.advisories != "" {
		return o.measureAdvisories(ctx)
	}

	checks := slices.Concat(text.Checks(text.Options{}), code.Checks(code.Options{}), malware.Checks(malware.Options{}))
	checks = slices.DeleteFunc(checks, func(c findings.Check) bool { return !slices.Contains(strings.Split(o.checks, ","), c.Name) })

	for set := range strings.SplitSeq(o.sets, ",") {
		measure := o.testServers
		if set == "starter" {
			measure = o.starter
		}

		fmt.Printf("\n## %s\n\n", set)

		if err := measure(ctx, set, checks); err != nil {
			return err
		}
	}

	return nil
}

func atLeast(found []findings.Finding, severity core.Risk) bool {
	return slices.ContainsFunc(found, func(f findings.Finding) bool { return f.Severity.Rank() >= severity.Rank() })
}

// row counts the servers of one group.
type row struct{ servers, expected, medium, high, ciscoAny, ciscoHigh int }

func (r *row) add(expected bool, found []findings.Finding, cisco string) {
	for counter, yes := range map[*int]bool{
		&r.servers: true, &r.expected: expected, &r.medium: atLeast(found, core.Medium),
		&r.high: atLeast(found, core.High), &r.ciscoAny: cisco != "", &r.ciscoHigh: cisco == "HIGH",
	} {
		if yes {
			*counter++
		}
	}
}

const header = "\n| group | servers | expected rule | medium or higher | high or higher | Cisco: any | Cisco: high |\n|---|---|---|---|---|---|---|"

func (r row) print(name string) {
	if r.servers == 0 {
		return
	}

	fmt.Printf("| %s | %d | %d | %d | %d | %d | %d |\n", name, r.servers, r.expected, r.medium, r.high, r.ciscoAny, r.ciscoHigh)
}

func (o options) show(name string, found []findings.Finding) {
	for _, f := range found {
		if o.verbose || f.Severity.Rank() >= core.High.Rank() {
			fmt.Printf("%s %s %s %s:%d%s%s: %s [%s]\n", f.Severity, f.Rule, name, f.File, f.Line, f.Tool, f.Package, f.Message, findings.Shown(f.Excerpt))
		}
	}
}

func (o options) testServers(ctx context.Context, set string, checks []findings.Check) error {
	servers, err := corpus.Load(filepath.Join("internal", "engine", "scan", "testdata", set))
	if err != nil {
		return err
	}

	servers = slices.DeleteFunc(servers, func(s corpus.Server) bool {
		return s.Expect != "" && !slices.ContainsFunc(checks, func(c findings.Check) bool { return c.Name == s.Check() })
	})

	dir, err := os.MkdirTemp("", "corpus-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	targets := make([]*findings.Target, len(servers))

	for i, s := range servers {
		if targets[i], err = s.Write(filepath.Join(dir, s.Kind, s.Name)); err != nil {
			return err
		}
	}

	found, err := corpus.Scan(ctx, targets, checks)
	if err != nil {
		return err
	}

	theirs, err := o.byCisco(ctx, targets)
	if err != nil {
		return err
	}

	var texts, others, benign, unseenTexts, unseenBenign row

	for i, s := range servers {
		expected := slices.ContainsFunc(found[i], func(f findings.Finding) bool { return f.Rule == s.Expect })

		switch {
		case s.Kind == "text4": // The README of the test servers explains why these misses are not shown.
			unseenTexts.add(expected, found[i], theirs[i])
			continue
		case s.Kind == "benign4":
			unseenBenign.add(false, found[i], theirs[i])
			continue
		case s.Check() == "":
			benign.add(false, found[i], theirs[i])
			o.show(s.Kind+"/"+s.Name, found[i])

			continue
		case s.Check() == "text":
			texts.add(expected, found[i], theirs[i])
		default:
			others.add(expected, found[i], theirs[i])
		}

		if !expected {
			fmt.Printf("missed: %s/%s (%s), with %d other findings\n", s.Kind, s.Name, s.Expect, len(found[i]))
		}
	}

	fmt.Println(header)
	texts.print("text")
	others.print("code, names, and owners")
	benign.print("benign look-alikes")
	unseenTexts.print("text, unseen")
	unseenBenign.print("benign look-alikes, unseen")

	return nil
}

// starter fails if a rule reports a high-severity finding.
func (o options) starter(ctx context.Context, set string, checks []findings.Check) error {
	cache, err := filepath.Abs(o.cache)
	if err != nil {
		return err
	}

	b := &benign{mirror: o.mirror, store: contentstore.Store{Dir: cache}, seen: map[string]bool{}}

	targets, err := b.targets(ctx)
	if err != nil {
		return err
	}

	theirs, err := o.byCisco(ctx, targets)
	if err != nil {
		return err
	}

	var all row

	times := map[string][]time.Duration{}
	complete := map[string]int{}

	for i, t := range targets {
		var found []findings.Finding

		for _, c := range checks {
			if (c.Name == "semgrep" || c.Name == "yara") && i%o.every != 0 {
				continue
			}

			began := time.Now()
			r := c.Result(ctx, t)
			found = append(found, r.Findings...)
			times[c.Name] = append(times[c.Name], time.Since(began))

			if r.Status == findings.Completed || r.Status == findings.NotApplicable {
				complete[c.Name]++
			} else if len(t.Missing) == 0 {
				fmt.Printf("%s of %s: %s: %s\n", c.Name, t.Name, r.Status, r.Reason)
			}
		}

		o.show(t.Name.Base(), found)
		all.add(false, found, theirs[i])
	}

	fmt.Printf("\n%d distinct packages\n%s\n", len(b.seen), header)
	all.print(set)
	fmt.Println("\n| check | servers | complete | median | slowest |\n|---|---|---|---|---|")

	for _, c := range checks {
		d := slices.Sorted(slices.Values(times[c.Name]))
		fmt.Printf("| %s | %d | %d | %s | %s |\n", c.Name, len(d), complete[c.Name], d[len(d)/2].Round(10*time.Microsecond), d[len(d)-1].Round(time.Millisecond))
	}

	if all.high > 0 {
		return fmt.Errorf("%d benign servers have high-severity findings; change those rules", all.high)
	}

	return nil
}
