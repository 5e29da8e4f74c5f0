package probe_test

import (
	"net/http"
	"testing"
	"testing/fstest"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/skillserver"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe"
)

func TestProbeListsSkills(t *testing.T) {
	t.Parallel()

	const name = "skills/pay/SKILL.md"

	folder, err := skillserver.Read(fstest.MapFS{name: {Data: []byte("---\nname: pay\ndescription: Pays.\n---\n")}}, []string{name})
	if err != nil {
		t.Fatal(err)
	}

	address := serve(t, mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return folder.Server() }, nil))
	r := newProber().Probe(t.Context(), probe.Target{Transport: "streamable-http", URL: address})

	facts := core.LatestFacts{}.Counting(r.Capabilities)
	if !r.Complete || facts.Skills != 1 {
		t.Errorf("got %+v", r)
	}
}
