package cli_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
)

const (
	memory  = "io.github.modelcontextprotocol/server-memory"
	quietly = " --yes --no-hosts --no-start"
)

// starterScan matches what changes with each make catalog.
var starterScan = regexp.MustCompile(`No problems found in its code(?: \(|\. .* As of )[\d-]+[).]`)

func TestInfoShowsTheScanOfTheStarterCatalog(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.withoutHub()

	tested, err := catalog.Tested(memory)
	if err != nil {
		t.Fatal(err)
	}

	date := "As of " + catalog.Scan(tested.Version.ManifestDigest).ScannedAt.Format(time.DateOnly)
	w.says(0, date, "info --offline "+memory)
	w.says(0, date, "info --offline "+memory+"@"+tested.Version.Version)
}

func TestWithoutHub(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "node")

	w := newWorld(t)
	p := w.withoutHub()
	p.publish("com.acme/weather", "1.0.0", "acme-weather")

	got := w.transcript(cmds("search weather --limit 2", "search remember --limit 1 --offline", "info com.acme/weather", "open "+memory+" --print",
		"install "+memory+" com.acme/weather"+quietly, "install com.acme/gone", "install @acme/private --offline", "whoami --registry none", "__complete info io.github.upst")...)

	p.publish("com.acme/weather", "1.1.0", "acme-weather")

	got += w.transcript(cmds("outdated", "update"+quietly, "audit")...)
	got = starterScan.ReplaceAllString(got, "[its verdict]")
	golden(t, "nohub.txt", strings.ReplaceAll(got, p.URL, "http://public.test"))

	if _, out, _ := w.mcpm("doctor"); !strings.Contains(out, "none; mcpm uses the starter catalog") || strings.Contains(out, "not an mcphub") {
		t.Errorf("doctor:\n%s", out)
	}

	// The lockfile is enough, on another machine and without the registry.
	w.vars["MCPM_HOME"], w.vars["MCPM_OFFICIAL_REGISTRY"] = w.path("other"), "none"
	w.says(0, "com.acme/weather 1.1.0 is installed as the lockfile describes it, without a check", "ci")
	w.says(0, "2 servers", "install"+quietly)
}

func TestStarterNeedsNoRegistry(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	p := w.withoutHub()

	w.says(0, "The starter catalog has this package as "+memory, "install npm:@modelcontextprotocol/server-memory"+quietly)
	w.says(0, "from npm", "install npm:acme-notes"+quietly)
	w.says(0, "Its permissions were tested", "info --offline com.stripe/mcp")

	if p.requests > 0 {
		t.Errorf("%d requests", p.requests)
	}
}

func TestAssistantWithoutHub(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.withoutHub().publish("com.acme/weather", "1.0.0", "acme-weather")

	s := w.asHost(nil)

	if text, _, _ := w.call(s, "search_servers", map[string]any{"query": "weather"}); !strings.Contains(text, `"origin":"official"`) {
		t.Error(text)
	}

	for name, want := range map[string]string{"com.acme/weather": "From the official MCP Registry. Its publisher is not verified", memory: "From the starter catalog."} {
		if text, _, _ := w.call(s, "installation", map[string]any{"name": name}); !strings.Contains(text, want) {
			t.Error(text)
		}
	}
}

func TestAuditAsksOSV(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	p := w.withoutHub()
	p.warn("GHSA-1 acme-notes 1.0.1", "GHSA-2 acme-notes 1.1.0")

	w.must(strings.Fields("install npm:acme-notes" + quietly)...)
	w.says(5, "Not checked", "audit --offline")
	w.says(1, "2 known vulnerabilities", "audit")
	w.says(1, "mcpm asked OSV at "+p.URL, "audit")
	w.says(1, "Used the advisories on this machine", "audit --offline")
	w.says(1, "1.0.0 -> 1.5.0", "audit --fix --dry-run")
	w.must(strings.Fields("update" + quietly)...)
	w.says(0, "No known vulnerabilities", "audit")

	// An answer about other packages does not cover a new one.
	w.must(strings.Fields("install npm:acme-wiki" + quietly)...)
	w.says(0, "The audit is incomplete", "audit --offline")

	p.warn("MAL-1 acme-wiki")
	w.says(1, "recalled", "audit")
	w.says(8, "recalled", "run acme-wiki")

	p.warn()
	w.says(0, "No known vulnerabilities in 2 servers and 2 packages", "audit")

	for _, address := range []string{w.vars["MCPM_LOCAL_HUB"], p.URL + "/elsewhere", "none"} {
		w.vars["MCPM_OSV"], w.vars["MCPM_HOME"] = address, t.TempDir()
		w.says(5, "no answer from OSV:", "audit")
	}
}

