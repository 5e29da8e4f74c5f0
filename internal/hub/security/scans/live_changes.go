package scans

import (
	"cmp"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
)

const (
	// powerRule is for a risky change without a flagged text, such as a new tool that deletes.
	powerRule = "live/risky-change"

	riskyTime     = 30 * 24 * time.Hour // riskyTime is how long such a change counts.
	withdrawnTime = 7 * 24 * time.Hour  // withdrawnTime is how long a flagged text counts after it is gone.

	maxLiveChanges = 50
	maxWholeText   = 400 // maxWholeText is the length in bytes up to which a finding quotes a whole description.
)

// liveChange is a flagged change of one tool or prompt. Its address, type, tool, and rule identify it.
type liveChange struct {
	Address     string              `json:"address"`
	Type        core.CapabilityType `json:"type"`
	Finding     findings.Finding    `json:"finding"`
	Sentence    string              `json:"sentence,omitempty"` // Sentence is the excerpt that a scan reports for the text.
	Destructive bool                `json:"destructive,omitempty"`
	GoneAt      time.Time           `json:"goneAt,omitzero"`
}

func (c liveChange) isAboutPower() bool { return c.Finding.Rule == powerRule }

func (c liveChange) sameAs(other liveChange) bool {
	return c.Address == other.Address && c.Type == other.Type && c.Finding.Tool == other.Finding.Tool && c.Finding.Rule == other.Finding.Rule
}

func (c liveChange) isAbout(one core.Capability) bool {
	return one.Type == c.Type && findings.Shown(one.Name) == c.Finding.Tool
}

func (c liveChange) isRepeatedBy(f findings.Finding) bool {
	return c.GoneAt.IsZero() && f.File == "" && f.Rule == c.Finding.Rule && f.Tool == c.Finding.Tool && f.Excerpt == c.Sentence
}

// powerIsIn reports whether the change is about a power, and a list has its tool with that power.
func (c liveChange) powerIsIn(list []core.Capability) bool {
	return c.isAboutPower() && slices.ContainsFunc(list, func(one core.Capability) bool {
		hints := cmp.Or(one.Annotations, &core.Annotations{})
		return c.isAbout(one) && !hints.ReadOnly && (hints.Destructive || !c.Destructive)
	})
}

func (c liveChange) expired(now time.Time) bool {
	if c.isAboutPower() {
		return !c.GoneAt.IsZero() || now.Sub(c.Finding.SeenAt) > riskyTime
	}

	return !c.GoneAt.IsZero() && now.Sub(c.GoneAt) > withdrawnTime
}

// current returns the finding. A text that is gone stays to review, so that a server gains little by switching it on and off.
func (c liveChange) current() findings.Finding {
	f := c.Finding
	if c.GoneAt.IsZero() {
		return f
	}

	f.List = findings.ToReview
	f.Severity = core.High
	f.Malicious = false
	f.Message += " The server took this text back on " + c.GoneAt.Format("Jan 2, 2006") + "."
	f.Advice = "This ends after 7 days, or when a moderator dismisses it."

	return f
}

// weight decides which changes are kept, so that many weak ones cannot push out a strong one.
func (c liveChange) weight() int {
	switch {
	case c.current().List == findings.Proven:
		return 2
	case c.isAboutPower():
		return 0
	}

	return 1
}

// sighting is what one probe saw.
type sighting struct {
	address string
	list    []core.Capability
	at      time.Time
}

// flagged returns the flagged changes since the last probe. The first probe of a version is also compared with what was published.
func (s sighting) flagged(v *core.Version, last liveListing) []liveChange {
	if last.VersionID == "" {
		return append(s.newTexts(v.Capabilities), s.newPowers(v, changelog.Undeclared(v, s.list), v.Capabilities)...)
	}

	found := append(s.newTexts(last.Capabilities), s.newPowers(v, changes.Capabilities(last.Capabilities, s.list), last.Capabilities)...)
	if last.VersionID == v.ID {
		return found
	}

	return append(found, s.newTexts(v.Capabilities)...)
}

