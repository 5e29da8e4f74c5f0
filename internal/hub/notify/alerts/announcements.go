package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// addFollowersOfServers sends an organization's announcement to those who follow the servers that it is about. They need not be
// members, so each gets it as news about a server, and only if they can see that one.
func (s *Service) addFollowersOfServers(ctx context.Context, ev core.Event, f *fanOut) error {
	servers, err := s.announcedServers(core.SeeingAll(ctx), ev)
	if err != nil {
		return err
	}

	f.About = map[string]string{}

	for _, srv := range servers {
		targets, err := s.targetsOf(ctx, srv)
		if err != nil {
			return err
		}

		for _, target := range targets {
			// Members who follow the namespace or everything are already among the targets.
			if srv.Restriction == "" || !slices.Contains(f.Targets, target) {
				f.About[target] = srv.ID
			}
		}
	}

	f.Targets = slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(f.Targets, maps.Keys(f.About)))))

	return nil
}

func announcedTitle(ev core.Event) string {
	var announced struct{ Title string }

	_ = json.Unmarshal(ev.After, &announced) // What the hub announces itself has no payload.

	first, _, _ := strings.Cut(ev.Reason+" ", ". ")

	return cmp.Or(announced.Title, first)
}

// announcedServers returns the servers that an announcement names, or else all of its organization.
func (s *Service) announcedServers(ctx context.Context, ev core.Event) (all []*core.Server, _ error) {
	var named struct{ ServerIDs []string }

	_ = json.Unmarshal(ev.After, &named) // Events of earlier releases have no payload.

	if len(named.ServerIDs) > 0 {
		return s.Store.ServersByID(ctx, named.ServerIDs)
	}

	scopes, err := s.Store.NamespacesOf(ctx, ev.Subject)
	if err != nil {
		return nil, err
	}

	for _, scope := range scopes {
		servers, err := core.Collect(core.AllServers(ctx, s.Store, core.ServerQuery{Scope: scope}))
		if err != nil {
			return nil, err
		}

		all = append(all, servers...)
	}

	return all, nil
}

// alertOfPage returns the alert for the followers of the first target.
func (f *fanOut) alertOfPage() Alert {
	a := f.Alert
	if id := f.About[f.Targets[0]]; id != "" {
		a.ServerID = id
		a.Within = ""
	}

	return a
}
