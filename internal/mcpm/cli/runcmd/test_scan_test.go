package runcmd

import (
	"testing"

	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestScanWithGapsDoesNotPass(t *testing.T) {
	s := &findings.Scored{Report: &findings.Report{}}
	if got := scanResult(s); got != "scan passed" {
		t.Errorf("without gaps: %s", got)
	}

	s.Score.Gaps = []string{"behavior: it did not start"}
	if got := scanResult(s); got != "scan incomplete" {
		t.Errorf("with a gap: %s", got)
	}
}
