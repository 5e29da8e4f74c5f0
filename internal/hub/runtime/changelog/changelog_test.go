package changelog_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/hubtest/company"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
)

type fixture struct {
	*company.Company
	s   *changelog.Service
	ctx context.Context
}

// newFixture returns the history of a server whose version 1.0.0 has the tool "query".
func newFixture(t *testing.T) *fixture {
	t.Helper()

	c := company.New(t)
	s := &changelog.Service{Store: c.Store, Now: c.Now, Changed: func() {}, WithTools: c.Registry.WithTools}
	s.AddJobs(c.Jobs)

	return &fixture{Company: c, s: s, ctx: t.Context()}
}

func (f *fixture) publish(version string, tools ...string) *core.Version {
	f.Pass(time.Minute)

	manifest := fmt.Appendf(nil, `{"name": %q, "version": %q, "description": "Runs queries.",
		"servers": {"default": {"url": "https://mcp.example.com/query", "capabilities": {"tools": %s}}}}`, company.Server, version, core.JSON(tools))

	v, err := f.Registry.Publishing.Publish(f.ctx, f.Actor("owner"), registry.Publish{Format: core.FormatMCP, Manifest: manifest})
	f.Must(err)

	return v
}

// steps returns the versions that the history of all servers compares, as a person sees it.
func (f *fixture) steps(viewer string) []string {
	f.Must(f.Jobs.Drain(f.ctx, "changes"))

	records, _, err := f.s.History(f.Seeing(viewer), nil, core.Query{Limit: 10})
	f.Must(err)

	var steps []string

	for _, r := range records {
		steps = append(steps, r.From+" to "+r.Version)
	}

	return steps
}

func TestReleaseIsComparedWithTheReleaseBelowIt(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.publish("2.0.0-beta.1", "query", "list")
	f.publish("2.0.0", "list")
	f.publish("2.0.1", "list")

	want := []string{"1.0.0 to 2.0.0", "1.0.0 to 2.0.0-beta.1"}
	f.WantEqual("the history", f.steps("outsider"), want)

	f.MakePrivate()
	f.WantEqual("the history of a private server for an outsider", f.steps("outsider"), []string{})
	f.WantEqual("the history of a private server for a member", f.steps("reader"), want)
}

func TestBreaks(t *testing.T) {
	t.Parallel()

	for _, test := range []struct {
		version string
		tools   []string
		want    int
	}{
		{"1.1.0", []string{"query", "list"}, 0},
		{"1.1.0", []string{"list"}, 1},
		{"2.0.0", []string{"list"}, 0},
	} {
		f := newFixture(t)

		broken, _, err := f.s.Breaks(f.ctx, f.publish(test.version, test.tools...))
		f.Must(err)
		f.WantEqual(fmt.Sprintf("the broken promises of %s with %q", test.version, test.tools), len(broken), test.want)
	}
}
