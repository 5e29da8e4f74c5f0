package community

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const (
	Question     = "question"
	General      = "general"
	Announcement = "announcement"
)

// Kinds lists all kinds.
var Kinds = []string{Question, General, Announcement}

// Unanswered is a Filter.Kind for the questions without an accepted answer.
const Unanswered = "unanswered"

// RepliesPerPage is how many replies a page of the site shows. The paths of posts depend on it.
const RepliesPerPage = 100

// hub is the owner of the posts that are about no server.
const hub = "hub"

// post starts a discussion, or replies to one. A deleted post keeps its row without author and text, so that links to later
// replies still lead to the right page.
type post struct {
	note
	Publisher bool `json:"publisher,omitempty"`

	// Only replies have these fields.
	Discussion string `json:"discussion,omitempty"`
	Position   int    `json:"position,omitempty"` // Position starts at 0.

	// Only first posts have these fields.
	Kind    string    `json:"kind,omitempty"`
	Title   string    `json:"title,omitempty"`
	Answer  string    `json:"answer,omitempty"`
	Replies int       `json:"replies,omitempty"` // Replies counts the visible replies. Written also counts hidden and deleted ones.
	Written int       `json:"written,omitempty"`
	Active  time.Time `json:"active,omitzero"`
	OfHub   bool      `json:"ofHub,omitempty"` // OfHub is set if the discussion is about no server.
	wire.DiscussionMarks
}

func (p post) deleted() bool { return p.Account == "" }
func (p post) shown() bool   { return !p.deleted() && p.Hidden == "" }
func (p post) listed() bool {
	hasContent := !p.deleted() || p.Replies > 0

	return p.Discussion == "" && p.Hidden == "" && hasContent
}

func (p post) is(kind string) bool {
	if kind == Unanswered {
		return p.Kind == Question && p.Answer == "" && p.shown()
	}

	return p.listed() && (kind == "" || kind == p.Kind)
}

func postTable(s *Service) core.Table[post] {
	return core.Table[post]{Store: s.Store, Kind: "post", Name: "posts", Columns: func(p post) core.Columns {
		kind := ""
		if p.listed() {
			kind = p.Kind
		}

		recent := p.Active

		if p.Pinned { // Lists are sorted by activity, so a date far in the future puts a pinned post first.
			p.Active = p.Active.AddDate(100, 0, 0)
		}

		if p.OfHub { // A publisher's pin does not count in the list of all discussions.
			recent = p.Active
		}

		return core.Columns{
			"account": p.Account, "discussion": p.Discussion, "kind": kind, "listed": boolToInt(p.listed()),
			"unanswered": boolToInt(p.is(Unanswered)), "active": p.Active, "recent": recent,
		}
	}}
}

func postPath(row *core.Row[post]) string {
	p := row.Value

	switch {
	case p.Discussion == "":
		return "/discussions/" + row.Key
	case p.Position < RepliesPerPage:
		return "/discussions/" + p.Discussion + "#post-" + row.Key
	}

	return "/discussions/" + p.Discussion + "?page=" + strconv.Itoa(p.Position/RepliesPerPage+1) + "#post-" + row.Key
}

func (r *reader) post(ctx context.Context, row *core.Row[post]) wire.Post {
	out := wire.Post{Writing: r.writing(ctx, row.Value.note), ID: row.Key, Path: postPath(row)}
	out.Deleted = out.Author == "" && !out.Hidden
	out.Publisher = row.Value.Publisher && out.Author != ""

	return out
}

func (r *reader) discussion(ctx context.Context, t thread) wire.Discussion {
	p := t.Value
	out := wire.Discussion{
		Post:     r.post(ctx, t.Row),
		Kind:     p.Kind,
		Title:    p.Title,
		Replies:  p.Replies,
		Answer:   p.Answer,
		ActiveAt: p.Active,
	}
	out.DiscussionMarks = p.DiscussionMarks

	if out.Deleted {
		out.Title = deletedTitle
	}

	if t.server != nil {
		out.Server = t.server.Name.String()
	}

	return out
}

