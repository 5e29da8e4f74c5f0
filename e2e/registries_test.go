package e2e

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// These servers have one tool. It tells the value of their dependency, and which program runs them.
const (
	nodeServer = `#!/usr/bin/env node
require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
  const m = JSON.parse(line), result = {
    initialize: { protocolVersion: "2025-06-18", capabilities: { tools: {} }, serverInfo: { name: "shop", version: "1" } },
    "tools/list": { tools: [{ name: "where", inputSchema: { type: "object" } }] },
    "tools/call": { content: [{ type: "text", text: require("@acme/lib") + " " + process.execPath }] },
  }[m.method];
  if (m.id !== undefined) console.log(JSON.stringify({ jsonrpc: "2.0", id: m.id, ...(result ? { result } : { error: { code: -32601, message: "no" } }) }));
});
`
	pythonServer = `import json, sys, acme_lib
def main():
    for m in map(json.loads, sys.stdin):
        result = {
            "initialize": {"protocolVersion": "2025-06-18", "capabilities": {"tools": {}}, "serverInfo": {"name": "shop", "version": "1"}},
            "tools/list": {"tools": [{"name": "where", "inputSchema": {"type": "object"}}]},
            "tools/call": {"content": [{"type": "text", "text": acme_lib.value + " " + json.__file__}]},
        }.get(m["method"])
        if "id" in m:
            print(json.dumps({"jsonrpc": "2.0", "id": m["id"], **({"result": result} if result else {"error": {"code": -32601, "message": "no"}})}), flush=True)
`
)

func nodePackage(name, version string) map[string]string {
	head := `{"name": "` + name + `", "version": "` + version + `"`
	if name == "@acme/lib" {
		return map[string]string{"package.json": head + "}", "index.js": `module.exports = "lib"`}
	}

	return map[string]string{"package.json": head + `, "bin": "cli.js", "dependencies": {"@acme/lib": "^1"}}`, "cli.js": nodeServer}
}

// pythonWheel returns version 1.0 of acme_shop or acme_lib.
func pythonWheel(name string) []byte {
	info := name + "-1.0.dist-info/"
	files := [][2]string{
		{name + ".py", `value = "lib"`}, {info + "METADATA", "Metadata-Version: 2.1\nName: " + name + "\nVersion: 1.0\n"}, {info + "WHEEL", "Wheel-Version: 1.0\n"},
	}

	if name == "acme_shop" {
		files[0][1], files[1][1] = pythonServer, files[1][1]+"Requires-Dist: acme-lib\n"
		files = append(files, [2]string{info + "entry_points.txt", "[console_scripts]\nacme-shop = acme_shop:main\n"})
	}

	record := info + "RECORD,,\n"

	for _, f := range files {
		sum := sha256.Sum256([]byte(f[1]))
		record += fmt.Sprintf("%s,sha256=%s,%d\n", f[0], base64.RawURLEncoding.EncodeToString(sum[:]), len(f[1]))
	}

	var b bytes.Buffer

	z := zip.NewWriter(&b)

	for _, f := range append(files, [2]string{info + "RECORD", record}) {
		w, _ := z.Create(f[0]) // A buffer does not fail.
		_, _ = w.Write([]byte(f[1]))
	}

	_ = z.Close()

	return b.Bytes()
}

// colleague is a user without a hub, in a project.
type colleague struct {
	*testing.T
	project string
	env     []string
}

// newColleague returns a user with an empty home.
func newColleague(t *testing.T, project string, env ...string) colleague {
	home := t.TempDir()

	return colleague{t, project, append([]string{
		"HOME=" + home, "PATH=" + os.Getenv("PATH"), "NO_COLOR=1", "MCPM_REGISTRY=none", "MCPM_OFFICIAL_REGISTRY=none", "MCPM_OSV=none",
		"MCPM_NODE_MIRROR=none", "MCPM_PYTHON_MIRROR=none",
	}, env...)}
}

func (c colleague) command(line string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(bin(), "mcpm"), strings.Fields(line)...)
	cmd.Dir, cmd.Env = c.project, c.env

	return cmd
}

// mcpm runs a command, which must succeed or not, and print a text.
func (c colleague) mcpm(line string, works bool, says string) {
	c.Helper()

	out, err := c.command(line).CombinedOutput()
	if (err == nil) != works || !strings.Contains(string(out), says) {
		c.Fatalf("mcpm %s: %v, want %q\n%s", line, err, says, out)
	}
}

// where calls the tool of a server.
func (c colleague) where(server, says string) {
	c.Helper()

	var errs strings.Builder

	cmd := c.command("run " + server)
	cmd.Stderr = &errs

	session, err := mcp.NewClient(&mcp.Implementation{Name: "e2e", Version: "1"}, nil).Connect(c.Context(), &mcp.CommandTransport{Command: cmd}, nil)
	if err != nil {
		c.Fatalf("%v\n%s", err, &errs)
	}
	defer session.Close()

	res, err := session.CallTool(c.Context(), &mcp.CallToolParams{Name: "where"})
	if text, _ := json.Marshal(res); err != nil || !strings.Contains(string(text), "lib ") || !strings.Contains(string(text), says) {
		c.Errorf("%s, want %q: %v", text, says, err)
	}
}

