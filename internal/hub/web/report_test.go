package web_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// TestReport: visitors report problems, and only the publisher reads them, as text.
func TestReport(t *testing.T) {
	t.Parallel()

	const path = "/servers/@acme/notes/report"

	s := newSite(t)
	s.makeAccount("acme", core.RoleUser)
	s.makeAccount("other", core.RoleUser)
	s.publish("@acme/notes", "1.0.0", "Keeps notes.", "")

	has(t, "the link", s.page("GET", "/servers/@acme/notes", nil, 200), "/tools"+path)
	has(t, "no message", s.page("POST", path, url.Values{"message": {" \r\n"}}, 422), "message is empty")
	has(t, "a long one", s.page("POST", path, url.Values{"message": {strings.Repeat("天", 1501)}}, 422), "the maximum is 1500")
	has(t, "control characters", s.page("POST", path, url.Values{"message": {"a\x1b[2J"}}, 422), "hidden character")

	if w := s.send("POST", path, url.Values{"message": {"It loses <b>notes</b>.\r\nAlways."}}); w.Code != 303 {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}

	hasNot(t, "a visitor", s.page("GET", path, nil, 200), "It loses")

	s.signIn("other")
	hasNot(t, "another account", s.page("GET", path, nil, 200), "It loses")

	s.signIn("acme")
	has(t, "the publisher", s.page("GET", path, nil, 200), "It loses &lt;b&gt;notes")
	has(t, "the list of servers", s.page("GET", "/account/servers", nil, 200), path+`">1</a>`)
}
