package cdn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// Purger is the port of a shared cache.
type Purger interface {
	// Purge removes the responses that have any of the tags in TagHeader, in all their variants. It may remove others, too. It gets
	// at most MaxTags tags, and does nothing without any. Repeating it is no error. It fails with Unavailable unless the cache has
	// accepted the request.
	Purge(ctx context.Context, tags []string) error
}

// MaxTags is the most tags in one purge. For more, everything is purged.
const MaxTags = 100

const (
	Follower  = "cdn-purge"
	AgainKind = "cdn-purge-again"
)

const (
	// settleTime is the delay before the second purge. It allows for the search indexes, the caches of other hubs, and responses that
	// were in flight during the first purge.
	settleTime = 15 * time.Second

	longestLife = 25 * time.Hour // No response in a cache is older than longestLife.
	releaseKey  = "cdn.release"
)

// Store is the part of the store that purges use.
type Store interface {
	core.Servers
	core.Matches
	core.Catalog
	core.Renames
	core.Records
	core.Settings
}

// Purges removes the responses that events have outdated.
type Purges struct {
	Store   Store
	Caches  []Purger
	Now     func() time.Time
	MaxLag  time.Duration // MaxLag is how long a hub in another region may still show the old state.
	Release string        // Release identifies the program.
}

// AddJobs registers the purges. They also run on web hubs, so that they do not depend on a worker.
func (p *Purges) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: Follower, Handle: p.handleEvents, OnWeb: true})
	r.AddQueue(jobs.Queue{
		Kind:    AgainKind,
		Handle:  p.purgeAgain,
		Retries: jobs.Backoff(2*time.Second, 2, 15),
		MaxAge:  5*time.Minute + p.MaxLag,
		OnWeb:   true,
	})
	r.AddTask(jobs.Task{
		Name:  "cdn-release",
		Every: time.Hour,
		Retry: time.Minute,
		Delay: 5 * time.Minute,
		Run:   p.purgeRelease,
		OnWeb: true,
	})
}

// Purge removes tags from all caches, even if one of them fails.
func (p *Purges) Purge(ctx context.Context, tags ...string) (err error) {
	for _, cache := range p.Caches {
		err = errors.Join(err, cache.Purge(ctx, tags))
	}

	return err
}

// handleEvents purges twice: now, and again after every hub has seen the change, because a cache can refetch the old state in
// between.
func (p *Purges) handleEvents(ctx context.Context, events []core.Event) error {
	tags, err := p.outdatedTags(core.SeeingAll(ctx), events)
	if err != nil {
		return err
	}

	if len(tags) == 0 {
		return nil
	}

	again := jobs.Enqueue(AgainKind, strconv.FormatInt(events[0].Seq, 10), "", tags, p.Now().Add(settleTime+p.MaxLag))
	if err := p.Purge(ctx, tags...); err != nil {
		return err
	}

	return p.Store.WriteRecords(ctx, core.Event{}, again)
}

func (p *Purges) purgeAgain(ctx context.Context, job *core.Job) error {
	var tags []string
	if err := json.Unmarshal(job.Payload, &tags); err != nil {
		return err
	}

	return p.Purge(ctx, tags...)
}

// purgeRelease removes the pages of an earlier release, which name assets that no hub has any longer.
func (p *Purges) purgeRelease(ctx context.Context) error {
	known, err := p.Store.SetSettingOnce(ctx, releaseKey, []byte(p.Release))
	if err != nil {
		return err
	}

	if string(known) == p.Release {
		return nil
	}

	if err := p.Purge(ctx, tagAnswers); err != nil {
		return err
	}

	return p.Store.SetSetting(ctx, releaseKey, []byte(p.Release))
}

// tagSet collects the tags to purge.
type tagSet map[string]bool

func (s tagSet) add(tags ...string) {
	for _, t := range tags {
		s[t] = true
	}
}

// addName adds the responses at one name of a server.
func (s tagSet) addName(name string, withdrawn bool) {
	s.add(serverTag(name))

	if withdrawn {
		s.add(imagesTag(name))
	}
}

// outdatedTags returns the tags of all responses that events may have changed.
func (p *Purges) outdatedTags(ctx context.Context, events []core.Event) ([]string, error) {
	tags := tagSet{}

	var ofServers []core.Event

	for _, ev := range events {
		topic, what, _ := strings.Cut(ev.Action, ".")
		switch {
		case ev.Action == core.ActionRestored:
			return []string{All}, nil
		case p.Now().Sub(ev.At) > longestLife:
		case topic == "version" && (core.State(what).Pending() || core.State(what) == core.Rejected):
		case slices.Contains([]string{"server", "version", "advisory", "moderation", "provenance", "security"}, topic):
			ofServers = append(ofServers, ev)
		case ev.Action == "image.deleted":
			tags.add(imagesTag(ev.Subject))
		case ev.Action == "namespace.verified", ev.Action == "namespace.transferred":
			tags.add(scopeTag(ev.Subject))
		case topic == "featured", topic == "advisory_source":
			tags.add(tagCatalog)
		case topic == "policy", topic == "trust", ev.Action == "account.deleted":
			tags.add(tagAnswers)
		case ev.Subject == "" && slices.Contains([]string{"configuration.changed", "approval.granted", "approval.revoked"}, ev.Action):
			tags.add(tagAnswers) // The rules of the hub also bind visitors who are not signed in.
		}
	}

	if err := p.addServers(ctx, tags, ofServers); err != nil {
		return nil, err
	}

	if len(tags) > MaxTags {
		return []string{All}, nil
	}

	return slices.Sorted(maps.Keys(tags)), nil
}

// addServers adds the responses about the servers of some events, under their IDs and all their names.
func (p *Purges) addServers(ctx context.Context, tags tagSet, events []core.Event) error {
	if len(events) == 0 {
		return nil
	}

	var subjects []string
	for _, ev := range events {
		subjects = append(subjects, ev.Subject)
	}

	owners, err := p.Store.Owners(ctx, subjects)
	if err != nil {
		return err
	}

	withdrawn := map[string]bool{} // The key is the ID of a server.

	for _, ev := range events {
		id := cmp.Or(owners[ev.Subject], ev.Subject)
		gone := withdraws(ev)
		withdrawn[id] = withdrawn[id] || gone
		tags.add(serverTag(id))

		if name, _, _ := strings.Cut(ev.Name, " "); strings.Contains(name, "/") { // The server may no longer exist.
			tags.addName(name, gone)
		}

		if gone {
			tags.add(tagCatalog, shownTag(id))
		}
	}

	servers, err := p.Store.ServersByID(ctx, slices.Collect(maps.Keys(withdrawn)))
	if err != nil {
		return err
	}

	for _, srv := range servers {
		former, err := p.Store.FormerNames(ctx, string(srv.Name))
		if err != nil {
			return err
		}

		for _, name := range append(former, string(srv.Name)) {
			tags.addName(name, withdrawn[srv.ID])
		}
	}

	return nil
}

// withdraws reports whether an event withdraws, renames, hides, or warns about a server that lists and other servers' pages may
// show.
func withdraws(ev core.Event) bool {
	var after struct{ Visibility string }

	_ = json.Unmarshal(ev.After, &after) // Other data has no visibility.

	state, ofVersion := strings.CutPrefix(ev.Action, "version.")

	return (ofVersion && core.State(state).Visible() && core.State(state) != core.Published) ||
		ev.Action == core.ActionServerRenamed || (ev.Action == core.ActionServerUpdated && after.Visibility != "") || strings.HasPrefix(ev.Action, "advisory.")
}
