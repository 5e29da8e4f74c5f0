package view

import (
	"fmt"
	"net/http/httptest"
	"testing"
)

func TestPaged(t *testing.T) {
	all := make([]int, 250)
	for i := range all {
		all[i] = i
	}

	for query, want := range map[string]string{
		"":                 "0 [] [?page=2] 1 to 100 of 250 rows",
		"page=2&q=a&saved": "100 [?page=1&q=a] [?page=3&q=a] 101 to 200 of 250 rows",
		"page=99":          "200 [?page=2] [] 201 to 250 of 250 rows",
		"page=-1":          "0 [] [?page=2] 1 to 100 of 250 rows",
	} {
		rows, p := Paged(httptest.NewRequest("GET", "/?"+query, nil), all)
		if got := fmt.Sprintf("%d [%s] [%s] %s", rows[0], p.Previous, p.Next, p.Count("row")); got != want {
			t.Errorf("%q: %s, want %s", query, got, want)
		}
	}

	if rows, p := Paged(httptest.NewRequest("GET", "/", nil), []int(nil)); len(rows) != 0 || p.Count("row") != "0 rows" {
		t.Error(rows, p)
	}
}
