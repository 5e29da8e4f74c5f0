package wire

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	RequestPending  = "pending"
	RequestApproved = "approved"
	RequestDeclined = "declined"
	RequestRevoked  = "revoked"
)

// ServerWish asks for the approval of a server.
type ServerWish struct {
	Server  string `json:"server" maxLength:"510" doc:"A server on the hub, a package such as npm:NAME, or a URL." example:"@acme/postgres"`
	Version string `json:"version,omitempty" maxLength:"255" doc:"Default: the latest. Packages of npm and PyPI need one." example:"1.2.0"`
	Reason  string `json:"reason" maxLength:"500" doc:"Why you need it." example:"For the reports of the finance team."`
}

// ServerRequest is a request to add a server to one list of approved servers.
type ServerRequest struct {
	ServerWish
	ID        string    `json:"id" doc:"Its ID." example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e"`
	List      string    `json:"list" doc:"Who decides." example:"@acme"`
	Requester string    `json:"requester" doc:"The account that asked." example:"dana"`
	CreatedAt time.Time `json:"createdAt" doc:"When it was made."`
	State     string    `json:"state" enum:"pending,approved,declined,revoked" doc:"What became of it."`
	Answer    string    `json:"answer,omitempty" doc:"The reason for the decision." example:"Use @acme/db."`
	Until     string    `json:"until,omitempty" doc:"The last day of its approval." example:"2027-12-31"`

	Verdict core.Verdict `json:"verdict,omitzero" doc:"The verdict of the version today. Only in the list for approvers, if the hub has the version."`
}

// ServerRequests is a page of requests.
type ServerRequests struct {
	Requests []ServerRequest `json:"requests" doc:"The newest is first."`
	More     bool            `json:"more" doc:"Whether a higher offset returns older requests."`
}

// ServerGrant approves a server.
type ServerGrant struct {
	Server  string   `json:"server" maxLength:"510" doc:"A server on the hub, a package such as npm:NAME, or a URL." example:"@acme/postgres"`
	Version string   `json:"version,omitempty" maxLength:"255" doc:"The version that was reviewed. Default: the latest." example:"1.2.0"`
	Range   string   `json:"range,omitempty" maxLength:"255" doc:"The versions that count unless they have a risky change. Default: only that one." example:"^1.2"`
	Teams   []string `json:"teams,omitempty" maxItems:"50" doc:"Default: everyone. In the operator's list, write ORGANIZATION/TEAM." example:"[\"backend\"]"`
	Until   string   `json:"until" maxLength:"10" doc:"The last day, in UTC, at most two years ahead." example:"2027-12-31"`
	Reason  string   `json:"reason,omitempty" maxLength:"500" doc:"For the audit log and the requesters." example:"Reviewed in SEC-12."`
	Request string   `json:"request,omitempty" maxLength:"100" doc:"A pending request. The call fails unless it approves that one." example:"0193a6f2-7c1e"`
}

// ApprovedServer is an entry in a list of approved servers.
type ApprovedServer struct {
	ServerGrant
	ID        string    `json:"id" doc:"Its ID." example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e"`
	List      string    `json:"list" doc:"Whose list it is in." example:"@acme"`
	By        string    `json:"by" doc:"The account that approved it." example:"dana"`
	Own       bool      `json:"own,omitempty" doc:"True if that account had requested the server itself."`
	CreatedAt time.Time `json:"createdAt" doc:"When it was approved."`
	Versions  []string  `json:"versions,omitempty" doc:"The versions that it covers now, the highest first." example:"[\"1.2.1\",\"1.2.0\"]"`
	Held      []string  `json:"held,omitempty" doc:"The versions in its range that need approval again." example:"[\"1.3.0\"]"`
	NoTools   bool      `json:"toolsUnknown,omitempty" doc:"True if the reviewed version lists no tools, so that new tools in its range go unnoticed."`

	Refusals []string `json:"refusals,omitempty" doc:"Only in the list: why approved versions cannot run." example:"[\"1.2.0 was recalled\"]"`
}

