// Package registry implements the catalog of a hub: publishing, reviews, queries, and state changes, with one file per use
// case. It checks permissions: every method that changes data or returns restricted data takes the actor first. It does
// not depend on HTTP, SQL or files.
package registry

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// Store is the transactional store of the registry.
type Store interface {
	core.Servers
	core.Statistics
	core.Feedback
	core.Versions
	core.Removals
	core.Bundles
	core.Catalog
	core.Capabilities
	core.Accounts
	core.Namespaces
	core.Events
	core.JobOversight
	core.Replays
	core.Settings
	core.Records
	core.Members
	core.Ownership
	core.Oversight
	core.Renames
	core.Succession
	Dashboards
}

// Config configures a Service.
type Config struct {
	Store    Store
	Blobs    core.Blobs
	Log      *slog.Logger
	Now      func() time.Time
	MaxBytes int64  // MaxBytes limits the size of a bundle.
	BaseURL  string // BaseURL is the address of the site, for links in messages.

	Visibility core.Visibility // Visibility is the default for new servers. If it is empty, they are public.
}

// DefaultMaxBundle is the default maximum size of bundles: 64 MiB, the limit of mcpm.
const DefaultMaxBundle = 64 << 20

// Service reads the catalog, decides who may do what, and tells people of changes. Its parts do the rest.
type Service struct {
	Publishing *Publishing
	Approvals  *Approvals
	Names      *Names
	Lifecycle  *Lifecycle
	Bundles    *Bundles
	Statistics *Statistics
	Oversight  *Oversight

	config     Config
	store      Store
	log        *slog.Logger
	now        func() time.Time
	people     People
	conditions []Condition
	notifier   core.Notifier
	inbox      Inbox
	tools      Tools
	runner     *jobs.Runner // runner is nil in commands.
	generation generation
	names      nameList
	latest     atomic.Pointer[latestRows]
	directory  *Directory
}

// New returns a Service. Reading and publishing work without AddJobs, but bundles then wait for another process.
func New(c Config) *Service {
	if c.MaxBytes <= 0 {
		c.MaxBytes = DefaultMaxBundle
	}

	s := &Service{config: c, store: c.Store, log: c.Log, now: c.Now}
	s.names.store = c.Store
	s.directory = NewDirectory(s)

	s.Publishing = &Publishing{registry: s, store: c.Store, blobs: c.Blobs, log: c.Log, now: c.Now, maxBytes: c.MaxBytes}
	s.Publishing.stages = s.Publishing.publishStages()
	s.Approvals = &Approvals{registry: s, store: c.Store, log: c.Log, now: c.Now, baseURL: c.BaseURL}
	s.Names = &Names{registry: s, store: c.Store, log: c.Log, now: c.Now, baseURL: c.BaseURL}
	s.Lifecycle = &Lifecycle{registry: s, store: c.Store, now: c.Now, baseURL: c.BaseURL, visibility: c.Visibility}
	s.Bundles = &Bundles{registry: s, store: c.Store, blobs: c.Blobs, log: c.Log, maxBytes: c.MaxBytes, archives: newArchives()}
	s.Statistics = &Statistics{registry: s, store: c.Store, log: c.Log, now: c.Now}
	s.Oversight = &Oversight{registry: s, store: c.Store, now: c.Now}

	s.Changed() // A new generation keeps this hub from using answers that another hub cached under the initial one.

	return s
}

// Config returns the configuration, for the services that build on the registry.
func (s *Service) Config() Config { return s.config }

// SetNotifier makes the registry send email. Call it before the first request.
func (s *Service) SetNotifier(n core.Notifier) { s.notifier = n }

// Inbox keeps a notice about a server or namespace for its receivers.
type Inbox func(ctx context.Context, accountIDs []string, target string, n core.Notice) error

// SetInbox makes the registry also keep its notices. Call it before the first request.
func (s *Service) SetInbox(inbox Inbox) { s.inbox = inbox }

