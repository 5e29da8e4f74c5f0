package launcher

import (
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Failure is a call of a tool that failed.
type Failure struct {
	Tool      string
	Arguments []string // Arguments lists the arguments of the call that are texts.
	Message   string
	Begun     time.Time
}

// The kernel does not report which files and programs it refuses, and tracing every system call would slow servers down. So these
// patterns find them in the error messages of Node.js, Python, and Go. A server that fakes such a message only causes a question
// to the user.
var (
	programRE           = lazyregexp.New(`spawn(?:Sync)? (\S+) E(?:ACCES|PERM)|fork/exec (\S+): permission denied|\[Errno (?:2|13)\] [^:]+: '([^']+)'`)
	notFoundRE          = lazyregexp.New(`([\w.+-]+): (?:command )?not found|spawn(?:Sync)? ([\w.+-]+) ENOENT|exec: \\?"([\w.+-]+)\\?"|\[Errno 2\] [^:]+: '([\w.+-]+)'`)
	refusedRE           = lazyregexp.New(`(?i)refused|connect|fetch failed`)
	localRE             = lazyregexp.New(`(?:localhost|127\.0\.0\.1|::1\]?)(?::|', |"?\)?, port )(\d{2,5})\b`)
	quotedRE            = lazyregexp.New(`'(/[^'\n]+)'|"(/[^"\\\n]+)\\?"|(?:^|\s)(/[^\s'",:;]+)`)
	readOnly            = lazyregexp.New(`(?i)\bEROFS\b|read-?only (file system|database)`)
	failedWriteRE       = lazyregexp.New(`(?i)\b(EACCES|EPERM|Errno 1|Errno 13)\b|operation not permitted|(cannot|could not|failed to|unable to|error) (writ|sav)(e|ing)\b`)
	missingFileRE       = lazyregexp.New(`(?i)\bENOENT\b|no such file|not a (valid )?directory|\b(path|directory) (\S+ )?(does not exist|not found)`)
	noRepositoryRE      = lazyregexp.New(`(?i)not (a|in a|inside a) (valid )?git repo`)
	noNetworkRE         = lazyregexp.New(`(?i)connect|fetch failed|proxy|network|socket hang up|\b403\b`)
	serversOwnRefusalRE = lazyregexp.New(`(?i)\b(outside|not (in|within)) (of )?(the )?allowed`)
	writingToolRE       = lazyregexp.New(`(?i)(^|[_-])(write|create|edit|save|move|rename|delete|remove|append|insert|update|patch|commit|export|add)`)
)

// maxCandidates says how many paths and programs of one message are looked up.
const maxCandidates = 32

// Lacks returns the permission without which a call probably failed, or an empty Need.
func (sv *Supervisor) Lacks(f Failure) Need {
	sv.mu.Lock()
	s := sv.server
	host := sv.host
	hostAt := sv.hostAt
	sv.mu.Unlock()

	var permission, action string

	for _, lacks := range []func(*transport.Server, Failure) (string, string){sv.lacksPort, sv.lacksProgram, sv.lacksPath, sv.lacksIndex} {
		permission, action = lacks(s, f)
		if permission != "" {
			break
		}
	}

	if permission == "" && !hostAt.Before(f.Begun) && sv.mayAsk(host) {
		return Need{Permission: host, Question: sv.hostQuestion(host) + " If so, mcpm repeats the call."} // The refusal is reported already.
	}

	if permission == "" {
		permission, action = sv.lacksLogin(s)
		if permission == "" {
			return Need{}
		}
	}

	sv.mu.Lock()
	if len(sv.lacking) < maxCandidates {
		sv.lacking[permission] = true
	}
	sv.mu.Unlock()

	n := Need{Permission: permission, Refusal: "did not let the server " + action, Command: sv.in.allowCommand(permission)}
	if sv.replacer.Running() && sv.mayAsk(permission) {
		n.Question = "May " + sv.in.Name.String() + " " + action + "? If so, mcpm restarts it and repeats the call."
	}

	return n
}

// lacksPort finds a refused connection to localhost that the user was not asked about at the time. A server may connect only while
// it starts, before questions are possible, and not every sandbox notices such connections.
func (sv *Supervisor) lacksPort(s *transport.Server, f Failure) (permission, action string) {
	if !refusedRE.MatchString(f.Message) {
		return "", ""
	}

	sv.mu.Lock()
	used := maps.Clone(sv.ports)
	sv.mu.Unlock()

	ports := capturedGroups(localRE, f.Message+" "+strings.Join(f.Arguments, " "))
	if len(ports) == 0 {
		ports = slices.DeleteFunc(slices.Sorted(maps.Keys(used)), func(port string) bool { return !sv.mayAsk("net=localhost:" + port) })
	}

	for _, port := range ports {
		at := "localhost:" + port
		if use := used[port]; use.allowed || use.at.After(f.Begun) || sv.ln.isControlPort(port) {
			continue
		}

		if _, err := egress.ParseRule(at); err != nil {
			continue
		}

		if rulesMatch(s.Sandbox.Network, "localhost", port) {
			continue
		}

		if sv.ln.inWSL() || !isPortFree(port) {
			return "net=" + at, "connect to " + at
		}
	}

	return "", ""
}

// lacksIndex finds a call that failed for lack of a package index. Most connections to one only check for updates, so this needs a
// refusal during the call, and an error about the network.
func (sv *Supervisor) lacksIndex(_ *transport.Server, f Failure) (permission, action string) {
	sv.mu.Lock()
	defer sv.mu.Unlock()

	if !sv.indexAt.After(f.Begun) || sv.hostAt.After(f.Begun) {
		return "", ""
	}

	if !noNetworkRE.MatchString(f.Message) && !strings.Contains(f.Message, sv.index.Host) {
		return "", ""
	}

	return "net=" + sv.index.Missing, "connect to " + progress.Clean(sv.index.Missing)
}

// inWSL reports whether localhost may also lead to programs of Windows, which Linux does not list.
func (ln *Launcher) inWSL() bool { return ln.Getenv("WSL_DISTRO_NAME") != "" }

func (sv *Supervisor) lacksProgram(s *transport.Server, f Failure) (permission, action string) {
	if s.Sandbox.Subprocess {
		return sv.lacksInstallation(s, f)
	}

	for _, name := range capturedGroups(programRE, f.Message) {
		if slices.Contains(f.Arguments, name) && filepath.IsAbs(name) && strings.Contains(f.Message, "[Errno 2]") {
			continue
		}

		if _, err := exec.LookPath(name); err == nil {
			return "subprocess", "start other programs, such as " + progress.Clean(filepath.Base(name))
		}
	}

	return "", ""
}

// lacksInstallation finds programs that the user has in PATH outside of the system's directories, as with Cargo or Homebrew.
func (sv *Supervisor) lacksInstallation(s *transport.Server, f Failure) (permission, action string) {
	if s.Sandbox.Container != nil {
		return "", ""
	}

	at := sandboxpolicy.Machine{Home: sv.ln.UserHome, LookPath: sv.ln.LookPath}

	for _, name := range capturedGroups(notFoundRE, f.Message) {
		for _, path := range at.Installation(name) {
			if !sandboxpolicy.Seen(path, s.Sandbox.Mounts) {
				return "read=" + path, "run " + name + " from " + progress.Clean(path)
			}
		}
	}

	return "", ""
}

// lacksPath looks for a path in the arguments and the message of a failed call that the sandbox hides or keeps read-only. It
// returns the permission for the first one and its description, or empty strings.
func (sv *Supervisor) lacksPath(s *transport.Server, f Failure) (permission, action string) {
	at, err := sv.ln.LearnPlace(sv.in.Project, s)
	if err != nil {
		return "", ""
	}

	if serversOwnRefusalRE.MatchString(f.Message) {
		return "", ""
	}

	at.Server = string(sv.in.Name)
	mounts := s.Sandbox.Mounts
	candidates := slices.Concat(f.Arguments, capturedGroups(quotedRE, f.Message))
	refusedWrite := readOnly.MatchString(f.Message)

	// A server that may read the project only has a working directory of its own if it saved files there. It leaves that for a writable project.
	missesProject := slices.Contains(s.Writes, s.Dir) && meansProject(at.Workspace, f)
	if missesProject || (s.Dir == at.Workspace && refusesRelativeWrite(f.Message)) {
		candidates = append(candidates, at.Workspace)
	}

	for _, path := range candidates {
		if u, err := url.Parse(path); err == nil && u.Scheme == "file" {
			path = u.Path
		}

		path = paths.FromHome(at.Home, path)
		path = filepath.Clean(path)
		if !filepath.IsAbs(path) || isSystemPath(path) {
			continue
		}

		seen := sandboxpolicy.Seen(path, mounts)
		readingFallsShort := refusedWrite || missesProject || failedWriteRE.MatchString(f.Message)

		if sandboxpolicy.Writable(path, mounts) || (seen && !readingFallsShort) {
			continue
		}

		write := seen || refusedWrite || writingToolRE.MatchString(f.Tool)
		grant := at.Grant(path, write)
		switch {
		case grant == "" || sandboxpolicy.Writable(grant, mounts) || (!write && sandboxpolicy.Seen(grant, mounts)):
		case write:
			return "write=" + grant, "read and change " + progress.Clean(grant)
		default:
			return "read=" + grant, "read " + progress.Clean(grant)
		}
	}

	return "", ""
}

// refusesRelativeWrite reports whether a message says that a write failed, and names no absolute path for it.
func refusesRelativeWrite(message string) bool {
	for line := range strings.Lines(message) {
		if readOnly.MatchString(line) || failedWriteRE.MatchString(line) {
			return !quotedRE.MatchString(line)
		}
	}

	return false
}

// meansProject reports whether a call failed because the server's working directory lacks what the project has: a Git repository,
// or a relative path of the arguments.
func meansProject(project string, f Failure) bool {
	inProject := func(path string) bool {
		if !filepath.IsLocal(path) {
			return false
		}

		_, err := os.Lstat(filepath.Join(project, path))

		return err == nil
	}

	if slices.ContainsFunc(f.Arguments, filepath.IsAbs) {
		return false
	}

	if noRepositoryRE.MatchString(f.Message) {
		return inProject(".git")
	}

	return missingFileRE.MatchString(f.Message) && slices.ContainsFunc(f.Arguments, inProject)
}

// capturedGroups returns what the alternatives of a pattern capture.
func capturedGroups(re *lazyregexp.Regexp, text string) []string {
	var out []string
	for _, m := range re.FindAllStringSubmatch(text, maxCandidates) {
		out = append(out, strings.Join(m[1:], ""))
	}

	return out
}
