package compliance

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// grant is a decision that holds for some time, such as an exception or an approval.
type grant struct {
	cells   []string // The table cells that describe the grant.
	made    core.Event
	expires time.Time // Zero if the grant never expires.
	ended   time.Time // When the grant was revoked or replaced, or zero.
}

// ledger replays decisions from the audit log.
type ledger struct {
	all     []*grant
	current map[string]*grant
}

func (l *ledger) begin(key string, g *grant) {
	if l.current == nil {
		l.current = map[string]*grant{}
	}

	l.end(key, g.made.At)
	l.current[key] = g
	l.all = append(l.all, g)
}

func (l *ledger) end(key string, at time.Time) {
	if g := l.current[key]; g != nil {
		g.ended = at

		delete(l.current, key)
	}
}

func (g *grant) holdsAt(t time.Time) bool {
	expired := !g.expires.IsZero() && !g.expires.After(t)
	ended := !g.ended.IsZero() && !g.ended.After(t)

	return !expired && !ended
}

// addGrants adds the grants that held at any time of the period to a table. It counts those made in the period, and those that hold at its end.
func (b *builder) addGrants(l *ledger, t *Table) (made, holding int) {
	t.Columns = append(t.Columns, "Made", "By", "Last day", "Ended early")

	for _, g := range l.all {
		if b.during(g.made.At) {
			made++
		} else if !g.holdsAt(b.from) {
			continue
		}

		if g.ended.IsZero() && g.holdsAt(b.effectiveEnd().Add(-time.Nanosecond)) {
			holding++
		}

		lastDay := "none"
		if !g.expires.IsZero() {
			lastDay = g.expires.AddDate(0, 0, -1).Format(time.DateOnly)
		}

		t.add(slices.Concat(g.cells, []string{minute(g.made.At), actorOf(g.made), lastDay, minute(g.ended)})...)
	}

	return made, holding
}

// endOfDay returns the end of a day such as 2026-12-31, or zero for "".
func endOfDay(day string) time.Time {
	t, err := time.Parse(time.DateOnly, day)
	if err != nil {
		return time.Time{}
	}

	return t.AddDate(0, 0, 1)
}

func joinWords(texts ...string) string {
	return strings.Join(strings.Fields(strings.Join(texts, " ")), " ")
}

func (b *builder) exceptions(ctx context.Context, s *Section) error {
	s.ID = "exceptions"
	s.Title = "Exceptions"
	s.Method = "Accepted findings, and exceptions from rules, that held at any time of the period, according to the audit log."
	s.Controls = []Control{
		soc2("CC3.2", "assessment of risks"), soc2("CC7.1", "detection of vulnerabilities"),
		iso("6.1.3", "treatment of risks"), iso("A.5.36", "compliance with policies"),
	}

	events, err := b.history(ctx, "policy.", notary.ActionConfigured)
	if err != nil {
		return err
	}

	l := &ledger{}
	inPolicy := map[string][]string{}

	for _, e := range events {
		switch {
		case strings.HasPrefix(e.Action, exceptions.Actions):
			l.replayAcceptance(e)
		case e.Action == notary.ActionPolicyChanged || e.Action == notary.ActionConfigured:
			inPolicy[e.Action+e.Subject] = l.replayPolicy(e, inPolicy[e.Action+e.Subject])
		}
	}

	made, holding := b.addGrants(l, s.table("exceptions", "Exceptions", "Kind", "Finding or rule", "Applies to", "Reason"))
	s.count("made", "Made or renewed in the period", made)
	s.count("inForce", "In force at the end", holding)

	s.noteMissingIf(true, "Exceptions in files on machines and in projects are missing; the hub does not learn of them.")
	s.noteMissingIf(b.name != "", "The exceptions of the hub's operator are only in the report of the hub.")
	b.noteTrimmedLog(s, time.Time{})

	return nil
}

func (l *ledger) replayAcceptance(e core.Event) {
	var x exceptions.Stored

	_ = json.Unmarshal(e.After, &x) // The hub wrote this JSON, so it is valid.

	key := strings.Join([]string{e.Subject, strings.ToLower(x.ID), x.ServerID, x.Package, x.File, x.Tool, x.Host}, "\n")
	if e.Action != exceptions.Actions+"added" {
		l.end(key, e.At)
		return
	}

	place := cmp.Or(joinWords(x.Server, x.Package, x.File, x.Tool, x.Host), "all servers")
	l.begin(key, &grant{
		cells:   []string{"finding, accepted by the " + string(x.Source), x.ID, place, x.Reason},
		made:    e,
		expires: endOfDay(x.Until),
	})
}

// replayPolicy replays a change of the rules, and returns the keys of their exceptions.
func (l *ledger) replayPolicy(e core.Event, before []string) (keys []string) {
	var rules proof.Rules
	if json.Unmarshal(e.After, &rules) != nil { // A policy event has the bare list, without the enclosing object.
		_ = json.Unmarshal(e.After, &rules.Policies) // The hub wrote this JSON, so it is valid.
	}

	for _, x := range rules.AllExceptions() {
		key := e.Action + e.Subject + string(core.JSON(x))
		keys = append(keys, key)

		if l.current[key] == nil {
			l.begin(key, &grant{
				cells:   []string{"rule of " + e.Name, x.Rule, joinWords(x.Server, x.Version), x.Reason},
				made:    e,
				expires: endOfDay(x.Until),
			})
		}
	}

	for _, key := range before {
		if !slices.Contains(keys, key) {
			l.end(key, e.At)
		}
	}

	return keys
}
