package cli_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

// shopWorld has packages that write their arguments and variables to out/said, and then run the variable SCRIPT.
func shopWorld(t *testing.T) *world {
	t.Helper()

	w := newWorld(t)
	w.write("home/.cursor/mcp.json", "{}\n")
	w.vars["MCPM_SECRETS"], w.vars["MCPM_GUARD"] = "file", "false"
	w.vars["npm_config_registry"] = npmtest.Start(t, func(name, version string) map[string]string {
		files := npmtest.Program(name, version)
		files["cli.sh"] = "#!/bin/sh\nexec 2>" + w.path("out/said") + "\necho " + version + ` "[$*] MODE=$MODE TOKEN=$TOKEN" >&2; eval "$SCRIPT"` + "\n"

		return files
	})

	return w
}

// paste installs a text without starting it, and returns the messages.
func (w *world) paste(words ...string) string {
	w.t.Helper()

	code, _, said := w.mcpm(append([]string{"install", "--yes", "--no-start", "--direct"}, words...)...)
	if code != 0 {
		w.t.Fatalf("%q: %s", words, said)
	}

	return said
}

func (w *world) prints(want string, args ...string) {
	w.t.Helper()

	w.write("out/said", "")

	if args[0] == "run" {
		args = append(args, "--allow", "write="+w.path("out"), "--allow", "env=SCRIPT")
	}

	if _, out, said := w.mcpm(args...); !strings.Contains(out+said+w.read("out/said"), want) {
		w.t.Errorf("mcpm %s: %s%s%s\nwant %s", strings.Join(args, " "), out, said, w.read("out/said"), want)
	}
}

func (w *world) remove(name string) {
	w.t.Helper()

	if err := os.Remove(w.path(name)); err != nil {
		w.t.Fatal(err)
	}
}

func TestOptionsLiveInTheProject(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("MODE=safe TOKEN=hunter22hunter22 npx -y shop-mcp --read-only")

	if text := w.read("shop/mcp.json"); strings.Contains(text+w.read("shop/mcpm-lock.json"), "hunter22") {
		t.Error("the project has the secret")
	}

	w.vars["MODE"], w.vars["TOKEN"] = "shell", "shell"
	w.prints("[--read-only] MODE=safe TOKEN=hunter22", "run", "shop")
	delete(w.vars, "TOKEN")

	other := shopWorld(t)
	other.write("shop/mcp.json", w.read("shop/mcp.json"))
	other.prints("shop needs TOKEN", "install", "--yes", "--no-start")
	other.vars["TOKEN"] = "mine"
	other.prints("[--read-only] MODE=safe TOKEN=mine", "run", "shop")

	w.write("shop/mcp.json", strings.Replace(w.read("shop/mcp.json"), "--read-only", "--write", 1))
	w.prints("other options for shop", "ci")
	w.prints("Before: MODE=safe, TOKEN=${TOKEN}, arguments --read-only", "install", "--yes", "--no-start")
	w.prints("[--write]", "run", "shop")

	w.write("shop/mcpm-lock.json", strings.Replace(w.read("shop/mcpm-lock.json"), `"safe"`, `"pulled"`, 1))
	w.prints("options in mcp.json are not installed", "run", "shop")

	w.must("uninstall", "shop")

	if text := w.read("shop/mcp.json"); strings.Contains(text, "options") {
		t.Error(text)
	}
}

// TestOptionsOfEarlierReleases: their lockfiles have the arguments only in the manifest of the package.
func TestOptionsOfEarlierReleases(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("npx shop-mcp --read-only")
	w.write("shop/mcp.json", `{"dependencies": {"shop": "npm:shop-mcp@*"}}`)
	w.write("shop/mcpm-lock.json", regexp.MustCompile(`(?s)"options": \{.*?\},`).ReplaceAllString(w.read("shop/mcpm-lock.json"), ""))

	w.must("ci")
	w.prints("[--read-only]", "run", "shop")
	w.prints("only in the lockfile", "doctor")
	w.prints("are added to mcp.json", "install")
	w.remove("shop/mcpm-lock.json")
	w.paste()
	w.prints("[--read-only]", "run", "shop")
}

func TestSecondInstance(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("npx shop-mcp --db trial")
	w.paste("npx shop-mcp --db trial")
	w.paste("npx shop-mcp --db live")
	w.prints("[--db trial]", "run", "shop")
	w.prints("[--db live]", "run", "shop-2")

	entry := func(token, arg string) string {
		return `{"db": {"command": "npx", "args": ["db-mcp", "` + arg + `"], "env": {"TOKEN": "` + token + `"}}}`
	}

	w.paste(entry("first-secret", "a"))
	w.paste(entry("second-secret", "a"))
	w.prints("TOKEN=first-secret", "run", "db")
	w.prints("TOKEN=second-secret", "run", "db-2")

	if said := w.paste(entry("first-secret", "b")); !strings.Contains(said, "replaces the options of db") {
		t.Error(said)
	}

	w.must("rollback")
	w.prints("[a]", "run", "db")
}

