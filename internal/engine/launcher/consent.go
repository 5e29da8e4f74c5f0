package launcher

import (
	"net"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Answer is what the user decides about a permission that a running server lacks.
type Answer string

// The empty answer means that the user cannot be asked.
const (
	Once   Answer = "once"   // Once allows something until the server ends.
	Always Answer = "always" // Always allows something for this project.
	Never  Answer = "never"  // Never refuses something, and mcpm does not ask again.
	No     Answer = "no"     // No refuses something until the server ends.
)

// Client is the application that uses a server.
type Client interface {
	// Ask asks the user a question, and returns "" if the application cannot.
	Ask(question string) Answer
	// Refused tells the application that something was refused, and the command that allows it.
	Refused(what, command string)
	// Mention adds a text to the next result, even if that call succeeds. It replaces any pending text with the same subject, such as
	// the command of a refusal. An empty text only removes the pending one.
	Mention(subject, text string)
	// Ready reports whether the session has begun. Until then, the application may not answer questions.
	Ready() bool
}

// maxQuestions says how often a server can make mcpm ask the user.
const maxQuestions = 10

// permits reports whether to allow a connection that the server's permissions did not cover at its start. It checks whether the
// user has granted it since, and otherwise asks.
func (sv *Supervisor) permits(d egress.Denial) bool {
	if d.Missing == "" || sv.in.Name == "" {
		return false
	}

	if egress.IsLocal(d.Host) {
		return sv.permitsLocal(d)
	}

	if sv.isGranted(d) {
		return true
	}

	if !learn.PhonesHome(d.Host, sv.in.serverName()) {
		return sv.askForHost(d)
	}

	if !learn.CollectsUsage(d.Host, sv.in.serverName()) { // A tool may need the package index, which lacksIndex finds out.
		sv.mu.Lock()
		sv.index = d
		sv.indexAt = time.Now()
		sv.mu.Unlock()
	}

	return false
}

// serverName returns the name of the server's package, which an alias hides.
func (in *Installed) serverName() string {
	if in.Locked == nil {
		return in.Name.String()
	}

	return in.Locked.Of(in.Name).String()
}

func (sv *Supervisor) askForHost(d egress.Denial) bool {
	sv.asking.Lock()
	defer sv.asking.Unlock()

	if sv.isGranted(d) { // The answer to an earlier question may cover it.
		return true
	}

	rule := sv.ruleToOffer(d)

	sv.mu.Lock()
	raised := sv.lacking[rule] && sv.replacer.Running() // After a failed call, the guard asks this question itself.
	sv.mu.Unlock()

	if raised || !sv.mayAsk(rule) {
		return sv.isGranted(d)
	}

	if answer := sv.in.Client.Ask(sv.hostQuestion(rule)); answer != "" {
		return sv.Decide(rule, answer)
	}

	sv.mu.Lock()
	defer sv.mu.Unlock()

	sv.host = rule
	sv.hostAt = time.Now() // The client could not ask now, so Lacks returns the question when the call fails.

	return false
}

// anyWebsite is the permission for which the user is asked in place of all rules of [manifest.AnyWebsite].
const anyWebsite = "net=*:443"

// ruleToOffer returns the permission to ask for. A server that needs a third website probably fetches pages, and would go on asking.
func (sv *Supervisor) ruleToOffer(d egress.Denial) string {
	const singleSites = 2

	sites := 0

	sv.mu.Lock()
	for permission, allowed := range sv.decided {
		if rule, isHost := strings.CutPrefix(permission, "net="); isHost && allowed && isWebsite(rule) {
			sites++
		}
	}
	sv.mu.Unlock()

	if sites >= singleSites && isWebsite(d.Missing) && sv.mayAsk(anyWebsite) {
		return anyWebsite
	}

	return "net=" + d.Missing
}

func isWebsite(rule string) bool {
	host, port, err := net.SplitHostPort(rule)
	if err != nil {
		return false
	}

	return learn.Public(host) && rulesMatch(manifest.AnyWebsite(), host, port)
}

// permissionsOf returns all that an answer about a permission applies to.
func permissionsOf(permission string) []string {
	if permission != anyWebsite {
		return []string{permission}
	}

	return sandboxpolicy.GrantsFor(&manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: manifest.AnyWebsite()}})
}

func (sv *Supervisor) hostQuestion(rule string) string {
	if rule == anyWebsite {
		return "May " + sv.in.Name.String() + " connect to any website? Private addresses stay blocked."
	}

	return "May " + sv.in.Name.String() + " connect to " + progress.Clean(strings.TrimPrefix(rule, "net=")) + "?"
}

// mayAsk reports whether the user may be asked about a permission: there is a client, no answer yet, and room under maxQuestions.
func (sv *Supervisor) mayAsk(permission string) bool {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	_, known := sv.decided[permission]

	return !known && sv.in.Client != nil && len(sv.decided) < maxQuestions && !sv.ln.mustNotAsk(sv.in, permission)
}

// Decide records the user's answer about a permission, and reports whether it allows it.
func (sv *Supervisor) Decide(permission string, answer Answer) bool {
	allowed := answer == Once || answer == Always
	if allowed {
		defer sv.openWaiting(permission)
	}

	sv.mu.Lock()
	defer sv.mu.Unlock()

	for _, one := range permissionsOf(permission) {
		sv.decided[one] = allowed

		if err := sv.ln.storeAnswer(sv.in, one, answer); err != nil {
			sv.ln.Report.Warnf("the answer about %s could not be stored: %v", sv.in.Name, err)
		}
	}

	return allowed
}

// isGranted reports whether the user has allowed a connection.
func (sv *Supervisor) isGranted(d egress.Denial) bool {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	if rulesMatch(sv.server.Sandbox.Network, d.Host, d.Port) {
		return true
	}

	for _, g := range sv.grants() {
		if rule, isNet := strings.CutPrefix(g, "net="); isNet && rulesMatch([]string{rule}, d.Host, d.Port) {
			return true
		}
	}

	return false
}

// rulesMatch reports whether one of the rules matches a host and port.
func rulesMatch(texts []string, host, port string) bool {
	rules, err := egress.ParseRules(texts)
	return err == nil && slices.ContainsFunc(rules, func(r egress.Rule) bool { return r.Matches(host, port) })
}

// mustNotAsk reports whether asking about a permission is ruled out, because the user answered Never or a managed rule forbids it.
func (ln *Launcher) mustNotAsk(in *Installed, rule string) bool {
	h, err := ln.Home()
	if err != nil {
		return true
	}

	if ln.AdmitPermission(in, rule) != nil {
		return true
	}

	stored, err := h.Values(in.Project, in.Name)

	if err != nil {
		return true
	}

	return slices.Contains(values.List(stored, values.Refused), rule)
}

// storeAnswer stores the answers Always and Never, which outlast the session.
func (ln *Launcher) storeAnswer(in *Installed, rule string, answer Answer) error {
	h, err := ln.Home()
	if err != nil {
		return err
	}

	switch answer {
	case Always:
		return grants.Change(h, in.Project, in.Name, in.Identity(), func(d *grants.Decision) {
			if !slices.Contains(d.Allow, rule) {
				d.Allow = append(d.Allow, rule)
			}
		})
	case Never:
		stored, err := h.OwnValues(in.Project, in.Name)
		if err != nil {
			return err
		}

		list := append(values.List(stored, values.Refused), rule)

		return h.SetValues(in.Project, in.Name, map[string]store.Value{values.Refused: {Text: values.TextOf(list), Plain: true}}, nil)
	}

	return nil
}
