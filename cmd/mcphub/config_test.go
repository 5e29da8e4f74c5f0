package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// said runs mcphub and returns its output.
func said(t *testing.T, args ...string) string {
	t.Helper()

	var out, errs bytes.Buffer
	if code := run(t.Context(), args, strings.NewReader(""), &out, &errs); code != 0 {
		t.Fatalf("mcphub %v: exit %d: %s", args, code, errs.String())
	}

	return out.String()
}

// TestConfigTells: mcphub config shows the effective value and the source of each setting.
func TestConfigTells(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "mcphub.yaml"), []byte("log-level: debug\naddr: 127.0.0.1:9\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	t.Setenv("MCPHUB_RATE_LIMIT", "7")
	t.Setenv("MCPHUB_ADDR", "127.0.0.1:8")
	t.Setenv("MCPHUB_EMBEDDING_KEY", "topsecret")

	got := said(t, "config", "--data", dir, "--role", "web", "--vectors", "none")
	for _, want := range []string{
		"data: \"" + dir + "\" # --data", "role: \"web\" # --role",
		"rate-limit: 7 # MCPHUB_RATE_LIMIT", "log-level: \"debug\" # " + filepath.Join(dir, "mcphub.yaml"),
		"addr: \"127.0.0.1:8\" # MCPHUB_ADDR", "base-url: \"http://localhost:8\" # default: from addr",
		"database: \"sqlite:" + filepath.Join(dir, "mcphub.db") + "\" # default",
		"search: \"bleve:" + filepath.Join(dir, "index") + "\" # default", "vectors: \"none\" # --vectors",
		"embedding: \"\" # default: built-in model", "embedding-key: \"MASKED\" # MCPHUB_EMBEDDING_KEY",
		"max-bundle: 67108864 # default",
	} {
		if !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
}

// TestHelpShowsWhatApplies: the help of each command lists its settings.
func TestHelpShowsWhatApplies(t *testing.T) {
	t.Parallel()

	for command, want := range map[string][3]bool{ // The flags are --rate-limit, --database, and --allow-private-networks.
		"":               {false, false, false},
		"version":        {false, false, false},
		"serve":          {true, true, true},
		"config":         {true, true, true},
		"import":         {false, true, false},
		"sync":           {false, true, true},
		"admin user add": {false, true, false},
	} {
		text := said(t, append(strings.Fields(command), "--help")...)
		for i, flag := range []string{"--rate-limit", "--database", "--allow-private-networks"} {
			if strings.Contains(text, flag+" ") != want[i] {
				t.Errorf("mcphub %s --help: %s is shown: %v", command, flag, !want[i])
			}
		}
	}

	said(t, "version", "--rate-limit", "7") // A hidden setting is still accepted.
}

// TestSettingsFileAsSaved: the settings file can have any encoding with a byte-order mark, and an unreadable one is named.
func TestSettingsFileAsSaved(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	path := filepath.Join(dir, "mcphub.yaml")

	for text, want := range map[string]string{
		"\ufeffrole: web\r\n": `role: "web"`,
		"\xff\xfer\x00o\x00l\x00e\x00:\x00 \x00w\x00e\x00b\x00\n\x00": `role: "web"`,
		"# B\xfcro\nrole: web\n":            "is not UTF-8: line 1 has the byte 0xfc",
		"role: " + strings.Repeat("[", 200): "is nested deeper than 100 levels",
		"role: web\nrate-limit: 3,000\n":    "mcphub.yaml line 2: rate-limit must be a whole number",
		"\n\nbase_url: http://hub\n":        "line 3: unknown setting \"base_url\"\nhint: did you mean base-url?",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		var out, errs bytes.Buffer

		run(t.Context(), []string{"config", "--data", dir}, strings.NewReader(""), &out, &errs)

		if !strings.Contains(out.String()+errs.String(), want) {
			t.Errorf("%q: %s%s", text, out.String(), errs.String())
		}
	}
}
