package cli_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

func TestRegistryInCommand(t *testing.T) {
	t.Parallel()

	for _, option := range []string{"--registry", "--@acme:registry"} {
		w := newWorld(t)

		usual := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "acme") || option == "--registry" {
				t.Errorf("%s: the default registry was asked for %s", option, r.URL)
			}

			npmtest.Handler(npmtest.Program).ServeHTTP(rw, r)
		}))
		defer usual.Close()

		private := npmtest.Start(t, func(name, version string) map[string]string {
			files := npmtest.Program(name, version)
			if name == "@acme/db" {
				files["package.json"] = strings.Replace(files["package.json"], "{", `{"dependencies": {"other": "1.0.0"}, `, 1)
			}

			return files
		})

		w.vars["npm_config_registry"] = usual.URL
		w.says(0, "npm:@acme/db", "install"+quietly+" -- npx -y "+option+"="+private+" @acme/db")
		w.says(1, "1.5.0", "outdated")
		w.says(0, "npm:@acme/db", "info db")

		// For someone who has not typed it, the same address in a file of the project is not trusted.
		_ = os.RemoveAll(w.path("home/.mcpm"))

		w.says(4, "if you trust it, add it to your settings", "ci")
		w.remove("shop/mcpm-lock.json")
		w.says(4, "if you trust it, add it to your settings", "install"+quietly)

		w.vars["MCPM_PRIVATE_DOWNLOADS"] = "1"
		w.says(0, "", "install"+quietly)
		w.says(0, "", "update"+quietly)
	}
}

func TestSettingsOfProjectAreExplained(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.withoutPackages()
	w.vars["UV_DEFAULT_INDEX"] = w.hub.URL + "/pypi/simple"

	w.write("shop/.npmrc", "@acme:registry=http://127.0.0.1:1/\n")
	w.write("shop/pyproject.toml", "[[tool.uv.index]]\nurl = \"http://127.0.0.1:1/\"\n")
	w.says(3, ".npmrc, because a project may be untrusted", "install npm:@acme/db"+quietly)
	w.says(3, "pyproject.toml, because a project may be untrusted", "install pypi:db"+quietly)

	w.vars["npm_config_registry"] = npmtest.Start(t, npmtest.Program)
	w.says(0, "not from the project's registry for @acme", "install npm:@acme/db"+quietly)
}

func TestHintForNewPackageWorks(t *testing.T) {
	t.Parallel()

	w := newWorld(t)

	npm := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		got, doc := httptest.NewRecorder(), map[string]any{}
		npmtest.Handler(npmtest.Program).ServeHTTP(got, r)

		if json.Unmarshal(got.Body.Bytes(), &doc) != nil {
			_, _ = rw.Write(got.Body.Bytes())
			return
		}

		doc["time"] = map[string]string{"1.0.0": "2020-01-01T00:00:00Z", "1.1.0": "2999-01-01T00:00:00Z"}

		for _, version := range npmtest.Versions {
			if version != "1.0.0" && version != "1.1.0" {
				delete(doc["versions"].(map[string]any), version)
			}
		}

		answer(rw, http.StatusOK, doc)
	}))
	defer npm.Close()

	w.vars["npm_config_registry"], w.vars["npm_config_min_release_age"] = npm.URL, "7"
	w.says(7, "is too new: your setting min-release-age of npm", "install npm:db@1.1.0"+quietly)
	w.says(7, "mcpm install npm:db@^1.0.0", "install npm:db@1.1.0"+quietly)
	w.says(7, "use this version in your command", "install"+quietly+" -- npx db@1.1.0 --fast")
	w.write("shop/mcp.json", `{"dependencies": {"db": "npm:db@1.1.0"}}`)
	w.says(7, `"db": "npm:db@^1.0.0"`, "install"+quietly)
	w.says(0, "1.0.0", "install npm:db@^1.0.0"+quietly)
}

func TestOfficialRegistryWords(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	p := w.withoutHub()
	p.publish("io.github.zork/gone", "1.0.0", "gone")
	p.servers[0]["_meta"] = map[string]any{"io.modelcontextprotocol.registry/official": map[string]any{"status": "deleted", "publishedAt": "2026-01-02T03:04:05Z"}}
	p.publish("io.github.zork/tiny", "1.0.0", "tiny")

	w.vars["MCPM_OFFICIAL_REGISTRY"] = p.URL + "/v0.1/"
	w.says(7, "1.0.0 was deleted from the official MCP Registry", "install io.github.zork/gone"+quietly)
	w.says(3, "hint: mcpm install npm:@acme/tiny", "install @acme/tiny"+quietly)

	w.vars["MCPM_OFFICIAL_REGISTRY"] = p.URL + "/wrong"
	w.says(0, "could not be searched", "search memory")
}

func TestListMarksDisabled(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.must(strings.Fields("install @acme/postgres" + quietly)...)
	w.must("disable", "@acme/postgres")

	w.says(0, "(switched off)", "list")
	w.says(0, "switched off", "list --tree")
	w.says(0, `"disabled"`, "list --json")
}

func TestSwappedLetters(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.says(2, "did you mean mcpm status?", "stauts")
	w.says(2, "did you mean mcpm help status?", "help stauts")
}
