package snippet_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

var (
	smithery = strings.TrimSuffix(migrate.SmitheryAddress(""), "//mcp")
	digest   = "sha256:" + strings.Repeat("0123456789abcdef", 4)
)

// site returns the address of the pages of a registry, which share a name with its API.
func site(registry, front, end string) string {
	labels := strings.Split(registry[strings.LastIndex(registry, "/")+1:], ".")
	return "https://" + front + labels[len(labels)-2] + end
}

func TestReferences(t *testing.T) {
	npm, pypi, docker := site(model.RegistryURLNPM, "www.", ".com"), model.RegistryURLPyPI, site(name.DefaultRegistry, "hub.", ".com")

	for in, want := range map[string]string{
		"npm:left-pad":                     "npm left-pad",
		"npm:left-pad@^1":                  "npm left-pad ^1",
		"npm:@playwright/mcp@latest":       "npm @playwright/mcp latest",
		"npm:db@>=1 <2":                    "npm db >=1 <2",
		"npm:db@1.x || 2":                  "npm db 1.x || 2",
		"pypi:mcp-server-time":             "pypi mcp-server-time",
		"pypi:mcp-server-time==1.2":        "pypi mcp-server-time 1.2",
		"pypi:mcp-server-time@1.2":         "pypi mcp-server-time 1.2",
		"pypi:db[cli,x]>=1.2,<2":           "pypi db[cli,x] >=1.2,<2",
		"pypi:db~=1.2":                     "pypi db ~=1.2",
		"pypi:db==1.*":                     "pypi db ==1.*",
		"oci:mcp/time":                     "oci mcp/time",
		"oci:mcp/time:1.2":                 "oci mcp/time 1.2",
		"oci:oci.example:5000/db":          "oci oci.example:5000/db",
		"oci:oci.example/a/db:1@" + digest: "oci oci.example/a/db " + digest,
		"mcpb:./db.mcpb":                   "mcpb ./db.mcpb",
		"./db.mcpb":                        "mcpb ./db.mcpb",
		`C:\Users\me\db.dxt`:               `mcpb C:\Users\me\db.dxt`,
		"mcpb:https://x.example/db":        "mcpb https://x.example/db",
		"https://github.com/acme/db/releases/download/v1/db.mcpb": "mcpb https://github.com/acme/db/releases/download/v1/db.mcpb",

		"https://mcp.acme.example/mcp":                                     "remote https://mcp.acme.example/mcp",
		"http://localhost:8931/sse":                                        "remote http://localhost:8931/sse",
		strings.Replace(smithery, "/server.", "/", 1) + "/server/@acme/db": "remote " + smithery + "/@acme/db/mcp",
		"https://github.com/acme/db":                                       "git https://github.com/acme/db",
		"https://github.com/acme/db.git":                                   "git https://github.com/acme/db",
		"https://github.com/acme/db/issues/1":                              "git https://github.com/acme/db",
		"https://github.com/mcp/acme/db":                                   "git https://github.com/acme/db",
		"https://github.com/acme/db/blob/v1/src/a/README.md":               "git https://github.com/acme/db v1 path=src/a",
		"https://gitlab.com/a/b/db/-/tree/main/x":                          "git https://gitlab.com/a/b/db main path=x",
		"github.com/acme/db":                                               "git https://github.com/acme/db",
		"git@github.com:acme/db.git":                                       "git https://github.com/acme/db",
		"git+https://github.com/acme/db@v1#subdirectory=a&egg=x":           "git https://github.com/acme/db v1 path=a",
		"git+ssh://git@git.example/acme/db.git#v2":                         "git https://git.example/acme/db v2",
		"https://git.example/acme/db.git":                                  "git https://git.example/acme/db",

		npm + "/package/@acme/db":                      "npm @acme/db",
		npm + "/package/db/v/1.2.3":                    "npm db 1.2.3",
		npm + "/package/db?activeTab=readme":           "npm db",
		pypi + "/project/db/":                          "pypi db",
		pypi + "/project/db/1.2/":                      "pypi db 1.2",
		docker + "/r/acme/db":                          "oci acme/db",
		docker + "/r/acme/db/tags":                     "oci acme/db",
		docker + "/_/redis":                            "oci redis",
		docker + "/mcp/server/time/overview":           "oci mcp/time",
		"https://github.com/acme/db/pkgs/container/db": "error: the page of a GitHub package does not have the name of its registry",

		"npm:":                           `error: "" is not an npm package`,
		"npm:../x":                       `error: "../x" is not an npm package`,
		"npm:--yes":                      `error: "--yes" is not an npm package`,
		"pypi:-r":                        `error: "-r" is not a PyPI package`,
		"oci:--privileged":               `error: "--privileged" is not a container image`,
		"https://u:p4ss@x.example/mcp":   `error: the URL of "x.example" contains a password`,
		"https://${env:HOST}/mcp":        `error: the URL "https://${env:HOST}/mcp" contains a placeholder`,
		"https://github.com/acme":        `error: "https://github.com/acme" is not a repository`,
		"oci.example/acme/db":            `error: "oci.example/acme/db" can be a URL or a container image`,
		"github.com/acme/db/tree/a/../b": `error: "https://github.com/acme/db/tree/a/../b" is not a repository`,
	} {
		if got := briefs(snippet.Parse([]string{in})); got != want {
			t.Errorf("%s\n got %s\nwant %s", in, got, want)
		}

		if !snippet.Is(in) {
			t.Errorf("Is(%q) is false", in)
		}
	}
}

