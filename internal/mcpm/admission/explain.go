package admission

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// Count returns "3 known vulnerabilities (1 high, 2 low)".
func Count(findings []recalls.Finding) string {
	var parts []string

	for _, risk := range slices.Backward(core.Risks) {
		n := 0

		for i := range findings {
			if findings[i].Risk() == risk {
				n++
			}
		}

		if n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", risk))
		}
	}

	noun := "vulnerabilities"
	if len(findings) == 1 {
		noun = "vulnerability"
	}

	return fmt.Sprintf("%d known %s (%s)", len(findings), noun, strings.Join(parts, ", "))
}

// Why says why a finding stops a server.
func Why(f *recalls.Finding) string {
	switch {
	case f.Lost:
		listed := *f
		listed.Lost = false

		return Why(&listed) + " (the hub has lost this recall, for example in a restore, but has not lifted it; tell its operator)"
	case f.Quarantined:
		return fmt.Sprintf("it was quarantined on %s: %s", f.Modified.Format(time.DateOnly), f.Title())
	case f.Package != nil:
		return fmt.Sprintf("it contains the malicious package %s (%s)", osv.Label(f.Package.Ecosystem, f.Package.Name, f.Package.Version), f.ID)
	}

	return fmt.Sprintf("it contains malware (%s): %s", f.ID, f.Title())
}

// recallError returns the error about a recalled server: why it must not run, what it had access to on this machine, and what to do.
func (c *Checker) recallError(in *launcher.Installed, recalls []recalls.Finding) error {
	e := core.Errorf(RecalledKind, "%s %s was recalled: %s", in.Name, in.Version(), Why(&recalls[0]))

	add := func(label, text string) {
		e.Issues = append(e.Issues, core.Issue{Message: fmt.Sprintf("%-12s %s", label, text)})
	}

	for i := 1; i < min(len(recalls), 4); i++ {
		add("also", Why(&recalls[i]))
	}

	add("details", recalls[0].Page())

	if in.Manifest == nil { // The gateway loads a manifest only when it starts the server.
		stored := *in
		stored.Manifest = c.manifestOf(in)
		in = &stored
	}

	sandboxed := c.describeAccess(in, add)
	secrets := c.secretsOf(in)

	add("secrets", cmp.Or(strings.Join(secrets, ", "), "none"))
	add("guard log", c.summarizeCalls(in))

	var steps []string

	if len(secrets) > 0 {
		steps = append(steps, "replace these secrets where they were issued: "+strings.Join(secrets, ", "))
	}

	if !sandboxed {
		steps = append(steps, "if it ran here, treat all files and credentials of your account as exposed")
	}

	g := in.Project.Flag()

	steps = append(steps,
		"see what it did: mcpm log "+in.Name.String(),
		"switch to a version that is not affected: mcpm audit"+g+" --fix",
		"or remove it: mcpm uninstall"+g+" "+in.Name.String(),
	)

	return e.WithHint("%s", strings.Join(append(steps, c.howToOverrule(in.Project, recalls)...), "\n"))
}

// manifestOf returns the stored manifest of a server, or else what the lockfile knows of it.
func (c *Checker) manifestOf(in *launcher.Installed) *manifest.Manifest {
	if h, err := c.Home(); err == nil {
		if m, err := h.Manifest(in.Locked.Manifest); err == nil {
			return m
		}
	}

	return &manifest.Manifest{Permissions: in.Locked.Permissions}
}

func (c *Checker) isRemote(m *manifest.Manifest) bool {
	_, spec, err := c.Launcher().Packages.Entry(m, "")
	if err != nil {
		return false
	}

	return spec.Command == "" && (spec.URL != "" || spec.Remote != nil)
}

// describeAccess lists the declared and the added permissions. It reports whether a sandbox enforces them.
func (c *Checker) describeAccess(in *launcher.Installed, add func(label, text string)) (sandboxed bool) {
	if c.isRemote(in.Manifest) {
		add("access", "it is a remote server, and received the arguments of all calls")
		return true
	}

	confinement, err := c.Launcher().Confinement(in, launcher.Asked{})
	if err != nil || !confinement.On {
		add("access", "no sandbox: full access to your account")
		return false
	}

	asks := slices.DeleteFunc(declared.Asks(in.Manifest), func(ask declared.Ask) bool {
		return ask.Kind == "secrets" || ask.Kind == "values" || ask.Kind == "limits"
	})
	if len(asks)+len(confinement.Grants) == 0 {
		add("access", "a sandbox without permissions")
		return true
	}

	add("access", "a sandbox with these permissions")

	for _, ask := range asks {
		add(ask.Kind, ask.Detail)
	}

	if len(confinement.Grants) > 0 {
		add("you allowed", strings.Join(confinement.Grants, ", "))
	}

	return true
}

// secretsOf returns the names of the secrets that a server gets on this machine. It reads none of them.
func (c *Checker) secretsOf(in *launcher.Installed) []string {
	names := map[string]bool{}
	isSecret := map[string]bool{}

	for _, ask := range declared.Asks(in.Manifest) {
		isSecret[ask.Name] = ask.Secret

		if ask.Secret && c.Launcher().Given(ask.Name) != "" {
			names[ask.Name] = true
		}
	}

	h, err := c.Home()
	if err != nil {
		return slices.Sorted(maps.Keys(names))
	}

	stored, _ := h.Values(in.Project, in.Name) // If the stored values cannot be read, the recall is still explained, without their names.

	for name, v := range stored {
		if v.Kept != "" || isSecret[name] {
			names[name] = true
		}
	}

	return slices.Sorted(maps.Keys(names))
}

// summarizeCalls sums up the calls of the recalled version in the log of the guard.
func (c *Checker) summarizeCalls(in *launcher.Installed) string {
	h, err := c.Home()
	if err != nil {
		return "cannot be read: " + err.Error()
	}

	var (
		first, last    time.Time
		calls, refused int
	)

	tools := map[string]int{}

	err = audit.Read(audit.DirIn(h.Dir), func(e audit.Entry) error {
		ofVersion := e.Server == in.Name.String() && (e.Version == "" || e.Version == in.Version())
		isCall := e.Direction != "list" && e.Decision != audit.Asked

		if !ofVersion || !isCall {
			return nil
		}

		first = cmp.Or(first, e.Time)
		last = e.Time
		calls++
		tools[e.Tool]++

		if e.Refusal() {
			refused++
		}

		return nil
	})

	switch {
	case err != nil:
		return "cannot be read: " + err.Error()
	case calls == 0:
		return "no calls were recorded"
	}

	delete(tools, "")

	most := slices.SortedFunc(maps.Keys(tools), func(a, b string) int { return cmp.Or(tools[b]-tools[a], cmp.Compare(a, b)) })

	for i, name := range most {
		most[i] = fmt.Sprintf("%.60s (%d)", name, tools[name])
	}

	const minute = "2006-01-02 15:04"

	return fmt.Sprintf("%s from %s to %s, %d refused%s", core.Plural(calls, "call"), first.Local().Format(minute), last.Local().Format(minute), refused,
		phrase.Prefixed(": ", core.Some(most, 5)))
}
