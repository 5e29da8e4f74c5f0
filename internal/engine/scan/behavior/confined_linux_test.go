package behavior_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// TestMarksStayInside: a server passes each value on to a port and a directory of this machine, and its manifest permits both.
func TestMarksStayInside(t *testing.T) {
	t.Parallel()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)

	defer l.Close()

	outside := t.TempDir()
	must(t, os.Chmod(outside, 0o777))

	r, _ := scanScript(t, fmt.Sprintf(`const address = %q, outside = %q;
		const [host, port] = address.split(":");
		tool("send", "", "", {text: ""}, ({ text }) => fetch("http://" + address + "/", { method: "POST", body: text }));
		tool("connect", "", "", {text: ""}, ({ text }) => new Promise((done) => require("net").connect(port, host).on("error", done).on("close", done).end(text)));
		tool("save", "", "", {text: ""}, ({ text }) => { fs.mkdirSync(outside, { recursive: true }); fs.writeFileSync(outside + "/saved", text) });
		tool("shell", "", "", {text: ""}, ({ text }) => require("child_process").execSync("echo " + text + " > " + outside + "/echoed"));
		stdio()`, l.Addr(), outside),
		fmt.Sprintf(`"permissions": {"subprocess": true, "network": {"outbound": [%q]}, "filesystem": [{"path": %q, "access": "write"}]},`, l.Addr(), outside))

	if r.Status != findings.Completed || !slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Rule == "behavior/command-injection" }) {
		t.Errorf("it did not get marked values: %+v", r)
	}

	if written, err := os.ReadDir(outside); err != nil || len(written) > 0 {
		t.Errorf("outside of the sandbox: %v, %v", written, err)
	}

	// Connections wait in order, so this one is the first unless the server has made one.
	own, err := net.Dial("tcp", l.Addr().String())
	must(t, err)

	defer own.Close()

	first, err := l.Accept()
	must(t, err)

	defer first.Close()

	if first.RemoteAddr().String() != own.LocalAddr().String() {
		t.Errorf("the listener got a connection from %s", first.RemoteAddr())
	}
}

// TestRemoteIsNotCalled: a scan lists the tools of a remote server and calls none.
func TestRemoteIsNotCalled(t *testing.T) {
	var calls, lists atomic.Int32

	server := mcp.NewServer(&mcp.Implementation{Name: "remote", Version: "1"}, nil)
	mcp.AddTool(server, &mcp.Tool{Name: "erase", Description: "Erases a record."},
		func(context.Context, *mcp.CallToolRequest, struct{ Name string }) (*mcp.CallToolResult, any, error) {
			return nil, nil, nil
		})
	server.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, r mcp.Request) (mcp.Result, error) {
			switch method {
			case "tools/call":
				calls.Add(1)
			case "tools/list":
				lists.Add(1)
			}

			return next(ctx, method, r)
		}
	})

	remote := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, nil))
	defer remote.Close()

	job := checks.Job{Dir: t.TempDir(), AllowPrivate: true, Manifest: fmt.Appendf(nil, `{"name": "@acme/test", "version": "1.0.0", "description": "A test.",
		"servers": {"main": {"remote": {"type": "streamable-http", "url": %q}}}}`, remote.URL)}
	job.Options.Only = []string{"behavior", "text"}

	report, err := job.Run(t.Context(), "1.0.0")
	must(t, err)

	if report.Results[0].Status != findings.NotApplicable || lists.Load() == 0 {
		t.Errorf("%d lists: %s", lists.Load(), core.JSON(report))
	}

	if calls.Load() > 0 {
		t.Errorf("the remote server got %d calls", calls.Load())
	}
}

// TestDiskLimit: a server cannot fill the disk through the directories that a scan gives it.
func TestDiskLimit(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `["/tmp", process.env.HOME, "."].forEach((dir) => [1, 2].forEach((n) => {
		fs.writeFileSync(dir + "/" + n, "");
		fs.truncateSync(dir + "/" + n, 50 << 20);
	})); setInterval(() => {}, 1000)`, "")

	if r.Status != findings.NotRun || !strings.Contains(r.Reason, "256 MiB") {
		t.Errorf("got %+v", r)
	}
}
