package app

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

func TestMessagesHaveNoSecrets(t *testing.T) {
	t.Parallel()

	const address = "https://dana:Top/Secret@example.com/mcp?api_key=Secret"

	var out bytes.Buffer

	io := &term.IO{Out: &out, Err: &out, Verbosity: 2}
	failure := core.Errorf(core.Unavailable, "cannot reach %s", address).WithHint("open %s", address).
		WithIssues([]core.Issue{{Message: "at " + address}}).WithCause(errors.New(address))

	Report(io, failure, true)
	io.Warnf("%s is slow", address)
	io.Request("GET", address, "200 OK", 0)
	io.Fact("URL", "%s", address)

	if strings.Contains(out.String(), "Secret") || !strings.Contains(out.String(), "@example.com/mcp") {
		t.Errorf("got %s", &out)
	}
}
