package main

import (
	"strings"
	"testing"
)

func TestChanges(t *testing.T) {
	old := summary{"1.0.0", map[string]string{"kept": "a", "query": "b", "drop": "c"}}
	next := summary{"1.1.0", map[string]string{"kept": "a", "query": "x", "list": "d", "explain": "e"}}

	if got, want := strings.Join(old.changes(next), "; "), "1.0.0 -> 1.1.0; added explain, list; changed query; removed drop"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	if got := old.changes(old); got != nil {
		t.Errorf("got %q without a change", got)
	}
}
