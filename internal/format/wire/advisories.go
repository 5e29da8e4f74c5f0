package wire

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// AdvisoryContent is what people write in an advisory.
type AdvisoryContent struct {
	Summary    string    `json:"summary" minLength:"1" maxLength:"160" doc:"The problem in one line." example:"SQL injection in the tool query"`
	Details    string    `json:"details,omitempty" maxLength:"8000" doc:"Impact and workarounds, in Markdown." example:"Table names are not escaped."`
	Severity   core.Risk `json:"severity,omitempty" enum:"low,medium,high,critical" doc:"Default: that of the CVSS vector."`
	CVSS       string    `json:"cvss,omitempty" maxLength:"200" doc:"CVSS vector of version 3 or 4." example:"CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H"`
	Affected   []string  `json:"affected" minItems:"1" maxItems:"20" doc:"Versions, ranges with >=, <, and <=, or * for all versions." example:"<1.2.3"`
	Aliases    []string  `json:"aliases,omitempty" maxItems:"20" doc:"IDs of the same problem in other databases." example:"CVE-2026-12345"`
	References []string  `json:"references,omitempty" maxItems:"20" doc:"URLs with more information." example:"https://acme.example/security/1"`
	Malicious  bool      `json:"malicious,omitempty" doc:"The affected versions contain malware. mcpm refuses to start them."`
}

// Advisory is an advisory about a server.
type Advisory struct {
	AdvisoryContent
	ID          string     `json:"id" doc:"ID of the advisory." example:"MCPH-2026-k3f7-x2qa"`
	Server      string     `json:"server" doc:"Name of the server." example:"@acme/postgres"`
	State       string     `json:"state" enum:"draft,published,withdrawn" doc:"Only maintainers see drafts."`
	Reason      string     `json:"reason,omitempty" doc:"Why it was withdrawn." example:"The input is escaped after all."`
	Source      string     `json:"source,omitempty" doc:"The hub from which it is mirrored." example:"https://hub.acme.example"`
	URL         string     `json:"url" doc:"Its page. Add .json for the OSV format." example:"https://hub.acme.example/security/advisories/MCPH-2026-k3f7-x2qa"`
	ModifiedAt  time.Time  `json:"modifiedAt" doc:"Time of the last change." example:"2026-03-01T12:00:00Z"`
	PublishedAt *time.Time `json:"publishedAt,omitempty" doc:"When it was published." example:"2026-03-01T12:00:00Z"`
	WithdrawnAt *time.Time `json:"withdrawnAt,omitempty" doc:"When it was withdrawn." example:"2026-03-02T12:00:00Z"`
}

// AdvisoryList is a page of advisories.
type AdvisoryList struct {
	Advisories []Advisory `json:"advisories" doc:"The newest first."`
	NextCursor string     `json:"nextCursor,omitempty" doc:"Cursor of the next page. Missing on the last one." example:"MCPH-2026-k3f7-x2qa"`
}

// AdvisoryWithdrawal withdraws an advisory.
type AdvisoryWithdrawal struct {
	Reason string `json:"reason" minLength:"1" maxLength:"500" doc:"Why the advisory was wrong. Everyone who can see it can read this." example:"The input is escaped after all."`
}

// EnvelopeType is the media type of signed files.
const EnvelopeType = "application/vnd.dsse.envelope.v1+json"

// FreshParameter is the query parameter that keeps shared caches from answering a request for the list of recalls.
const FreshParameter = "fresh"

// SerialTag returns the entity tag of a signed file.
func SerialTag(serial int64) string { return `W/"` + strconv.FormatInt(serial, 10) + `"` }

// Recalls returns the hub's signed list of recalls, or nil if it still has the given serial number. It fails with NotFound if the
// hub has none. The request has no credential. A shared cache may only answer if cached is set.
func (c *Client) Recalls(ctx context.Context, serial int64, cached bool) ([]byte, error) {
	header := http.Header{}
	if serial > 0 {
		header.Set("If-None-Match", SerialTag(serial))
	}

	query := url.Values{}
	if !cached {
		query.Set(FreshParameter, "true")
	}

	return c.envelope(ctx, header, query, "recalls")
}

// AdvisoryExport returns the hub's signed file for mirrors.
func (c *Client) AdvisoryExport(ctx context.Context) ([]byte, error) {
	return c.envelope(ctx, http.Header{}, nil, "advisories", "export")
}

func (c *Client) envelope(ctx context.Context, header http.Header, query url.Values, path ...string) ([]byte, error) {
	header.Set("Accept", EnvelopeType+", application/problem+json")

	resp, err := c.send(ctx, call{method: http.MethodGet, path: path, query: query, header: header, noToken: true})
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	if resp.StatusCode == http.StatusNotModified && header.Get("If-None-Match") != "" {
		return nil, nil
	}

	data, err := readLimited(resp.Body, maxJSON)
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}

	return data, nil
}

// AdvisoryDatabase returns a database that the list of recalls names. The caller checks its size and digest.
func (c *Client) AdvisoryDatabase(ctx context.Context, digest string) (io.ReadCloser, error) {
	resp, err := c.send(ctx, call{
		method:  http.MethodGet,
		path:    []string{"mcpm", "advisories", digest},
		noToken: true,
		header:  http.Header{"Accept": {"application/octet-stream, application/problem+json"}},
	})
	if err != nil {
		return nil, err
	}

	return resp.Body, nil
}
