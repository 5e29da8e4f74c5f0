package account

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const (
	expiresSoon    = 7 * 24 * time.Hour  // expiresSoon is how long before its end a key is mentioned.
	recentAdvisory = 14 * 24 * time.Hour // recentAdvisory is how long an advisory is mentioned although the latest version is not affected.

	// maxExamined is how many servers one source reads in detail, since that takes several queries for each.
	maxExamined = 25
)

func (s *OverviewPages) sources() []Source {
	return []Source{
		s.waitingVersions, stoppedVersions, s.changedServers, s.openAdvisories, s.seriousFindings, s.incidents, userReports, s.openOffers, s.expiringKeys, s.unverifiedEmail,
		s.Organizations.missingFactor,
	}
}

func (s *OverviewPages) waitingVersions(ctx context.Context, who Subject) (items []Item, err error) {
	reviews, err := s.Registry.Approvals.Waiting(ctx, registry.AsMember(who.Actor))
	if err != nil {
		return nil, err
	}

	for _, r := range reviews {
		item := Item{Kind: "approvals", Action: "Review", Path: registry.ReviewPath(r.Version.ID)}

		what := r.Version.Name.String() + " " + r.Version.Version
		switch {
		case r.Hold.Staged:
			item.Text = what + " waits for your approval"
			item.Detail = "Uploaded by " + r.Hold.By + " " + ui.Ago(r.Version.CreatedAt, s.Now()) + "."
		case r.Hold.Flagged != "":
			item.Text = what + " is held until a scan or a moderator releases it"
			item.Detail = describe.Sentence(r.Hold.Flagged)
		default:
			item.Text = what + " waits for an administrator to approve its name"
		}

		items = append(items, item)
	}

	return items, nil
}

func stoppedVersions(_ context.Context, who Subject) (items []Item, _ error) {
	for _, v := range who.Stopped {
		items = append(items, Item{
			Kind:   "decisions",
			Text:   v.Name.String() + " " + v.Version + " was " + string(v.State),
			Detail: describe.Sentence(v.Message),
			Action: "Open",
			Path:   view.ManagePath(v.Name),
			Urgent: v.State == core.Quarantined,
		})
	}

	return items, nil
}

// changedServers lists the remote servers with a flagged change. Such a change lowers the score.
func (s *OverviewPages) changedServers(ctx context.Context, who Subject) (items []Item, _ error) {
	remote := slices.DeleteFunc(slices.Clone(who.Servers), func(srv *core.Server) bool {
		return !slices.Contains(srv.Latest.PackageTypes, core.RemotePackage) || !srv.Latest.State.Resolvable()
	})
	slices.SortStableFunc(remote, byScore)

	servers, _ := core.First(remote, maxExamined)
	for _, srv := range servers {
		v, err := s.Registry.VersionOf(ctx, srv, srv.Latest.Version)
		if err != nil {
			return items, err
		}

		found, err := s.Security.LiveFindings(ctx, v)
		if err != nil {
			return items, err
		}

		if len(found) > 0 {
			items = append(items, Item{
				Kind:   "findings",
				Text:   srv.Name.String() + " changed without a new version",
				Detail: found[0].Tool + ": " + found[0].Message,
				Action: "Open",
				Path:   ui.ServerPath(srv.Name),
				Urgent: true,
			})
		}
	}

	return items, nil
}

func (s *OverviewPages) openAdvisories(ctx context.Context, who Subject) (items []Item, _ error) {
	if s.Advisories == nil {
		return nil, nil
	}

	// The lowest scores come first, since an advisory about the latest version lowers the score.
	servers, more := core.First(slices.SortedStableFunc(slices.Values(who.Advised), byScore), maxExamined)
	for _, srv := range servers {
		all, err := s.Advisories.Of(ctx, who.Actor, srv)
		if err != nil {
			return items, err
		}

		for _, a := range all {
			item := Item{Kind: "advisories", Detail: a.Summary, Action: "Open", Path: a.Path()}

			switch {
			case a.State == advisories.Draft:
				item.Text = "An advisory for " + srv.Name.String() + " is still a draft"
				item.Action = "Edit"
				item.Path = view.EditAdvisoriesPath(srv.Name) + "/" + a.ID
			case a.State == advisories.Published && a.Affects(srv.Latest.Version):
				item.Text = "The advisory " + a.ID + " affects the latest version of " + srv.Name.String()
				item.Urgent = true
			case a.State == advisories.Published && s.Now().Sub(a.PublishedAt) < recentAdvisory:
				item.Text = "The advisory " + a.ID + " for earlier versions of " + srv.Name.String() + " was published " + ui.Ago(a.PublishedAt, s.Now())
			default:
				continue
			}

			items = append(items, item)
		}
	}

	return withRest(items, "advisories", more, "with advisories", "sort=score"), nil
}

