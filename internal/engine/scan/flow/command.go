package flow

import (
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	viaShell = lazyregexp.New(`^(?:child_process\.exec(?:Sync)?|shelljs\.exec|os\.(?:system|popen)|subprocess\.get(?:status)?output|` +
		`asyncio\.(?:subprocess\.)?create_subprocess_shell|.*\.exec_command|ssh2\..*\.exec|node-ssh\..*\.execCommand|os\.popen[234]|commands\.get\w+|sudo-prompt\.exec|exec-sh.*|` +
		`invoke\.(?:run|sudo)|(?:fabric|asyncssh)\..*\.(?:run|sudo)|(?:ppadb|adbutils|adb_shell|.*adbkit)\b.*\.shell)$`)
	// splitsWords matches functions that take a command as one text, and split it without a shell.
	splitsWords = lazyregexp.New(`^(?:pexpect\.(?:spawn|run)|execa\.execaCommand(?:Sync)?|docker\..*\.exec_run)$`)
	withList    = lazyregexp.New(`^(?:child_process\.(?:spawn|execFile)(?:Sync)?|child_process\.spawn\.sync|execa(?:\.execa(?:Sync)?|\.sync)?|Bun\.spawn(?:Sync)?|` +
		`subprocess\.(?:run|call|check_call|check_output|Popen)|anyio\.(?:run|open)_process|node-pty\.spawn|tinyexec\.(?:x|exec)|nano-spawn|trio\.run_process|pty\.spawn)$`)
	withArguments = lazyregexp.New(`^(?:asyncio\.(?:subprocess\.)?create_subprocess_exec|exec\.Command)$`)
	gitWrapper    = lazyregexp.New(`^(?:simple-git.*\(\)\.(?:raw|log|diff|show|clone|fetch|pull|push|checkout|listRemote|reset|revparse|merge|rebase|tag|branch)|` +
		`git\.(?:repo\.)?Repo(?:\.\w+)?\(\)\.git\.\w+|git\.(?:cmd\.)?Git\(\)\.\w+)$`)
)

// command checks a call that starts a program. It collects the words of the command, whose place differs between libraries, and
// then checks them as a shell script or as plain arguments.
func (m *machine) command(c *call) {
	var words []value

	switch {
	case viaShell.MatchString(c.ref):
		m.shell(c, c.arg(0, "cmd", "command"))
		return
	case c.ref == "exec.CommandContext":
		words = c.shifted().args
	case withArguments.MatchString(c.ref):
		words = c.args
	case gitWrapper.MatchString(c.ref):
		words = []value{literal("git")}
		for _, v := range c.args {
			words = append(words, m.items(v)...)
		}
	case c.name == "sendline", strings.HasSuffix(c.ref, "().stdin.write") && isCommandLine(c.arg(0)):
		m.typeInto(c, c.arg(0))
		return
	case splitsWords.MatchString(c.ref) && (c.arg(0).isList() || c.arg(1).isList()):
		words = slices.Concat(m.items(c.arg(0)), m.items(c.arg(1)))
	case splitsWords.MatchString(c.ref) && c.named.get("shell").truth != yes && c.arg(1).get("shell").truth != yes:
		words = m.items(m.split(c.arg(0), " "))
	case splitsWords.MatchString(c.ref):
		words = []value{c.arg(0)}
	case withList.MatchString(c.ref):
		words = m.items(c.arg(0, "args"))
		if m.isJS() && (c.arg(1).isList() || c.arg(1).tainted()) {
			words = slices.Concat(words, m.items(c.arg(1)))
		}
	default:
		return
	}

	shell, _ := c.option("shell")
	switch {
	case len(words) == 0:
	case shell.truth == yes && m.isJS():
		m.shell(c, m.joined(listOf(words...), literal(" ")))
	case shell.truth == yes:
		m.shell(c, words[0])
	case shell.truth != no && m.isJS() && shellOnWindows.MatchString(c.node.Source[:min(len(c.node.Source), maxText)]):
		m.withoutShell(c, words)

		for _, t := range m.taintsReaching(c, listOf(words[1:]...).flat()) {
			m.add(c, t, ampersand|pipe, flaw{kind: commandInjection, severity: core.Medium, doubtful: true, what: "becomes part of a shell command on Windows"})
		}
	default:
		m.withoutShell(c, words)
	}
}

