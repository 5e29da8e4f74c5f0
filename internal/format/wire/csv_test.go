package wire

import "testing"

func TestCSVText(t *testing.T) {
	for cell, want := range map[string]string{
		"query": "query", "": "", "=1+1": "'=1+1", " +1": "' +1", "-2": "'-2", "@SUM(A1)": "'@SUM(A1)", "\t=1": "'\t'=1", "＝1": "'＝1", "1.10": "'1.10",
		"a;=1": "a;'=1", "a\n\"=1": "a\n'\"=1", "天气": "天气",
	} {
		if got := CSVText(cell); got != want {
			t.Errorf("%q: got %q, want %q", cell, got, want)
		}
	}
}