// ToolsUnknown is the warning for a range that starts at a version without a list of tools.
const ToolsUnknown = "it does not list its tools, so a later version in the range can add or change tools without another approval"

// ApprovedServers is a list of approved servers.
type ApprovedServers struct {
	Source    string           `json:"source" doc:"Whose list it is." example:"@acme"`
	Enforced  bool             `json:"enforced" doc:"Whether its rules have requireApproval."`
	Approvals []ApprovedServer `json:"approvals" doc:"By name. Expired ones stay for 90 days."`
}

// ApplicationSettings is a list of approved servers as the managed settings of an AI application.
type ApplicationSettings struct {
	File       string   `json:"file" doc:"The name of the file." example:"managed-settings.json"`
	Content    string   `json:"content" doc:"The text of the file." example:"{}"`
	ValidUntil string   `json:"validUntil,omitempty" doc:"The day on which the first of its approvals ends." example:"2027-12-31"`
	Notes      []string `json:"notes" doc:"Where the file belongs, and what it cannot express." example:"[\"The file has no expiry.\"]"`
}

// PackagePolicies has the policies that require approval for a package which the hub does not have.
type PackagePolicies struct {
	Policies []HubPolicy `json:"policies" doc:"Each has only the rule requireApproval, and its exceptions."`
}

// RequestServer asks for the approval of a server in all lists that refuse it.
func (c *Client) RequestServer(ctx context.Context, wish ServerWish) (*ServerRequests, error) {
	out := &ServerRequests{}
	return out, c.do(ctx, call{method: http.MethodPost, path: []string{"server-requests"}, in: wish, repeat: true}, out)
}

// ServerRequests returns the newest requests of the user.
func (c *Client) ServerRequests(ctx context.Context) (*ServerRequests, error) {
	out := &ServerRequests{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"server-requests"}}, out)
}

// ApprovedServers returns the list of a namespace, or the operator's for "".
func (c *Client) ApprovedServers(ctx context.Context, namespace string) (*ApprovedServers, error) {
	out := &ApprovedServers{}
	return out, c.do(ctx, call{
		method: http.MethodGet,
		path:   []string{"approved-servers"},
		query:  url.Values{"namespace": {namespace}},
	}, out)
}

// ApproveServer adds a server to a list.
func (c *Client) ApproveServer(ctx context.Context, namespace string, g ServerGrant) (*ApprovedServer, error) {
	out := &ApprovedServer{}
	return out, c.do(ctx, call{
		method: http.MethodPost,
		path:   []string{"approved-servers"},
		query:  url.Values{"namespace": {namespace}},
		in:     g,
	}, out)
}

// RevokeApproval removes an entry from a list.
func (c *Client) RevokeApproval(ctx context.Context, namespace, id, reason string) error {
	query := url.Values{"namespace": {namespace}, "reason": {reason}}
	return c.do(ctx, call{method: http.MethodDelete, path: []string{"approved-servers", id}, query: query}, nil)
}

// ApplicationSettings returns a list as the settings of an application. programs are the paths of mcpm on the machines.
func (c *Client) ApplicationSettings(ctx context.Context, namespace, application string, teams, programs []string) (*ApplicationSettings, error) {
	out := &ApplicationSettings{}
	query := url.Values{"namespace": {namespace}, "application": {application}, "team": teams, "mcpm": programs}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"application-settings"}, query: query}, out)
}

// PackagePolicies returns the policies that require approval for a package.
func (c *Client) PackagePolicies(ctx context.Context, name string) (*PackagePolicies, error) {
	out := &PackagePolicies{}
	return out, c.do(ctx, call{
		method: http.MethodGet,
		path:   []string{"package-policies"},
		query:  url.Values{"package": {name}},
	}, out)
}