func TestFieldsOfAnEntry(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.write("shop/.env", "MODE=private\n")

	said := w.paste(`{"shop": {"command": "npx", "args": ["shop-mcp"], "envFile": "${workspaceFolder}/.env", "env": {"TOKEN": "${env:SHOP_KEY}"}, "timeout": 5}}`)
	if !strings.Contains(said, "not used: timeout") || strings.Contains(w.read("shop/mcp.json"), "private") {
		t.Error(said, w.read("shop/mcp.json"))
	}

	w.vars["SHOP_KEY"] = "from-shell"
	w.prints("MODE=private TOKEN=from-shell", "run", "shop")

	w.vars["SHOP_KEY"], w.vars["TOKEN"] = "", "${input:token}"
	w.prints("shop needs TOKEN", "run", "shop")
}

func TestYesOfAPastedCommand(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)

	for _, line := range []string{
		"install npx -y shop-mcp", "-C . i --no-start npx --yes shop-mcp", "install npx shop-mcp -y",
		"install claude mcp add -y shop npx shop-mcp", "install npm exec -y -- shop-mcp",
	} {
		if code, _, said := w.mcpm(strings.Fields(line)...); code == 0 || !strings.Contains(said, "--yes") {
			t.Errorf("%s: exit %d: %s", line, code, said)
		}
	}

	w.must(strings.Fields("install npx -y shop-mcp --host db --no-start --yes")...)
	w.prints("[--host db]", "run", "shop")
}

func TestMergedLockfile(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("npm:shop-mcp@1.0.0", "npm:aa-mcp@1.0.0")
	ours := w.read("shop/mcpm-lock.json")

	w.must("uninstall", "aa")
	w.paste("npm:shop-mcp@1.1.0", "npm:bb-mcp@1.0.0")
	w.write("shop/mcpm-lock.json", "<<<<<<< HEAD\n"+ours+"=======\n"+w.read("shop/mcpm-lock.json")+">>>>>>> other\n")
	w.write("shop/mcp.json", `{"dependencies": {"aa": "npm:aa-mcp@^1", "bb": "npm:bb-mcp@^1", "shop": "npm:shop-mcp@^1"}}`)

	w.prints("mcpm install merges", "ci")
	w.prints("Merged both sides", "install")

	for name, version := range map[string]string{"aa": "1.0.0", "bb": "1.0.0", "shop": "1.1.0"} {
		w.prints(version, "run", name)
	}
}

func TestRollbackRestoresApplications(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	added := func() bool { return strings.Contains(w.read("home/.cursor/mcp.json"), `"run"`) }

	w.paste("--no-hosts", "npm:shop-mcp")
	w.must("uninstall", "shop")

	w.must("rollback")

	if added() {
		t.Error("undoing the removal added the server to Cursor")
	}

	w.must("install", "--host", "cursor")

	if !added() {
		t.Fatal("it was not added")
	}

	w.must("rollback")

	if added() {
		t.Error("the choice of Cursor was not undone")
	}

	w.prints("shop", "list")
}

func TestSavedFilesStay(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("npx shop-mcp@1.0.0 ~/Data/shop")
	w.paste(`{"other": {"command": "npx", "args": ["shop-mcp@1.0.0"]}}`)

	const places = `"$HOME/.notes" /tmp/notes /var/tmp/notes notes`

	w.vars["SCRIPT"] = `for f in "$1/notes" ` + places + `; do echo pears > "$f"; done`
	w.prints("1.0.0", "run", "shop")
	w.paste("npm:shop-mcp@1.1.0")
	w.must("cache", "clean", "--yes")

	w.vars["SCRIPT"] = `n=0; for f in ` + places + `; do [ -s "$f" ] && n=$((n+1)); done; echo found $n >&2`
	w.prints("found 4", "run", "shop")
	w.prints("found 0", "run", "other")

	w.vars["SCRIPT"] = `echo pears > "${0%/*}/memory.json"`
	w.must("run", "shop", "--sandbox=false")
	w.prints("were kept in", "uninstall", "shop")
	w.prints("were moved to", "cache", "gc")

	if saved, _ := filepath.Glob(w.path("home/.mcpm/saved/*/node_modules/shop-mcp/memory.json")); len(saved) != 1 || w.read("home/Data/shop/notes") != "pears\n" {
		t.Errorf("saved next to its code: %q; in its directory: %s", saved, w.read("home/Data/shop/notes"))
	}
}

