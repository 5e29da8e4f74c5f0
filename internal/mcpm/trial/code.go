package trial

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// uses is what the code of a package seems to need. A trial start does not show it, since servers only act when a tool is called.
type uses struct {
	server    string
	hosts     []string
	programs  bool
	browser   bool
	workDir   bool
	key       bool // The code reads the key for a service from its environment.
	readsHTML bool // It has a library that gets the text out of web pages.
}

// Words in code that starts programs, and in code that starts a browser.
var (
	programWords = []string{
		"child_process", `"execa"`, `'execa'`, "simple-git", `"cross-spawn"`, `'cross-spawn'`, "import_cross_spawn", "node-pty", "shelljs",
		"import subprocess", "from subprocess", "subprocess.run(", "subprocess.Popen(", "create_subprocess_", "anyio.run_process(",
		"pexpect.spawn(", "pty.spawn(", "pty.fork(", "os.system(", "os.popen(", "import pypandoc", `"os/exec"`,
	}
	browserWords = []string{
		"puppeteer.launch(", "chromium.launch", ".launch(puppeteer", `"playwright-core`,
		`'playwright-core`, `"playwright"`, `'playwright'`, `"puppeteer-core"`, `'puppeteer-core'`,
	}
	keyWords = []string{"_API_KEY", "_APIKEY", "_API_TOKEN", "_ACCESS_TOKEN", "_BOT_TOKEN", "_CLIENT_SECRET", "_PASSWORD", "Bearer $", "Bearer {"}

	readsToken     = lazyregexp.New(`env\S{1,12}?[A-Z_]*_TOKEN\b`)
	addressSetting = lazyregexp.New(`_(URL|HOST|ENDPOINT)$`)
	otherAddress   = lazyregexp.New(`REDIRECT|CALLBACK|WEBHOOK|PROXY|DATABASE|DB_|REDIS|PUBLIC|AUTH`)

	// signIn matches the paths of code with which users sign in through their browser.
	signIn = lazyregexp.New(`(?i)oauth|device[-_]?code|(^|/)(auth|login)[-_./]`)
	// startsProgram matches a call that starts a program.
	startsProgram = lazyregexp.New(`[^.\w](spawn|exec|execFile)(Sync|Async)?\(|subprocess\.\w+\(|child_process\w*\.\w+\)?\(`)
)

// usesIn reads the code of a package. Of its dependencies, it only reads those for the service that the package is named after.
// replaced lists the variables in which the user has named a host.
func usesIn(tree string, name core.Name, replaced []string) uses {
	kind, identifier := name.Package()
	dirs := packageDirs(tree, kind, identifier)
	own, bundled := readSources(dirs)
	dependencies := dependenciesOf(tree, kind, identifier)

	u := usesOf(string(name), own, replaced)
	u.browser = u.browser || drivesBrowser(tree, kind)
	u.readsHTML = slices.ContainsFunc(dependencies, readsHTML)

	isForService := func(text string) bool { return learn.NamedAfter(u.server, text) }

	if slices.ContainsFunc(replaced, namesInstance) {
		u.hosts = slices.DeleteFunc(u.hosts, isForService)
		return u
	}

	if hasLocalJob(u.server) || slices.ContainsFunc(u.hosts, isForService) {
		return u
	}

	clients := slices.DeleteFunc(bundled, func(s source) bool { return !isForService(s.path) })

	for _, dependency := range dependencies {
		if isForService(dependency) {
			code, _ := readSources(packageDirs(tree, kind, dependency))
			clients = append(clients, code...)
		}
	}

	// A library knows many more hosts than one server uses.
	hosts := slices.DeleteFunc(hostsIn(u.server, clients, nil), func(host string) bool { return !isForService(host) })
	if len(hosts) > maxLibraryHosts {
		hosts = slices.DeleteFunc(hosts, func(host string) bool { return !strings.HasPrefix(host, "api.") })
	}

	if len(hosts) <= maxLibraryHosts {
		u.hosts = append(u.hosts, hosts...)
	}

	return u
}

// namesInstance reports whether a variable says where the server's service is, so that its public address is not needed.
func namesInstance(variable string) bool {
	return addressSetting.MatchString(variable) && !otherAddress.MatchString(variable)
}

// usesOf returns what code seems to use.
func usesOf(server string, code []source, replaced []string) uses {
	u := uses{server: server}

	for _, s := range code {
		has := func(word string) bool { return strings.Contains(s.text, word) }

		u.workDir = u.workDir || usesWorkDir(s.text)
		u.key = u.key || slices.ContainsFunc(keyWords, has) || (has("_TOKEN") && readsToken.MatchString(s.text))
		u.programs = u.programs || (slices.ContainsFunc(programWords, has) && !onlyOpensPages(s))
		u.browser = u.browser || slices.ContainsFunc(browserWords, func(word string) bool {
			return has(word) && (strings.Contains(word, ".launch") || has("from "+word) || has("require("+word))
		})
	}

	u.hosts = hostsIn(server, code, replaced)

	return u
}

// onlyOpensPages reports whether code starts programs only to show a page, for which mcpm asks the user instead. Such code has
// one call for each system.
func onlyOpensPages(s source) bool {
	const systems = 3

	if signIn.MatchString(s.path) {
		return true
	}

	return strings.Contains(s.text, "xdg-open") && len(startsProgram.FindAllString(s.text, systems+1)) <= systems
}

// addBrowser gives a server that starts a browser what it needs for that. It does nothing for other servers.
func (u uses) addBrowser(m *manifest.Manifest) {
	if !u.browser {
		return
	}

	m.Permissions = unionPermissions(m.Permissions, manifest.Permissions{Subprocess: true})

	pkg := m.Servers["default"].Package
	if pkg == nil {
		return
	}

	if !slices.ContainsFunc(pkg.EnvironmentVariables, func(kv model.KeyValueInput) bool { return kv.Name == launcher.BrowserSetting }) {
		kv := model.KeyValueInput{Name: launcher.BrowserSetting}
		kv.Format = model.FormatFilePath
		kv.Description = "Path of Chrome or Chromium. Default: the installed one."
		pkg.EnvironmentVariables = append(slices.Clone(pkg.EnvironmentVariables), kv)
	}
}
