package seat

import (
	"context"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
)

const (
	maxText        = 300      // maxText limits the bytes of a name or a reason.
	maxDifferences = 64 << 10 // maxDifferences limits the bytes that an owner is shown of one change.
)

func (s *Seat) note(n hosted.Note) {
	s.noting.Lock()
	defer s.noting.Unlock()

	_, _ = s.notes.Write(append(core.JSON(n), '\n')) // A write only fails without the runner, and then this process ends.
}

// noteCall logs a call. ctx is that of its session.
func (s *Seat) noteCall(ctx context.Context, call hosted.Call) {
	call.Time = time.Now().UTC()
	call.Application, _ = ctx.Value(applicationKey{}).(string)
	call.Tool = human.Shorten(call.Tool, maxText)
	call.Reason = human.Shorten(call.Reason, maxText)

	s.note(hosted.Note{Call: &call})
}

// noteUnreached logs a call that no guard has seen. The error of a server is left out, since it can quote the member's data.
func (s *Seat) noteUnreached(ctx context.Context, tool string) {
	call := hosted.Call{Tool: tool, Decision: audit.Failed, Reason: "no server has the tool, or it did not start"}
	alone := len(s.plan.Load().Revision.Servers) == 1

	for _, absence := range s.absent() {
		if alone || strings.HasPrefix(tool, absence.Prefix+"__") {
			call.Decision = audit.Denied
			call.Reason = absence.Reason.Error()
		}
	}

	s.noteCall(ctx, call)
}

// observe gets the decisions of a guard.
func (sv *server) observe(ctx context.Context, in *launcher.Installed, e audit.Entry) {
	switch {
	case e.Decision == audit.Blocked:
		go sv.noteHeld(in)
	case e.Direction != "list" && e.Tool != "":
		sv.seat.noteCall(ctx, hosted.Call{Server: e.Server, Tool: e.Tool, Decision: e.Decision, Reason: e.Reason})
	}
}

// noteHeld tells the owners what waits for them.
func (sv *server) noteHeld(in *launcher.Installed) {
	list, _ := sv.seat.guards.Held(in) // If the files cannot be read, all stays blocked.

	for _, h := range list {
		if _, known := sv.reported.LoadOrStore(h.Digest, true); known {
			continue
		}

		differences := strings.Join(h.Differences(), "\n")
		if len(differences) > maxDifferences {
			differences = human.Prefix(differences, maxDifferences) + "\nThe rest is too long to show."
		}

		sv.seat.note(hosted.Note{Held: &hosted.Held{
			Server:      sv.Name,
			Label:       human.Shorten(h.Label(), maxText),
			Digest:      h.Digest,
			Reason:      h.Reason,
			Differences: strings.Split(differences, "\n"),
		}})
	}
}