// NotifyOfDecision sends a notice about a version to the maintainers of its server, and to its uploader, who may not be one.
func (s *Service) NotifyOfDecision(ctx context.Context, v *core.Version, n core.Notice) {
	var uploader []string
	if _, err := s.store.Account(ctx, v.PublishedBy); err == nil { // A CI job has no account.
		uploader = []string{v.PublishedBy}
	}

	s.Notify(ctx, core.MayMaintain, string(v.Name), n, uploader...)
}

type announcedKey struct{}

// Announced returns a context in which the end of a review sends no notice, because the caller sends one that says more.
func Announced(ctx context.Context) context.Context {
	return context.WithValue(ctx, announcedKey{}, true)
}

// Notify sends a notice to all people who have a permission for a server or namespace, and to the accounts with the IDs in also.
func (s *Service) Notify(ctx context.Context, p core.Permission, target string, n core.Notice, also ...string) {
	if s.notifier == nil {
		return
	}

	ids, err := s.store.HoldersOf(ctx, p, target)
	if err != nil {
		s.log.ErrorContext(ctx, "could not find whom to notify", "target", target, "error", err)
	}

	ids = append(ids, also...)
	slices.Sort(ids)
	ids = slices.Compact(ids)

	for _, id := range ids {
		s.notifier.Notify(ctx, id, n)
	}

	if s.inbox != nil {
		if err := s.inbox(context.WithoutCancel(ctx), ids, target, n); err != nil {
			s.log.ErrorContext(ctx, "could not put a notice into inboxes", "target", target, "error", err)
		}
	}
}

// Directory returns the overview of the catalog.
func (s *Service) Directory() *Directory { return s.directory }

// Preload reads what requests keep in memory, which takes seconds for a large catalog.
func (s *Service) Preload(ctx context.Context) error {
	if _, err := s.names.update(ctx); err != nil {
		return err
	}

	_, err := s.directory.Overview(core.SeeingPublic(ctx))

	return err
}

// MaxBundle returns the maximum size of bundles, in bytes.
func (s *Service) MaxBundle() int64 { return s.config.MaxBytes }

func (s *Service) event(actor core.Actor, action, subject, name string) core.Event {
	return NewEvent(s.now(), actor, action, subject, name)
}

func NewEvent(at time.Time, actor core.Actor, action, subject, name string) core.Event {
	return core.Event{
		At:        at,
		Actor:     actor.AccountID,
		ActorName: actor.Name,
		Action:    action,
		Subject:   subject,
		Name:      name,
		RequestID: actor.RequestID,
	}
}

// label formats a version for messages: "@acme/db 1.2.0".
func label(n core.Name, version string) string { return n.String() + " " + version }

// checkNamespaceOwned returns an error if the namespace of a new server has no owner. Only administrators are allowed to publish to such a
// namespace, and it is most likely a typo. The next person to register that name would get the server.
func (s *Service) checkNamespaceOwned(ctx context.Context, actor core.Actor, name core.Name) error {
	if !actor.Admin() || actor.Owns(name.Scope()) {
		return nil
	}

	_, err := s.store.Namespace(ctx, strings.ToLower(name.Scope()))
	if core.KindOf(err) != core.NotFound {
		return err
	}

	return core.Errorf(core.Forbidden, "%s can't be published: the namespace %q does not exist on this hub", name, name.Scope()).
		WithHint("check the spelling, or assign it to an account on the server: mcphub admin namespace %s ACCOUNT", name.Scope())
}

// ChangeEvent returns an event that changes one property.
func (s *Service) ChangeEvent(actor core.Actor, action, subject, name, property string, before, after any) core.Event {
	ev := s.event(actor, action, subject, name)
	ev.Before = core.JSON(map[string]any{property: before})
	ev.After = core.JSON(map[string]any{property: after})

	return ev
}

// Record appends an event about a change outside of the database. The change has been made, so a failure is only logged.
func (s *Service) Record(ctx context.Context, ev core.Event) {
	ev.At = s.now()
	if err := s.store.WriteRecords(context.WithoutCancel(ctx), ev); err != nil {
		s.log.ErrorContext(ctx, "could not write to the audit log", "action", ev.Action, "name", ev.Name, "actor", ev.ActorName, "error", err)
	}
}
