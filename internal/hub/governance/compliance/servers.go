package compliance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/package-url/packageurl-go"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/cyclonedx"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// use is a server on the machines of a fleet.
type use struct {
	inventory.Use
	machines map[string]bool
	fleet    inventory.Fleet
}

// held is a server on a machine. The zero Use stands for the machine itself.
type held struct {
	fleet, machine string
	use            inventory.Use
}

// blindSpots counts the machines about which the hub does not know everything now.
type blindSpots struct{ withGaps, overdue int }

// inUse returns the servers that the machines had at any time of the period. It starts from the latest reports and undoes events,
// so it needs no events from before the period.
func (b *builder) inUse(ctx context.Context) (all map[held]bool, blind blindSpots, _ error) {
	all = map[held]bool{}

	for _, f := range b.fleets {
		for m, err := range b.Inventory.Machines(ctx, f) {
			if err != nil {
				return nil, blind, err
			}

			for _, u := range append(m.Uses(), inventory.Use{}) {
				all[held{f.Subject(), m.ID, u}] = true
			}

			blind.withGaps += min(len(m.Gaps), 1)

			if m.Overdue(b.Now()) {
				blind.overdue++
			}
		}
	}

	for e, err := range b.events(ctx, "machine.", b.from, time.Time{}) {
		if err != nil {
			return nil, blind, err
		}

		var lost, gained inventory.Change

		_ = json.Unmarshal(e.Before, &lost)
		_ = json.Unmarshal(e.After, &gained) // An event may lack Before or After.

		switch e.Action {
		case inventory.ActionEnrolled:
			gained.Servers = append(gained.Servers, inventory.Use{})
		case inventory.ActionRemoved:
			lost.Servers = append(lost.Servers, inventory.Use{})
		}

		for _, u := range gained.Servers {
			if !b.during(e.At) {
				delete(all, held{e.Subject, gained.Machine, u})
			}
		}

		for _, u := range lost.Servers {
			all[held{e.Subject, lost.Machine, u}] = true
		}
	}

	return all, blind, nil
}

func (b *builder) servers(ctx context.Context, s *Section) error {
	s.ID = "servers"
	s.Title = "Servers in use"
	s.Method = "What enrolled machines reported at any time of the period. Licenses are those that the publishers declare."
	s.Controls = []Control{
		soc2("CC6.1", "inventory of information assets"), soc2("CC6.8", "unauthorized software"), soc2("CC9.2", "risks from vendors"),
		iso("A.5.9", "inventory of assets"), iso("A.5.21", "supply chain"), iso("A.5.32", "intellectual property"),
	}

	all, blind, err := b.inUse(ctx)
	if err != nil {
		return err
	}

	list, err := b.standings(ctx)
	if err != nil {
		return err
	}

	uses, machines := b.groupUses(all)
	t := s.table("servers", "Versions", "Server", "Version", "Added", "Machines", "License", "Packages", "Bill of materials", "Approval today")
	names := map[string]bool{}
	byHand := map[string]bool{}
	unlicensed := 0

	for _, u := range uses {
		license, packages, err := b.licenseAndPackages(ctx, u)
		if err != nil {
			return err
		}

		added := "with mcpm"
		count := ""
		bill := ""
		names[u.Name] = true
		if u.ByHand {
			added = "by hand"
			byHand[u.Name] = true
		}

		if u.Altered {
			added += ", altered"
		}

		if len(packages) > 0 {
			count = strconv.Itoa(len(packages))
			bill = b.addBill(u.Use, license, packages)
		}

		if license == "" {
			unlicensed++
		}

		approval := cmp.Or(u.In(list).String(), "no list")
		t.add(u.Name, u.Version, added, strconv.Itoa(len(u.machines)), cmp.Or(license, "unknown"), count, bill, approval)
	}

	s.count("machines", "Machines", machines)
	s.count("servers", "Servers", len(names))
	s.count("byHand", "Servers added by hand", len(byHand))

	s.noteMissingIf(machines == 0, `No machine reported its servers. Set "inventory": true in the managed configuration, and enroll the machines.`)
	s.noteMissingIf(true, "Machines that are not enrolled are missing, and the hub cannot check what a machine reports.")
	s.noteMissingIf(blind.withGaps > 0, core.Plural(blind.withGaps, "machine")+" could not report everything.")
	s.noteMissingIf(blind.overdue > 0, core.Plural(blind.overdue, "machine")+" sent no report in the last 7 days. Later changes are unknown.")
	s.noteMissingIf(list != nil, "The column of approvals is about the day of this report. The section Approvals has those of the period.")
	s.noteMissingIf(unlicensed > 0, "The hub knows no license for "+core.Plural(unlicensed, "version")+".")
	s.noteMissingIf(len(b.bills) < len(uses), "There is no bill of materials for "+core.Plural(len(uses)-len(b.bills), "version")+
		": remote servers, images, some bundles, and servers that were added by hand have no locked packages.")
	s.noteMissingIf(len(b.bills) > 0, "The bills of materials have the names and versions of packages, without their licenses.")
	b.noteTrimmedLog(s, b.from)

	return nil
}

