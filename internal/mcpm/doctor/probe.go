package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/sandboxcheck"
)

// A check has one of these results.
const (
	Fine    = sandboxcheck.OK
	Absent  = sandboxcheck.Absent
	Notice  = sandboxcheck.Notice
	Problem = sandboxcheck.Problem
)

// --fix can make these repairs.
const (
	fixStore = "store"
	fixHosts = "hosts"
)

// Finding is one line of the output.
type Finding struct {
	Group  string              `json:"group"`
	Name   string              `json:"name"`
	Status sandboxcheck.Status `json:"status"`
	Text   string              `json:"text"`
	Hint   string              `json:"hint,omitempty"`
	Fix    string              `json:"fix,omitempty"` // Fix is what --fix can repair: store or hosts.

	Project store.Project `json:"-"` // Project and Server are set if the finding is about the entry of a server.
	Server  core.Name     `json:"-"`
}

// probe checks one part of the machine without changing anything. If it does not stop with its context, doctor
// continues without it.
type probe struct {
	group string
	limit time.Duration
	ask   func(ctx context.Context) []Finding
}

// askAll runs all probes at the same time, and returns their findings in the order of the probes. It takes at most as
// long as the longest time limit.
func askAll(ctx context.Context, probes []probe) []Finding {
	answers := make([]chan []Finding, len(probes))
	for i, p := range probes {
		answers[i] = make(chan []Finding, 1)

		go func() {
			within, cancel := context.WithTimeout(ctx, p.limit)
			defer cancel()

			answer := make(chan []Finding, 1)
			go func() { answer <- p.ask(within) }()

			select {
			case found := <-answer:
				answers[i] <- found
			case <-within.Done():
				answers[i] <- []Finding{{Name: "asking", Status: Problem, Text: fmt.Sprintf("no response within %s", p.limit)}}
			}
		}()
	}

	var all []Finding

	for i, p := range probes {
		for _, f := range <-answers[i] {
			f.Group = p.group
			f.Name = progress.Clean(f.Name)
			f.Text = human.Fit(progress.Clean(f.Text), maxText, "...")
			f.Hint = human.Fit(progress.Clean(f.Hint), maxText, "...")
			all = append(all, f)
		}
	}

	return all
}

// maxText is the maximum length of a finding, because parts of it come from other people's files and programs.
const maxText = 400
