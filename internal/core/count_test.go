package core

import "testing"

func TestCount(t *testing.T) {
	for got, want := range map[string]string{
		Plural(0, "tool"): "0 tools", Plural(1, "tool"): "1 tool", Plural(int64(2310), "server"): "2,310 servers",
		Count(2, "entry", "entries"): "2 entries", Count(1, "entry", "entries"): "1 entry",
		Thousands(999): "999", Thousands(-1000): "-1,000", Thousands(-100): "-100", Thousands(1234567): "1,234,567",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSome(t *testing.T) {
	words := []string{"a", "b", "c", "d"}

	for most, want := range map[int]string{1: "a and 3 more", 2: "a, b, and 2 more", 4: "a, b, c, and d"} {
		if got := Some(words, most); got != want {
			t.Errorf("%d: %q, want %q", most, got, want)
		}
	}
}