// standings returns the list of the organization, or the operator's in the report of the hub.
func (b *builder) standings(ctx context.Context) (*approved.Standings, error) {
	f, err := b.Inventory.Fleet(ctx, system, b.name)
	if err != nil {
		return nil, err
	}

	return b.Inventory.Standings(ctx, f)
}

// groupUses returns the uses by name, and the number of machines. A machine that is in two fleets counts once.
func (b *builder) groupUses(all map[held]bool) (uses []*use, machines int) {
	byUse := map[inventory.Use]*use{{}: {machines: map[string]bool{}}}
	fleets := map[string]inventory.Fleet{}
	for _, f := range b.fleets {
		fleets[f.Subject()] = f
	}

	for h := range all {
		if byUse[h.use] == nil {
			byUse[h.use] = &use{Use: h.use, machines: map[string]bool{}}
		}

		if f, ok := fleets[h.fleet]; ok {
			byUse[h.use].fleet = f
		}

		byUse[h.use].machines[h.machine] = true
	}

	uses = slices.SortedFunc(maps.Values(byUse), func(a, b *use) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version), cmp.Compare(a.Packages, b.Packages),
			cmp.Compare(yesNo(a.ByHand), yesNo(b.ByHand)), cmp.Compare(yesNo(a.Altered), yesNo(b.Altered)))
	})

	return uses[1:], len(uses[0].machines)
}

// licenseAndPackages returns the license of a version, or "", and its packages.
func (b *builder) licenseAndPackages(ctx context.Context, u *use) (license string, packages []string, err error) {
	if packages, err = b.Inventory.Packages(ctx, u.fleet, u.Use); err != nil {
		return "", nil, err
	}

	if b.name != "" {
		if ctx, err = b.Inventory.Viewing(ctx, b.fleets[0]); err != nil {
			return "", nil, err
		}
	}

	srv, err := b.Inventory.Known(ctx, u.Use)
	if srv == nil {
		return "", packages, err
	}

	v, err := b.Registry.VersionOf(ctx, srv, u.Version)
	if kind := core.KindOf(err); kind == core.NotFound || kind == core.Gone || kind == core.Invalid {
		return "", packages, nil
	}

	if err != nil {
		return "", nil, err
	}

	var declared struct{ License string }

	_ = json.Unmarshal(v.Manifest, &declared) // The manifest was validated.

	if v.Latest { // The license of an imported server can come from its package.
		return cmp.Or(declared.License, srv.License), packages, nil
	}

	return declared.License, packages, nil
}

var notInFileName = lazyregexp.New(`[^A-Za-z0-9.]+`)

// addBill adds a bill of materials in CycloneDX, and returns the name of its file.
func (b *builder) addBill(u inventory.Use, license string, packages []string) string {
	server := cyclonedx.Component{Identity: cyclonedx.Identity{Type: "application", Name: u.Name, Version: u.Version}}
	if license != "" {
		server.Licenses = []cyclonedx.License{{Expression: license}}
	}

	bill := cyclonedx.New(cyclonedx.Metadata{Component: server})

	for _, line := range packages {
		p := strings.Fields(line)

		namespace, name, scoped := strings.Cut(p[1], "/")
		if !scoped {
			namespace = ""
			name = p[1]
		}

		bill.Components = append(bill.Components, cyclonedx.Component{
			Identity:   cyclonedx.Identity{Type: "library", Name: p[1], Version: p[2]},
			PackageURL: packageurl.NewPackageURL(strings.ToLower(p[0]), namespace, name, p[2], nil, "").ToString(),
		})
	}

	file := fmt.Sprintf("bills/%d-%.80s.cdx.json", len(b.bills)+1, strings.Trim(notInFileName.ReplaceAllString(u.Name+" "+u.Version, "-"), "-"))
	b.bills[file] = core.JSON(bill)

	return file
}
