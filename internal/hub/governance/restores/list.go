package restores

import (
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// Item is a kind of decision that a restore can take back.
type Item struct {
	Name   string
	Advice string
	Path   string // Path is the page on which to begin.
}

// kinds has what an operator confirms if the lost decisions are not known.
var kinds = []Item{
	{"Leavers", "Disabled and deleted accounts work again, with their keys. Disable them, or run a full SCIM sync.", "/admin/people"},
	{"Keys", "Revoked API keys, keys of service accounts, SCIM tokens, and registry URLs work again. Revoke them.", "/admin/people"},
	{"Sign-in", "Old passwords, removed second factors, and used recovery codes work again. Ask people to replace them.", "/admin/people"},
	{"Roles", "Removed members, roles, shares, offers, and trusted publishers are back. Ask owners to check them.", "/admin/namespaces"},
	{"Recalls", "Later quarantines, advisories, yanks, and bans are lost, so machines can install those versions. Repeat them.", "/account/moderation"},
	{"Rules", "Machines get the restored rules, approvals, and exceptions. Repeat later changes, also in organizations.", "/admin/rules"},
	{"Enrollment codes", "Later codes are lost, and replaced ones and disconnected machines work again. Replace them, and enroll stranded machines.", "/admin/rules"},
	{"Signing keys", "Repeat a later rotation. Machines that saw it need mcpm trust reset.", "/docs/keys"},
}

// Summary says in one sentence what happened.
func (r *Review) Summary() string {
	if r.Since.IsZero() {
		return fmt.Sprintf("The hub was restored to an earlier state on %s.", proof.ShowTime(r.At))
	}

	return fmt.Sprintf("The hub was restored on %s to its state of %s.", proof.ShowTime(r.At), proof.ShowTime(r.Since))
}

// Effects says what the hub has already done.
func (r *Review) Effects() string {
	text := "All sessions and invitations to sign up were ended. Enrolled machines follow the restored rules by themselves, unless their code was lost."
	if r.KeysAdopted {
		text += " The signing keys of the replaced database were kept, so do not repeat their rotation."
	}

	return text
}

// LostRecalls returns the sentence about versions that machines have stopped for a reason that the hub does not know.
func LostRecalls(versions []string) string {
	return "Machines have stopped " + core.Some(versions, 20) + ", but the hub has no recall or rule for that. The restore may have lost one."
}

// Checklist returns what the operator confirms, besides Decisions.
func (r *Review) Checklist() (items []Item) {
	if r.Exact {
		items = append(items, Item{"Enrollment codes", "Replaced codes stay replaced. If rules were first saved later, enroll their machines again.", "/admin/rules"})
	} else {
		items = append(items, kinds...)
	}

	return append(items,
		Item{"Versions", "Later versions are lost. Their publishers can publish them again.", "/servers"},
		Item{"OSV", "A backup has no copy of OSV. If the hub does not download it, import it again.", "/docs/osv"},
		Item{"Witnesses", "If the log has witnesses, their operators start them with --accept-restore " + r.At.Format(time.RFC3339) + ".", "/docs/keys"},
		Item{"mcpm 0.3.0", "If this or an earlier release reports a truncated or rewritten log, its user runs mcpm trust reset.", "/docs/backup"},
	)
}
