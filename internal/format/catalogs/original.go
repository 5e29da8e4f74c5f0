package catalogs

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

const (
	maxDetailBytes = 8 << 20
)

// ErrServerError is the cause of errors about a file that a hub keeps answering with 5xx. Its other files may be fine.
var ErrServerError = errors.New("server error")

// hubMeta reads what another mcphub adds to an entry of the official list.
func (e *Entry) hubMeta(meta json.RawMessage) {
	var (
		all  map[string]json.RawMessage
		ours struct {
			Mirrored bool
			Bundle   string
		}
	)
	if json.Unmarshal(meta, &all) != nil || json.Unmarshal(all[core.HubKey], &ours) != nil {
		return
	}

	e.Original = !ours.Mirrored || ours.Bundle != ""
	e.Bundle = ours.Bundle
}

// Original replaces an entry's manifest, which was converted from its server.json, with the mcp.json from the hub at base. Only
// the mcp.json has the commands, permissions, tools, and dependencies. It fails with Integrity or Invalid if the file differs
// from the hub's listing, and otherwise like Download.
func (m *Mirror) Original(ctx context.Context, base string, e *Entry) error {
	data, err := m.file(ctx, base, e, "versions", maxDetailBytes)
	if err != nil {
		return err
	}

	var detail struct {
		Manifest       json.RawMessage
		ManifestDigest string
		Readme         string
	}
	if err := json.Unmarshal(data, &detail); err != nil {
		return core.Errorf(core.Invalid, "the hub sent invalid JSON: %v", err)
	}

	parsed, issues, err := manifest.Parse(detail.Manifest)
	if err != nil {
		return core.Errorf(core.Invalid, "invalid mcp.json: %v", err)
	}

	if got := digest.SHA256(parsed.Canonical()); got != detail.ManifestDigest {
		return core.Errorf(core.Integrity, "the mcp.json has the digest %s, not %q", got, human.Fit(detail.ManifestDigest, 80, "…"))
	}

	if strings.TrimPrefix(parsed.Name, "@") != string(e.Version.Name) || parsed.Version != e.Version.Version {
		return core.Errorf(core.Integrity, "the mcp.json is that of %q %q", human.Fit(parsed.Name, 80, "…"), human.Fit(parsed.Version, 80, "…"))
	}

	if len(detail.Readme) <= core.MaxReadme {
		e.Version.Readme = detail.Readme
	}

	if e.Bundle == "" && detail.ManifestDigest == e.Version.ManifestDigest {
		return nil
	}

	for _, issue := range append(issues, parsed.Validate(manifest.ForPublish)...) {
		if issue.Severity == core.SeverityError {
			return core.Errorf(core.Invalid, "invalid mcp.json: %s: %s", issue.Path, issue.Message)
		}
	}

	e.UseManifest(parsed, core.FormatMCP, e.Bundle != "")

	return nil
}

// UseManifest replaces the manifest of an entry, and all fields that are derived from it.
func (e *Entry) UseManifest(m *manifest.Manifest, format core.Format, hasBundle bool) {
	v := e.Version
	v.Format = format
	v.Manifest = m.Canonical()
	v.ManifestDigest = digest.SHA256(v.Manifest)
	v.Capabilities = manifest.CapabilitiesOf(m)
	v.Facts = manifest.Facts(m, hasBundle)
	_, v.FullText = m.ServerJSON()

	srv := manifest.ServerFacts(m)
	srv.Name = e.Server.Name
	srv.Origin = e.Server.Origin
	srv.Latest = v.Facts
	e.Server = &srv
}

// Download returns the bundle of an entry from the hub at base. It fails with Integrity if the bytes do not have the
// listed digest, TooLarge above limit bytes, NotFound if the hub does not offer it, and Unavailable otherwise.
func (m *Mirror) Download(ctx context.Context, base string, e *Entry, limit int64) ([]byte, error) {
	data, err := m.file(ctx, base, e, "bundle", limit)
	if err != nil {
		return nil, err
	}

	if got := digest.SHA256(data); got != e.Bundle {
		return nil, core.Errorf(core.Integrity, "the bundle has the digest %s, not %q", got, human.Fit(e.Bundle, 80, "…"))
	}

	return data, nil
}

// file reads /api/v1/servers/NAME/KIND/VERSION.
func (m *Mirror) file(ctx context.Context, base string, e *Entry, kind string, limit int64) (data []byte, err error) {
	at, err := url.Parse(strings.TrimRight(base, "/") + "/api/v1/servers/" +
		url.PathEscape(e.Version.Name.String()) + "/" + kind + "/" + url.PathEscape(e.Version.Version))
	if err != nil {
		return nil, core.Errorf(core.Invalid, "invalid address: %v", err)
	}

	err = m.retry(ctx, at.Host, func() error {
		resp, err := m.get(ctx, at, nil)
		if err != nil {
			return err
		}
		defer resp.Body.Close()

		if resp.StatusCode != http.StatusOK {
			return core.Errorf(core.NotFound, "%s answered %s", redact.URL(at), neterr.Describe(resp))
		}

		if data, err = safehttp.ReadLimited(resp.Body, limit, redact.URL(at)); err != nil && core.KindOf(err) == "" {
			return &retry.Temporary{Err: err}
		}

		return err
	})
	if last := (*retry.Temporary)(nil); errors.As(err, &last) && last.Status >= 500 {
		return nil, core.Errorf(core.Unavailable, "cannot download %s: %v", redact.URL(at), last).WithCause(ErrServerError)
	}

	return data, err
}
