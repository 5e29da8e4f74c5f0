package moderation

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Entry is a case of any kind in a list.
type Entry struct {
	ID      string    `json:"id" example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e" doc:"ID of the case. Cases about versions are at /cases, and others at /content."`
	Kind    Kind      `json:"kind" enum:"version,review,response,post,collection" doc:"What the case is about."`
	Title   string    `json:"title" example:"@acme/postgres 1.2.0" doc:"The version, or the title of the content."`
	Status  Status    `json:"status" enum:"open,appealed,decided" doc:"Whom the case waits for."`
	Urgent  bool      `json:"urgent" doc:"Whether users may be at risk, or a publisher is blocked."`
	Since   time.Time `json:"since" doc:"When the case got its status."`
	Summary string    `json:"summary" example:"2 reports, spam: It only links to a shop." doc:"Why the case exists."`
	Outcome Action    `json:"outcome,omitempty" example:"hide" doc:"The last decision, if the case is decided."`
	Path    string    `json:"path" example:"/account/moderation/0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e" doc:"The path of its page."`

	reports  []Report
	text     string // text has further words that a search finds.
	server   core.Name
	authorID string
}

func summarize(reports []Report, more int) string {
	last := reports[len(reports)-1]
	return core.Plural(len(reports)+more, "report") + ", " + last.Category + ": " + core.Plain(last.Message)
}

func outcome(status Status, steps []Step) Action {
	if status != Decided || len(steps) == 0 {
		return ""
	}

	return steps[len(steps)-1].Action
}

// Entry returns the case as lists show it.
func (c *Case) Entry() Entry {
	e := Entry{
		ID:      c.ID,
		Kind:    Version,
		Title:   c.Label(),
		Status:  c.Status,
		Urgent:  c.lane() == urgentLane,
		Since:   c.Since,
		Summary: c.Trouble,
		Path:    Path(c.ID),
		Outcome: outcome(c.Status, c.Steps),
		reports: c.Reports,
		server:  c.Name,
	}

	d := c.Decision()
	switch {
	case c.Trouble != "":
	case len(c.Changes) > 0:
		e.Summary = c.changesSummary()
	case len(c.Reports) > 0:
		e.Summary = summarize(c.Reports, c.More)
	case d != nil:
		e.Summary = d.Reason
	}

	return e
}

// Entry returns the case as lists show it.
func (c *ContentCase) Entry() Entry {
	about := c.Content

	return Entry{
		ID:       c.ID,
		Kind:     about.Kind,
		Title:    about.Title,
		Status:   c.Status,
		Since:    c.Since,
		Summary:  summarize(c.Reports, c.More),
		Path:     ContentPath(c.ID),
		Outcome:  outcome(c.Status, c.Steps),
		reports:  c.Reports,
		text:     about.Author + " " + about.Server.String() + " " + about.Text,
		server:   about.Server,
		authorID: about.AuthorID,
	}
}

// Urgent is a Filter.Status for the cases in the first lane.
const Urgent Status = "urgent"

// Filter selects cases. An empty field selects all, except that decided cases need their status.
type Filter struct {
	Text     string
	Kind     Kind
	Category string
	Status   Status
}

func (f Filter) matches(e Entry) bool {
	switch {
	case f.Kind != "" && f.Kind != e.Kind, f.Status == Urgent && !e.Urgent, f.Status != "" && f.Status != Urgent && f.Status != e.Status:
		return false
	case f.Category != "" && !slices.ContainsFunc(e.reports, func(r Report) bool { return r.Category == f.Category }):
		return false
	case f.Text == "":
		return true
	}

	parts := []string{e.Title, e.Summary, e.text}
	for _, r := range e.reports {
		parts = append(parts, r.By, r.Message)
	}

	text := strings.ToLower(strings.Join(parts, " "))

	return !slices.ContainsFunc(strings.Fields(strings.ToLower(f.Text)), func(word string) bool { return !strings.Contains(text, word) })
}

// MaxSkipped limits how many non-matching cases a search reads in each lane.
const MaxSkipped = 5000

// Search returns a page of the cases of all kinds. Urgent ones come first, then other versions, and then content, each with the
// oldest first. Of decided cases, the newest come first. partial reports that the search gave up after MaxSkipped cases.
func (s *Service) Search(ctx context.Context, actor core.Actor, f Filter, offset, limit int) (page []Entry, partial bool, err error) {
	if err := s.requireModerator(ctx, actor); err != nil {
		return nil, false, err
	}

	person, err := s.Registry.WithAllRoles(ctx, actor)
	if err != nil {
		return nil, false, err
	}

	for _, lane := range s.lanes(ctx, f) {
		skipped := 0

		for e, err := range lane {
			switch {
			case err != nil:
				return nil, false, err
			case hasStake(person, e.authorID, e.server) || !f.matches(e):
				skipped++
			case offset > 0:
				offset--
			default:
				page = append(page, e)
			}

			if len(page) == limit {
				return page, partial, nil
			}

			if skipped == MaxSkipped {
				partial = true
				break
			}
		}
	}

	return page, partial, nil
}

// lanes returns the lists that can have cases for a filter, in their order.
func (s *Service) lanes(ctx context.Context, f Filter) (lanes []iter.Seq2[Entry, error]) {
	query := func(column, value string) core.Query {
		return core.Query{Where: core.Columns{column: value}, OrderBy: "since", Descending: f.Status == Decided}
	}

	versions := []string{urgentLane, otherLane}
	content := []Status{Open}

	switch f.Status {
	case Decided:
		versions = []string{""}
		content = []Status{Decided}
	case Urgent, Appealed:
		versions = []string{urgentLane}
		content = nil
	}

	if f.Kind == "" || f.Kind == Version {
		for _, lane := range versions {
			lanes = append(lanes, entries(caseTable(s).All(ctx, query("lane", lane)), (*Case).Entry))
		}
	}

	if f.Kind != Version {
		for _, status := range content {
			lanes = append(lanes, entries(contentCaseTable(s).All(ctx, query("status", string(status))), (*ContentCase).Entry))
		}
	}

	return lanes
}

func entries[T any](rows iter.Seq2[*core.Row[T], error], entry func(*T) Entry) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for row, err := range rows {
			if err != nil {
				yield(Entry{}, err)
				return
			}

			if !yield(entry(&row.Value), nil) {
				return
			}
		}
	}
}

// Waiting counts the open cases of all kinds. In a long queue, it includes those in which the actor has a stake.
func (s *Service) Waiting(ctx context.Context, actor core.Actor) (int, error) {
	const exact = 100

	page, _, err := s.Search(ctx, actor, Filter{}, 0, exact)
	if err != nil {
		return 0, err
	}

	if len(page) < exact {
		return len(page), nil
	}

	_, versions, err := s.Queue(ctx, actor)
	if err != nil {
		return 0, err
	}

	content, err := contentCaseTable(s).Count(ctx, core.Query{Where: core.Columns{"status": string(Open)}})

	return versions + content, err
}