// TestNames: names of servers on a hub are not for this package, but may be among its arguments.
func TestNames(t *testing.T) {
	for in, want := range map[string]string{
		"@acme/db": "hub @acme/db", "acme/db@^1.2": "hub @acme/db ^1.2", "io.github.acme/db": "hub io.github.acme/db", "db2": "hub db2",
		"@acme/db@>=1 <2": "hub @acme/db >=1 <2", "db2@mcpm:@acme/db@^1": "db2: hub @acme/db ^1", "@acme/db@workspace:^": "hub @acme/db workspace:^",
		"@acme/git": "hub @acme/git", "io.github.acme/docker": "hub io.github.acme/docker", "acme/claude": "hub @acme/claude", "@acme/env": "hub @acme/env",
	} {
		if snippet.Is(in) {
			t.Errorf("Is(%q) is true", in)
		}

		if got := briefs(snippet.Parse([]string{in})); got != want {
			t.Errorf("%s\n got %s\nwant %s", in, got, want)
		}
	}
}

// TestWords has arguments as a shell passes them.
func TestWords(t *testing.T) {
	for _, tt := range []struct {
		in   []string
		want string
	}{
		{[]string{"npx", "-y", "db", "a b", "--x=", ""}, `npm db ["a b" "--x=" ""]`},
		{[]string{"$", "npx", "db"}, "npm db"},
		{[]string{"TOKEN=a b", "npx", "db"}, "npm db\n    secret TOKEN=a b"},
		{[]string{"npm:a", "@acme/db@1", "uvx b"}, "npm a\nhub @acme/db 1\npypi b"},
		{[]string{"docker"}, "hub docker"},
		{[]string{"npm:@acme/git"}, "npm @acme/git"},
		{[]string{"npm:@acme/npx", "@acme/uv", "oci:mcp/git"}, "npm @acme/npx\nhub @acme/uv\noci mcp/git"},
		{[]string{"https://x.example/mcp/docker"}, "remote https://x.example/mcp/docker"},
		{[]string{"mcpm", "install", "@acme/mcpm"}, "hub @acme/mcpm"},
		{[]string{"node_modules/.bin/npx", "db"}, "npm db"},
		{[]string{"npx", "--@acme:registry=https://n.example", "@acme/db"}, "npm @acme/db registry=https://n.example#@acme"},
		{[]string{"npx", "--@a:registry=https://n.example", "--registry=https://m.example", "db"}, "error: the command names several registries"},
		{[]string{"uvx", "-i", "https://a:b@n.example", "db"}, `error: the URL of "n.example" contains a password, which would be saved in mcp.json`},
		{[]string{"/usr/bin/env", "npx", "db"}, "npm db"},
		{[]string{`C:\Program Files\nodejs\npx.cmd`, "db"}, "npm db"},
		{[]string{"claude", "mcp", "add", "db", "-e", "A=1", "-e", "B=<b>", "--", "npx", "-y", "db"}, "db: npm db\n    A=1\n    B=? <b>"},
		{[]string{"claude", "mcp", "add", "--", "db", "https://x.example/mcp"}, "db: remote https://x.example/mcp"},
		{[]string{"claude", "mcp", "add-json", "db", `{"url": "https://x.example/mcp"}`}, "db: remote https://x.example/mcp"},
		{[]string{"mcpm", "install", "-g", "npm:a"}, "npm a"},

		{[]string{"npx", "-p", "db@1", "-y", "tool", "x"}, `npm db 1 command=tool ["x"]`},
		{[]string{"npx", "--package=@acme/db", "--", "tool", "x"}, `npm @acme/db command=tool ["x"]`},
		{[]string{"npx", "--registry", "https://npm.acme.example", "db"}, "npm db registry=https://npm.acme.example"},
		{[]string{"npx", "acme/db#v1"}, "git https://github.com/acme/db v1"},
		{[]string{"npx", "-y", "github:acme/db"}, "git https://github.com/acme/db"},
		{[]string{"npm", "exec", "--yes", "--", "db", "x"}, `npm db ["x"]`},
		{[]string{"pnpm", "dlx", "db"}, "npm db"}, {[]string{"yarn", "dlx", "-q", "db"}, "npm db"},
		{[]string{"pnpx", "db"}, "npm db"}, {[]string{"bun", "x", "db"}, "npm db"},
		{[]string{"uvx", "--from", "db[cli]==1.2", "--with", "a,b>1", "--python=3.12", "--default-index", "https://pypi.acme.example", "tool", "x"},
			`pypi db[cli] 1.2 registry=https://pypi.acme.example python=3.12 with=a b>1 command=tool ["x"]`},
		{[]string{"uvx", "db[cli]@latest"}, "pypi db[cli] latest"},
		{[]string{"pipx", "run", "--spec", "db", "tool"}, "pypi db command=tool"},
		{[]string{
			"docker", "run", "-it", "--rm", "-eA=1", "-e", "${TOKEN}", "-v", `C:\a:/a:ro`,
			"-v", "data:/data", "--network=host", "--privileged", "--entrypoint", "tool", "mcp/db", "x",
		},
			`oci mcp/db command=tool ["x"] mount={Source:C:\a Target:/a ReadOnly:true} mount={Source:data Target:/data ReadOnly:false} option--network=host option--privileged` + "\n    A=1\n    secret TOKEN=?"},
		{
			[]string{"podman", "container", "run", "--mount", "type=tmpfs,target=/x", name.DefaultRegistry + "/mcp/db@" + digest},
			"oci mcp/db " + digest + " option--mount=type=tmpfs,target=/x",
		},
		{[]string{"docker", "pull", "oci.example/acme/db"}, "oci oci.example/acme/db"},
		{[]string{"npx", "-y", "@smithery/cli@latest", "install", "@acme/db", "--client", "claude"}, "remote " + smithery + "/@acme/db/mcp"},
		{[]string{"npx", "supergateway", "--sse", "https://x.example/sse"}, "remote https://x.example/sse by=sse"},
		{[]string{"uvx", "mcp-proxy", "--transport=streamablehttp", "--headers", "Authorization", "Bearer <token>", "https://x.example/mcp"},
			"remote https://x.example/mcp by=streamable-http\n    header secret Authorization=Bearer ? <token>"},
		{[]string{"bash", "-c", "cd /tmp && TOKEN=x exec npx db"}, `error: "sh" is a local program, not a package`},
		{[]string{"bash", "-c", "cd /tmp && TOKEN=x npx db"}, "npm db\n    secret TOKEN=x"},

		{[]string{"npx", "@modelcontextprotocol/inspector", "-e", "A=1", "--", "uvx", "db"}, "pypi db\n    A=1"},
		{[]string{"npx", "@modelcontextprotocol/inspector"}, `error: "@modelcontextprotocol/inspector" is a program to test servers, not a server`},
		{[]string{"npx", "tsx", "src/index.ts"}, "error: the command runs a local project, not a package"},

		{[]string{"npx", "--node-options", "x", "db"}, `error: npx has the option "--node-options", which is not supported`},
		{[]string{"npx", "--token=s3cret", "db"}, `error: npx has the option "--token", which is not supported`},
		{[]string{"npx", "-y"}, "error: the npx command names no package"},
		{[]string{"npm", "install", "a", "b"}, `error: the command installs several packages, "a" and "b"`},
		{[]string{"npm", "run", "dev"}, "error: the command runs a local project, not a package"},
		{[]string{"docker", "compose", "up"}, "error: the Docker command does not run an image"},
		{[]string{"docker", "mcp", "gateway", "run"}, "error: the command starts the Docker MCP gateway, not a server"},
		{[]string{"npx", "mcp-remote", "--debug"}, `error: "mcp-remote" has no URL`},
		{[]string{"claude", "mcp", "add", "db"}, `error: the command adds "db" without a command or URL`},
		{[]string{"claude", "mcp", "add", "db", "--", "node", "x.js"}, `error: "node" is a local program, not a package`},
		{[]string{"code", "."}, `error: the "code" command has no option --add-mcp with JSON`},
	} {
		if got := briefs(snippet.Parse(tt.in)); got != tt.want {
			t.Errorf("%q\n got %s\nwant %s", tt.in, got, tt.want)
		}

		if !snippet.Is(tt.in[0]) {
			t.Errorf("Is(%q) is false", tt.in[0])
		}
	}
}

