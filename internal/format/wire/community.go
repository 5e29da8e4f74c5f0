package wire

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Writing is a text that a user wrote. It is untrusted.
type Writing struct {
	Author    string    `json:"author,omitempty" example:"dana" doc:"Name of the account. It is missing if the text or the account was deleted."`
	Text      string    `json:"text" example:"Works well with our read replica." doc:"Markdown in discussions, and plain text elsewhere. It is untrusted."`
	CreatedAt time.Time `json:"createdAt" doc:"When it was written."`
	EditedAt  time.Time `json:"editedAt,omitzero" required:"false" doc:"When it was last edited."`
	Hidden    bool      `json:"hidden,omitempty" doc:"Whether a moderator has hidden it. Only its author still gets the text."`
	Reason    string    `json:"reason,omitempty" example:"Advertising." doc:"Why it is hidden. Only its author gets this."`
}

// StarredServer is a server that the caller has starred.
type StarredServer struct {
	Name      string    `json:"name" example:"@acme/postgres" doc:"Name of the server."`
	StarredAt time.Time `json:"starredAt" doc:"When you starred it."`
	Counted   bool      `json:"counted" doc:"Whether the star counts. Those of new accounts do not count yet."`
}

// StarList is a page of stars.
type StarList struct {
	Stars      []StarredServer `json:"stars" doc:"The newest comes first."`
	NextCursor string          `json:"nextCursor,omitempty" example:"eyJLZXkiOiI0NzExIn0" doc:"The cursor of the next page. It is missing on the last page."`
}

// NewReview creates or replaces the caller's review of a server.
type NewReview struct {
	Rating    int    `json:"rating" minimum:"1" maximum:"5" example:"4" doc:"From 1 for poor to 5 for excellent."`
	Text      string `json:"text,omitempty" maxLength:"2000" example:"Works well with our read replica." doc:"Plain text."`
	Version   string `json:"version,omitempty" maxLength:"255" example:"1.2.0" doc:"The version that you used. Default: that of your earlier review, or the latest."`
	Installed bool   `json:"installed,omitempty" doc:"mcpm sets this if it finds that version installed. The mark stays until the version changes."`
}

// ServerReview is a rating with an optional text.
type ServerReview struct {
	Writing
	ID        string   `json:"id" example:"5f1e7b3a9c4d2e8f6a1b0c3d0193a7c2" doc:"ID of the review."`
	Rating    int      `json:"rating" example:"4" doc:"From 1 to 5."`
	Version   string   `json:"version" example:"1.2.0" doc:"The version that was reviewed."`
	Installed bool     `json:"installed" doc:"Whether the reviewer's mcpm reported that version as installed. The hub cannot verify it."`
	Counted   bool     `json:"counted" doc:"Whether the rating is part of the average."`
	Publisher bool     `json:"publisher,omitempty" doc:"Whether the reviewer has since become a publisher of the server, whose rating does not count."`
	Response  *Writing `json:"response,omitempty" doc:"The response of a publisher."`
}

// RatingSummary sums up the reviews of a server.
type RatingSummary struct {
	Average   float64 `json:"average" example:"4.25" doc:"The average of the ratings that count, or 0."`
	Ratings   int     `json:"ratings" example:"12" doc:"The number of ratings that count."`
	ByRating  []int   `json:"byRating" example:"[0,1,1,4,6]" doc:"How many of them are a 1, 2, 3, 4, and 5."`
	Uncounted int     `json:"uncounted" example:"2" doc:"The number of reviews that are listed, but do not count."`
}

// ReviewList is a page of the reviews of a server.
type ReviewList struct {
	Summary    RatingSummary  `json:"summary" doc:"The figures for all pages."`
	Reviews    []ServerReview `json:"reviews" doc:"The newest comes first."`
	NextCursor string         `json:"nextCursor,omitempty" example:"eyJLZXkiOiI0NzExIn0" doc:"The cursor of the next page. It is missing on the last page."`
}

// NewText is a reply or a response.
type NewText struct {
	Text string `json:"text" maxLength:"8000" example:"Set PGSSLMODE to require." doc:"Markdown for a reply, and plain text for a response to a review."`
}

// CollectionFacts are what the owner of a collection says about it.
type CollectionFacts struct {
	Title       string `json:"title" maxLength:"60" example:"Data tools" doc:"The first title also gives the collection its name."`
	Description string `json:"description,omitempty" maxLength:"500" example:"What our analysts use." doc:"Plain text."`
	Public      bool   `json:"public,omitempty" doc:"Whether everyone can see it. Otherwise only you can."`
}

// Collection is a list of servers that install together.
type Collection struct {
	CollectionFacts
	ID      string   `json:"id" example:"5f1e7b3a9c4d2e8f6a1b0c3d0193a7c2" doc:"ID of the collection, for reports."`
	Owner   string   `json:"owner" example:"dana" doc:"Name of the account."`
	Name    string   `json:"name" example:"data-tools" doc:"Name of the collection among those of its owner."`
	Servers []string `json:"servers" example:"[\"@acme/postgres\"]" doc:"The servers that you can see."`
	Skipped []string `json:"skipped,omitempty" example:"[\"@acme/legacy\"]" doc:"Those of them that mcpm cannot install, such as withdrawn ones."`
	Hidden  string   `json:"hidden,omitempty" example:"Advertising." doc:"Why a moderator has hidden it. Only its owner still gets it."`
}

