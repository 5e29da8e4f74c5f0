package compliance

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/governance/auditlog"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// builder collects one report. It reads as the hub itself, so a report does not depend on who asks for it.
type builder struct {
	*Service
	name, accountID string    // The organization. Both are "" in a report about the hub.
	from, end       time.Time // end is the first instant after the period.

	fleets   []inventory.Fleet
	trimmed  time.Time // trimmed is the time before which events may have been deleted.
	restores []proof.Restore
	bills    map[string][]byte // bills has the bills of materials by the name of their file.
}

var system = core.System("")

// build returns the archive of a report.
func (s *Service) build(ctx context.Context, summary ReportSummary, b *builder) ([]byte, error) {
	ctx = core.SeeingAll(ctx)
	b.bills = map[string][]byte{}

	root, roots, err := s.Notary.Roots(ctx)
	if err == nil {
		err = b.prepare(ctx)
	}

	if err != nil {
		return nil, err
	}

	r := &Report{ReportSummary: summary, Hub: s.BaseURL, Identity: root.Origin, Organization: b.name, Notice: Notice}

	sections := []func(context.Context, *Section) error{b.servers, b.vulnerabilities, b.exceptions, b.approvals, b.availability, b.access}
	if s.Hosting != nil && s.Hosting.On() {
		sections = append(sections, b.calls)
	}

	for _, fill := range sections {
		section := Section{Figures: []Figure{}, Missing: []string{}}
		if err := fill(ctx, &section); err != nil {
			return nil, err
		}

		section.noteMissingIf(b.end.After(summary.CreatedAt), "The period was not over when this report was made.")
		b.noteRestores(&section)

		for _, t := range section.Tables {
			section.noteMissingIf(t.Omitted > 0, fmt.Sprintf("%s lacks %s, which did not fit.", t.Title, core.Plural(t.Omitted, "row")))
		}

		r.Sections = append(r.Sections, section)
	}

	return pack(ctx, s.Notary, roots, r, b.bills)
}

func (b *builder) prepare(ctx context.Context) (err error) {
	if b.trimmed, err = auditlog.CompleteSince(ctx, b.Store); err != nil {
		return err
	}

	b.restores, err = b.Notary.Restores(ctx)
	if err != nil {
		return err
	}

	if b.name == "" {
		b.fleets, err = b.Inventory.Fleets(ctx, system)
		return err
	}

	f, err := b.Inventory.Fleet(ctx, system, b.name)
	if err != nil {
		return err
	}

	b.fleets = append(b.fleets, f)

	return nil
}

// events yields the audit events whose action begins with start, newest first. A zero time means no limit.
func (b *builder) events(ctx context.Context, start string, since, until time.Time) iter.Seq2[core.Event, error] {
	return func(yield func(core.Event, error) bool) {
		for q := (core.EventQuery{Text: start, Since: since, Until: until, Limit: registry.MaxEvents}); ; {
			page, err := b.Registry.Oversight.AuditLog(ctx, system, b.name, q)
			if err != nil {
				yield(core.Event{}, err)
				return
			}

			for _, e := range page {
				if strings.HasPrefix(e.Action, start) && !yield(e, nil) {
					return
				}
			}

			if len(page) < q.Limit {
				return
			}

			q.Before = page[len(page)-1].Seq
		}
	}
}

// history returns the events up to the end of the period whose action begins with one of starts, oldest first.
func (b *builder) history(ctx context.Context, starts ...string) (all []core.Event, _ error) {
	for _, start := range starts {
		some, err := core.Collect(b.events(ctx, start, time.Time{}, b.end))
		if err != nil {
			return nil, err
		}

		all = append(all, some...)
	}

	slices.SortFunc(all, func(a, b core.Event) int { return int(a.Seq - b.Seq) })

	return all, nil
}

// noteTrimmedLog notes that a section is incomplete if events since a time were deleted.
func (b *builder) noteTrimmedLog(s *Section, since time.Time) {
	s.noteMissingIf(b.trimmed.After(since), "The audit log no longer has the events from before "+minute(b.trimmed)+".")
}

// noteRestores notes that a section is incomplete if a restore has taken back a part of the period.
func (b *builder) noteRestores(s *Section) {
	for _, r := range b.restores {
		state := "an earlier state"
		if !r.Since.IsZero() {
			state = "its state of " + minute(r.Since)
		}

		s.noteMissingIf(!r.At.Before(b.from) && r.Since.Before(b.end),
			"The hub was restored on "+minute(r.At)+" to "+state+". What happened in between is missing.")
	}
}

func (b *builder) during(t time.Time) bool { return !t.Before(b.from) && t.Before(b.end) }

// effectiveEnd returns the instant at which the period ends, or now if it has not.
func (b *builder) effectiveEnd() time.Time {
	if now := b.Now(); now.Before(b.end) {
		return now
	}

	return b.end
}

// actorOf names who made a change. When the hub acts for a command or an identity provider, the request ID names it.
func actorOf(e core.Event) string {
	switch {
	case e.Actor != system.AccountID:
		return e.ActorName
	case e.RequestID == "mcphub admin" || strings.HasPrefix(e.RequestID, "provider "):
		return e.RequestID
	}

	return "the hub"
}
