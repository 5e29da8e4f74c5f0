package code

import (
	"bytes"
	"context"
	"path"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	installCheck  = "install-scripts"
	installAdvice = "Publish the files that the package needs, so that no code runs during installation."
)

// installScripts inspects the files that run code during an installation or at each start of Python: package.json, binding.gyp,
// setup.py, .pth files, and sitecustomize.py or usercustomize.py.
func installScripts(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	return files.Inspect(ctx, t, func(f files.File) ([]findings.Finding, error) {
		var inspect func(context.Context, files.Text) ([]findings.Finding, error)

		name, top := f.Name(), !strings.Contains(f.InPackage(), "/")
		switch {
		case name == "package.json" && (top || f.Own):
			inspect = npmScripts
		case name == "binding.gyp" && top:
			inspect = gypCommands
		case name == "setup.py" && (top || f.Own):
			inspect = setupPy
		case f.Ext() == ".pth" && (top || f.Own), (name == "sitecustomize.py" || name == "usercustomize.py") && top:
			return f.Search(ctx, pythonStartup) // PyTorch models also end in .pth, and can have any size.
		default:
			return nil, nil
		}

		text, err := f.Read()
		if err != nil {
			return nil, err
		}

		return inspect(ctx, text)
	})
}

func atInstall(t files.Text, subject string) command {
	return command{
		in:      t,
		dir:     path.Dir(t.Path),
		check:   installCheck,
		subject: subject,
		advice:  installAdvice,
		certain: !strings.Contains(t.InPackage(), "/"),
	}
}

// runsAtInstallFinding returns the finding for code that runs during installation and shows no harm.
func runsAtInstallFinding(t files.Text, message string, offset int) findings.Finding {
	f := findings.Finding{
		Rule:       installCheck + "/present",
		Severity:   core.Low,
		Confidence: findings.Certain,
		Message:    message,
		Advice:     installAdvice,
	}
	return t.At(f, offset)
}

var otherScript = lazyregexp.New(`\b(?:npm|pnpm|yarn|bun) (?:run(?:-script)? )?([\w:.-]+)`)

// npmScripts inspects the lifecycle scripts in a package.json. A script that runs at each installation is reported even if
// nothing harmful is found in it.
func npmScripts(ctx context.Context, t files.Text) (found []findings.Finding, err error) {
	scripts := map[string]pattern.Value{}

	for v := range pattern.Values(t.Bytes) {
		if !v.IsKey && v.Parent == "scripts" && v.Depth == 2 {
			scripts[v.Key] = v // npm uses the last one, too.
		}
	}

	for _, name := range []string{"preinstall", "install", "postinstall", "prepare", "preprepare", "postprepare", "prepublish", "preuninstall", "postuninstall"} {
		script, ok := scripts[name]

		always := strings.HasSuffix(name, "install") && !strings.HasSuffix(name, "uninstall") // The others do not run for dependencies.
		if !ok || (!always && !t.Own) {
			continue
		}

		c := atInstall(t, "The script "+name)
		c.text = withCalled(script.Text, scripts)
		c.offset = script.Offset

		harm, err := c.harm(ctx)
		found = append(found, harm...)

		if err != nil {
			return found, err
		}

		if always && len(harm) == 0 {
			found = append(found, runsAtInstallFinding(t, c.subject+" runs when npm installs the package.", script.Offset))
		}
	}

	return found, nil
}

// withCalled appends the scripts that a script starts by name.
func withCalled(text string, scripts map[string]pattern.Value) string {
	all := []string{text}
	seen := map[string]bool{}

	for i := 0; i < len(all); i++ {
		for _, call := range otherScript.FindAllStringSubmatch(all[i], -1) {
			if script, ok := scripts[call[1]]; ok && !seen[call[1]] {
				seen[call[1]] = true
				all = append(all, script.Text)
			}
		}
	}

	return strings.Join(all, "\n")
}

var gypExpansion = lazyregexp.New(`<!@?\(([^\n]*)\)`)

// gypCommands checks the commands that node-gyp runs, which npm starts even without a script.
func gypCommands(ctx context.Context, t files.Text) ([]findings.Finding, error) {
	c := atInstall(t, "A command in binding.gyp")
	c.offset = max(0, bytes.Index(t.Bytes, []byte("<!")))

	var all []string
	for _, m := range gypExpansion.FindAllStringSubmatch(string(t.Bytes), -1) {
		all = append(all, m[1])
	}

	c.text = strings.Join(all, "\n")

	return c.harm(ctx)
}

var installHook = lazyregexp.New(`(?m)^class \w+\([\w.]*(?:install|develop|egg_info)\):`)

func setupPy(_ context.Context, t files.Text) ([]findings.Finding, error) {
	found := atInstall(t, "setup.py").inScript(t)

	if at := installHook.FindStringSubmatchIndex(string(t.Bytes)); at != nil && len(found) == 0 {
		found = append(found, runsAtInstallFinding(t, "setup.py replaces a step of the installation with its own code.", at[0]))
	}

	return found, nil
}

var importLine = lazyregexp.New(`(?m)^import[ \t]`)

// pythonStartup checks files that Python runs at every start, even if the package is never imported.
func pythonStartup(t files.Text) []findings.Finding {
	at := []int{0}
	if t.Ext() == ".pth" {
		at = importLine.FindStringSubmatchIndex(string(t.Bytes))
		if at == nil {
			return nil
		}
	}

	c := atInstall(t, "Code that runs at every start of Python")

	code := t
	code.Path += ".py"

	found := c.inScript(code)
	if len(found) > 0 && found[0].Severity != core.Medium {
		found[0].File = t.Path
		return found
	}

	if len(found) > 0 || (t.Ext() == ".pth" && usesPowerfulModule(string(t.Bytes))) {
		return []findings.Finding{t.At(c.finding(pattern.Sign(core.High, findings.Likely, "decodes code, starts programs, or uses the network"), false), at[0])}
	}

	return []findings.Finding{runsAtInstallFinding(t, "The file runs at every start of Python.", at[0])}
}

var (
	powerfulName = lazyregexp.New(`b64decode|subprocess|os\.system|marshal|fromhex|socket`)
	amongWords   = lazyregexp.New(`\b([A-Za-z]+) (?:subprocess|marshal|socket) [A-Za-z]+\b`)
)

// usesPowerfulModule reports whether Python code names what decodes code, starts programs, or opens connections. Such a name
// between two words is part of a message, unless it is imported there.
func usesPowerfulModule(source string) bool {
	for _, m := range amongWords.FindAllStringSubmatch(source, maxCommands) {
		if !strings.HasSuffix(m[1], "import") && !strings.HasSuffix(m[1], "from") { // An escaped line break adds an "n".
			source = strings.Replace(source, m[0], m[1], 1)
		}
	}

	return powerfulName.MatchString(source)
}
