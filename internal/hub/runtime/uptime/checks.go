package uptime

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// Limits of a check, in bytes.
const (
	maxToolName   = 128
	maxArguments  = 4 << 10
	maxCredential = 8 << 10
)

// reservedHeaders belong to HTTP or to the transport of MCP.
var reservedHeaders = []string{"Accept", "Accept-Encoding", "Connection", "Content-Length", "Content-Type", "Host", "Last-Event-Id",
	"Proxy-Authorization", "Te", "Trailer", "Transfer-Encoding", "Upgrade", "User-Agent"}

// HealthCheck is what a publisher adds to the probes of a server.
type HealthCheck struct {
	Tool           string         `json:"tool,omitempty" example:"ping" doc:"The tool that each probe calls."`
	Arguments      map[string]any `json:"arguments,omitempty" doc:"Arguments of the tool."`
	Header         string         `json:"header,omitempty" example:"Authorization" doc:"The header that carries the stored credential. Missing without one."`
	CredentialFor  string         `json:"credentialFor,omitempty" example:"https://mcp.acme.example" doc:"The only origin to which the credential is sent."`
	CredentialUsed bool           `json:"credentialUsed" doc:"False if there is no credential, the server has moved to another origin, or the hub can no longer decrypt it."`
}

// NewHealthCheck replaces the check of a server.
type NewHealthCheck struct {
	Tool       string          `json:"tool,omitempty" maxLength:"128" example:"ping" doc:"A tool that each probe calls. Choose one that changes nothing."`
	Arguments  json.RawMessage `json:"arguments,omitempty" doc:"Arguments of the tool, as an object. They are not encrypted."`
	Header     string          `json:"header,omitempty" maxLength:"100" example:"Authorization" doc:"The header for the credential. Default: Authorization."`
	Credential string          `json:"credential,omitempty" maxLength:"8192" example:"Bearer abc" doc:"The complete value of the header. Without it, the stored one stays."`
}

type storedCheck struct {
	Tool      string          `json:"tool,omitempty"`
	Arguments json.RawMessage `json:"arguments,omitempty"`
	Header    string          `json:"header,omitempty"`
	Origin    string          `json:"origin,omitempty"`
	Sealed    string          `json:"sealed,omitempty"`
}

// checkTable is in the shared table, whose rows are deleted when their server is transferred.
func checkTable(s *Service) core.Table[storedCheck] {
	return core.Table[storedCheck]{Store: s.Store, Kind: "health check"}
}

// purposeOf binds a credential to a server and an origin. Otherwise, anyone who can publish a version could have it sent elsewhere.
func purposeOf(serverID, origin string) string { return "health check " + serverID + " " + origin }

// targetOf adds the publisher's check to an endpoint.
func (s *Service) targetOf(ctx context.Context, serverID string, e *endpoint) (probe.Target, error) {
	row, err := checkTable(s).GetOrNew(ctx, serverID)
	if err != nil {
		return probe.Target{}, err
	}

	check := row.Value
	t := probe.Target{
		Transport:       e.Transport,
		URL:             e.URL,
		Headers:         e.Headers,
		NeedsCredential: e.NeedsCredential,
		Tool:            check.Tool,
		Arguments:       check.Arguments,
	}

	if check.Sealed == "" {
		return t, nil
	}

	if credential, ok := s.Sealer.Decrypt(purposeOf(serverID, e.origin()), check.Sealed); ok {
		t.Headers = map[string]string{}
		t.HasCredential = true
		t.NeedsCredential = false

		maps.Copy(t.Headers, e.Headers)
		maps.DeleteFunc(t.Headers, func(name, _ string) bool { return strings.EqualFold(name, check.Header) })
		t.Headers[check.Header] = credential
	}

	return t, nil
}

// Check returns the check of a server to its maintainers. It never returns the credential.
func (s *Service) Check(ctx context.Context, actor core.Actor, ref string) (*HealthCheck, error) {
	srv, err := s.Registry.Managed(ctx, actor, core.MayMaintain, ref)
	if err != nil {
		return nil, err
	}

	row, err := checkTable(s).GetOrNew(ctx, srv.ID)
	if err != nil {
		return nil, err
	}

	e, err := s.latestEndpoint(ctx, srv)
	if err != nil {
		return nil, err
	}

	out := &HealthCheck{Tool: row.Value.Tool, Header: row.Value.Header, CredentialFor: row.Value.Origin}
	_ = json.Unmarshal(row.Value.Arguments, &out.Arguments) // A tool may have no arguments.

	if e != nil {
		_, out.CredentialUsed = s.Sealer.Decrypt(purposeOf(srv.ID, e.origin()), row.Value.Sealed)
	}

	return out, nil
}

