// Package smoke checks a deployed hub from outside, as its users reach it: through proxies, a path prefix, or a CDN.
package smoke

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/neterr"
)

const (
	checkTime   = 2 * time.Minute
	maxAnswer   = 16 << 20
	maxDetail   = 600
	defaultPoll = time.Second
)

// Options say what to check.
type Options struct {
	URL     string
	HTTP    *http.Client
	Version string        // Version is the expected version or commit, or "".
	Wait    time.Duration // Wait is how long the hub may take to be ready with Version.
	Strict  bool          // Strict makes warnings fail the report.

	// Namespace is where a private server is published and removed again. Without it, nothing is changed.
	Namespace string

	// Key is an API key for publishing, and for reading from a hub that requires sign-in.
	Key string

	Poll     time.Duration // Poll is the pause while waiting. The default is a second.
	Progress func(Result)  // Progress gets each result at once. It may be nil.
}

// Status is the outcome of a check.
type Status string

// Statuses of a check. A check with nothing to examine is Skipped, never Passed.
const (
	Passed  Status = "passed"
	Warning Status = "warning"
	Skipped Status = "skipped"
	Failed  Status = "failed"
)

// Result is the result of one check.
type Result struct {
	Name   string `json:"name"`
	Status Status `json:"status"`
	Detail string `json:"detail"`
	Millis int64  `json:"ms"`
}

// Report has the results of all checks.
type Report struct {
	URL     string   `json:"url"`
	Version string   `json:"version,omitempty"`
	OK      bool     `json:"ok"`
	Checks  []Result `json:"checks"`
}

// Count returns the number of checks with a status.
func (r *Report) Count(status Status) int {
	return len(slices.DeleteFunc(slices.Clone(r.Checks), func(c Result) bool { return c.Status != status }))
}

// outcome is the error of a check that neither passed nor failed.
type outcome struct {
	status Status
	detail string
}

func (o outcome) Error() string { return o.detail }

func warn(format string, args ...any) error { return outcome{Warning, fmt.Sprintf(format, args...)} }

func skip(detail string) error { return outcome{Skipped, detail} }

// run is the state that checks pass on to later checks.
type run struct {
	Options

	base        *url.URL
	hub         *wire.Client
	version     string
	unreachable bool
	visitor     *http.Client // visitor never sends Key.
	lockedOut   bool         // lockedOut reports that the hub requires sign-in, and there is no Key.
	sample      *wire.Server // sample is nil on a hub without public servers.
	root        *proof.Root
}

// Run runs all checks. It only fails for invalid options.
func Run(ctx context.Context, o Options) (*Report, error) {
	base, err := url.Parse(o.URL)
	if err != nil || base.Host == "" || (base.Scheme != "http" && base.Scheme != "https") || base.User != nil || base.RawQuery != "" || base.Fragment != "" {
		return nil, core.Errorf(core.Invalid, "the address of the hub must be an http or https URL without a password or a query").
			WithHint("for example https://hub.example.com")
	}

	if o.Namespace != "" && o.Key == "" {
		return nil, core.Errorf(core.Invalid, "publishing needs an API key").WithHint("set MCPM_TOKEN to a key with the scope publish")
	}

	o.Poll = cmp.Or(o.Poll, defaultPoll)
	r := &run{Options: o, base: base, visitor: o.HTTP}

	if r.hub, err = wire.NewClient(o.URL, wire.ClientOptions{HTTP: o.HTTP, Attempts: 1}); err != nil {
		return nil, err
	}

	r.URL = r.hub.Base()
	r.await(ctx)

	if err := r.signIn(ctx); err != nil {
		return nil, err
	}

	report := &Report{URL: r.URL}

	for _, c := range []struct {
		name  string
		check func(context.Context) (string, error)
	}{
		{"ready", r.ready}, {"version", r.expectedVersion}, {"base-url", r.baseURL}, {"api", r.withAccess(r.api)}, {"pages", r.pages},
		{"search", r.withAccess(r.search)}, {"log", r.withAccess(r.log)}, {"download", r.withAccess(r.download)}, {"mcp", r.withAccess(r.mcp)},
		{"metrics", r.metrics}, {"publish", r.publish},
	} {
		result := r.runCheck(ctx, c.name, c.check)
		report.Checks = append(report.Checks, result)

		if o.Progress != nil {
			o.Progress(result)
		}
	}

	report.Version = r.version
	report.OK = report.Count(Failed) == 0 && (!o.Strict || report.Count(Warning) == 0)

	return report, nil
}

func (r *run) runCheck(ctx context.Context, name string, check func(context.Context) (string, error)) Result {
	if r.unreachable {
		return Result{Name: name, Status: Skipped, Detail: "the hub cannot be reached"}
	}

	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()

	began := time.Now()
	detail, err := check(ctx)
	result := Result{Name: name, Status: Passed, Millis: time.Since(began).Milliseconds()}

	if o, ok := errors.AsType[outcome](err); ok {
		result.Status = o.status
		detail = o.detail
	} else if err != nil {
		result.Status = Failed
		detail = err.Error()
	}

	result.Detail = human.Shorten(detail, maxDetail)

	return result
}

// answer is a response with its body.
type answer struct {
	*http.Response

	body []byte
}

// get asks for a URL, whatever its status.
func get(ctx context.Context, client *http.Client, address string) (answer, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return answer{}, err
	}

	resp, err := client.Do(req)
	if err != nil {
		reason, _ := neterr.Explain(err)
		return answer{}, fmt.Errorf("cannot get %s: %s", address, cmp.Or(reason, err.Error()))
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return answer{}, fmt.Errorf("the answer of %s is incomplete: %w", address, err)
	}

	return answer{resp, body}, nil
}
