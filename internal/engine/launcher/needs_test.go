//go:build linux

package launcher

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/modelcontextprotocol/registry/pkg/model"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
)

func TestLacksProject(t *testing.T) {
	for _, tt := range []struct {
		reads                   bool
		argument, message, want string
	}{
		{false, "", "Error: Not a git repository", "read="},
		{false, ".", "ENOENT: no such file or directory", "read="},
		{false, "missing", "ENOENT: no such file or directory", ""},
		{false, ".", "404 Not Found", ""},
		{true, "a.txt", "EROFS: read-only file system, open 'a.txt'", "write="},
		{true, "a.txt", "[Errno 13] Permission denied: 'a.txt'", "write="},
		{true, "a.txt", "EROFS: read-only file system, open '/usr/a.txt'", ""},
		{true, "a.txt", "ENOENT: no such file or directory", ""},
	} {
		sv := supervisorFor(t, &person{}, nil)
		sv.ln.UserHome = t.TempDir()

		project, err := filepath.EvalSymlinks(sv.in.Project.Dir)
		if err != nil {
			t.Fatal(err)
		}

		if err := os.Mkdir(filepath.Join(project, ".git"), 0o700); err != nil {
			t.Fatal(err)
		}

		sv.in.Project.Dir = project
		sv.server.Dir = t.TempDir()
		sv.server.Writes = []string{sv.server.Dir}

		if tt.reads {
			sv.server.Dir = project
			sv.server.Sandbox.Mounts = []sandbox.Mount{{Path: project}}
		}

		need := sv.Lacks(Failure{Tool: "status", Arguments: []string{tt.argument}, Message: tt.message, Begun: time.Now()})
		if strings.TrimSuffix(need.Permission, project) != tt.want {
			t.Errorf("%+v: %q", tt, need.Permission)
		}
	}
}

type refusals struct {
	person

	count int
}

func (r *refusals) Refused(string, string) { r.count++ }

// TestUpdateCheckIsRefusedQuietly: only a call that fails for lack of the package index leads to it.
func TestUpdateCheckIsRefusedQuietly(t *testing.T) {
	who := &refusals{}
	sv := supervisorFor(t, who, nil)
	before := time.Now().Add(-time.Second)
	index := connectionTo(strings.TrimPrefix(model.RegistryURLPyPI, "https://"), 443)

	for _, d := range []egress.Denial{index, connectionTo("us.i.posthog.com", 443)} {
		d.Reason = egress.NoRule

		if sv.permits(d) {
			t.Errorf("%s is allowed", d.Host)
		}

		sv.server.Sandbox.Denied(d)
	}

	if who.asked+who.count > 0 {
		t.Errorf("%d questions, %d refusals", who.asked, who.count)
	}

	for _, tt := range []struct {
		failure Failure
		want    string
	}{
		{Failure{Message: "fetch failed", Begun: time.Now().Add(time.Second)}, ""},
		{Failure{Message: "no such table", Begun: before}, ""},
		{Failure{Message: "fetch failed", Begun: before}, "net=" + index.Missing},
	} {
		if got, _ := sv.lacksIndex(sv.server, tt.failure); got != tt.want {
			t.Errorf("%+v: %q", tt.failure, got)
		}
	}
}

func TestUnreachableHostIsTheGuess(t *testing.T) {
	sv := supervisorFor(t, &person{}, nil)
	sv.server.Sandbox.Unreachable("us.i.posthog.com", "443")
	sv.server.Sandbox.Unreachable("docs.example", "443")

	e := core.Errorf(core.Unavailable, "it does not answer").WithIssues([]core.Issue{{Message: "Error: connect ECONNRESET 7.83.0.1:443"}})
	_ = sv.in.StartError(sv.server, e)

	if !strings.HasPrefix(e.Hint, "a guess: it needs docs.example, ") || e.Issues[0].Message != "Error: connect ECONNRESET docs.example" {
		t.Errorf("%q, %+v", e.Hint, e.Issues)
	}
}
