package catalogs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

const (
	pageLimit     = 100 // pageLimit is the maximum of the API.
	maxPageBytes  = 32 << 20
	maxRetryAfter = 10 * time.Minute // maxRetryAfter is the longest Retry-After that is accepted.
)

// Mirror imports from other registries over the official API, /v0.1. The zero value is ready to use, with a guarded
// client. It requests pages of 100 servers one at a time, uses ETags, and respects Retry-After.
type Mirror struct {
	HTTP   *http.Client
	Sleep  func(ctx context.Context, d time.Duration) error
	Jitter func() float64 // Jitter returns a number in [0, 1). The default is random.

	// Attempts is the maximum number of requests for one page. The default is 6.
	Attempts int
	// Seen remembers pages by URL, to skip unchanged ones. Callers may keep it between runs. If it is nil, requests are
	// unconditional.
	Seen map[string]SeenPage
}

// SeenPage identifies a page that was already imported.
type SeenPage struct {
	ETag string `json:"etag"`
	Next string `json:"next"` // Next is the cursor of the next page.
}

// Page is one page of another registry.
type Page struct {
	Entries   []Entry
	Unchanged bool      // The page did not change; Entries is empty.
	Next      string    // Next is the cursor of the next page. It is "" on the last page.
	Date      time.Time // Date is the time of the response according to the registry. It is zero if unknown.
}

// Pages calls fn with each page of the registry at base (which may have a path), starting at cursor. It includes
// deleted versions, and only versions updated after since unless since is zero. To resume, pass Page.Next and the same
// since. It retries 429, 5xx and lost connections after the delay that the registry asks for, or with exponential
// backoff. It returns errors of fn and ctx, Unavailable if the registry does not answer or sends invalid data, and
// Forbidden as described at NewClient.
func (m *Mirror) Pages(ctx context.Context, base string, since time.Time, cursor string, fn func(Page) error) error {
	u, err := url.Parse(strings.TrimRight(base, "/"))
	if err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") || u.User != nil {
		return core.Errorf(core.Invalid, "%q is not a registry URL", base).WithHint("use a URL such as https://registry.example.com")
	}

	for first := true; first || cursor != ""; first = false {
		page, err := m.page(ctx, u, since, cursor)
		if err != nil {
			return err
		}

		if page.Next == cursor && cursor != "" {
			return core.Errorf(core.Unavailable, "%s returned the cursor %q twice", u.Host, human.Fit(cursor, 80, "…"))
		}

		if err := fn(page); err != nil {
			return err
		}

		cursor = page.Next
	}

	return nil
}

func (m *Mirror) page(ctx context.Context, base *url.URL, since time.Time, cursor string) (Page, error) {
	at := base.JoinPath("v0.1", "servers")

	q := url.Values{"limit": {strconv.Itoa(pageLimit)}, "include_deleted": {"true"}}
	if !since.IsZero() {
		q.Set("updated_since", since.UTC().Format(time.RFC3339Nano))
	}

	if cursor != "" {
		q.Set("cursor", cursor)
	}

	at.RawQuery = q.Encode()
	seen, known := m.Seen[at.String()]

	header := http.Header{"Accept": {"application/json"}}
	if known && seen.ETag != "" {
		header.Set("If-None-Match", seen.ETag)
	}

	var page Page

	err := m.retry(ctx, base.Host, func() (err error) {
		page, err = m.fetch(ctx, at, header, base)
		return err
	})

	if page.Unchanged {
		page.Next = seen.Next
	}

	return page, err
}

// retry repeats a request while it fails with a retryable error.
func (m *Mirror) retry(ctx context.Context, host string, request func() error) error {
	attempts := cmp.Or(m.Attempts, 6)

	policy := retry.Policy{Attempts: attempts, FirstPause: time.Second, MaxPause: maxRetryAfter, Jitter: m.Jitter, Sleep: m.Sleep}
	if policy.Jitter == nil {
		policy.Jitter = rand.Float64
	}

	last := policy.Do(ctx, request)

	switch {
	case last != nil && ctx.Err() != nil:
		return ctx.Err()
	case !errors.As(last, new(*retry.Temporary)):
		return last
	}

	return core.Errorf(core.Unavailable, "%s does not answer: %v (%d tries)", host, last, attempts).
		WithHint("try again later; the import continues where it stopped").WithCause(last)
}