var shellOnWindows = lazyregexp.New(`\bshell\s*:[^,}]*(?i:win)`)

// isCommandLine tells one command with a value in it from a document that a program gets as its input.
func isCommandLine(v value) bool {
	return strings.Count(v.text, "\n") == 1 && strings.HasSuffix(v.text, "\n") && !strings.HasPrefix(v.text, chosen)
}

// typeInto checks a line for an interactive program.
func (m *machine) typeInto(c *call, line value) {
	for _, t := range m.taintsReaching(c, line) {
		f := flaw{kind: commandInjection, severity: core.Medium, doubtful: true, what: "is typed into a program, where a line break starts a further command"}
		if t.before == "" {
			f.power = purpose.Command
		}

		m.add(c, t, newline, f)
	}
}

// loneOption is the ref of a long option that the code adds to a list without a value, which shows that it takes none.
const loneOption = "option"

// bareProgram matches a command that consists of a program, to which the caller only adds arguments.
var bareProgram = lazyregexp.New(`^[\w./-]+ (?:[a-z]+ )?$`)

func (m *machine) shell(c *call, line value) {
	for _, t := range m.taintsReaching(c, line) {
		needs := map[byte]hazard{0: shellSyntax, '\'': singleQuote, '"': substitution | doubleQuote}[quoteAt(t.before, `'"`)]

		f := flaw{kind: commandInjection, severity: core.High, power: purpose.Command, what: "becomes part of a shell command"}
		if bareProgram.MatchString(t.before) && !strings.HasPrefix(t.before, "sudo") {
			f.power = ""
		}

		m.add(c, t, needs, f)
	}
}

var (
	shells       = lazyregexp.New(`^(?:(?:ba|z|da|k)?sh|cmd(?:\.exe)?|powershell(?:\.exe)?|pwsh)$`)
	launchers    = lazyregexp.New(`^(?:docker|podman|sudo|env|wsl|nohup|timeout)$`)
	shellOption  = lazyregexp.New(`^(?:-l?c|/[cC]|-Command)$`)
	interpreters = lazyregexp.New(`^(?:python[\d.]*|node|ruby|perl|osascript|Rscript|php|bun|deno|lua|julia|emacsclient|mongosh)$`)

	// potent matches programs with options that run something, or read or write other files.
	potent = lazyregexp.New(`^(?:git|hg|svn|gh|tar|zip|unzip|7z|curl|wget|aria2c|yt-dlp|youtube-dl|ssh|scp|sftp|rsync|rclone|find|fd|grep|rg|ag|sed|g?awk|` +
		`sort|diff|patch|` +
		`make|cmake|man|less|dig|nmap|tcpdump|tshark|openssl|gpg|ffmpeg|ffprobe|convert|magick|gs|sox|exiftool|pandoc|tesseract|\w*latex|wkhtmltopdf|chrom\w+|dot|` +
		`docker|podman|kubectl|helm|terraform|ansible[\w-]*|aws|gcloud|az|systemctl|journalctl|apt(?:-get)?|brew|npm|npx|pnpm|yarn|pip3?|uvx?|go|cargo|mvn|` +
		`gradle|gcc|clang|` +
		`python[\d.]*|node|pytest|jest|eslint|prettier|ruff|pylint|psql|pg_dump|mysql|mysqldump|sqlite3|redis-cli|jq|sendmail|mail|restic|borg|cp|mv|rm|chmod|` +
		`chown)$`)
	// switches matches options that take no value, so that the next word can be another option.
	switches = lazyregexp.New(`^--(?:no-[\w-]+|\w+-only|oneline|stat|numstat|shortstat|name-status|json|quiet|silent|verbose|force|all|porcelain|short|` +
		`long|hard|soft|` +
		`heads|tags|refs|recursive|cached|staged|graph|follow|patch|bare|mirror|rm|yes|list|count|hidden|line-number|ignore-case|fixed-strings|smart-case|` +
		`location|fail|compressed|dry-run|dump-json|skip-download|delete|archive|progress|decorate|single-branch|show-error|head|global|save-dev)$`)
	// shortSwitches has the letters of such options for programs whose options are dangerous.
	shortSwitches = map[string]string{"git": "paqsvrlfdDw", "grep": "rRnilvwEFHhIcoP", "rg": "nilvwFSHcou", "curl": "sSLfIikv", "wget": "qcrN",
		"tar": "czxtvjJ", "rsync": "avzrhPntlpuq", "zip": "rqj", "unzip": "loq", "ssh": "TtqvN", "scp": "rqp", "sort": "nru", "sed": "nE",
		"jq": "rcs", "nmap": "FAnv"}
)