func TestText(t *testing.T) {
	for in, want := range map[string]string{
		"npx -y db; rm -rf /":                      "npm db",
		"npx db --dir $(pwd) --key $KEY `id`":      "npm db [\"--dir\" \"$(pwd)\" \"--key\" \"$KEY\" \"`id`\"]",
		"npx db --key <your key> --x":              `npm db ["--key" "<your key>" "--x"]`,
		`npx db C:\Users\me "a \"b\"" 'c d'`:       `npm db ["C:\\Users\\me" "a \"b\"" "c d"]`,
		"npx ^\n  db":                              "npm db",
		"npx –y db —headless ‘a b’ “c”":            `npm db ["--headless" "a b" "c"]`,
		"npx\u00a0-y\u200b db\r\n":                 "npm db",
		"PS C:\\Users\\me> npx db":                 "npm db",
		"\x1b[1m$ npx\x1b[0m db 👨‍🎨":               "npm db [\"👨\\u200d🎨\"]",
		"me@host:~$ npx db":                        "npm db",
		"1. npx db":                                "npm db",
		"npx db # comment":                         "npm db",
		"Run `npx -y db` to start it.":             "npm db",
		"Don't use `npm`. It's `uvx db`.":          "pypi db",
		"Its URL is https://mcp.acme.example/mcp.": "remote https://mcp.acme.example/mcp",
		"[Install](vscode:mcp/install?%7B%22name%22%3A%22db%22%2C%22command%22%3A%22npx%22%2C%22args%22%3A%5B%22db%22%5D%7D)": "db: npm db",
		"npm:a\npypi:b\nhttps://x.example/mcp":                                                                                   "npm a\npypi b\nremote https://x.example/mcp",
		"claude mcp add a -- npx x\nclaude mcp add b -- npx x --b\nclaude mcp add a -- npx x":                                    "a: npm x\nb: npm x [\"--b\"]",
		"npx a\nuvx b\nnpx a --other":                                                                                            "npm a\npypi b",
		"Add this:\n{\"mcpServers\": {\"db\": {\"command\": \"npx\", \"args\": [\"db\"]}}}\nDon't forget to restart.":            "db: npm db",
		`{“mcpServers”: {“db”: {“url”: “https://x.example/mcp”}}}`:                                                               "db: remote https://x.example/mcp",
		`{"a": {"command": "npx", "args": ["a"]}, "b": {"command": "/opt/b"}}`:                                                   "a: npm a\nb: ! \"/opt/b\" is a local program, not a package",
		`{"a": {"command": {"path": "npx", "args": ["a"], "env": {"K": "v"}}}}`:                                                  "a: npm a\n    K=v",
		`{"mcp.servers": {"a": {"command": "npx a --x"}}, "bugs": {"url": "https://x.example"}}`:                                 `a: npm a ["--x"]`,
		"// servers\n{/* c */ \"a\": {\"command\": \"uvx\", \"args\": [\"a\",], }, }":                                            "a: pypi a",
		"```json\n{\"a\": {\"command\": \"npx\", \"args\": [\"a\"]}}\n```\nor\n~~~\nuvx b\n~~~\n> ```\n> npx c\n> ```\nnpx text": "a: npm a",
		"```\nnpx a\n```\nor\n~~~\nuvx b\n~~~\n> ```\n> npx c\n> ```\nnpx text":                                                  "npm a\npypi b\nnpm c",

		"":                          "error: the text is empty",
		"hello world":               `error: no server found in "hello world"`,
		"npx is needed.":            `error: no server found in "npx is needed."`,
		"node index.js":             `error: "node" is a local program, not a package`,
		`{"a": {"command": "npx", `: "error: the JSON line 1, column 25: unexpected end of file",
		`{"name": "scrape", "arguments": {"url": "https://x.example/a"}}`:   `error: no server found in "{\"name\": \"scrape\", \"arguments\": {\"url\": \"https://x.example/a\"}}"`,
		`{"a": {"command": "npx", "args": ["a\u001b[2J"]}}`:                 `error: "a\x1b[2J" is not an npm package`,
		`{"a": {"command": "npx", "args": ["a", "\u001b[2J"]}}`:             `error: "\x1b[2J" contains control characters`,
		`{"\u202ea": {"url": "https://x.example/mcp"}}`:                     `error: "\u202ea" contains control characters`,
		`{"a": {"command": "node", "args": ["https://mcp.x.example/mcp"]}}`: `error: "node" is a local program, not a package`,
		`{"url": "https://x.example/a"}`:                                    "remote https://x.example/a",
		`{"a": {"url": "https://x.example/a"}}`:                             "a: remote https://x.example/a",
		`{"a": {"command": "node"}}`:                                        `error: "node" is a local program, not a package`,
		"a\x00b":                                                            "error: the text contains NUL bytes: it is UTF-16 without a byte-order mark, or not a text file",
	} {
		if got := briefs(snippet.ParseText([]byte(in))); got != want {
			t.Errorf("%s\n got %s\nwant %s", in, got, want)
		}
	}
}