const deletedTitle = "Deleted post"

// thread is the first post of a discussion, with its server. The server is nil for a discussion about the hub.
type thread struct {
	*core.Row[post]
	server *core.Server
}

// visiblePost returns a post and its discussion. A missing post and a post that the actor cannot see give the same error. For a
// first post, both results have the same row.
func (s *Service) visiblePost(ctx context.Context, actor core.Actor, id string) (*core.Row[post], thread, error) {
	missing := core.Errorf(core.NotFound, "post %.50q not found", id).WithHint("it may have been deleted, or need you to sign in")

	if err := requireFeature(s.Discussions, "discussions"); err != nil {
		return nil, thread{}, err
	}

	row, err := postTable(s).GetOrNew(ctx, id)
	if err != nil {
		return nil, thread{}, err
	}

	t := thread{Row: row}
	if row.Value.Discussion != "" {
		t.Row, err = postTable(s).Get(ctx, row.Value.Discussion)
		if err != nil {
			return nil, thread{}, err
		}
	}

	if row.Revision > 0 && row.Owner != hub {
		t.server, err = s.visibleServer(ctx, row.Owner)
		if err != nil {
			return nil, thread{}, err
		}
	}

	serverHidden := row.Owner != hub && t.server == nil
	threadHidden := !t.Value.listed() && !s.readerFor(actor).wrote(t.Value.note)

	if serverHidden || threadHidden {
		return nil, thread{}, missing
	}

	return row, t, nil
}

// Thread is a discussion with what the actor can do in it.
type Thread struct {
	wire.Discussion
	Accepted  *wire.Post // Accepted is the accepted answer, or nil.
	MayAccept bool
	MayLead   bool
}

// Discussion returns the discussion that a post starts, or replies to.
func (s *Service) Discussion(ctx context.Context, actor core.Actor, postID string) (*Thread, error) {
	_, t, err := s.visiblePost(ctx, actor, postID)
	if err != nil {
		return nil, err
	}

	r := s.readerFor(actor)
	out := &Thread{Discussion: r.discussion(ctx, t), MayAccept: t.Value.Kind == Question && mayAccept(actor, t)}

	if out.MayLead, err = s.MayLead(ctx, actor, t.server); err != nil {
		return nil, err
	}

	if t.Value.Answer != "" {
		answer, err := postTable(s).Get(ctx, t.Value.Answer)
		if err != nil {
			return nil, err
		}

		accepted := r.post(ctx, answer)
		out.Accepted = &accepted
	}

	return out, r.err
}

func (s *Service) Post(ctx context.Context, actor core.Actor, id string) (wire.Post, error) {
	row, _, err := s.visiblePost(ctx, actor, id)
	if err != nil {
		return wire.Post{}, err
	}

	r := s.readerFor(actor)
	out := r.post(ctx, row)

	return out, r.err
}

// Replies returns a page of the replies in a discussion, the oldest first. q only chooses the page.
func (s *Service) Replies(ctx context.Context, actor core.Actor, id string, q core.Query) (page []wire.Post, last core.Cursor, err error) {
	_, t, err := s.visiblePost(ctx, actor, id)
	if err != nil {
		return nil, last, err
	}

	q.Where = core.Columns{"discussion": t.Key}

	rows, err := postTable(s).Page(ctx, q)
	r := s.readerFor(actor)

	for _, row := range rows {
		page = append(page, r.post(ctx, row))
		last = row.Cursor
	}

	return page, last, cmp.Or(err, r.err)
}

// Filter selects discussions.
type Filter struct {
	Server string // Server is "" for the hub. A search of the hub includes all servers that the viewer can see.
	Kind   string // Kind is one of Kinds, Unanswered, or "" for all.
	Text   string

	// WithServers adds the discussions of all servers that the viewer can see to those of the hub.
	WithServers bool
}

