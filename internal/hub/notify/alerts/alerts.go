// Package alerts notifies people about the servers that they follow or publish, their keys, and their hub: in an inbox, by email,
// in a feed, or with a webhook.
package alerts

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// Store is what alerts are made from.
type Store interface {
	core.Records
	core.Servers
	core.Versions
	core.Renames
	core.Accounts
	core.Namespaces
	core.JobOversight
}

// Service makes and delivers alerts.
type Service struct {
	Store    Store
	Notifier core.Notifier
	ActorOf  func(ctx context.Context, accountID string) (core.Actor, error)
	Limiter  core.Limiter
	HTTP     *http.Client // The client for webhook URLs, which users choose.
	Now      func() time.Time
	BaseURL  string
	Changed  func() // Changed invalidates cached pages.

	// CheckWebhook fails for a URL that HTTP would never call. It may be nil.
	CheckWebhook func(ctx context.Context, url string) error

	// Problems returns the parts of this hub that have failed for a while, each with a sentence. It may be nil.
	Problems func() map[string]string

	runner    *jobs.Runner
	deadlines []core.Deadlines
}

const (
	Quarantined  = "quarantined"
	Released     = "released"
	Advisory     = "advisory"
	Outage       = "outage"
	Recovered    = "recovered"
	Status       = "status"
	Errors       = "errors"
	NewVersion   = "version"
	RiskyChange  = "risky-change"
	Notice       = "notice"
	KeyExpires   = "key-expires"
	FailedJobs   = "failed-jobs"
	Expires      = "expires"
	Undelivered  = "undelivered"
	Leaver       = "leaver"
	Restored     = "restored"
	Exposed      = "exposed"
	Provisioning = "provisioning"
	Test         = "test"
)

// Topics, among which subscribers choose.
const (
	TopicSecurity   = "security"
	TopicOutages    = "outages"
	TopicErrors     = "errors"
	TopicVersions   = "versions"
	TopicChanges    = "changes"
	TopicPublishing = "publishing"
	TopicKeys       = "keys"
	TopicJobs       = "jobs"
	TopicCommunity  = "community"
)

// ServerTopics are the topics about any server. The others of Topics are about the subscriber's own uploads, keys, hub, and posts.
var (
	ServerTopics = []string{TopicSecurity, TopicOutages, TopicErrors, TopicVersions, TopicChanges}
	Topics       = append(slices.Clone(ServerTopics), TopicPublishing, TopicKeys, TopicJobs, TopicCommunity)
)

var topicOf = map[string]string{
	Quarantined: TopicSecurity, Released: TopicSecurity, Advisory: TopicSecurity, Outage: TopicOutages, Recovered: TopicOutages, Status: TopicOutages,
	Errors: TopicErrors, NewVersion: TopicVersions, RiskyChange: TopicChanges, Notice: TopicPublishing, KeyExpires: TopicKeys, FailedJobs: TopicJobs,
	Discussion: TopicCommunity, Reply: TopicCommunity, Mention: TopicCommunity, Answer: TopicCommunity, Review: TopicCommunity, Response: TopicCommunity,
	Expires: TopicKeys, Leaver: TopicKeys, Provisioning: TopicKeys, Undelivered: TopicJobs, Restored: TopicJobs, Exposed: TopicSecurity, Test: "webhook",
}

// Alert is news for a person. It is also the body of a webhook.
type Alert struct {
	ID       string    `json:"id" doc:"Stays the same if the notification is delivered again." example:"4711"`
	Kind     string    `json:"kind" doc:"What happened, such as advisory, outage, version, or risky-change." example:"outage"`
	At       time.Time `json:"at" doc:"When it happened."`
	ServerID string    `json:"serverId,omitempty" doc:"The ID of the server that it is about, if any." example:"0198f000-0000-7000-8000-000000000001"`
	Server   string    `json:"server,omitempty" doc:"The name of that server." example:"@acme/postgres"`
	Title    string    `json:"title" doc:"One line for people." example:"@acme/postgres is down"`
	Text     string    `json:"text,omitempty" doc:"The details, as plain text." example:"It answers 502."`
	Path     string    `json:"path" doc:"The path of a page of the hub with details." example:"/servers/@acme/postgres/activity"`
	Within   string    `json:"within,omitempty" doc:"The namespace or server in which the receiver needs a role." example:"acme"`
}

// Topic returns the topic of the alert's kind.
func (a Alert) Topic() string { return topicOf[a.Kind] }

// KeptDays is how long alerts are listed.
const KeptDays = 90

// alertTable has the security alerts. The key is the event's sequence number, and the owner is the server.
func alertTable(s *Service) core.Table[Alert] {
	return core.Table[Alert]{Store: s.Store, Kind: "alert", Name: "alerts", Columns: func(a Alert) core.Columns {
		return core.Columns{"kind": a.Kind}
	}}
}

// Recent returns a page of the alerts about servers that the viewer can see, the newest first.
func (s *Service) Recent(ctx context.Context, offset, limit int) (page []Alert, err error) {
	rows, err := alertTable(s).Page(ctx, core.Query{Visible: true, Descending: true, Offset: offset, Limit: limit})
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		page = append(page, row.Value)
	}

	return page, nil
}

// Count returns the number of alerts of a kind about servers that the viewer can see.
func (s *Service) Count(ctx context.Context, kind string) (int, error) {
	return alertTable(s).Count(ctx, core.Query{Visible: true, Where: core.Columns{"kind": kind}})
}