// Ref returns "@dana/data-tools".
func (c Collection) Ref() string { return "@" + c.Owner + "/" + c.Name }

// CollectionList is a page of collections.
type CollectionList struct {
	Collections []Collection `json:"collections" doc:"The newest comes first."`
	Notice      string       `json:"notice,omitempty" example:"Only the newest 2,000 collections were searched." doc:"Set if a search left out older collections."`
	NextCursor  string       `json:"nextCursor,omitempty" example:"eyJLZXkiOiI0NzExIn0" doc:"The cursor of the next page. It is missing on the last page."`
}

// NewDiscussion starts a discussion.
type NewDiscussion struct {
	Server string `json:"server,omitempty" maxLength:"250" example:"@acme/postgres" doc:"Name of the server. Without it, the discussion is about the hub."`
	Kind   string `json:"kind,omitempty" enum:"question,general,announcement" default:"question" doc:"Only publishers and administrators can announce."`
	Title  string `json:"title" maxLength:"150" example:"How do I connect with TLS?" doc:"One line of plain text."`
	Text   string `json:"text" maxLength:"8000" example:"The connection is refused." doc:"Markdown. @name notifies an account."`
}

// PostEdit replaces the text of a post.
type PostEdit struct {
	Title string `json:"title,omitempty" maxLength:"150" example:"How do I connect with TLS?" doc:"A new title, for the first post of a discussion."`
	Text  string `json:"text" maxLength:"8000" example:"The connection is refused." doc:"Markdown."`
}

// Post is the start of a discussion, or a reply.
type Post struct {
	Writing
	ID        string `json:"id" example:"0193a7c2-5f1e-7b3a-9c4d-2e8f6a1b0c3d" doc:"ID of the post. A discussion has that of its first post."`
	Path      string `json:"path" example:"/discussions/0193a7c2-5f1e-7b3a-9c4d-2e8f6a1b0c3d" doc:"The path of its page."`
	Publisher bool   `json:"publisher,omitempty" doc:"Whether its author published the server at that time."`
	Deleted   bool   `json:"deleted,omitempty" doc:"Whether its author has deleted it."`
}

// Discussion is a first post with the state of its replies.
type Discussion struct {
	Post
	Server   string    `json:"server,omitempty" example:"@acme/postgres" doc:"Name of the server. It is missing for a discussion about the hub."`
	Kind     string    `json:"kind" enum:"question,general,announcement" doc:"Only a question can have an accepted answer."`
	Title    string    `json:"title" example:"How do I connect with TLS?" doc:"One line of plain text."`
	Replies  int       `json:"replies" example:"3" doc:"The number of replies that are neither deleted nor hidden."`
	Answer   string    `json:"answer,omitempty" example:"0193a7c2-5f1e-7b3a-9c4d-2e8f6a1b0c3e" doc:"ID of the accepted reply."`
	ActiveAt time.Time `json:"activeAt" doc:"When the last post was written."`
	DiscussionMarks
}

// DiscussionMarks are what publishers and moderators set on a discussion.
type DiscussionMarks struct {
	Locked bool `json:"locked,omitempty" doc:"Only publishers and moderators can reply and edit."`
	Pinned bool `json:"pinned,omitempty" doc:"It comes first in lists."`
}

// DiscussionList is a page of discussions.
type DiscussionList struct {
	Discussions []Discussion `json:"discussions" doc:"Pinned ones come first, then the most recently active. In a search, the newest match does."`
	Notice      string       `json:"notice,omitempty" example:"Only the newest 500 posts with these words were searched." doc:"Set if a search left out older posts."`
	NextCursor  string       `json:"nextCursor,omitempty" example:"eyJLZXkiOiI0NzExIn0" doc:"The cursor of the next page. It is missing on the last page."`
}

// ReplyList is a page of the replies in a discussion.
type ReplyList struct {
	Replies    []Post `json:"replies" doc:"The oldest comes first."`
	NextCursor string `json:"nextCursor,omitempty" example:"eyJLZXkiOiI0NzExIn0" doc:"The cursor of the next page. It is missing on the last page."`
}

// Reviews returns the rating of a server, and its newest reviews.
func (c *Client) Reviews(ctx context.Context, name string, limit int) (*ReviewList, error) {
	out := &ReviewList{}
	query := url.Values{"limit": {strconv.Itoa(limit)}}

	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"servers", name, "reviews"}, query: query}, out)
}

// PutReview creates or replaces the caller's review of a server.
func (c *Client) PutReview(ctx context.Context, name string, r NewReview) (*ServerReview, error) {
	out := &ServerReview{}
	return out, c.do(ctx, call{method: http.MethodPut, path: []string{"servers", name, "review"}, in: r}, out)
}

// OwnReview returns the caller's review of a server. It fails with NotFound if there is none.
func (c *Client) OwnReview(ctx context.Context, name string) (*ServerReview, error) {
	out := &ServerReview{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"servers", name, "review"}}, out)
}

// Collection returns a public collection, or one of the caller.
func (c *Client) Collection(ctx context.Context, owner, name string) (*Collection, error) {
	out := &Collection{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"collections", owner, name}}, out)
}