// TestDocument: only the servers of a README are found, and not the tools and answers that it shows, too.
func TestDocument(t *testing.T) {
	readme := func(parts ...string) []byte {
		return []byte("# Acme {db}\n\nDon't panic.\n\n```\n" + strings.Join(parts, "\n```\n\nThen:\n\n```json\n") + "\n```\n")
	}
	tools, answer, broken, entry := "npm install -g pnpm\nnpx vitest", `{"title": "A", "url": "https://acme.example/a"}`,
		`{"a": 1, ...}`, `{"mcpServers": {"db": {"command": "npx", "args": ["db"]}}}`

	for _, tt := range []struct {
		text []byte
		want string
	}{
		{readme(tools, answer, broken, entry, strings.Replace(entry, "npx", "node", 1)), "db: npm db"},
		{readme("npm install -g pnpm", "npx db", broken), "npm db"},
		{readme("npm install -g db", answer), "npm db"},
		{readme("git clone https://github.com/acme/db\ncd db && npm run build", answer), "git https://github.com/acme/db"},
		{readme(answer, broken), `error: the JSON line 12, column 10: invalid literal: ...`},
		{readme(entry, strings.Replace(entry, `"command": "npx"`, `"url": "http://localhost:1/mcp"`, 1)), "db: npm db"},
		{readme("make", `{"servers": {"db": {"url": "https://acme.example/db"}}}`), "db: remote https://acme.example/db"},
	} {
		if got := briefs(snippet.ParseText(tt.text)); got != tt.want {
			t.Errorf("%s\n got %s\nwant %s", tt.text, got, tt.want)
		}
	}
}

