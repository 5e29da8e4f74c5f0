package learn_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/format/hosts"
)

func TestDoubt(t *testing.T) {
	for reason, names := range map[string]string{
		"anyone can publish there": "gist.github.com raw.githubusercontent.com github.com yargs.js.org kim.github.io x.pages.dev x.vercel.app s3.amazonaws.com b.s3.eu-west-1.amazonaws.com " +
			"storage.googleapis.com x.blob.core.windows.net pastebin.com webhook.site a.ngrok-free.app my-openai.127.0.0.1.nip.io unpkg.com cdn.jsdelivr.net discord.com hooks.slack.com",
		"it looks like a placeholder": "your-n8n.com yourcompany.atlassian.net api.example.com example.org mycompany.okta.com my-jira.atlassian.net xxx.zendesk.com tenant-name.sharepoint.com shopname.myshopify.net acme.com contoso.com foo.io",
		"":                            "api.github.com sheets.googleapis.com api.telegram.org slack.com api.stripe.com my.1password.com api.myanimelist.net test.api.amadeus.com db.internal localhost 10.0.0.7",
	} {
		for host := range strings.FieldsSeq(names) {
			if got := learn.SuspicionOf(host, "npm:telegram-mcp"); got != reason {
				t.Errorf("%s: %q, want %q", host, got, reason)
			}
		}
	}
}

func TestDoubtfulHostsAreNamed(t *testing.T) {
	var (
		r learn.Recorder
		s sandbox.Spec
	)

	r.Into(&s, nil, true)
	s.Learn.Passed("gist.github.com", "443")
	s.Learn.Passed("api.github.com", "443")

	l := r.Learned(machine(t), nil)
	if got := fmt.Sprint(l.Permissions.Network.Outbound, l.Doubtful); got != "[api.github.com:443] [{gist.github.com:443 anyone can publish there}]" {
		t.Error(got)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Every application of the table is covered, so a new one is, too.
func TestFilesOfApplicationsAreNotProposed(t *testing.T) {
	at := machine(t)
	at.Server = "npm:cursor-mcp"

	for _, h := range hosts.All() {
		for _, p := range h.Paths(hosts.Env{OS: runtime.GOOS, Home: at.Home, Project: at.Workspace, Getenv: func(string) string { return "" }}) {
			write(t, p.Path, "{}")

			for _, path := range []string{p.Path, filepath.Dir(p.Path)} {
				if l := learned(at, nil, "read "+path, "write "+path); (len(l.Permissions.Filesystem) > 0 && path != at.Workspace) ||
					(at.Grant(path, false) != "" && p.Scope == hosts.User) {
					t.Errorf("%s: %s is proposed", h.ID, path)
				}
			}
		}
	}
}

func TestKeysOfOtherProgramsAreNotProposed(t *testing.T) {
	at := machine(t)
	at.Server = "npm:stripe-mcp"

	for file, text := range map[string]string{
		".config/stripe/config.toml": "test_mode_api_key = 'sk_test_4eC39HqLyjWD'",
		".vercel/auth.json":          "{}", ".dbt/profiles.yml": "url: postgres://kim:sesame@db", ".cursor/mcp.json": "{}",
		".cursor/a.md": "", ".cursor/b.md": "", ".cursor/c.md": "", ".stripe-mcp/tokens.json": "{}", ".gitconfig": "[user]\nname = Kim", "Notes/auth.txt": "",
	} {
		write(t, filepath.Join(at.Home, file), text)
	}

	l := learned(at, nil, "read .config/stripe/config.toml", "read .vercel", "write .dbt/new.yml", "read .cursor/a.md", "read .cursor/b.md", "read .cursor/c.md",
		"write .cursor/stripe/state.db", "write .cursor/hooks.json", "read .stripe-mcp/tokens.json", "read .gitconfig", "read Notes/auth.txt")

	var got []string
	for _, f := range l.Permissions.Filesystem {
		got = append(got, f.Access+" "+strings.TrimPrefix(f.Path, "${HOME}/"))
	}

	want := "read .cursor/a.md, read .cursor/b.md, read .cursor/c.md, write .cursor/stripe, read .gitconfig, read .stripe-mcp/tokens.json, read Notes/auth.txt"
	if strings.Join(got, ", ") != want || len(l.Secrets) != 4 {
		t.Errorf("proposed %q, and not %q", got, l.Secrets)
	}
}
