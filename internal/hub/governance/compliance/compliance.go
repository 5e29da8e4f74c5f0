// Package compliance makes signed reports about a period, for the hub or for an organization. A report is stored as the files that were
// signed, so it stays the same when the data or the program changes.
package compliance

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

const (
	ActionCreated   = "report.created"
	ActionDeleted   = "report.deleted"
	ActionScheduled = "report.scheduled"
)

const (
	maxReports = 500
	maxDays    = 731
	maxTime    = 10 * time.Minute
	maxWait    = 30 * time.Second
)

// Store is the part of the store that the service uses.
type Store interface {
	core.Records
	core.Accounts
	core.Members
	registry.Dashboards
}

// Config configures a Service.
type Config struct {
	Store     Store
	Registry  *registry.Service
	Ownership *ownership.Service
	Auth      *auth.Service
	Notary    *notary.Service
	Hosting   *hosting.Service // Hosting may be nil.
	Inventory *inventory.Service
	Status    *status.Service
	BaseURL   string
	Now       func() time.Time
}

// Service creates and stores reports. An organization is selected by its name, and the hub by "". Anyone who may read the audit
// log can read and create reports.
type Service struct {
	Config

	turn chan struct{} // turn allows one report at a time, since each is built in memory.
}

func New(c Config) *Service { return &Service{Config: c, turn: make(chan struct{}, 1)} }

// Reports has the schedule and the reports of an organization or of the hub.
type Reports struct {
	Schedule string          `json:"schedule" enum:"off,monthly,quarterly,yearly" doc:"How often the hub makes a report by itself."`
	Reports  []ReportSummary `json:"reports" doc:"All of them, the newest first."`
}

// shelfTable is keyed by an organization's ID, or by "hub". Its rows, like those of archives, are deleted with their account.
func shelfTable(s *Service) core.Table[Reports] {
	return core.Table[Reports]{Store: s.Store, Kind: "list of reports"}
}

func archiveTable(s *Service) core.Table[[]byte] {
	return core.Table[[]byte]{Store: s.Store, Kind: "report"}
}

const hubKey = "hub"

// shelf is the row of an organization or the hub, with its current name.
type shelf struct {
	*core.Row[Reports]
	name string
}

func (s *Service) open(ctx context.Context, actor core.Actor, p core.Permission, name string) (shelf, error) {
	if name == "" {
		if err := registry.MustAdminister(actor); err != nil {
			return shelf{}, err
		}

		return s.shelfOf(ctx, hubKey, "")
	}

	account, err := s.Registry.Oversight.AuditedAccount(ctx, actor, name)
	if err == nil {
		err = s.Registry.Authorize(ctx, actor, p, account.Name)
	}

	if err != nil {
		return shelf{}, err
	}

	if account.Role != core.RoleOrganization {
		return shelf{}, core.Errorf(core.NotFound, "%s is not an organization", account.Name).WithHint("only organizations and the hub have reports")
	}

	return s.shelfOf(ctx, account.ID, account.Name)
}

func (s *Service) shelfOf(ctx context.Context, key, name string) (shelf, error) {
	row, err := shelfTable(s).GetOrNew(ctx, key)
	if err != nil {
		return shelf{}, err
	}

	if key != hubKey {
		row.Owner = key
	}

	if row.Revision == 0 {
		row.Value = Reports{Schedule: Off, Reports: []ReportSummary{}}
	}

	return shelf{row, name}, nil
}

func (sh shelf) event(actor core.Actor, action, what string) core.Event {
	if sh.name != "" {
		what = sh.name + ": " + what
	}

	return actor.Event(action, sh.Owner, what)
}

// List returns the reports and their schedule.
func (s *Service) List(ctx context.Context, actor core.Actor, organization string) (*Reports, error) {
	sh, err := s.open(ctx, actor, core.MayAudit, organization)
	if err != nil {
		return nil, err
	}

	return &sh.Value, nil
}

// Period is a range of days in UTC.
type Period struct {
	From string `json:"from" format:"date" doc:"The first day, in UTC." example:"2026-01-01"`
	To   string `json:"to" format:"date" doc:"The last day. If it is not over, the report ends now." example:"2026-03-31"`
}