func (s sighting) newTexts(old []core.Capability) (found []liveChange) {
	check := text.NewComparison(old, s.list)

	for _, one := range s.list {
		before := counterpart(old, one.Type, one.Name)

		for _, f := range check.NewFindings(before, one) {
			description := core.Capability{Type: one.Type, Name: one.Name, Description: one.Description}
			sentence := findings.Shown(f.Excerpt)
			f.Before = before.Description

			switch {
			case !hasRule(check, description, f.Rule):
				f.Before = string(before.Schema)
			case len(one.Description) <= maxWholeText && one.Description != "":
				f.Excerpt = one.Description
			}

			c := s.change(one, f)
			c.Sentence = sentence
			found = append(found, c)
		}
	}

	return found
}

// newPowers returns the risky changes that are about no text, and that the version does not declare.
func (s sighting) newPowers(v *core.Version, all changes.List, old []core.Capability) (found []liveChange) {
	for _, risky := range all.Of(changes.Risky) {
		if (changes.List{risky}).Flagged() {
			continue
		}

		one := counterpart(s.list, core.CapabilityType(risky.Part), risky.Name)
		c := s.change(one, findings.Finding{
			Rule:       powerRule,
			List:       findings.ToReview,
			Confidence: findings.Possible,
			Message:    "On the live server, " + risky.Text + ".",
			Advice:     "Publish a version that declares the tool as the server lists it.",
			Excerpt:    one.Description,
			Before:     counterpart(old, one.Type, one.Name).Description,
		})

		if !c.powerIsIn(v.Capabilities) {
			found = append(found, c)
		}
	}

	return found
}

func (s sighting) change(one core.Capability, f findings.Finding) liveChange {
	f.Tool = one.Name
	f.Before = findings.Shown(f.Before)
	f.SeenAt = s.at

	// The check's own severity decides the list, so it is raised afterwards.
	f = findings.NewResult(findings.LiveCheck, findings.Text, []findings.Finding{f}).Findings[0]
	if f.List != findings.Proven {
		f.List = findings.ToReview
	}

	if f.List == findings.ToReview || f.Severity.Rank() < core.High.Rank() {
		f.Severity = core.High
	}

	return liveChange{Address: s.address, Type: one.Type, Finding: f, Destructive: one.Annotations != nil && one.Annotations.Destructive}
}

// update marks the known changes that are gone, and adds those that were found. One that is reworded or returns keeps its first
// time and the text before that.
func (s sighting) update(known, found []liveChange) []liveChange {
	check := text.NewComparison(nil, s.list)

	for i, c := range known {
		holds := c.powerIsIn(s.list) || slices.ContainsFunc(s.list, func(one core.Capability) bool {
			return c.isAbout(one) && hasRule(check, one, c.Finding.Rule)
		})

		if c.Address == s.address && c.GoneAt.IsZero() && !holds {
			known[i].GoneAt = s.at
		}
	}

	for _, c := range found {
		if i := slices.IndexFunc(known, c.sameAs); i >= 0 {
			c.Finding.Before = known[i].Finding.Before
			c.Finding.SeenAt = known[i].Finding.SeenAt
			known[i] = c
		} else {
			known = append(known, c)
		}
	}

	slices.SortStableFunc(known, func(a, b liveChange) int {
		return cmp.Or(b.weight()-a.weight(), b.Finding.SeenAt.Compare(a.Finding.SeenAt))
	})

	kept, _ := core.First(known, maxLiveChanges)

	return kept
}

// hasRule reports whether a rule flags a capability. Too much text to check counts as flagged, so that padding hides nothing.
func hasRule(check text.Comparison, one core.Capability, rule string) bool {
	return slices.ContainsFunc(check.NewFindings(core.Capability{}, one), func(f findings.Finding) bool {
		return f.Rule == rule || f.Rule == text.TooMuchRule
	})
}

// counterpart returns the capability with a type and a name, or the zero value.
func counterpart(list []core.Capability, kind core.CapabilityType, name string) core.Capability {
	for _, one := range list {
		if one.Type == kind && one.Name == name {
			return one
		}
	}

	return core.Capability{}
}
