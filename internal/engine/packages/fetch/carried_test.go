package fetch

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestToHubReachesOnlyTheHub(t *testing.T) {
	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.URL.EscapedPath(), " ", r.Header.Get("Authorization"))
	}))
	defer hub.Close()

	token := func(context.Context) (string, error) { return "mine", nil }
	c := &Client{HTTP: &http.Client{Transport: ToHub{URL: hub.URL + "/hub", Next: hub.Client().Transport, Token: token}}}

	const archive, climbing = "https://files.example/a.mcpb", "https://files.example/isolated/npm/../../api/v1/keys"

	for address, want := range map[string]string{
		hub.URL + "/hub/isolated/npm/@a%2fb":               "npm/@a%2fb",
		hub.URL + "/hub/isolated/simple/mcp/":              "simple/mcp",
		"https://alias.example/hub/isolated/npm/a/-/a.tgz": "npm/a/-/a.tgz",
		archive + "#part":                                  "files/" + FileKey(archive),
		climbing:                                           "files/" + FileKey(climbing),
	} {
		got, err := c.Get(t.Context(), Request{URL: address, Header: http.Header{"Authorization": {"Bearer for npm"}}})
		if want = "/hub/isolated/" + want + " Bearer mine"; err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", address, got, err, want)
		}
	}
}