// TestEncodings: files are read as people save them.
func TestEncodings(t *testing.T) {
	wide := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune("npx -y db\r\n")) {
		wide = append(wide, byte(u), byte(u>>8))
	}

	for _, text := range []string{string(wide), "\xef\xbb\xbfnpx -y db"} {
		if got := briefs(snippet.ParseText([]byte(text))); got != "npm db" {
			t.Errorf("%q: %s", text, got)
		}
	}
}

func TestPlaceholder(t *testing.T) {
	for value, want := range map[string]bool{
		"YOUR_API_KEY": true, "your-key": true, "<token>": true, "xxxx": true, "sk-...": true, "sk-xxxxxxxx": true, "${input:key}": true, "$HOME": true,
		"API_KEY": true, "{API_KEY}": true, "{{key}}": true, "my-api-key": true, "/path/to/dir": true, "/Users/username/Desktop": true, "token": true,
		"https://your-company.example": true, "INSERT_YOUR_KEY": true, "key_here": true, "****": true, "$(pwd)": true,
		"": false, "1": false, "true": false, "info": false, "https://x.example": false, "sk-abc123": false, "/data": false, "--headless": false,
		"youre": false, "postgres://localhost/db": false, "A_B": false, "tokens": false, "me": false,
	} {
		if got := snippet.Placeholder(value); got != want {
			t.Errorf("%q: %v, want %v", value, got, want)
		}
	}
}