// withoutShell checks the words of a command that runs without a shell.
func (m *machine) withoutShell(c *call, words []value) {
	if len(words) > 2 && words[1].text == "-m" && (words[0].ref == "sys.executable" || strings.HasPrefix(words[0].text, "python")) {
		words = words[2:]
	}

	name := path.Base(words[0].String())

	for _, t := range m.taintsReaching(c, words[0]) {
		isAllowed := m.known[t.children["#0"]]&slash != 0 // The code has checked the first word.

		if t.before == "" && !isAllowed {
			m.add(c, t, host|slash, flaw{
				kind:     commandInjection,
				severity: core.High,
				power:    purpose.Command,
				what:     "chooses the program that runs",
			})
		}
	}

	for i := 1; i < len(words); i++ {
		previous := words[i-1].String()

		switch {
		case shellOption.MatchString(previous) && !strings.HasPrefix(name, "cmd") && endsWithShell(words[:i-1]),
			(strings.HasPrefix(name, "powershell") || name == "pwsh") && previous == "-Command", name == "ssh" && i == len(words)-1 && i > 1 && previous[:min(1, len(previous))] != "-":
			m.shell(c, words[i])
			return
		case previous == "shell" && strings.HasPrefix(name, "adb"), strings.EqualFold(previous, "/c") && strings.HasPrefix(name, "cmd"):
			m.shell(c, m.joined(listOf(words[i:]...), literal(" ")))
			return
		case interpreters.MatchString(name) && slices.Contains([]string{"-c", "-e", "-r", "--eval"}, previous):
			m.code(c, words[i])
			return
		case previous == "--" || previous == "--end-of-options":
			return
		case interpreters.MatchString(name) && i > 1 && !strings.HasPrefix(previous, "-") &&
			!slices.ContainsFunc(words, func(v value) bool { return v.text == "-m" }):
			return // The rest is for a script of the server.
		}

		for _, t := range m.taintsReaching(c, words[i]) {
			mayBeOption := t.before == "" && (t.form == asWords || words[i-1].ref == loneOption || !takesValue(name, previous))
			if mayBeOption && t.argument().waived&dash == 0 {
				m.add(c, t, dash, optionFlaw(name))
			}

			if t.whole() && (name == "curl" || name == "wget") && !takesValue(name, previous) && !t.argument().resolved {
				m.add(c, t, host, flaw{kind: ssrf, severity: core.Medium, power: purpose.Fetch, restricted: t.compared, what: "chooses the host of a request"})
			}
		}
	}
}

// endsWithShell reports whether the last of the words names a shell. An unknown word only does where a program is expected.
func endsWithShell(words []value) bool {
	if len(words) == 0 {
		return false
	}

	program := path.Base(words[0].String())
	last := path.Base(words[len(words)-1].String())

	if last == hole {
		return len(words) == 1 || launchers.MatchString(program) || words[len(words)-2].text == "--"
	}

	return shells.MatchString(last) && program != hole
}

func optionFlaw(program string) flaw {
	f := flaw{
		kind:     optionInjection,
		severity: core.Medium,
		power:    purpose.Command,
		what:     "can start with a dash, and then is an option for " + program,
	}

	switch {
	case strings.ContainsAny(program, hole+chosen):
		f.severity = core.Low
		f.what = "can start with a dash, and then is an option for a program"
	case !potent.MatchString(program):
		f.severity = core.Low
	}

	return f
}

func takesValue(program, option string) bool {
	switch {
	case !strings.HasPrefix(option, "-") || strings.ContainsAny(option, "="+hole+chosen) || switches.MatchString(option) ||
		strings.Trim(option, "-0123456789") == "":
		return false
	case strings.HasPrefix(option, "--"):
		return true
	}

	return strings.Trim(option[1:], shortSwitches[program]) != "" && !(program == "nmap" && (option[1] == 's' || option[1] == 'T' || option == "-Pn"))
}
