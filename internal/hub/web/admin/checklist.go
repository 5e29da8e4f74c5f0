package admin

import (
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// checklistTime is how long a new administrator sees steps that are not done. Some hubs never need all of them.
const checklistTime = 30 * 24 * time.Hour

// Checklist has what an administrator does first on a new hub.
type Checklist struct {
	*view.Site

	Notary *notary.Service

	SendsEmail, BacksUp, HasProvider bool
}

type step struct {
	Label, Why, Path string
	Done             bool
}

// steps returns nil if all are done. l may be nil.
func (l *Checklist) steps(c *view.ConsoleRequest, people int) ([]step, error) {
	if l == nil || l.Now().Sub(c.Who.CreatedAt) > checklistTime {
		return nil, nil
	}

	factors, err := l.Auth.Factors.Of(c.Ctx, c.Actor.AccountID)
	if err != nil {
		return nil, err
	}

	rules, err := l.Notary.Edit(c.Ctx, c.Actor, "")
	if err != nil {
		return nil, err
	}

	all := []step{
		{"Add a passkey or a second factor", "Your account can change everything.", "/account/security", factors.Strongest > core.OneFactor},
		{"Send email", "Until then, invitations and notifications are only written to files.", "/docs/email", l.SendsEmail},
		{"Invite people", "Or let them sign in with your identity provider.", signUpInvitationsPath, people > 1 || l.HasProvider},
		{"Choose the rules", "They say which servers may run.", "/admin/rules", rules.Revision() > 0},
		{"Schedule backups", "The hub makes none by default.", "/docs/backup", l.BacksUp},
	}

	if !slices.ContainsFunc(all, func(s step) bool { return !s.Done }) {
		return nil, nil
	}

	return all, nil
}
