package securitycmd

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/spf13/cobra"
)

// run runs a command offline in a project, and returns its output.
func run(t *testing.T, p store.Project, command func(*app.App) *cobra.Command, args ...string) (string, error) {
	t.Helper()

	var out strings.Builder

	a := app.NewApp(&app.Env{
		IO: &term.IO{Out: &out, Err: io.Discard}, Dir: p.Dir, UserHome: t.TempDir(), Now: time.Now,
		Getenv: func(string) string { return "" }, Environ: func() []string { return nil },
	})
	a.Offline = true

	c := command(a)
	c.SilenceErrors = true
	c.SilenceUsage = true
	c.SetArgs(append([]string{}, args...)) // With nil, it would take the arguments of the test.

	err := c.ExecuteContext(t.Context())

	return out.String(), err
}

func TestAuditRefusesWrongArguments(t *testing.T) {
	t.Parallel()

	p := store.Project{Dir: t.TempDir()}
	if err := os.WriteFile(p.Manifest(), []byte("{}"), 0o644); err != nil {
		t.Fatal(err)
	}

	for args, want := range map[string]string{
		"@acme/db":        "mcpm audit takes no names; it checks all servers of the project",
		"--omit optional": `--omit: "optional" is not a type of dependency`,
		"--force":         "--force requires --fix",
	} {
		_, err := run(t, p, NewAudit, strings.Fields(args)...)
		if core.KindOf(err) != core.Invalid || err.Error() != want {
			t.Errorf("%s: got the error %v, want %s", args, err, want)
		}
	}
}

func TestAuditOutsideOfAProjectDoesNotPass(t *testing.T) {
	t.Parallel()

	_, err := run(t, store.Project{Dir: t.TempDir()}, NewAudit)
	if core.KindOf(err) != core.Unavailable {
		t.Errorf("got the error %v, want Unavailable", err)
	}
}

func TestVersionInARequest(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct{ ref, name, version string }{
		{"@acme/db", "@acme/db", ""},
		{"@acme/db@1.2.0", "@acme/db", "1.2.0"},
		{"npm:@acme/db", "npm:@acme/db", ""},
		{"npm:@acme/db@1.2.0", "npm:@acme/db", "1.2.0"},
		{"oci:images.example/db@sha256:00", "oci:images.example/db@sha256:00", ""},
	} {
		name, version := proof.SplitVersion(tt.ref)
		if name != tt.name || version != tt.version {
			t.Errorf("%s: got %q and %q, want %q and %q", tt.ref, name, version, tt.name, tt.version)
		}
	}
}
