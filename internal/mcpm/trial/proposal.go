package trial

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// evidence is all that is known about a server when its permissions are proposed.
type evidence struct {
	uses

	at    Place
	named *manifest.Permissions // named is what the user's text or an earlier version gave it. It may be nil.
	tools []core.Capability     // tools is empty if the server did not start.
	seen  outcome

	needsPrograms bool // The server only started once it could start programs.
}

var (
	// localJob matches the names of servers whose job is on this machine, even if they also use a service.
	localJob = lazyregexp.New(`\b(files?|filesystem|fs|git|codebase|editor|shell|terminal|desktop|eslint|lint|excel|xlsx|docx|pptx|pdf|csv)\b`)
	// aboutPrograms matches descriptions of tools that say that they start a program.
	aboutPrograms = lazyregexp.New(`(?i)\b(cli|command[- ]line|shell|terminal|subprocess|ffmpeg|yt-dlp|kubectl|docker|(runs?|executes?) (an? |the )?(\S+ )?command)\b`)
	// aboutFiles matches descriptions of tools that may work on the project without taking a path.
	aboutFiles = lazyregexp.New(`(?i)\b(files?|director(y|ies)|folders?|project|codebase|repo(sitory)?|workspace)\b`)
	// localPage matches the words that say what a tool reads, and not from which service.
	localPage = lazyregexp.New(`(?i)\b(urls?|web\w*|pages?|sites?|html|http|markdown|pdf|rss|feeds?|images?|videos?|read\w*|scrap\w*|crawl\w*|content|links?)\b`)
)

// probePrograms are the programs with which libraries examine the machine. They go on without them.
var probePrograms = []string{
	"sh", "dash", "bash", "uname", "ldconfig", "ldconfig.real", "ldd", "getconf", "lsb_release", "hostname", "id", "whoami", "which", "file", "gcc", "cc", "ld",
	"objdump", "cat", "head", "xdg-open",
}

// permissions returns what mcpm proposes for the server, in addition to what it has.
func (ev *evidence) permissions() manifest.Permissions {
	p := ev.seen.needs
	p.Filesystem = slices.Clone(p.Filesystem)

	if ev.seen.report != nil { // It started without writing outside of the project and the home directory.
		p.Filesystem = slices.DeleteFunc(p.Filesystem, func(f manifest.PathPermission) bool { return f.Access == "write" && filepath.IsAbs(f.Path) })
	}

	project := ev.projectAccess()
	if project != "" {
		p.Filesystem = append(p.Filesystem, manifest.PathPermission{Path: "${workspace}", Access: project})
	}

	if !ev.isClient() && project == "" { // Other servers only keep logs and caches there, for which their private home is enough.
		p.Filesystem = append(p.Filesystem, ev.seen.ownDirs...)
	}

	p.Subprocess = ev.startsPrograms(project != "")
	p.Network = networkPermission(ev.rules()).Network

	return p
}

func networkPermission(rules []string) manifest.Permissions {
	return manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: rules}}
}

func rulesOf(p *manifest.Permissions) []string {
	return cmp.Or(cmp.Or(p, &manifest.Permissions{}).Network, &manifest.NetworkPermissions{}).Outbound
}

// rules returns the hosts to propose.
func (ev *evidence) rules() []string {
	rules := slices.Clone(rulesOf(&ev.seen.needs))

	if ev.fetchesPages() || slices.Contains(rulesOf(ev.named), "*:443") {
		rules = slices.DeleteFunc(rules, func(rule string) bool {
			return strings.HasSuffix(rule, ":443") && learn.Public(strings.TrimSuffix(rule, ":443"))
		})

		if ev.fetchesPages() {
			rules = append(rules, manifest.AnyWebsite()...)
		}

		return rules
	}

	hosts := slices.Clone(ev.hosts)

	if !ev.key { // A server with a key passes addresses on to its API.
		for _, tool := range ev.tools {
			hosts = append(hosts, hostsOfPages(ev.server, tool)...)
		}
	}

	for _, host := range hosts {
		if !strings.Contains(host, ":") {
			host += ":443"
		}

		rules = append(rules, host)
	}

	return rules
}

func (ev *evidence) hasHosts() bool {
	return len(ev.hosts) > 0 || len(rulesOf(&ev.seen.needs)) > 0 || len(rulesOf(ev.named)) > 0
}

// isClient reports whether the server's job is to use a service.
func (ev *evidence) isClient() bool {
	return (ev.hasHosts() || ev.key || ev.fetchesPages()) && !hasLocalJob(ev.server)
}

func hasLocalJob(server string) bool {
	return localJob.MatchString(strings.Join(learn.NameWords(server), " "))
}

// fetchesPages reports whether the server itself gets any page that a tool is given. Many servers only pass the address to their
// API, or take addresses of one service.
func (ev *evidence) fetchesPages() bool {
	if ev.browses() {
		return true
	}

	return slices.ContainsFunc(ev.tools, func(tool core.Capability) bool {
		return slices.ContainsFunc(pageInputs(tool), func(in toolInput) bool {
			if learn.NamedAfter(ev.server, localPage.ReplaceAllString(in.description, "")) {
				return false
			}

			if ev.hasHosts() {
				return ev.readsHTML && in.required
			}

			return in.required || !ev.key
		})
	})
}