// TestOptionsOfAServerOnTheHub: they apply after an installation, and those without an effect are named.
func TestOptionsOfAServerOnTheHub(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.hub.add(t, `{"name": "@acme/shop", "version": "1.0.0", "description": "A shop", "servers": {"default": {"package": {"registryType": "npm",
		"identifier": "shop-mcp", "version": "1.0.0", "transport": {"type": "stdio"}, "environmentVariables": [{"name": "MODE"}, {"name": "TOKEN"}]}}}}`, nil)
	w.write("shop/mcp.json", `{"dependencies": {"@acme/shop": "^1"}, "options": {"@acme/shop":
		{"args": ["--read-only"], "values": {"MODE": "safe", "TOKEN": "${TOKEN}", "COLOR": "red"}, "runner": ["--with=x"]}, "gone": {}}}`)

	said := w.paste()
	for _, want := range []string{"not used from its options in mcp.json: COLOR and runner", "the options of gone are not used", "expects a value for TOKEN"} {
		if !strings.Contains(said, want) {
			t.Errorf("%s\nwant %s", said, want)
		}
	}

	w.prints("[--read-only] MODE=safe", "run", "@acme/shop")
}

func TestChangedFilesStay(t *testing.T) {
	t.Parallel()

	for _, command := range []string{"cache verify --repair", "doctor --fix", "cache clean --yes"} {
		w := shopWorld(t)
		w.paste("npm:shop-mcp")
		w.write("out/said", "")
		w.vars["SCRIPT"] = `f="${0%/*}/package.json"; chmod u+w "$f"; echo pears > "$f"`
		w.must("run", "shop", "--sandbox=false")
		w.prints("were moved to", strings.Fields(command)...)

		if saved, _ := filepath.Glob(w.path("home/.mcpm/saved/*/node_modules/shop-mcp/*")); len(saved) != 1 {
			t.Errorf("%s kept %q", command, saved)
		}
	}
}

func TestRollbackRestoresEditedEntries(t *testing.T) {
	t.Parallel()

	const file = "home/.cursor/mcp.json"

	w := shopWorld(t)
	w.paste("npm:shop-mcp")
	w.write(file, regexp.MustCompile(`"args":\s*\[([^\]]*)\]`).ReplaceAllString(w.read(file), `"args": [$1, "--", "--mine"], "disabled": true, "timeout": 90`))
	w.must("uninstall", "shop")

	w.paste("npm:shop-mcp")

	if strings.Contains(w.read(file), "disabled") {
		t.Error("a new installation is disabled")
	}

	w.must("rollback")
	w.prints("added to Cursor", "rollback")

	for _, want := range []string{`"disabled"`, `"timeout"`, `"--mine"`} {
		if strings.Count(w.read(file), want) != 1 {
			t.Errorf("%s\nwant %s", w.read(file), want)
		}
	}

	w.must("uninstall", "shop")

	if w.read(file) != "{}\n" {
		t.Error(w.read(file))
	}
}

func TestOtherCheckoutsLearnWhatIsConfigured(t *testing.T) {
	t.Parallel()

	const hint = "config shop --arg --read-only --arg --db=VALUE --arg --password --arg VALUE --tools "

	w := shopWorld(t)
	w.paste("npm:shop-mcp")
	w.must(strings.Fields("config shop --arg --read-only --arg --db=hunter --arg --password --arg --hunter")...)
	w.must("config", "shop", "--tools", "a,b")

	if said := w.paste(); strings.Contains(w.read("shop/mcp.json"), "hunter") || strings.Contains(said, "not on this machine") {
		t.Error(said, w.read("shop/mcp.json"))
	}

	other := shopWorld(t)
	other.vars["npm_config_registry"] = w.vars["npm_config_registry"]
	other.write("shop/mcp.json", w.read("shop/mcp.json"))
	other.prints(hint, "install", "--yes", "--no-start")
	other.prints(hint, "ci")
	other.must("uninstall", "shop")
	w.must("config", "shop", "--no-args", "--tools", "all")

	if text := w.read("shop/mcp.json") + other.read("shop/mcp.json"); strings.Contains(text, "configured") {
		t.Error(text)
	}
}

func TestEmptyValuesAreUsedOrNamed(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("npx shop-mcp --prefix '' last")
	w.prints("[--prefix  last]", "run", "shop")
	w.remove("shop/mcpm-lock.json")
	w.paste()
	w.prints("[--prefix  last]", "run", "shop")

	w.prints("needs MODE", "install", "--yes", "--no-start", "claude mcp add db -e MODE= -- npx db-mcp")
	w.must("config", "db", "--set", "MODE=")
	w.prints("MODE= TOKEN", "run", "db")
}

func TestFilesOfAMovedProject(t *testing.T) {
	t.Parallel()

	w := shopWorld(t)
	w.paste("npm:shop-mcp")
	w.vars["SCRIPT"] = "echo pears > notes"
	w.prints("MODE", "run", "shop")

	if err := os.Rename(w.path("shop"), w.path("store")); err != nil {
		t.Fatal(err)
	}

	w.write("shop/unrelated", "")
	w.vars["SCRIPT"] = ""

	for _, command := range []string{"install", "ci", "doctor"} {
		w.prints("get them back", command, "-C", w.path("store"))
	}

	w.must("cache", "clean", "--yes")
	w.prints("get them back", "run", "shop", "-C", w.path("store"))
}
