// Package sandboxcheck finds out which sandboxes work on this machine. It tries each one, because kernel versions don't
// tell.
package sandboxcheck

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
)

// Status is the result of a check.
type Status string

// These are the results of a check.
const (
	OK      Status = "ok"
	Absent  Status = "absent"
	Notice  Status = "notice"  // Notice means that everything works, but the user should know.
	Problem Status = "problem" // Problem means that something does not work.
)

// Finding is what one check found.
type Finding struct {
	Name   string
	Status Status
	Text   string
	Hint   string
}

// Checks are the sandbox checks of a machine.
type Checks struct {
	store.Machine
	OS string
	// Version finds a program, and gets its version if there are arguments.
	Version func(ctx context.Context, name, program string, args ...string) Finding
}

// All runs all checks.
func (o *Checks) All(ctx context.Context) []Finding {
	return append(append(o.means(ctx), o.tried(), o.container(ctx)), left()...)
}

// restrictedAt is the setting by which AppArmor prevents programs without a profile from using user namespaces, as on
// Ubuntu since 23.10.
const restrictedAt = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns"

// unrestrict returns how to allow sandboxes if a security module prevents them, or "".
func unrestrict(setting string) string {
	data, err := os.ReadFile(setting)
	if err != nil || strings.TrimSpace(string(data)) != "1" {
		return ""
	}

	return "AppArmor requires a profile for this; see Sandbox in the manual"
}

// tried starts a program that does nothing in a sandbox.
func (o *Checks) tried() Finding {
	f := Finding{Name: "sandbox", Status: Absent}

	path, err := o.LookPath("true")
	if err != nil {
		f.Text = "not tested: the program true is missing"
		return f
	}

	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		f.Text = err.Error()
		return f
	}
	defer null.Close()

	f.Status = Notice
	begun := time.Now()

	p, err := sandbox.Start(&sandbox.Spec{Command: path, Home: o.emptyHome(), Waive: sandbox.Unenforced(o.OS)}, null, null, null)
	if err != nil {
		f.Text, f.Hint = "does not work: "+err.Error(), unrestrict(restrictedAt)
		return f
	}

	if code, err := p.Wait(); code != 0 || err != nil {
		f.Text = fmt.Sprintf("a test program failed with exit code %d: %v", code, err)
		return f
	}

	f.Status, f.Text = OK, fmt.Sprintf("works (%d ms)", time.Since(begun).Milliseconds())

	return f
}

// emptyHome returns the home directory for the test program.
func (o *Checks) emptyHome() string {
	if o.OS == "linux" {
		return "/home/user"
	}

	return o.UserHome
}