func registryTool(t *testing.T, name string) string {
	cmd := testenv.Script(t.Context(), "../scripts/registry-tools.sh", name)
	cmd.Stderr = os.Stderr

	// The variables of the other tests name their mirror, which would download each package with its own process.
	cmd.Env = originalEnviron

	out, err := cmd.Output()
	if err != nil {
		testenv.Missing(t, name)
	}

	return strings.TrimSpace(string(out))
}

var originalEnviron = os.Environ()

// startRegistry starts a program whose last argument is a port, and returns its address without a scheme.
func startRegistry(t *testing.T, program string, args ...string) string {
	addr := testenv.Address()
	args[len(args)-1] += addr[strings.LastIndexByte(addr, ':')+1:]

	cmd := exec.Command(program, args...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})

	await(t, 3*time.Minute, program, func() bool {
		resp, err := http.Get("http://" + addr + "/")
		return err == nil && resp.Body.Close() == nil
	})

	return addr
}

func sendTo(t *testing.T, method, url, kind, body string) []byte {
	t.Helper()

	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}

	req.Header = http.Header{"Content-Type": {kind}, "Accept": {"application/json"}}

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	answer, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 300 {
		t.Fatalf("%s %s: %s %s %v", method, url, resp.Status, answer, err)
	}

	return answer
}

func writeTo(t *testing.T, path string, text []byte) string {
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}

	return path
}

func TestVerdaccio(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	config := writeTo(t, filepath.Join(dir, "config.yaml"), []byte("storage: ./storage\nweb: {enable: false}\nauth: {htpasswd: {file: ./htpasswd}}\n"+
		"packages: {'**': {access: $authenticated, publish: $authenticated}}\n"))
	addr := startRegistry(t, registryTool(t, "verdaccio"), "--config", config, "--listen", "127.0.0.1:")

	var login struct{ Token string }

	_ = json.Unmarshal(sendTo(t, http.MethodPut, "http://"+addr+"/-/user/org.couchdb.user:dana", "application/json", `{"name": "dana", "password": "sesame"}`), &login)

	scope := "@acme:registry=http://" + addr + "/\n"
	anonymous := "npm_config_userconfig=" + writeTo(t, filepath.Join(dir, "anonymous"), []byte(scope))
	npmrc := "npm_config_userconfig=" + writeTo(t, filepath.Join(dir, "npmrc"), []byte(scope+"//"+addr+"/:_authToken="+login.Token+"\n"))

	for _, name := range []string{"@acme/lib", "@acme/shop"} {
		publish := exec.Command("npm", "publish", writeTo(t, filepath.Join(dir, "package.tgz"), npmtest.Pack(nodePackage(name, "1.0.0"))))
		publish.Env = newColleague(t, dir, npmrc, "npm_config_registry=http://"+addr, "npm_config_update_notifier=false").env

		if out, err := publish.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}

	const install = "install --yes --no-hosts npm:@acme/shop"

	project := t.TempDir()
	newColleague(t, project, anonymous).mcpm(install, false, "asks for a password or token")
	newColleague(t, project, npmrc, "npm_config_min_release_age=7").mcpm(install, false, "min-release-age of npm")
	newColleague(t, project, npmrc).mcpm(install, true, "1 tool")

	second := newColleague(t, project, npmrc, "npm_config_min_release_age=7")
	second.mcpm("ci", true, "match the lockfile")
	second.where("npm:@acme/shop", "node")
}

// TestDevpi: the dependency is in a base of the index, so its link leads out of the index.
func TestDevpi(t *testing.T) {
	t.Parallel()

	server, dir := registryTool(t, "devpi"), filepath.Join(t.TempDir(), "data")

	initialize := exec.Command(filepath.Join(filepath.Dir(server), "devpi-init"), "--serverdir", dir, "--no-root-pypi", "--root-passwd", "sesame")
	if out, err := initialize.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	root := "http://root:sesame@" + startRegistry(t, server, "--serverdir", dir, "--offline-mode", "--host", "127.0.0.1", "--port", "") + "/root/"

	for _, index := range [][3]string{{"base", `[]`, "acme_lib"}, {"team", `["root/base"]`, "acme_shop"}} {
		sendTo(t, http.MethodPut, root+index[0], "application/json", `{"bases": `+index[1]+`}`)

		var body bytes.Buffer

		form := multipart.NewWriter(&body)
		for name, value := range map[string]string{":action": "file_upload", "name": index[2], "version": "1.0"} {
			_ = form.WriteField(name, value)
		}

		file, _ := form.CreateFormFile("content", index[2]+"-1.0-py3-none-any.whl")
		_, _ = file.Write(pythonWheel(index[2]))
		_ = form.Close()

		sendTo(t, http.MethodPost, root+index[0]+"/", form.FormDataContentType(), body.String())
	}

	const install = "install --yes --no-hosts pypi:acme-shop"

	project := t.TempDir()
	newColleague(t, project, "UV_DEFAULT_INDEX="+root+"team/+simple/", "UV_EXCLUDE_NEWER=7 days").mcpm(install, false, "exclude-newer of uv")
	newColleague(t, project, "PIP_INDEX_URL="+root+"team/+simple/").mcpm(install, true, "1 tool")

	second := newColleague(t, project, "UV_DEFAULT_INDEX="+root+"team") // devpi also answers without +simple.
	second.mcpm("ci", true, "match the lockfile")
	second.where("pypi:acme-shop", "json")
}
