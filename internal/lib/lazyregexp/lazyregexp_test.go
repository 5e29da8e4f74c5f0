package lazyregexp

import "testing"

func TestRegexp(t *testing.T) {
	re := New(`(\w)=(\d)`)
	if !re.MatchString("a=1") || re.FindString("x a=1") != "a=1" || re.ReplaceAllString("a=1", "$2") != "1" {
		t.Error("an expression compiled late answers as one compiled early")
	}

	if got := re.FindAllStringSubmatch("a=1 b=2", -1); len(got) != 2 || got[1][2] != "2" {
		t.Errorf("got %v", got)
	}
}

func TestSized(t *testing.T) {
	re := New(`^a+$`).Bytes(2, 3)
	for text, want := range map[string]bool{"a": false, "aa": true, "aaa": true, "aaaa": false, "ab": false} {
		if re.MatchString(text) != want {
			t.Errorf("%q: want %v", text, want)
		}
	}
}
