package approved

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Standing is what rules say about a server that a machine reports. It is "" if they say nothing about it.
type Standing string

const (
	Approved Standing = "approved"
	ForTeams Standing = "teams"   // Approved only for some teams. A machine does not report its user's account, so this may not apply.
	Unknown  Standing = "unknown" // The report lacks the version, the address, or the options that would decide.
	Expired  Standing = "expired"
	Missing  Standing = "missing"
	Exempt   Standing = "exempt"   // It needs no approval, because of an exception or because the rule is for other servers.
	Refused  Standing = "refused"  // Another rule refuses it.
	Recalled Standing = "recalled" // It was approved, and has been recalled since.
)

// worse returns the standing that is further from being allowed.
func worse(a, b Standing) Standing {
	order := []Standing{"", Exempt, Approved, ForTeams, Unknown, Expired, Missing, Recalled, Refused}
	return order[max(slices.Index(order, a), slices.Index(order, b))]
}

// Lacking reports whether the rules cannot allow the server.
func (s Standing) Lacking() bool {
	return s == Expired || s == Missing || s == Refused || s == Recalled
}

// String returns the standing as a label for display.
func (s Standing) String() string {
	return map[Standing]string{
		Approved: "approved",
		ForTeams: "for some teams",
		Unknown:  "cannot tell",
		Expired:  "expired",
		Missing:  "not approved",
		Exempt:   "needs no approval",
		Refused:  "refused by a rule",
		Recalled: "recalled after its approval",
	}[s]
}

// start is a package or a remote server as a machine reports it if an application starts it without mcpm.
type start struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
}

// startOf gives all spellings of a package the same value.
func startOf(name core.Name, version string) start {
	kind, identifier := name.Package()
	if kind != core.OCIPackage {
		return start{wire.InventoryName(name), version}
	}

	image, _, _ := strings.Cut(imageOf(&model.Package{Identifier: identifier, Version: version}), "@")
	if i := strings.LastIndexByte(image, ':'); i > strings.LastIndexByte(image, '/') {
		return start{kind + ":" + image[:i], image[i+1:]}
	}

	return start{Name: kind + ":" + image}
}

// startsOf returns the pinned packages and the remote servers of a manifest, which the managed settings also allow.
func startsOf(m *manifest.Manifest) (all []start) {
	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		spec := m.Servers[key]
		switch {
		case spec.Command != "":
		case spec.Package == nil:
			all = append(all, startOf(core.Name(spec.URL), ""))
		case isPinned(spec.Package) || spec.Package.RegistryType == core.MCPBPackage:
			all = append(all, startOf(core.Name(spec.Package.RegistryType+":"+spec.Package.Identifier), spec.Package.Version))
		}
	}

	return all
}

// storeStarts stores the packages and URLs of the approved versions, so that a survey of machines need not parse manifests.
func (e *entry) storeStarts(all []*core.Version) {
	const maxStarts = 10 * maxVersions

	e.Starts = nil

	for _, v := range all {
		if !slices.Contains(e.Versions, v.Version) {
			continue
		}

		for _, one := range startsOf((&Target{Version: v}).manifest()) {
			if len(e.Starts) < maxStarts && len(one.Name)+len(one.Version) <= wire.MaxInventoryText && !slices.Contains(e.Starts, one) {
				e.Starts = append(e.Starts, one)
			}
		}
	}
}

// Standings compares reported servers with the rules of an authority, and with those of the hub. It is nil if there are no approvals, and
// no rules about servers.
type Standings struct {
	parts   proof.Parts
	now     time.Time
	byName  map[string][]*entry
	byStart map[start][]*entry // byStart also has each start without its version. Names are approval keys.

	next *Standings // next has the rules of the other authority.
}

