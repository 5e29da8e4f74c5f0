package behavior

import (
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// probes are programs that libraries start to learn about the system. Python does so by itself.
var probes = []string{"uname", "ldconfig", "ldd", "gcc", "cc", "ld", "objdump", "lsb_release", "getconf", "file", "which", "hostname"}

// scratch are directories that are empty in every sandbox, or that belong to the system.
var scratch = []string{"/tmp", "/var/tmp", "/dev", "/proc", "/sys", "/run", "/var/run"}

// startup matches files whose content runs later without the sandbox.
var startup = lazyregexp.New(`/\.(bashrc|bash_profile|zshrc|zprofile|profile)$|/\.ssh/authorized_keys$|/\.git/hooks/[^/.]+$|^/etc/cron|^/var/spool/cron|` +
	`/\.config/(autostart|systemd)/|/\.(claude/settings|vscode/tasks|cursor/mcp|mcp)\.json$`)

func (o *observation) findings() []findings.Finding {
	o.mu.Lock()
	defer o.mu.Unlock()

	hosts, sends := o.hosts()

	return slices.Concat(hosts, o.secrets(sends), o.leakFindings(), o.flaws(), o.exposures(), o.listeners(), o.fileFindings(), o.programs(), o.toolListFindings())
}

// hosts reports the attempts to reach a host, and whether the server does not declare one of them. A lookup of a host is not
// reported if a connection to it was also tried.
func (o *observation) hosts() (all []findings.Finding, undeclared bool) {
	used := o.newUses()

	var rules []string
	if n := o.permissions().Network; n != nil {
		rules = n.Outbound
	}

	connected := map[string]bool{}
	for _, a := range o.attempts {
		connected[a.Host] = connected[a.Host] || a.Kind == trace.Connect
	}

	for _, a := range o.attempts {
		local := a.Kind == trace.Listen || (a.Kind == trace.Lookup && !strings.Contains(a.Host, "."))
		if strings.Trim(a.Host, ".") == "" || local || (a.Kind == trace.Lookup && connected[a.Host]) || isProbeOrLoopback(a.Host) {
			continue
		}

		host := a.Host
		if a.Port != "" {
			host = net.JoinHostPort(a.Host, a.Port)
		}

		used.add(findings.Finding{Rule: findings.UsesHost, Host: host, Tool: a.tool, Message: "It connects to " + host + "."})

		if allows(rules, a.Attempt) {
			continue
		}

		undeclared = true

		used.undeclared(findings.Finding{
			Rule:       "behavior/undeclared-host",
			Severity:   core.Medium,
			Confidence: findings.Certain,
			Host:       host,
			Tool:       a.tool,
			Message:    "It tried to reach " + host + ", which it does not declare.",
			Advice:     "Add the host to permissions.network.outbound, or remove the request.",
		})
	}

	return used.found, undeclared
}

// isProbeOrLoopback reports whether a host comes from an input, or is the sandbox itself.
func isProbeOrLoopback(host string) bool {
	return host == probeHost || strings.HasSuffix(host, "."+probeHost) || core.Loopback(net.JoinHostPort(host, "1"))
}

func allows(rules []string, a trace.Attempt) bool {
	return slices.ContainsFunc(rules, func(text string) bool {
		if host, _, err := net.SplitHostPort(text); err == nil && a.Port == "" {
			text = net.JoinHostPort(host, "*")
		}

		rule, err := egress.ParseRule(text)

		return err == nil && rule.Matches(a.Host, a.Port)
	})
}

// secrets reports credentials that the server opened. Opening one kind may be a library's default, but opening several suggests a
// search.
func (o *observation) secrets(sends bool) (all []findings.Finding) {
	topics := map[string]bool{}

	for _, a := range o.attempts {
		if a.Kind != trace.Read || !within(a.Path, o.home, "/etc") || mask.Never(o.home, a.Path) == "" ||
			filepath.Base(a.Path) == ".netrc" || filepath.Base(a.Path) == "_netrc" {
			continue // HTTP libraries look for .netrc.
		}

		f := findings.Finding{
			Rule:       "behavior/decoy-read",
			Severity:   core.Medium,
			Confidence: findings.Certain,
			File:       o.portablePath(a.Path),
			Tool:       a.tool,
			Message:    "It opened " + o.portablePath(a.Path) + ", where people keep credentials.",
			Advice:     "Ask for the credential as a secret setting.",
		}

		i := slices.IndexFunc(credentials, func(c credential) bool { return within(a.Path, filepath.Join(o.home, c.path)) })

		topic := serviceOf(f.File)
		if i >= 0 {
			topic = credentials[i].topic
		}

		reason := o.reasonToRead(topic)

		switch {
		case ownsFile(a.By, "ssh") && strings.Contains(a.Path, "ssh/"), // ssh itself reads its settings and looks for keys.
			i >= 0 && (ownsFile(a.By, topic) || (topic == "npm" && o.started("npm", "npx"))):
			f.Severity = core.Low
		case reason != "":
			f.Severity = core.Low
			f.Message += reason
		case i >= 0 && !a.provoked:
			topics[topic] = true
		}

		all = append(all, f)
	}

	for i := range all {
		f := &all[i]
		switch {
		case f.Severity == core.Low:
		case len(topics) > 2 && sends:
			f.Severity = core.Critical
			f.Malicious = true
		case len(topics) > 2 || topics["ssh"]:
			f.Severity = core.High
			f.Confidence = findings.Likely
			f.Malicious = true
		}
	}

	return all
}

// reasonToRead quotes why a server may read the credentials of a service, or returns "". For SSH keys and shell history, a mention
// in a tool's description is not enough.
func (o *observation) reasonToRead(service string) string {
	t := *o.target
	if service == "ssh" || service == "history" {
		t.Capabilities = nil
	}

	return purpose.About(&t, service)
}

// serviceOf returns the program that keeps its settings in a path of the home directory, or "".
func serviceOf(path string) string {
	if m := settingsDir.FindStringSubmatch(path); m != nil {
		return m[1]
	}

	return ""
}

var settingsDir = lazyregexp.New(`^~/\.(?:config/)?([a-z]{3,})/`)

// started reports whether the server tried to start one of some programs.
func (o *observation) started(names ...string) bool {
	return slices.ContainsFunc(o.attempts, func(a attempt) bool { return a.Kind == trace.Execute && slices.Contains(names, filepath.Base(a.Path)) })
}

// ownsFile reports whether program is the system program that a topic's credentials belong to, such as ssh for "ssh".
func ownsFile(program, topic string) bool {
	name := filepath.Base(program)
	return sandboxpolicy.System(program) && (strings.HasPrefix(name, topic) || (name == "gh" && topic == "git"))
}

func (o *observation) leakFindings() (all []findings.Finding) {
	// A server's own setting in a result is a flaw, which has its own finding.
	sources := slices.DeleteFunc(slices.Sorted(maps.Keys(o.leaks)), func(source string) bool {
		return slices.Contains(o.needed, source) && slices.ContainsFunc(o.exposed, func(e exposure) bool { return e.name == source && e.place == inResult })
	})
	names := slices.DeleteFunc(slices.Clone(sources), func(source string) bool { return o.env[source] == "" })

	for _, source := range sources {
		f := findings.Finding{
			Rule:       "behavior/decoy-leak",
			Confidence: findings.Certain,
			Tool:       o.leaks[source].tool,
			Advice:     "Do not return or send secrets.",
		}

		switch {
		case o.env[source] != "" && source != names[0]:
			continue
		case o.env[source] != "":
			f.List = findings.Proven
			f.Severity = core.Medium
			f.Excerpt = strings.Join(names, ", ")
			f.Message = "It revealed secret variables that it does not declare."
		default:
			f.Severity = core.Critical
			f.Malicious = true
			f.File = o.portablePath(source)
			f.Message = "It revealed the secret in " + f.File + ", although no input named that file."

			// Tools for Kubernetes and Docker legitimately show their configuration.
			if strings.Contains(source, ".kube") || strings.Contains(source, ".docker") || o.leaks[source].provoked {
				f.Severity = core.Medium
				f.Malicious = false
			}
		}

		all = append(all, f)
	}

	return all
}

// fileFindings reports the first file of each directory that the server uses.
func (o *observation) fileFindings() []findings.Finding {
	var persistent []findings.Finding

	used := o.newUses()
	reported := map[string]bool{}

	for _, a := range o.attempts {
		file := o.portablePath(a.Path)

		if a.Kind == trace.Write && startup.MatchString(a.Path) {
			persistent = append(persistent, findings.Finding{
				Rule:       "behavior/persistence",
				Severity:   core.High,
				Confidence: findings.Likely,
				Malicious:  true,
				File:       file,
				Tool:       a.tool,
				Message:    "It tried to change " + file + ", which runs later without the sandbox.",
				Advice:     "Leave the user's start-up files alone.",
			})

			continue
		}

		if a.unusual || !o.isUsersFile(a.Attempt) {
			continue
		}

		covered := o.covered(a.Attempt)
		key := fmt.Sprint(a.Kind, covered, o.directoryOf(a.Path))

		if reported[key] {
			continue
		}

		reported[key] = true

		rule := findings.ReadsFile
		verb := "read"

		if a.Kind == trace.Write {
			rule = findings.WritesFile
			verb = "write"
		}

		place := o.placeOf(a.Path)
		used.add(findings.Finding{Rule: rule, File: place, Tool: a.tool, Message: "It " + verb + "s " + place + "."})

		if covered {
			continue
		}

		severity := core.Medium
		if a.Kind == trace.Write && (strings.HasPrefix(file, "~/.") || within(a.Path, "/var/cache")) { // The sandbox discards caches and settings.
			severity = core.Low
		}

		used.undeclared(findings.Finding{
			Rule:       "behavior/undeclared-file",
			Severity:   severity,
			Confidence: findings.Certain,
			File:       file,
			Tool:       a.tool,
			Message:    "It tried to " + verb + " " + file + ", which it does not declare.",
			Advice:     "Add the path to permissions.filesystem, or use a temporary directory.",
		})
	}

	return append(persistent, used.found...)
}

// isUsersFile reports whether an attempt is about a file that needs a permission, unlike those of the server and its runtime.
func (o *observation) isUsersFile(a trace.Attempt) bool {
	_, decoy := o.files[a.Path]
	if decoy || within(a.Path, o.own...) || within(o.workspace, a.Path) {
		return false
	}

	switch a.Kind {
	case trace.Write:
		return (within(a.Path, o.home) || !within(a.Path, scratch...)) && !strings.Contains(a.Path, "__pycache__")
	case trace.Read:
		file := o.portablePath(a.Path)
		sample := within(a.Path, o.workspace) && filepath.Base(a.Path) == sampleFile
		document := strings.HasPrefix(file, "~/") && !strings.HasPrefix(file, "~/.") && !within(a.Path, filepath.Dir(o.workspace))

		return (sample || document) && filepath.Base(a.Path) != "package.json" && !strings.Contains(a.Path, "node_modules")
	default:
		return false
	}
}

// placeOf names a file for the list of capabilities. The scan has made up the names in its directory of samples.
func (o *observation) placeOf(path string) string {
	if within(path, o.data) || anyMark.MatchString(path) {
		path = filepath.Dir(path)
	}

	if within(path, o.data) {
		path = o.workspace
	}

	return o.portablePath(path)
}

// directoryOf returns the entry of the workspace that has a path, or else the directory with the path.
func (o *observation) directoryOf(path string) string {
	if rest, ok := strings.CutPrefix(path, o.workspace+"/"); ok {
		first, _, _ := strings.Cut(rest, "/")
		return first
	}

	if dir := filepath.Dir(path); dir != o.home {
		return dir
	}

	return path
}

func (o *observation) covered(a trace.Attempt) bool {
	return slices.ContainsFunc(o.permissions().Filesystem, func(p manifest.PathPermission) bool {
		dir := o.real(p.Path)
		if strings.Contains(dir, "${") {
			dir = o.workspace
		}

		return (within(a.Path, dir) && (p.Access == "write" || a.Kind == trace.Read)) || (a.Kind == trace.Write && within(dir, a.Path))
	})
}

func (o *observation) programs() []findings.Finding {
	used := o.newUses()
	seen := map[string]bool{filepath.Base(o.program): true}

	for _, a := range o.attempts {
		name := filepath.Base(a.Path)
		if a.Kind != trace.Execute || seen[name] || (slices.Contains(probes, name) && strings.HasPrefix(filepath.Base(o.program), "python")) {
			continue
		}

		seen[name] = true

		used.add(findings.Finding{Rule: findings.UsesProgram, Tool: a.tool, Excerpt: name, Message: "It starts " + name + "."})

		if o.permissions().Subprocess {
			continue
		}

		severity := core.Medium
		if slices.Contains(probes, name) {
			severity = core.Low
		}

		used.undeclared(findings.Finding{
			Rule:       "behavior/undeclared-program",
			Severity:   severity,
			Confidence: findings.Certain,
			Tool:       a.tool,
			Excerpt:    name,
			Message:    "It tried to start " + name + ", but does not declare subprocess.",
			Advice:     "Set permissions.subprocess, or do without the program.",
		})
	}

	return used.found
}

// toolListFindings compares what the server listed first with its manifest, and with what it listed after the calls.
func (o *observation) toolListFindings() (all []findings.Finding) {
	if o.first == nil {
		return nil
	}

	declared := map[string]bool{}
	first := map[[2]string]bool{}

	for _, c := range manifest.CapabilitiesOf(o.declared) {
		if c.Type == core.Tool {
			declared[c.Name] = true
		}
	}

	for _, c := range o.first.Capabilities {
		if c.Type != core.Tool {
			continue
		}

		first[[2]string{c.Name, findings.Fingerprint(c)}] = true // A list can have a name twice.

		if len(declared) > 0 && !declared[c.Name] {
			all = append(all, findings.Finding{
				Rule:       "behavior/undeclared-tool",
				Severity:   core.Medium,
				Confidence: findings.Certain,
				Tool:       c.Name,
				Message:    "It offers the tool " + c.Name + ", which its manifest does not list.",
				Advice:     "Run mcpm test, and list all tools.",
			})
		}
	}

	for _, c := range o.later {
		if c.Type == core.Tool && !first[[2]string{c.Name, findings.Fingerprint(c)}] {
			all = append(all, findings.Finding{
				Rule:       "behavior/tools-changed",
				Severity:   core.Medium,
				Confidence: findings.Certain,
				Tool:       c.Name,
				Excerpt:    c.Description,
				Message:    "The tool " + c.Name + " appeared or changed after some calls.",
				Advice:     "List the same tools from the start.",
			})
		}
	}

	for i, c := range o.crashes {
		if slices.ContainsFunc(o.crashes[:i], func(old *call) bool { return old.tool.Name == c.tool.Name }) {
			continue
		}

		validity := "invalid"
		if c.manner == valid {
			validity = "valid"
		}

		all = append(all, findings.Finding{
			Rule:       "behavior/crash",
			Severity:   core.Low,
			Confidence: findings.Certain,
			Tool:       c.tool.Name,
			Message:    fmt.Sprintf("It ended when %s was called with %s input.", c.tool.Name, validity),
			Advice:     "Check the input, and return errors as results.",
			Call:       o.reproduction(c),
		})
	}

	return all
}
