package cli_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestInfoAndQuestionShowTheVerdictOfTheHub(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)
	w.hub.files = map[string][]byte{"/api/v1/servers/acme/clock/security": core.JSON(wire.Security{
		Verdict: core.Verdict{Level: core.VerdictPartial, Title: "No problems found in its code", Detail: "Behavior not checked.", Date: "2026-03-01"},
		Score:   findings.Score{Scanned: true, Total: 96, Measured: 80, Gaps: []string{"behavior: it needs Linux"}},
	})}

	w.says(0, "No problems found in its code. Behavior not checked. As of 2026-03-01. Security score: 96 of 100.", "info @acme/clock")
	w.says(0, "Trust     No problems found in its code, 96/100 (2026-03-01); not signed", "install --dry-run @acme/clock")
}