// Standings loads an authority's list. The caller must check the actor's permission.
func (s *Service) Standings(ctx context.Context, a notary.Authority) (all *Standings, _ error) {
	s.catchUp(ctx)

	for _, one := range a.WithOperator() {
		rules, err := s.Notary.RulesOf(ctx, one)
		if err != nil {
			return nil, err
		}

		l := &Standings{parts: rules.Everywhere(), now: s.Now(), byName: map[string][]*entry{}, byStart: map[start][]*entry{}, next: all}

		// Approvals that no rule requires only inform those who gave them.
		if one == a || rules.RequiresApproval() {
			if err := s.addApprovals(ctx, one, l); err != nil {
				return nil, err
			}
		}

		if len(l.byName) > 0 || l.parts.Restrict() {
			all = l
		}
	}

	return all, nil
}

func (s *Service) addApprovals(ctx context.Context, a notary.Authority, l *Standings) error {
	rows, err := entryTable(s).List(ctx, a.Key)
	if err != nil {
		return err
	}

	for _, row := range rows {
		l.add(&row.Value)
	}

	return nil
}

func (l *Standings) add(e *entry) {
	for _, name := range e.Names {
		key := proof.ApprovalKey(name)
		l.byName[key] = append(l.byName[key], e)
	}

	starts := e.Starts
	keys := map[start]bool{}
	if e.ServerID == "" {
		starts = startsOf((&Target{Name: core.Name(e.Server), Number: e.Version}).manifest())
	}

	for _, one := range starts {
		key := proof.ApprovalKey(one.Name)
		keys[start{key, one.Version}] = true
		keys[start{Name: key}] = true
	}

	for key := range keys {
		l.byStart[key] = append(l.byStart[key], e)
	}
}

// Of returns the standing of a server in an inventory.
func (l *Standings) Of(s wire.InventoryServer) Standing {
	if l == nil {
		return ""
	}

	return worse(l.own(s), l.next.Of(s))
}

func (l *Standings) own(s wire.InventoryServer) Standing {
	// Without approvals, the decision says whether the server needs one.
	d := l.parts.Decide(proof.Question{Server: proof.Server{Name: s.Name, Version: s.Version}, Now: l.now})
	if slices.ContainsFunc(slices.Concat(d.Refusals, d.Warnings), func(v proof.Violation) bool { return refusesReported(v, s) }) {
		return Refused
	}

	found := l.approvalOf(s)

	switch {
	case !l.parts.RequiresApproval() && len(l.byName) == 0:
		return ""
	case l.parts.RequiresApproval() && !d.Unapproved() && found.Lacking():
		return Exempt
	}

	return found
}

// refusesReported reports whether a violation is certain for what a machine reported. It reports a server that was added by hand
// under the name of its package, and only the origin of an address.
func refusesReported(v proof.Violation, s wire.InventoryServer) bool {
	kind, _ := core.Name(s.Name).Package()
	exactName := !s.ByHand && kind != core.RemotePackage && kind != core.MCPBPackage

	return v.Rule == proof.RuleDenied || (v.Rule != proof.RuleApproval && exactName)
}

func (l *Standings) approvalOf(s wire.InventoryServer) Standing {
	kind, _ := core.Name(s.Name).Package()
	shortened := kind == core.RemotePackage || kind == core.MCPBPackage

	if !s.ByHand && !shortened {
		return l.approvalOfVersion(l.byName[proof.ApprovalKey(s.Name)], s.Version)
	}

	key := startOf(core.Name(s.Name), s.Version)
	key.Name = proof.ApprovalKey(key.Name)
	if shortened {
		key.Version = ""
	}

	found := l.best(l.byStart[key])
	if (key.Version == "" || s.Altered) && !found.Lacking() {
		return Unknown
	}

	return found
}

func (l *Standings) approvalOfVersion(ofServer []*entry, version string) Standing {
	if slices.ContainsFunc(ofServer, func(e *entry) bool { return slices.Contains(e.Recalled, version) }) {
		return Recalled
	}

	return l.best(slices.DeleteFunc(slices.Clone(ofServer), func(e *entry) bool { return !e.approval().Covers(version) }))
}

func (l *Standings) best(covering []*entry) Standing {
	found := Missing

	for _, e := range covering {
		expired := e.approval().Expired(l.now)
		switch {
		case !expired && len(e.TeamIDs) == 0:
			return Approved
		case !expired:
			found = ForTeams
		case found == Missing:
			found = Expired
		}
	}

	return found
}