// parse returns the start of the period, and the time after its end.
func (p Period) parse(now time.Time) (from, end time.Time, err error) {
	if from, err = time.Parse(time.DateOnly, p.From); err == nil {
		end, err = time.Parse(time.DateOnly, p.To)
	}

	end = end.AddDate(0, 0, 1)
	switch {
	case err != nil:
		err = core.Errorf(core.Invalid, "%.20q to %.20q is not a period", p.From, p.To).WithHint("write both days as 2026-12-31")
	case !from.Before(end):
		err = core.Errorf(core.Invalid, "the period ends on %s, before its first day %s", p.To, p.From)
	case from.After(now):
		err = core.Errorf(core.Invalid, "the period begins on %s, which is in the future", p.From)
	case end.After(from.AddDate(0, 0, maxDays)):
		err = core.Errorf(core.Invalid, "a report covers at most two years").WithHint("make several")
	}

	return from, end, err
}

// Create makes, signs, and stores a report.
func (s *Service) Create(ctx context.Context, actor core.Actor, organization string, p Period) (*ReportSummary, error) {
	sh, err := s.open(ctx, actor, core.MayAudit, organization)
	if err != nil {
		return nil, err
	}

	// A large report takes seconds. Finish and store it even if the client disconnects.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), maxTime)
	defer cancel()

	return s.create(ctx, actor, sh, p)
}

func (s *Service) create(ctx context.Context, actor core.Actor, sh shelf, p Period) (*ReportSummary, error) {
	from, end, err := p.parse(s.Now())
	if err != nil {
		return nil, err
	}

	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-time.After(maxWait): //nolint:forbidigo // It is the timeout of a request.
		return nil, core.Errorf(core.Unavailable, "the hub is busy with other reports").WithHint("try again in a minute")
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	if sh, err = s.shelfOf(ctx, sh.Key, sh.name); err != nil { // A report may have been added meanwhile.
		return nil, err
	}

	if len(sh.Value.Reports) >= maxReports {
		return nil, core.Errorf(core.Conflict, "there are already %d reports", maxReports).WithHint("download and delete old ones")
	}

	summary := ReportSummary{ID: core.NewID(), From: p.From, To: p.To, CreatedAt: s.Now().UTC().Truncate(time.Second)}
	if actor.AccountID != system.AccountID {
		summary.CreatedBy = actor.Name
	}

	archive, err := s.build(ctx, summary, &builder{Service: s, name: sh.name, accountID: sh.Owner, from: from, end: end})
	if err != nil {
		return nil, err
	}

	sh.Value.Reports = slices.Insert(sh.Value.Reports, 0, summary)
	stored := archiveTable(s).Saving(&core.Row[[]byte]{Key: summary.ID, Owner: sh.Owner, Value: archive})

	return &summary, s.write(ctx, sh, sh.event(actor, ActionCreated, p.From+" to "+p.To), stored)
}

func (s *Service) write(ctx context.Context, sh shelf, ev core.Event, changes ...core.RecordChange) error {
	err := s.Store.WriteRecords(ctx, ev, append(changes, shelfTable(s).Saving(sh.Row))...)
	if core.LostRace(err) {
		return core.Errorf(core.Conflict, "someone else changed the reports at the same time").WithHint("try again")
	}

	return err
}

func (s *Service) find(ctx context.Context, actor core.Actor, p core.Permission, organization, id string) (shelf, int, *core.Row[[]byte], error) {
	sh, err := s.open(ctx, actor, p, organization)
	if err != nil {
		return sh, 0, nil, err
	}

	i := slices.IndexFunc(sh.Value.Reports, func(r ReportSummary) bool { return r.ID == id })
	if i < 0 {
		return sh, 0, nil, core.Errorf(core.NotFound, "there is no report %.50q", id)
	}

	archive, err := archiveTable(s).Get(ctx, id)

	return sh, i, archive, err
}

// File returns one of Files of a report.
func (s *Service) File(ctx context.Context, actor core.Actor, organization, id, name string) (*File, error) {
	sh, i, archive, err := s.find(ctx, actor, core.MayAudit, organization, id)
	if err != nil {
		return nil, err
	}

	return extract(archive.Value, sh.Value.Reports[i], name)
}

// Delete deletes a report. For an organization, the actor must be an owner.
func (s *Service) Delete(ctx context.Context, actor core.Actor, organization, id string) error {
	sh, i, archive, err := s.find(ctx, actor, core.MayManage, organization, id)
	if err != nil {
		return err
	}

	ev := sh.event(actor, ActionDeleted, sh.Value.Reports[i].From+" to "+sh.Value.Reports[i].To)
	sh.Value.Reports = slices.Delete(sh.Value.Reports, i, i+1)

	return s.write(ctx, sh, ev, archiveTable(s).Deleting(archive))
}