// browses reports whether the server's browser visits websites. Some only render pages of their own with it.
func (ev *evidence) browses() bool {
	if len(ev.tools) == 0 { // Without tools to go by, a key says that its job is another.
		return ev.browser && !ev.key
	}

	return ev.browser && slices.ContainsFunc(ev.tools, leadsBrowser)
}

// projectAccess returns the access to the project that the server needs, or "".
func (ev *evidence) projectAccess() string {
	if ev.at.Workspace == "" || ev.namesDirectory() {
		return ""
	}

	local := ev.toolsWith(func(tool core.Capability) bool {
		return needsLocalFiles(tool) || worksInDirectory(tool) || ev.runsGit(tool) || (!ev.key && speaksOfProject(tool, ev.at.Workspace))
	})
	withFiles := ev.toolsWith(func(tool core.Capability) bool {
		return takesFiles(tool) || ev.runsGit(tool) || speaksOfProject(tool, ev.at.Workspace)
	})
	worksInDir := ev.seen.looksAround || ev.worksInDir()

	// A client that can also upload or save a file asks when it does.
	const toolsPerLocalTool = 4

	switch {
	case ev.isClient() && (len(local) == 0 || len(local)*toolsPerLocalTool < len(ev.tools)):
		return ""
	case len(withFiles) == 0 && !worksInDir:
		return ""
	case len(ev.tools) > 0 && !ev.seen.savesInDir && !slices.ContainsFunc(ev.tools, ev.mayWrite):
		return "read"
	}

	return "write"
}

// mayWrite reports whether a tool may change files. One that does not say what it does can do that through any program.
func (ev *evidence) mayWrite(tool core.Capability) bool {
	saysNothing := tool.Description == "" && !readingVerb.MatchString(strings.Join(nameWords(tool.Name), " "))

	return changesFiles(tool) || (ev.programs && saysNothing)
}

func (ev *evidence) runsGit(tool core.Capability) bool { return ev.programs && isGitCommand(tool) }

// worksInDir reports whether the code asks for the working directory in order to work in it.
func (ev *evidence) worksInDir() bool {
	if !ev.workDir || (ev.named != nil && len(ev.named.Filesystem) > 0) {
		return false
	}

	described := slices.ContainsFunc(ev.tools, func(tool core.Capability) bool { return tool.Description != "" })

	return !described || ev.programs || ev.toolsSay(aboutFiles) // Without descriptions, the code is all there is to go by.
}

// namesDirectory reports whether the user has told the server where to work.
func (ev *evidence) namesDirectory() bool {
	return ev.named != nil && slices.ContainsFunc(ev.named.Filesystem, func(f manifest.PathPermission) bool {
		info, err := os.Stat(ev.at.absolute(f.Path))
		if err != nil {
			return true // It is a new directory, or a setting.
		}

		return info.IsDir() && f.Access == "write"
	})
}

// startsPrograms reports whether the server needs to start programs. Clients have such code for chores, such as reading a keychain.
func (ev *evidence) startsPrograms(inProject bool) bool {
	started := slices.ContainsFunc(ev.seen.programs, func(path string) bool {
		name := filepath.Base(path)
		return !slices.Contains(probePrograms, name) && (name != "git" || !ev.isClient())
	})

	if started || ev.needsPrograms {
		return true
	}

	usesNetworkItself := len(ev.hosts) > 0 || ev.readsHTML

	return ev.programs && (!ev.isClient() || !usesNetworkItself || inProject || ev.mostlySay(aboutPrograms))
}

func (ev *evidence) toolsWith(condition func(core.Capability) bool) []core.Capability {
	return slices.DeleteFunc(slices.Clone(ev.tools), func(tool core.Capability) bool { return !condition(tool) })
}

func (ev *evidence) toolsSay(words *lazyregexp.Regexp) bool {
	return slices.ContainsFunc(ev.tools, func(tool core.Capability) bool { return words.MatchString(tool.Description) })
}

// mostlySay reports whether the descriptions of at least a quarter of the tools have certain words.
func (ev *evidence) mostlySay(words *lazyregexp.Regexp) bool {
	saying := ev.toolsWith(func(tool core.Capability) bool { return words.MatchString(tool.Description) })

	return len(saying) > 0 && 4*len(saying) >= len(ev.tools)
}

// addTo adds the proposal to a manifest, whose tools are part of the evidence.
func (ev *evidence) addTo(m *manifest.Manifest) {
	if ev.tools == nil {
		ev.tools = manifest.CapabilitiesOf(m)
	}

	ev.tools = ev.toolsWith(func(c core.Capability) bool { return c.Type == core.Tool })
	m.Permissions = unionPermissions(m.Permissions, ev.permissions())
}

// hostSettings returns the variables in which the user names a host.
func hostSettings(p *manifest.Permissions) (names []string) {
	for _, rule := range rulesOf(p) {
		manifest.Expand(rule, func(name string) string {
			names = append(names, name)
			return ""
		})
	}

	return names
}
