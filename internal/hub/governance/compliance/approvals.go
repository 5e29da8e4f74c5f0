package compliance

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/hub/governance/approved"
)

const ownApproval = "own"

func (b *builder) approvals(ctx context.Context, s *Section) error {
	s.ID = "approvals"
	s.Title = "Approvals"
	s.Method = "The approvals of servers that held at any time of the period, and the requests and answers of the period, according to the audit log."
	s.Controls = []Control{
		soc2("CC6.8", "unauthorized software"), soc2("CC8.1", "approval of changes"), iso("A.8.19", "installation of software"), iso("A.8.32", "changes"),
	}

	events, err := b.history(ctx, "approval.")
	if err != nil {
		return err
	}

	grants := s.table("approvals", "Approvals", "List", "Server", "Reviewed version", "Range", "Teams", "Reason")
	steps := s.table("steps", "Requests and answers in the period", "Time", "Step", "List", "Server", "By", "Reason")
	l := &ledger{}
	counts := map[string]int{}

	for _, e := range events {
		var c approved.Change
		if err := json.Unmarshal(e.After, &c); err != nil {
			return err
		}

		switch e.Action {
		case approved.ActionGranted:
			cells := []string{c.List, c.Server, c.Version, c.Range, cmp.Or(strings.Join(c.Teams, ", "), "everyone"), c.Reason}
			if c.Own {
				cells[len(cells)-1] = joinWords("The approver's own request.", c.Reason)
				counts[ownApproval]++
			}

			l.begin(c.Approval, &grant{cells: cells, made: e, expires: endOfDay(c.Until)})
		case approved.ActionRevoked:
			l.end(c.Approval, e.At)
		}

		if b.during(e.At) {
			steps.add(minute(e.At), strings.TrimPrefix(e.Action, "approval."), c.List, joinWords(c.Server, c.Version), actorOf(e), c.Reason)
			counts[e.Action]++
		}
	}

	granted, holding := b.addGrants(l, grants)

	s.count("requested", "Requests", counts[approved.ActionRequested])
	s.count("granted", "Granted or renewed", granted)
	s.count("own", "Approvals of the approver's own request, up to the end", counts[ownApproval])
	s.count("declined", "Declined", counts[approved.ActionDeclined])
	s.count("revoked", "Revoked", counts[approved.ActionRevoked])
	s.count("inForce", "In force at the end", holding)

	s.noteMissingIf(true,
		"Approvals only bind while the rules have requireApproval and are enforced. The audit log has their changes.")
	s.noteMissingIf(b.name != "", "The approvals of the hub's operator are only in the report of the hub.")
	b.noteTrimmedLog(s, time.Time{})

	return nil
}