// ownerFor returns the owner of the posts about a server, or about the hub for "".
func (s *Service) ownerFor(ctx context.Context, ref string) (string, *core.Server, error) {
	if err := requireFeature(s.Discussions, "discussions"); err != nil {
		return hub, nil, err
	}

	if ref == "" {
		return hub, nil, nil
	}

	srv, err := s.Registry.Server(ctx, ref)
	if err != nil {
		return "", nil, err
	}

	return srv.ID, srv, nil
}

// Subject returns the server that a new discussion would be about, or nil for the hub.
func (s *Service) Subject(ctx context.Context, ref string) (*core.Server, error) {
	_, srv, err := s.ownerFor(ctx, ref)
	return srv, err
}

// ListDiscussions returns a page of discussions, pinned ones and then the most recently active first. q only chooses the page.
func (s *Service) ListDiscussions(ctx context.Context, actor core.Actor, f Filter, q core.Query) (list wire.DiscussionList, last core.Cursor, err error) {
	owner, srv, err := s.ownerFor(ctx, f.Server)
	if err != nil {
		return list, last, err
	}

	q.Owner = owner
	q.OrderBy = "active"
	q.Descending = true

	switch {
	case f.Kind == "":
		q.Where = core.Columns{"listed": 1}
	case f.Kind == Unanswered:
		q.Where = core.Columns{"unanswered": 1}
	case slices.Contains(Kinds, f.Kind):
		q.Where = core.Columns{"kind": f.Kind}
	default:
		return list, last, core.Errorf(core.Invalid, "unknown kind %.50q", f.Kind).WithHint("use question, general, announcement, or unanswered")
	}

	if f.Text != "" {
		return s.search(ctx, actor, f, q)
	}

	if f.WithServers && srv == nil {
		q.Owner = ""
		q.OrderBy = "recent"
		q.Visible = true
	}

	rows, err := postTable(s).Page(ctx, q)
	if err != nil {
		return list, last, err
	}

	r := s.readerFor(actor)
	list.Discussions = []wire.Discussion{}

	for _, row := range rows {
		t := thread{row, srv}
		last = row.Cursor

		if srv == nil && row.Owner != hub {
			t.server, err = s.visibleServer(ctx, row.Owner)
			if err != nil {
				return list, last, err
			}

			if t.server == nil { // It has just become private.
				continue
			}
		}

		list.Discussions = append(list.Discussions, r.discussion(ctx, t))
	}

	return list, last, r.err
}

// UnansweredFor returns the most recently active unanswered questions about the servers that the actor publishes, and their total
// number. It returns none if discussions are disabled.
func (s *Service) UnansweredFor(ctx context.Context, actor core.Actor, limit int) (questions []wire.Discussion, total int, err error) {
	if !s.Discussions {
		return nil, 0, nil
	}

	servers, err := s.Registry.Mine(ctx, actor)
	if err != nil {
		return nil, 0, err
	}

	var threads []thread

	for _, srv := range slices.DeleteFunc(servers, func(srv *core.Server) bool { return !Publishes(actor, srv) }) {
		q := core.Query{Owner: srv.ID, Where: core.Columns{"unanswered": 1}, OrderBy: "active", Descending: true, Limit: limit}

		rows, err := postTable(s).Page(ctx, q)
		if err != nil {
			return nil, 0, err
		}

		n := len(rows)
		if n == limit {
			n, err = postTable(s).Count(ctx, q)
			if err != nil {
				return nil, 0, err
			}
		}

		total += n

		for _, row := range rows {
			threads = append(threads, thread{row, srv})
		}
	}

	slices.SortFunc(threads, func(a, b thread) int { return b.Value.Active.Compare(a.Value.Active) })
	threads, _ = core.First(threads, limit)

	r := s.readerFor(actor)
	for _, t := range threads {
		questions = append(questions, r.discussion(ctx, t))
	}

	return questions, total, r.err
}
