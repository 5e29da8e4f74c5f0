package cli_test

import "testing"

func TestAnalyzers(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.write("shop/other.tgz", "other bytes")

	golden(t, "analyzers.txt", w.transcript(cmds("analyzers ls", "analyzers ls --json", "analyzers import other.tgz", "analyzers import missing.whl",
		"analyzers install nonsense")...))
}