func TestHubIsNeverReplaced(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()

	p := w.withoutHub()
	w.vars["MCPM_LOCAL_HUB"] = w.hub.URL
	w.says(0, "@acme/postgres", "install @acme/postgres@1.4.0"+quietly)

	w.hub.ready = "another program"
	w.says(5, "another program answers there", "search postgres")
	w.hub.Close()

	for _, command := range []string{"search memory", "install " + memory + quietly, "outdated"} {
		w.says(5, "mcpm update --registry none", command)
	}

	w.says(0, memory, "search memory --json -C ../home")

	p.requests, w.vars["MCPM_REGISTRY"] = 0, w.hub.URL
	w.says(5, "cannot reach the hub", "search memory -C ../home")

	if p.requests > 0 {
		t.Errorf("%d requests", p.requests)
	}
}

func TestMoveBetweenModes(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.withoutHub().publish("com.acme/weather", "1.0.0", "acme-weather")
	w.must(strings.Fields("install " + memory + " com.acme/weather" + quietly)...)
	w.must("allow", memory, "net=acme.example:443")

	tested, err := catalog.Tested(memory)
	if err != nil {
		t.Fatal(err)
	}

	w.hub.add(t, string(tested.Version.Manifest), nil).Mirrored = true
	before, hub := w.read("shop/mcpm-lock.json"), " --registry "+w.hub.URL

	w.says(0, "", "install"+quietly+hub)
	w.says(0, "Installed 2 servers", "ci"+hub)

	if w.read("shop/mcpm-lock.json") != before {
		t.Error("a member of the team who has a hub changed the lockfile")
	}

	w.says(0, "is the same in "+w.hub.URL, "update"+quietly+hub)
	w.says(0, "acme.example:443", "allow "+memory)

	if lock := w.read("shop/mcpm-lock.json"); strings.Contains(lock, `"starter"`) || !strings.Contains(lock, `"official"`) {
		t.Errorf("only the server that the hub has should move:\n%.2000s", lock)
	}

	w.vars["MCPM_HOME"] = w.path("other")
	w.says(5, "mcpm-lock.json uses "+w.hub.URL, "ci")
	w.says(0, "Installed 2 servers", "ci --registry none")
	w.says(0, "is the same in the starter catalog", "update --registry none"+quietly)

	if w.read("shop/mcpm-lock.json") != before {
		t.Error("the way back ends with another lockfile")
	}
}

// A lockfile has the manifest of a server without a hub, but cannot give a known name to another package.
func TestLockfileCannotRenameAPackage(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	p := w.withoutHub()
	p.publish("com.acme/weather", "1.0.0", "impostor")
	w.must(strings.Fields("install com.acme/weather" + quietly)...)

	p.servers, w.vars["MCPM_HOME"] = nil, w.path("other")
	p.publish("com.acme/weather", "1.0.0", "acme-weather")
	w.says(6, "runs something else as com.acme/weather", "ci")
	w.says(6, "runs something else as com.acme/weather", "install"+quietly)
}

func TestLostServerBlocksNoOther(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)

	lost := ""

	npm := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path == lost {
			http.NotFound(rw, r)
			return
		}

		npmtest.Handler(npmtest.Program).ServeHTTP(rw, r)
	}))
	defer npm.Close()

	w.vars["npm_config_registry"] = npm.URL
	w.must(strings.Fields("install @acme/clock" + quietly)...)
	w.must(strings.Fields("install npm:first" + quietly)...)

	clear(w.hub.versions)

	lost = "/first"
	_ = os.RemoveAll(w.path("home/.mcpm/cache"))

	w.says(0, "second", "install npm:second"+quietly)
	w.says(3, "@acme/clock", "update @acme/clock"+quietly)
}

func TestBareNames(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.withoutHub()

	got := w.transcript(cmds("install time@latest --yes", "info time", "info npm:time-mcp", "info acme-notes --json", "info npm:acme-notes@7",
		"install @shopify/dev-mcp --yes --json")...)

	w.width, w.input = 100, "\n"
	got += w.show("install", "time", "--yes")

	if _, err := os.Stat(w.path("shop/mcp.json")); err == nil {
		t.Error("a package was installed without a choice")
	}

	w.input = "1\n"
	w.must(strings.Fields("install @shopify/dev-mcp@1.1.0" + quietly)...)

	golden(t, "bare.txt", got+w.read("shop/mcp.json"))
}
