package findings_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestNotStartingLimitsTheScore(t *testing.T) {
	r := &findings.Report{Start: findings.Start{Failed: true}}
	for _, check := range []string{"malicious-code", "secrets", "obfuscation", "vulnerabilities"} {
		r.Results = append(r.Results, findings.NewResult(check, findings.Code, nil))
	}

	if s := r.Score(findings.Origin{}); s.Total != 79 || s.Limit == "" {
		t.Errorf("got %d, %q", s.Total, s.Limit)
	}
}

func TestReasonInAnyScript(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	for reason, valid := range map[string]bool{"👩\u200d💻 ⚠\ufe0f": true, "نمی\u200cخواند": true, "un\u200cused": false} {
		e := findings.Exception{ID: "CVE-2026-1234", Reason: reason, Until: "2026-02-01"}
		if err := e.Check(now); (err == nil) != valid {
			t.Errorf("%+q: %v", reason, err)
		}
	}
}
