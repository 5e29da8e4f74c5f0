package advisories

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// announcedKey is the setting with the last event for which notices were sent.
const announcedKey = "advisories.announced"

// news is a recall or an advisory that people should learn of.
type news struct {
	serverID string
	state    core.State // of a quarantine or a release
	versions []string
	reason   string
	advisory *Advisory
}

// Announce tells the maintainers of servers, and of those that depend on them, about new recalls and advisories. The first call
// on a hub skips the past.
func (s *Service) Announce(ctx context.Context) error {
	last, err := s.Store.LastEvent(ctx)
	if err != nil {
		return err
	}

	for {
		stored, err := s.setting(ctx, announcedKey, strconv.AppendInt(nil, last, 10))
		if err != nil {
			return err
		}

		seq, err := strconv.ParseInt(string(stored), 10, 64)
		if err != nil || seq >= last {
			return err
		}

		events, err := s.Store.EventsAfter(ctx, seq, eventPage)
		if err != nil || len(events) == 0 {
			return err
		}

		all, err := s.newsIn(ctx, events)
		if err != nil {
			return err
		}

		// The hub that moves the mark sends the notices, so none is sent twice.
		mine, err := s.Store.SwapSetting(ctx, announcedKey, stored, strconv.AppendInt(nil, events[len(events)-1].Seq, 10))
		if err != nil || !mine {
			return err
		}

		for _, n := range all {
			err = errors.Join(err, s.announce(ctx, n))
		}

		if err != nil {
			return err
		}
	}
}

// newsIn returns the news in events. Versions of a server that change together make one.
func (s *Service) newsIn(ctx context.Context, events []core.Event) (all []*news, err error) {
	for _, ev := range events {
		if a := advisoryIn(ev); a != nil {
			all = append(all, &news{serverID: a.ServerID, advisory: a})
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

		if i := len(all) - 1; i >= 0 && all[i].serverID == v.ServerID && all[i].state == after.State && all[i].reason == after.Message {
			all[i].versions = append(all[i].versions, v.Version)
		} else {
			all = append(all, &news{serverID: v.ServerID, state: after.State, versions: []string{v.Version}, reason: after.Message})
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
	if ev.Action == ActionChanged && (before.Malicious || !after.Malicious) || ev.Action == ActionWithdrawn && !known {
		return nil
	}

	return &after
}

func (s *Service) announce(ctx context.Context, n *news) error {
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

	if !srv.Mirrored() { // whoever has its namespace here did not publish it
		s.Registry.Notify(ctx, core.MayMaintain, string(srv.Name), notice)
	}

	dependents, err := s.Registry.NeededBy(ctx, srv, n.versions)

	for _, shown := range dependents {
		name := core.Name(strings.TrimPrefix(shown, "@"))
		if srv.Restriction == core.Private && !strings.EqualFold(name.Scope(), srv.Name.Scope()) { // anyone can name it in a manifest
			continue
		}

		s.Registry.Notify(ctx, core.MayMaintain, string(name), core.Notice{Subject: "Dependency of " + shown + ": " + notice.Subject,
			Text: fmt.Sprintf("%s depends on %s. %s\n\n%s", shown, srv.Name, advice, notice.Text)})
	}

	return err
}

// notice returns the message, and what dependents should do.
func (n *news) notice(srv *core.Server, baseURL string) (core.Notice, string) {
	const (
		stops   = "mcpm refuses to start these versions once it has the new list of recalls, usually within a day."
		exclude = "Publish a version whose range excludes the affected versions."
		nothing = "You don't need to do anything."
	)

	versions := strings.Join(n.versions[:min(len(n.versions), 10)], ", ")
	if more := len(n.versions) - 10; more > 0 {
		versions += fmt.Sprintf(", and %d more", more)
	}

	compose := func(subject, path string, paragraphs ...string) core.Notice {
		paragraphs = slices.DeleteFunc(append(paragraphs, "Versions: "+versions, baseURL+path), func(p string) bool { return p == "" })
		return core.Notice{Subject: subject, Text: strings.Join(paragraphs, "\n\n")}
	}

	name := srv.Name.String()

	switch a := n.advisory; {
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
