package advisories

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// announcement is a recall or an advisory of which maintainers are notified.
type announcement struct {
	serverID string
	state    core.State // state is the new state after a quarantine or a release.
	versions []string
	reason   string
	advisory *Advisory

	told bool // Only the dependents still need a notice.
}

// announceEvents notifies the maintainers of servers, and of the servers that depend on them, of new recalls and advisories.
func (s *Service) announceEvents(ctx context.Context, events []core.Event) error {
	all, err := s.announcementsIn(ctx, events)
	if err != nil {
		return err
	}

	for _, n := range all {
		// A failure is not returned, because the batch would then be repeated, and its other notices would be sent again.
		if err := s.announce(ctx, n); err != nil && ctx.Err() == nil {
			s.Log.ErrorContext(ctx, "could not send the notices of an advisory", "server", n.serverID, "error", err)
		}
	}

	return ctx.Err()
}

// announcementsIn returns the announcements for some events. Versions of a server that change together share one.
func (s *Service) announcementsIn(ctx context.Context, events []core.Event) (all []*announcement, err error) {
	for _, ev := range events {
		if a := advisoryIn(ev); a != nil {
			all = append(all, &announcement{serverID: a.ServerID, advisory: a})
		}

		after, ok := quarantineIn(ev)
		if !ok {
			continue
		}

		v, err := s.Store.VersionByID(ctx, after.VersionID)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		told := false
		if s.Announced != nil {
			if told, err = s.Announced(ctx, v, ev.At); err != nil {
				return nil, err
			}
		}

		if i := len(all) - 1; i >= 0 && all[i].serverID == v.ServerID && all[i].state == after.State && all[i].reason == after.Message {
			all[i].versions = append(all[i].versions, v.Version)
		} else {
			all = append(all, &announcement{
				serverID: v.ServerID,
				state:    after.State,
				versions: []string{v.Version},
				reason:   after.Message,
				told:     told,
			})
		}
	}

	return all, nil
}

// advisoryIn returns the advisory that an event publishes, withdraws, or turns into a recall.
func advisoryIn(ev core.Event) *Advisory {
	var before, after Advisory

	if !strings.HasPrefix(ev.Action, "advisory.") || json.Unmarshal(ev.After, &after) != nil {
		return nil
	}

	known := json.Unmarshal(ev.Before, &before) == nil
	noNewRecall := ev.Action == ActionChanged && (before.Malicious || !after.Malicious)
	neverAnnounced := ev.Action == ActionWithdrawn && !known

	if noNewRecall || neverAnnounced {
		return nil
	}

	return &after
}

func (s *Service) announce(ctx context.Context, n *announcement) error {
	srv, err := s.Store.Server(ctx, n.serverID)
	if err != nil {
		return err
	}

	if n.advisory != nil {
		versions, err := s.Store.Versions(ctx, srv.ID)
		if err != nil {
			return err
		}

		r := n.advisory.record()

		for _, v := range slices.Backward(versions) {
			if r.Affects(v.Version) {
				n.versions = append(n.versions, v.Version)
			}
		}
	}

	notice, advice := n.notice(srv, s.BaseURL)

	if !srv.Mirrored() && !n.told { // The owner of the namespace on this hub did not publish a mirrored server.
		s.Registry.Notify(ctx, core.MayMaintain, string(srv.Name), notice)
	}

	dependents, err := s.Registry.Lifecycle.NeededBy(ctx, srv, n.versions)
	if err != nil {
		return err
	}

	for _, shown := range dependents {
		name := core.Name(strings.TrimPrefix(shown, "@"))
		// Anyone can depend on a private server by name, so only dependents in its own namespace are told about it.
		if srv.Restriction == core.Private && !strings.EqualFold(name.Scope(), srv.Name.Scope()) {
			continue
		}

		s.Registry.Notify(ctx, core.MayMaintain, string(name), core.Notice{Subject: "Dependency of " + shown + ": " + notice.Subject,
			Text: fmt.Sprintf("%s depends on %s. %s\n\n%s", shown, srv.Name, advice, notice.Text)})
	}

	return nil
}

// notice returns the message, and what dependents should do.
func (n *announcement) notice(srv *core.Server, baseURL string) (core.Notice, string) {
	const (
		stops   = "mcpm refuses to start these versions once it has the new list of recalls, usually within 15 minutes."
		exclude = "Publish a version whose range excludes the affected versions."
		nothing = "You don't need to do anything."
	)

	versions := strings.Join(n.versions[:min(len(n.versions), 10)], ", ") //nolint:gocritic // The rest is counted below.
	if more := len(n.versions) - 10; more > 0 {
		versions += fmt.Sprintf(", and %d more", more)
	}

	compose := func(subject, path string, paragraphs ...string) core.Notice {
		paragraphs = slices.DeleteFunc(append(paragraphs, "Versions: "+versions, baseURL+path), func(p string) bool { return p == "" })
		return core.Notice{Subject: subject, Text: strings.Join(paragraphs, "\n\n")}
	}

	name := srv.Name.String()

	a := n.advisory
	switch {
	case a == nil && n.state == core.Quarantined:
		return compose(name+" was recalled", "/servers/"+name+"/versions", "Versions of "+name+" were quarantined. "+stops, n.reason), exclude
	case a == nil:
		return compose("The recall of "+name+" was lifted", "/servers/"+name+"/versions", "Versions of "+name+" were released from quarantine."), nothing
	case a.State == Withdrawn:
		return compose(a.ID+" for "+name+" was withdrawn", a.Path(), a.Summary, "Reason: "+a.Reason), nothing
	case a.Malicious:
		return compose(name+" was recalled", a.Path(), a.ID+" reports malicious code in "+name+". "+stops, a.Summary), exclude
	}

	return compose("Security advisory for "+name, n.advisory.Path(), n.advisory.ID+" ("+string(n.advisory.Severity)+"): "+n.advisory.Summary), exclude
}