// SetCheck stores the check of a server, and has it probed soon.
func (s *Service) SetCheck(ctx context.Context, actor core.Actor, ref string, in NewHealthCheck) error {
	srv, err := s.Registry.Managed(ctx, actor, core.MayMaintain, ref)
	if err != nil {
		return err
	}

	e, err := s.latestEndpoint(ctx, srv)
	if err != nil {
		return err
	}

	if err := in.validate(e); err != nil {
		return err
	}

	if err := s.checkProbed(ctx, e); err != nil {
		return err
	}

	row, err := checkTable(s).GetOrNew(ctx, srv.ID)
	if err != nil {
		return err
	}

	row.Owner = srv.ID
	row.Value.Tool = in.Tool
	row.Value.Arguments = in.Arguments

	if in.Credential != "" {
		row.Value.Header = http.CanonicalHeaderKey(cmp.Or(in.Header, "Authorization"))
		row.Value.Origin = e.origin()
		row.Value.Sealed = s.Sealer.Encrypt(purposeOf(srv.ID, e.origin()), in.Credential)
	}

	ev := actor.Event("health.check_set", srv.ID, srv.Name.String())
	ev.After = core.JSON(map[string]any{"tool": in.Tool, "newCredential": in.Credential != ""})

	if err := checkTable(s).Save(ctx, row, ev); err != nil {
		return err
	}

	return s.probeSoon(ctx, srv.ID)
}

// checkProbed fails for an endpoint that this hub never probes, so that no check is saved in vain.
func (s *Service) checkProbed(ctx context.Context, e *endpoint) error {
	if s.CheckAddress != nil {
		if err := s.CheckAddress(ctx, e.URL); err != nil {
			return err
		}
	}

	if s.Scope == Off || !s.allowsHost(e.hostname()) {
		return core.Errorf(core.Conflict, "this hub does not probe %s, so the check would never run", e.hostname()).
			WithHint("the operator of the hub can change the settings probes and probe-hosts")
	}

	return nil
}

// RemoveCheck deletes the tool and the credential.
func (s *Service) RemoveCheck(ctx context.Context, actor core.Actor, ref string) error {
	srv, err := s.Registry.Managed(ctx, actor, core.MayMaintain, ref)
	if err != nil {
		return err
	}

	row, err := checkTable(s).GetOrNew(ctx, srv.ID)
	if err != nil {
		return err
	}

	if row.Revision == 0 {
		return nil
	}

	if err := checkTable(s).Delete(ctx, row, actor.Event("health.check_removed", srv.ID, srv.Name.String())); err != nil {
		return err
	}

	return s.probeSoon(ctx, srv.ID)
}

// probeSoon schedules an early probe. It still waits as long as a retry, so that saving a check repeatedly cannot flood a host.
func (s *Service) probeSoon(ctx context.Context, serverID string) error {
	return s.refresh(ctx, serverID, func(c *change) {
		if soon := c.CheckedAt.Add(s.Interval / retryFactor); c.Endpoint != nil && soon.Before(c.Due) {
			c.Due = slices.MaxFunc([]time.Time{soon, c.now}, time.Time.Compare)
		}
	})
}

func (in *NewHealthCheck) validate(e *endpoint) error {
	var arguments map[string]json.RawMessage

	header := http.CanonicalHeaderKey(in.Header)

	switch {
	case e == nil:
		return core.Errorf(core.Conflict, "the latest version has no remote entry with a fixed URL, so the hub does not probe it").
			WithHint("packages and bundles are checked by their scans")
	case len(in.Tool) > maxToolName || input.Unseen(in.Tool) != "":
		return core.Errorf(core.Invalid, "%s is not the name of a tool", human.Quote(in.Tool))
	case len(in.Arguments) > 0 && in.Tool == "":
		return core.Errorf(core.Invalid, "there are arguments, but no tool").WithHint("name the tool, or remove the arguments")
	case len(in.Arguments) > maxArguments:
		return core.Errorf(core.Invalid, "the arguments have more than %s", human.Bytes(maxArguments))
	case len(in.Arguments) > 0 && (json.Unmarshal(in.Arguments, &arguments) != nil || arguments == nil):
		return core.Errorf(core.Invalid, "the arguments are not a JSON object").WithHint(`for example {"query": "SELECT 1"}`)
	case in.Credential == "":
		return nil
	case header != "" && (!httpguts.ValidHeaderFieldName(header) || slices.Contains(reservedHeaders, header) || strings.HasPrefix(header, "Mcp-")):
		return core.Errorf(core.Invalid, "the header %s cannot carry a credential", human.Quote(in.Header)).WithHint("use Authorization or X-Api-Key")
	case len(in.Credential) > maxCredential || !httpguts.ValidHeaderFieldValue(in.Credential):
		return core.Errorf(core.Invalid, "the credential must be one line of at most %s", human.Bytes(maxCredential))
	case e.url().Scheme != "https" && !core.Loopback(e.hostname()):
		return core.Errorf(core.Invalid, "the server uses plain http, so others could read the credential").WithHint("publish a version with an https URL")
	}

	return nil
}