func TestChoicesAreNoPlaceholders(t *testing.T) {
	for word, want := range map[string]string{
		"AUTH_TYPE=basic": "basic", "X_AUTH_METHOD=token": "token", "AUTH_MODE=api_key": "api_key", "API_TOKEN=token": "", "AUTH_TYPE=<type>": "",
	} {
		all, err := snippet.Parse([]string{word, "npx", "db"})
		if err != nil || all[0].Inputs[0].Value != want {
			t.Errorf("%s: %+v, %v", word, all, err)
		}
	}
}

func TestPythonRequests(t *testing.T) {
	for request, want := range map[string]string{
		"3.12": "3.12", "python3.12": "3.12", "cpython@3.13": "3.13", "/usr/bin/python3.11": "3.11", ">= 3.10, <3.14": ">=3.10,<3.14", "python": "",
	} {
		all, err := snippet.Parse([]string{"uvx", "--python", request, "db"})
		if err != nil || all[0].Python != want {
			t.Errorf("%s: %+v, %v", request, all, err)
		}
	}
}

// TestRunnerOf: commands that internal/format/manifest reads give the same result here.
func TestRunnerOf(t *testing.T) {
	for _, line := range []string{
		"npx -y @acme/db@1.2.3 --x", "npx -p db tool a", "npx --registry https://npm.acme.example db", "bunx db", "pnpx db@1",
		"uvx db", "uvx --from db[cli]==2 --with a,b -p 3.12 tool x", "uv tool run db@1 x", "uvx --index-url https://pypi.acme.example db",
	} {
		words := strings.Fields(line)

		r, ok, err := manifest.RunnerOf(words[0], words[1:])
		if !ok || err != nil {
			t.Fatal(line, err)
		}

		all, err := snippet.Parse(words)
		if err != nil {
			t.Fatal(line, err)
		}

		s := all[0]

		got := manifest.Runner{
			Type: s.Type, Name: s.ID, Version: s.Version, Extras: s.Extras, With: s.With, Python: s.Python, Registry: s.Registry, Command: s.Command,
		}
		if fmt.Sprint(got, len(s.Args)) != fmt.Sprint(manifest.Runner{
			Type: r.Type, Name: r.Name, Version: r.Version, Extras: r.Extras, With: r.With, Python: r.Python, Registry: r.Registry, Command: r.Command,
		}, len(r.Args)) ||
			!slices.Equal(s.Args, r.Args) {
			t.Errorf("%s\n got %+v\nwant %+v", line, got, r)
		}
	}
}