// seriousFindings reads the reports of the servers with the lowest scores.
func (s *OverviewPages) seriousFindings(ctx context.Context, who Subject) (items []Item, _ error) {
	if s.Security == nil {
		return nil, nil
	}

	scored := slices.DeleteFunc(slices.Clone(who.Servers), func(srv *core.Server) bool {
		return !srv.Security.Known || srv.Security.Points == 100 || !srv.Latest.State.Resolvable()
	})
	slices.SortStableFunc(scored, byScore)

	servers, more := core.First(scored, maxExamined)
	for _, srv := range servers {
		v, err := s.Registry.VersionOf(ctx, srv, srv.Latest.Version)
		if err != nil {
			return items, err
		}

		found, err := s.Security.Findings(ctx, v)
		if err != nil {
			return items, err
		}

		found = slices.DeleteFunc(found, func(f findings.Finding) bool {
			return !f.Counts() || f.Exception != nil || !f.SeenAt.IsZero() || (f.Severity != core.High && f.Severity != core.Critical)
		})
		if len(found) > 0 {
			items = append(items, Item{
				Kind:   "findings",
				Text:   srv.Name.String() + " " + v.Version + " has " + core.Plural(len(found), "high or critical finding"),
				Detail: found[0].Message,
				Action: "Open",
				Path:   ui.ServerPath(srv.Name) + "/security",
				Urgent: true,
			})
		}
	}

	if len(items) == 0 { // The other servers have better scores than these.
		return nil, nil
	}

	return withRest(items, "findings", more, "that may have findings", "sort=score"), nil
}

func (s *OverviewPages) incidents(ctx context.Context, who Subject) (items []Item, _ error) {
	failing := slices.DeleteFunc(slices.Clone(who.Servers), func(srv *core.Server) bool { return !srv.Health.Failing() })

	servers, more := core.First(failing, maxExamined)
	for _, srv := range servers {
		item := Item{
			Kind:   "incidents",
			Text:   srv.Name.String() + " is down",
			Action: "Open",
			Path:   ui.ServerPath(srv.Name) + "/activity",
			Urgent: true,
		}
		if srv.Health == core.HealthNotMCP {
			item.Text = srv.Name.String() + " does not answer as an MCP server"
		}

		if s.Uptime != nil {
			health, err := s.Uptime.Health(ctx, srv, 0)
			if err != nil {
				return items, err
			}

			item.Detail = describe.Sentence(health.Reason)
			if !health.Since.IsZero() {
				item.Detail += " It began " + ui.Ago(health.Since, s.Now()) + "."
			}
		}

		items = append(items, item)
	}

	return withRest(items, "incidents", more, "with an incident", "state=failing"), nil
}

// withRest adds an item for the servers that a source did not examine. The query selects them in the list of servers.
func withRest(items []Item, kind string, more int, which, query string) []Item {
	if more == 0 {
		return items
	}

	return append(items, Item{
		Kind:   kind,
		Text:   "You have " + core.Plural(more, "more server") + " " + which,
		Action: "Show",
		Path:   serversPath + "?" + query,
	})
}

func userReports(_ context.Context, who Subject) (items []Item, _ error) {
	for _, srv := range who.Servers {
		if n := who.Reports[srv.ID]; n > 0 {
			items = append(items, Item{
				Kind:   "reports",
				Text:   "Users sent " + core.Plural(n, "report") + " about " + srv.Name.String() + " " + srv.Latest.Version,
				Action: "Read",
				Path:   ui.ServerPath(srv.Name) + "/report",
			})
		}
	}

	return items, nil
}

func (s *OverviewPages) openOffers(ctx context.Context, who Subject) (items []Item, _ error) {
	offers, _, err := s.Ownership.Offers(ctx, who.Actor)
	if err != nil {
		return nil, err
	}

	for _, o := range offers {
		items = append(items, Item{
			Kind:   "invitations",
			Text:   o.By + " asks: " + offerWords(o),
			Action: "Answer",
			Path:   ownership.OffersPath,
		})
	}

	return items, nil
}

// expiringKeys lists the keys that expire soon. It omits a key if another key with the same name lasts longer, since it was
// renewed.
func (s *OverviewPages) expiringKeys(ctx context.Context, who Subject) (items []Item, _ error) {
	keys, err := s.Auth.Keys.List(ctx, who.Actor)

	renewed := map[string]bool{}
	for _, k := range keys {
		renewed[k.Name] = renewed[k.Name] || !expiring(k, s.Now())
	}

	for _, k := range keys {
		if expiring(k, s.Now()) && !renewed[k.Name] {
			left := "within a day"
			if days := int(k.ExpiresAt.Sub(s.Now()).Round(time.Hour) / (24 * time.Hour)); days > 0 {
				left = "in " + core.Plural(days, "day")
			}

			items = append(items, Item{
				Kind:   "keys",
				Text:   "The API key “" + k.Name + "” expires " + left,
				Action: "Renew",
				Path:   renewPath(k),
			})
		}
	}

	return items, err
}

func expiring(k *core.Token, now time.Time) bool {
	return !k.ExpiresAt.IsZero() && k.ExpiresAt.Sub(now) < expiresSoon
}

func renewPath(k *core.Token) string {
	return "/account/keys?renew=" + url.QueryEscape(k.ID) + "#new-key"
}

func (s *OverviewPages) unverifiedEmail(ctx context.Context, who Subject) ([]Item, error) {
	verified, err := s.Auth.Accounts.EmailVerified(ctx, who.Account)
	if verified || err != nil {
		return nil, err
	}

	return []Item{{
		Kind:   "account",
		Text:   "Your email address is not verified",
		Detail: "Until it is, you can't publish or reset your password.",
		Action: "Verify",
		Path:   "/account/email",
	}}, nil
}

// byScore puts the lowest security score first, and unknown ones last.
func byScore(a, b *core.Server) int {
	points := func(srv *core.Server) int {
		if !srv.Security.Known {
			return 101
		}

		return srv.Security.Points
	}

	return cmp.Compare(points(a), points(b))
}
