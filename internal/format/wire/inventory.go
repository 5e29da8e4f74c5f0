package wire

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
)

// Limits of an inventory. mcpm says what did not fit.
const (
	MaxInventoryServers  = 200
	MaxInventoryPackages = 15_000 // MaxInventoryPackages is for all servers together.
	MaxInventoryList     = 50     // MaxInventoryList limits the applications and permissions of a server, and the gaps.
	MaxInventoryText     = 300    // MaxInventoryText is in bytes.
)

// States of a server on a machine.
const (
	ServerOn      = "on"
	ServerOff     = "off"
	ServerStopped = "stopped"
)

// Inventory is what an enrolled machine reports about itself.
type Inventory struct {
	Hostname string            `json:"hostname" doc:"Name of the machine." example:"dana-laptop"`
	User     string            `json:"user" doc:"Name of the account on the machine." example:"dana"`
	System   string            `json:"system" doc:"Operating system." example:"linux"`
	Mcpm     string            `json:"mcpm" doc:"Version of mcpm." example:"1.4.2"`
	Servers  []InventoryServer `json:"servers" doc:"Its servers."`
	Gaps     []string          `json:"gaps,omitempty" doc:"What could not be read, or did not fit." example:"[\"a file of Cursor cannot be read\"]"`
	Unseen   []string          `json:"unseen,omitempty" doc:"The servers of projects that cannot be found now, each as NAME or NAME VERSION." example:"[\"@acme/db 1.2.0\"]"`
}

// Gaps that hide only some servers. Earlier releases of mcpm send the same texts.
const (
	GapOfApplication = "a file of %s cannot be read"
	GapOfLockfile    = "the lockfile of a project cannot be read"
	GapOfPermissions = "%d more permissions of %s did not fit"
	GapOfPackages    = "the packages of %s did not fit"
	GapOfDamage      = "the locked packages of %s are damaged"
	GapOfProject     = "a project was deleted or moved, or its disk is not mounted" // Inventory.Unseen has its servers.
)

// InventoryLabel names a server in Inventory.Unseen.
func InventoryLabel(name, version string) string {
	return InventoryText(strings.TrimSpace(name + " " + version))
}

// MayHide reports whether the machine may still have a server that the inventory does not list.
func (in *Inventory) MayHide(name, version string, byHand bool) bool {
	if slices.Contains(in.Unseen, InventoryLabel(name, version)) {
		return true
	}

	// An entry without a version may start the same one as before.
	unpinned := func(s InventoryServer) bool { return s.Name == name && s.Version == "" && version != "" }

	return slices.ContainsFunc(in.Servers, unpinned) || slices.ContainsFunc(in.Gaps, func(gap string) bool { return gapHides(gap, name, byHand) })
}

func gapHides(gap, name string, byHand bool) bool {
	is := func(format string) bool {
		start, end, _ := strings.Cut(format, "%s")
		return strings.HasPrefix(gap, start) && strings.HasSuffix(gap, end)
	}

	switch {
	case gap == GapOfProject, strings.Contains(gap, " more permissions of "):
		return false
	case gap == GapOfLockfile:
		return !byHand
	case is(GapOfApplication):
		return byHand
	case is(GapOfPackages), is(GapOfDamage):
		return gap == fmt.Sprintf(GapOfPackages, name) || gap == fmt.Sprintf(GapOfDamage, name)
	}

	return true
}

// InventoryServer is a server on a machine.
type InventoryServer struct {
	Name         string   `json:"name" doc:"A name on a hub, a package, the origin of a remote server, or other:NAME (PROGRAM)." example:"@acme/db"`
	Version      string   `json:"version,omitempty" doc:"Missing if the machine does not know it." example:"1.2.0"`
	ByHand       bool     `json:"byHand,omitempty" doc:"True if an AI application starts it without mcpm."`
	Altered      bool     `json:"altered,omitempty" doc:"True if an entry by hand chooses another program or source, or adds code."`
	State        string   `json:"state" enum:"on,off,stopped" doc:"off: the user switched it off. stopped: mcpm refuses it because of a recall or a rule."`
	Sandbox      bool     `json:"sandbox,omitempty" doc:"True if it runs in a sandbox."`
	Applications []string `json:"applications,omitempty" doc:"The AI applications that have it." example:"[\"Cursor\"]"`
	Permissions  []string `json:"permissions,omitempty" doc:"What it may do in its sandbox." example:"[\"net=db.example.com:5432\"]"`
	Packages     []string `json:"packages,omitempty" doc:"Its locked packages, each as ECOSYSTEM NAME VERSION." example:"[\"npm zod 3.23.8\"]"`
}

// InventoryRequest carries the inventory of an enrolled machine.
type InventoryRequest struct {
	EnrollmentRequest
	Secret    string    `json:"secret" minLength:"20" maxLength:"100" doc:"A random text that identifies the machine." example:"NGGAQ4R2T7XKZ5W3B6YHM2CJDE"`
	Inventory Inventory `json:"inventory" doc:"It replaces the last one."`

	Mark     string `json:"mark,omitempty" maxLength:"40" doc:"A random text for this report, which stays the same in retries." example:"W3B6YHM2CJDENGGAQ4R2T7XKZ5"`
	LastMark string `json:"lastMark,omitempty" maxLength:"40" doc:"The mark of the last confirmed report. It reveals copies of a machine." example:"T7XKZ5W3B6YHM2CJDENGGAQ4R2"`
}

// InventoryReceipt confirms an inventory.
type InventoryReceipt struct {
	Machine string `json:"machine" doc:"ID of the machine on the hub." example:"5f2b8c0e91d47a36b0c4"`
	Copy    bool   `json:"copy,omitempty" doc:"True if another machine reports with this secret. Nothing was stored: report again with a new secret."`
}

// InventoryText returns a text as an inventory may have it: one short line without invisible characters.
func InventoryText(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}

		return r
	}, text)

	return strings.ToValidUTF8(text[:min(len(text), MaxInventoryText)], "")
}

// InventoryName gives a server one spelling, and shortens the names that are addresses or paths. The path of a remote server is often its key.
func InventoryName(name core.Name) string {
	kind, identifier := name.Package()
	switch kind {
	case core.RemotePackage:
		u, err := url.Parse(identifier)
		if err != nil {
			return "other:remote"
		}

		return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), map[string]string{"http": ":80", "https": ":443"}[u.Scheme])
	case core.PyPIPackage:
		return strings.NewReplacer("_", "-", ".", "-").Replace(strings.ToLower(name.String()))
	case core.MCPBPackage:
		identifier, _, _ = strings.Cut(identifier, "?")
		return kind + ":" + path.Base(strings.TrimPrefix(identifier, "file:"))
	}

	return name.String()
}

// ReportInventory sends the inventory of an enrolled machine, without the user's credential.
func (c *Client) ReportInventory(ctx context.Context, r InventoryRequest) (*InventoryReceipt, error) {
	out := &InventoryReceipt{}
	return out, c.do(ctx, call{
		method:  http.MethodPost,
		path:    []string{"enrollment", "inventory"},
		in:      r,
		repeat:  true,
		noToken: true,
	}, out)
}