// TestHostile: text that is made to exhaust time or memory is read in linear time, or rejected.
func TestHostile(t *testing.T) {
	link := func(s string) string {
		return "vscode:mcp/install?config=" + base64.StdEncoding.EncodeToString([]byte(s))
	}

	nested := "npx db"
	for range 20 {
		nested = "https://vscode.dev/redirect?url=" + url.QueryEscape(nested)
	}

	texts := []string{link(strings.Repeat("[", 9999)), nested, strings.Repeat("npx @modelcontextprotocol/inspector ", 30) + "db"}

	var many strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&many, "npx a%d\n", i)
	}

	texts = append(texts, many.String(), strings.ReplaceAll(many.String(), "npx ", "npm:"))

	for _, piece := range []string{
		`"`, "'", "“", "‘", "<a", "\"{", "'{", `"{\"`, "{\"a\":", "{}", "npx a\n", "- url: [\n", "[mcp_servers]\na.b=1\n", "{\"url\":\"a\"},",
	} {
		texts = append(texts, strings.Repeat(piece, snippet.MaxText/len(piece)))
	}

	for _, piece := range []string{
		"{", "}", "[", `"`, "'", "“", "\\", "`", "```\n", "<", "a ", "a\n", "npx ",
		"- ", "-e A=b ", "A=b ", "A=b\n", "export A=b\n", "a: \n", "url: a\n", "[mcp_servers.a]\n",
		"https://a.example/mcp ", "vscode:mcp/install?a ", "${", "//", "/*", "#", "…", "—a ", ".", "x", "your", "[a]: ", "&", "%7B", "> ", "\x00", "\xff",
	} {
		long := strings.Repeat(piece, 30_000/len(piece))
		texts = append(texts, long, "npx -y db "+long, "{\"a\": \""+long)
	}

	for _, text := range texts {
		all, err := snippet.ParseText([]byte(text))

		if len(all) > snippet.MaxServers {
			t.Errorf("%.30q has %d servers", text, len(all))
		}

		if err != nil && len(err.Error()) > 1000 {
			t.Errorf("%.30q has an error of %d bytes", text, len(err.Error()))
		}
	}

	if _, err := snippet.ParseText(make([]byte, snippet.MaxText+1)); core.KindOf(err) != core.TooLarge {
		t.Error(err)
	}
}

// FuzzParseText: any text gives servers that can be resolved, or an error for users.
func FuzzParseText(f *testing.F) {
	golden, err := os.ReadFile("testdata/readmes.txt")
	if err != nil {
		f.Fatal(err)
	}

	for _, example := range strings.Split("\n"+string(golden), "\n### ")[1:] {
		_, rest, _ := strings.Cut(example, "\n")
		text, _, _ := strings.Cut(rest, "\n=>\n")
		f.Add(text)
	}

	types := []string{model.RegistryTypeNPM, model.RegistryTypePyPI, model.RegistryTypeOCI, model.RegistryTypeMCPB, snippet.Remote, snippet.Git, snippet.Hub}

	f.Fuzz(func(t *testing.T, text string) {
		all, err := snippet.ParseText([]byte(text))
		if e := (*core.Error)(nil); err != nil && (!errors.As(err, &e) || e.Kind == "" || e.Hint == "") {
			t.Errorf("%v is not an error for users", err)
		}

		if err == nil && len(all) == 0 {
			t.Error("no server and no error")
		}

		for _, s := range all {
			if s.Problem == nil && (!slices.Contains(types, s.Type) || s.ID == "" || strings.HasPrefix(s.ID, "-")) {
				t.Errorf("%+v", s)
			}
		}
	})
}
