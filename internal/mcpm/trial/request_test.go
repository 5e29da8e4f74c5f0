package trial

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
)

// TestRequest: a server starts as the text says, with permissions for what it names. Its draft, which others get, has
// neither secrets nor paths of this machine.
func TestRequest(t *testing.T) {
	home := t.TempDir()
	at := Place{Dir: filepath.Join(home, "shop"), Workspace: filepath.Join(home, "shop"), Home: home}

	for _, dir := range []string{"shop/docs", "shop/stdio", "Notes"} {
		if err := os.MkdirAll(filepath.Join(home, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	for _, tt := range []struct{ text, starts, permissions string }{
		{"npx a . stdio", "-y a /p stdio", "write ${workspace}"},
		{"npx a --root=./docs ~/Notes", "--root=/p/docs /h/Notes", "write ${workspace}/docs, write ${HOME}/Notes"},
		{`{"servers": {"a": {"command": "npx", "args": ["a", "${workspaceFolder}/docs"]}}}`, "a /p/docs", "write ${workspace}/docs"},
		{"uvx a --db-path new.db", "--db-path /p/new.db", "write ${workspace}"},
		{"uvx a --db-path ~/new.db", "--db-path /h/new.db", ""},
		{"npx a --endpoint /mcp --max-tokens 500", "--endpoint /mcp --max-tokens 500", ""},
		{`npx a --config '{"a":1}'`, `--config {"a":1}`, ""},
		{"npx a /path/to/one /path/to/two", "a <directory> <directory2>", "write ${directory}, write ${directory2}"},
		{"npx a postgres://db.example/shop", "postgres://db.example/shop", "db.example:5432"},
		{"npx a postgres://me:hunter22@db.example/shop", "postgres://me:hunter22@db.example/shop", "${url}"},
		{"npx a --api-key hunter22", "--api-key hunter22", ""},
		{"npx a --api-key=YOUR_KEY", "--api-key=<api_key>", ""},
		{"npx a API_TOKEN=hunter22", "API_TOKEN=hunter22", ""},
		{"npx a --host db.example --port 6379", "--port 6379", "db.example:6379"},
		{"DSN=mysql://me:hunter22@db.example/shop npx a", "DSN:mysql://me:hunter22@", "${DSN}"},
		{"DB_HOST=db.example DB_PORT=1 npx a", "DB_HOST:db.example", "${DB_HOST}:${DB_PORT}"},
		{`CLUSTERS='{"a":{"hosts":["https://es.example"],"api_key":"hunter22"}}' npx a`, `"api_key":"hunter22"`, "${CLUSTERS}"},
		{`DBS='[{"host":"db.example","port":1,"password":"hunter22"}]' npx a`, `"password":"hunter22"`, "${DBS}"},
		{`DB='{"user":"YOUR_NAME","password":"hunter22"}' npx a`, "DB:<DB>", ""},
		{"npx a 'Pwd=hunter22;Server=db.example,1433'", "Pwd=hunter22;Server=db.example,1433", "${argument}"},
		{"npx a --header 'X-Own: Bearer hunter22'", "--header X-Own: Bearer hunter22", ""},
		{`npx a --config '{"url":"https://a.example"}'`, "--config", "a.example:443"},
		{"npx a --dirs ./docs,~/Notes", "--dirs /p/docs,/h/Notes", "write ${workspace}/docs, write ${HOME}/Notes"},
		{"DIRS='~/Notes" + string(os.PathListSeparator) + "./docs' npx a", "DIRS:", "write ${HOME}/Notes, write ${workspace}/docs"},
		{"docker run -i --rm -v ./docs:/data:ro acme/a /data", "-v /p/docs:/data:ro acme/a /data", "read ${workspace}/docs"},
		{"https://a.example/mcp?apiKey=hunter22&tools=all", "https://a.example/mcp?apiKey=hunter22&tools=all", ""},
		{`{"servers": {"a": {"url": "https://a.example/mcp", "headers": {"Authorization": "Bearer YOUR_TOKEN"}}}}`, "Authorization:Bearer <token>", ""},
	} {
		t.Run(tt.text, func(t *testing.T) {
			found, err := snippet.Parse([]string{tt.text})
			if err != nil {
				t.Fatal(err)
			}

			r, err := NewRequest(found[0], at)
			if err != nil {
				t.Fatal(err)
			}

			if draft := string(r.Draft.Canonical()); strings.Contains(draft, "hunter22") || strings.Contains(draft, home) {
				t.Errorf("the draft is %s", draft)
			}

			if got := started(t, r); !strings.Contains(got, tt.starts) {
				t.Errorf("it starts with %s, want %s", got, tt.starts)
			}

			if got := listed(r.Draft.Permissions); got != tt.permissions {
				t.Errorf("it may use %q, want %q", got, tt.permissions)
			}
		})
	}
}

// started returns how a request starts on another machine, with <NAME> for what the user is asked.
func started(t *testing.T, r *Request) string {
	t.Helper()

	vars := map[string]string{"workspace": "/p", "HOME": "/h"}
	maps.Copy(vars, r.Given)

	_, missing, _ := manifest.Launch(r.Draft, r.Draft.Servers["default"], vars)
	for _, m := range missing {
		vars[m.Name] = "<" + m.Name + ">"
	}

	l, _, err := manifest.Launch(r.Draft, r.Draft.Servers["default"], vars)
	if err != nil {
		t.Fatal(err)
	}

	return fmt.Sprint(l.Args, l.Env, l.URL, l.Headers)
}

func listed(p *manifest.Permissions) string {
	if p == nil {
		return ""
	}

	var all []string
	for _, f := range p.Filesystem {
		all = append(all, f.Access+" "+f.Path)
	}

	if p.Network != nil {
		all = append(all, p.Network.Outbound...)
	}

	return strings.Join(all, ", ")
}

func TestOwnDirs(t *testing.T) {
	home := t.TempDir()

	var written []string
	for _, path := range []string{".notes", ".notes/db", ".local/share/notes", "notes.log", ".cache/notes", ".config/autostart", ".notes"} {
		written = append(written, filepath.Join(home, path))
	}

	got := listed(&manifest.Permissions{Filesystem: ownDirs("npm:notes-mcp", learn.Place{Home: home}, written)})
	if want := "write ${HOME}/.notes, write ${HOME}/.local/share/notes"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUses(t *testing.T) {
	for code, want := range map[string][2]bool{
		`import {spawn} from "node:child_process"`: {true, false},
		`import subprocess`:                        {true, false},
		`import {chromium} from 'playwright'`:      {false, true},
		`await puppeteer.launch(options)`:          {false, true},
		`const frameworks = ["playwright"]`:        {},
	} {
		u := usesOf("npm:notes-mcp", []source{{text: code}}, nil)

		if [2]bool{u.programs, u.browser} != want {
			t.Errorf("%s: %+v", code, u)
		}
	}
}