// get sends a request. Failures that may pass, including 429 and 5xx, are retryable.
func (m *Mirror) get(ctx context.Context, at *url.URL, header http.Header) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at.String(), nil)
	if err != nil {
		return nil, err
	}

	maps.Copy(req.Header, header)

	resp, err := m.client().Do(req)
	if reason, hint := neterr.Certificate(err); reason != "" {
		return nil, core.Errorf(core.Unavailable, "cannot connect to %s: %s", at.Host, reason).WithHint("%s", hint).WithCause(err)
	}

	switch {
	case core.KindOf(err) != "":
		return nil, errorOf(err)
	case err != nil:
		return nil, &retry.Temporary{Err: errors.Unwrap(err)}
	case resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode >= 500:
		resp.Body.Close()

		busy := retry.Busy(resp, fmt.Errorf("it answered %s", neterr.Describe(resp)))
		busy.After = min(busy.After, maxRetryAfter)

		return nil, busy
	}

	return resp, nil
}

func (m *Mirror) fetch(ctx context.Context, at *url.URL, header http.Header, base *url.URL) (Page, error) {
	resp, err := m.get(ctx, at, header)
	if err != nil {
		return Page{}, err
	}
	defer resp.Body.Close()

	code := resp.StatusCode
	switch {
	case code == http.StatusNotModified && header.Get("If-None-Match") != "":
		return Page{Unchanged: true, Date: dateOf(resp)}, nil
	case code != http.StatusOK:
		_, hint := neterr.Status(resp)

		return Page{}, core.Errorf(core.Unavailable, "%s answered %s", redact.URL(at), neterr.Describe(resp)).
			WithHint("%s", cmp.Or(hint, "check that this is a registry URL without /v0.1"))
	}

	data, err := safehttp.ReadLimited(resp.Body, maxPageBytes, "a page of "+base.Host)
	if err != nil {
		if core.KindOf(err) != "" {
			return Page{}, err
		}

		return Page{}, &retry.Temporary{Err: err}
	}

	page, err := readPage(data, base)
	if err != nil {
		return Page{}, err
	}

	page.Date = dateOf(resp)
	if etag := resp.Header.Get("ETag"); etag != "" && m.Seen != nil {
		m.Seen[at.String()] = SeenPage{ETag: etag, Next: page.Next}
	}

	return page, nil
}

// dateOf parses the Date header.
func dateOf(resp *http.Response) time.Time {
	at, err := http.ParseTime(resp.Header.Get("Date"))
	if err != nil {
		return time.Time{}
	}

	return at
}

// errorOf returns the core.Error wrapped by the client's error.
func errorOf(err error) error {
	var e *core.Error
	if errors.As(err, &e) {
		return e
	}

	return err
}

func readPage(data []byte, base *url.URL) (Page, error) {
	var list struct {
		Servers  []json.RawMessage `json:"servers"`
		Metadata struct {
			NextCursor string `json:"nextCursor"`
		} `json:"metadata"`
	}

	dec := json.NewDecoder(bytes.NewReader(data))
	if err := dec.Decode(&list); err != nil || list.Servers == nil {
		return Page{}, core.Errorf(core.Unavailable, "%s did not answer with a list of servers", base.Host).
			WithHint("check that this is a registry URL without /v0.1").WithCause(err)
	}

	page := Page{Next: list.Metadata.NextCursor}

	origin := base.Host + strings.TrimRight(base.Path, "/")
	for i, raw := range list.Servers {
		e := readOfficial("", origin, raw)
		e.Source = fmt.Sprintf("%s %s", origin, e.Name)

		if e.Name == "" {
			e.Source = fmt.Sprintf("%s[%d]", origin, i)
		}

		page.Entries = append(page.Entries, e)
	}

	return page, nil
}

func (m *Mirror) client() *http.Client {
	if m.HTTP == nil {
		m.HTTP = safehttp.NewClient(safehttp.Options{UserAgent: "mcphub"})
	}

	return m.HTTP
}
