// Package hosted has what a hub and its runners say to each other. A seat is one member's place at one endpoint. While it is in use,
// it has a gateway, which is a process of a runner.
package hosted

import (
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Paths of the hub. A runner sends its key to the first one, and a gateway sends its ticket to the others.
const (
	HeartbeatPath = "/runner/heartbeat"
	PlanPath      = "/runner/plan"
	TokenPath     = "/runner/token"
)

// Paths of a runner. All but the first are about the seat in SeatHeader.
const (
	PreparePath = "/prepare"
	MCPPath     = "/mcp"
	TestPath    = "/test"
	FilesPath   = "/files"
)

// Headers of the hub's requests to a runner.
const (
	SeatHeader        = "Mcphub-Seat"  // Its value is the JSON of a Seat.
	StampHeader       = "Mcphub-Stamp" // Its value is the stamp of the current plan.
	ApplicationHeader = "Mcphub-Application"
)

const (
	// HeartbeatEvery bounds how long a recalled server keeps running.
	HeartbeatEvery = 2 * time.Second
	// Lease is how long a runner counts as alive after a heartbeat. Without an answer for that long, it ends its gateways.
	Lease = 20 * time.Second
)

// Seat is what a runner needs to start a gateway.
type Seat struct {
	ID       string `json:"id"`
	Endpoint string `json:"endpoint"` // Endpoint and Member are IDs, for the limits and the log.
	Member   string `json:"member"`
	Ticket   string `json:"ticket"`   // Ticket is the gateway's credential at the hub.
	FilesKey string `json:"filesKey"` // FilesKey is the age identity for the saved files. Runners do not store it.
}

// Limits are set by the operator of the hub.
type Limits struct {
	Calls         int           `json:"calls"`         // Calls limits the requests of a member in a minute.
	EndpointCalls int           `json:"endpointCalls"` // EndpointCalls does the same for all members of an endpoint.
	Servers       int           `json:"servers"`       // Servers limits the servers of an endpoint.
	Members       int           `json:"members"`       // Members limits the gateways of an endpoint on one runner.
	Endpoints     int           `json:"endpoints"`     // Endpoints limits the gateways of a member on one runner.
	Memory        int64         `json:"memory"`        // Memory limits the bytes of one server.
	Files         int64         `json:"files"`         // Files limits the bytes that are saved for a seat.
	Idle          time.Duration `json:"idle"`
}

// Settings are the same for all runners of a hub.
type Settings struct {
	Hub      string   `json:"hub"` // Hub is the public URL, which lockfiles name.
	Limits   Limits   `json:"limits"`
	Networks Networks `json:"networks"`
}

// Heartbeat tells the hub that a runner is alive, and what has happened.
type Heartbeat struct {
	Runner  string   `json:"runner"` // Runner identifies the directory with the saved files, so it outlasts a restart.
	Address string   `json:"address"`
	Secret  string   `json:"secret"`  // Secret is what the hub must send to this runner.
	Running []string `json:"running"` // Running has the seats with a gateway.
	Stored  []string `json:"stored"`  // Stored has some of the seats with saved files.
	Batch   string   `json:"batch"`   // Batch identifies Notes, so that they can be sent twice.
	Notes   []Note   `json:"notes"`
}

// Orders answer a Heartbeat.
type Orders struct {
	Settings Settings          `json:"settings"`
	Stamps   map[string]string `json:"stamps"` // Stamps has the seats whose gateways may keep running.
	Erase    []string          `json:"erase"`
}

// Note is a call, or something that the guard holds back. The runner adds whose it is.
type Note struct {
	Endpoint string `json:"endpoint"`
	Member   string `json:"member"`
	Call     *Call  `json:"call,omitempty"`
	Held     *Held  `json:"held,omitempty"`
}

// Call is a call of a tool, without its arguments and its result.
type Call struct {
	Time        time.Time `json:"time"`
	Application string    `json:"application"`
	Server      string    `json:"server,omitempty"`
	Tool        string    `json:"tool"`
	Decision    string    `json:"decision"`
	Reason      string    `json:"reason,omitempty"`
}

// Held is a definition that waits for an owner.
type Held struct {
	Server      core.Name `json:"server"`
	Label       string    `json:"label"`
	Digest      string    `json:"digest"`
	Reason      string    `json:"reason"`
	Differences []string  `json:"differences"`
}

// Preparation asks a runner to install a project, or to make one with some servers.
type Preparation struct {
	Ticket  string                `json:"ticket"`
	Member  string                `json:"member"`
	Project *wire.EndpointProject `json:"project"`
	Servers []string              `json:"servers"`
}

// Revision is a project that a runner has installed and checked. It has no servers while the runner is still at work.
type Revision struct {
	Project wire.EndpointProject `json:"project"`
	Servers []Server             `json:"servers"`
}

// Server describes a server of a revision.
type Server struct {
	Name    core.Name `json:"name"` // Name may be an alias of Of.
	Of      core.Name `json:"of"`
	Version string    `json:"version"`

	// Identity changes if a secret for the server would go somewhere else. Members then connect again.
	Identity string `json:"identity"`

	Inputs []values.Input    `json:"inputs,omitempty"` // Inputs are the settings that each member chooses.
	Host   string            `json:"host,omitempty"`   // Host is that of a remote server, unless each member names one.
	URL    string            `json:"url,omitempty"`    // URL is that of a remote server to which members can sign in.
	SignIn bool              `json:"signIn,omitempty"` // SignIn means that it lists no tools without that.
	Tools  []json.RawMessage `json:"tools,omitempty"`  // Tools are the declared ones.
}

// Plan is all that a gateway needs to serve its member.
type Plan struct {
	Stamp    string   `json:"stamp"` // Stamp changes with the rest.
	Revision Revision `json:"revision"`
	Page     string   `json:"page"`    // Page is where the member connects accounts.
	Secret   string   `json:"secret"`  // Secret signs the IDs of sessions.
	Hosts    []string `json:"hosts"`   // Hosts has the patterns for hosts in the member's values.
	Recalls  int64    `json:"recalls"` // Recalls is the serial number of the hub's list of recalls.

	Rules  []proof.Issued      `json:"rules"`
	Setups map[core.Name]Setup `json:"setups"`
}

// Setup is what applies to one server for one member.
type Setup struct {
	Refusal string            `json:"refusal,omitempty"` // Refusal says why it may not run.
	Values  map[string]string `json:"values,omitempty"`
	SignIn  string            `json:"signIn,omitempty"` // SignIn identifies the member's sign-in, if there is one.
	Decided map[string]bool   `json:"decided,omitempty"`
}

// Connects reports whether a server has all that it needs from the member.
func (s Setup) Connects(server Server) bool {
	for _, in := range server.Inputs {
		if in.Required && s.Values[in.Name] == "" {
			return false
		}
	}

	return !server.SignIn || s.SignIn != ""
}

// TokenRequest asks the hub for the member's access token at a remote server.
type TokenRequest struct {
	Server  core.Name `json:"server"`
	URL     string    `json:"url"`
	Refused string    `json:"refused"` // Refused is a token that the server no longer accepts.
}

// Token answers a TokenRequest. It is empty if the member must sign in.
type Token struct {
	Access  string    `json:"access"`
	Expires time.Time `json:"expires"`
}

// SavedDir has the files of servers in the archive of FilesPath. The rest is the state of the gateway.
const SavedDir = "saved"
