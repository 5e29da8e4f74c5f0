package learn

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// codeNames are the files and directories from which programs load code or commands, wherever they are.
var codeNames = []string{
	"node_modules", "site-packages", "dist-packages", "__pycache__", "__pypackages__", ".venv", ".direnv", ".envrc",
	".husky", ".githooks", ".pre-commit-config.yaml", ".devcontainer", ".vscode", ".idea", ".mcpmrc", "mcp.json", ".mcp.json", "mcpm-lock.json",
}

// homeCode are the paths in the home directory that shells, the desktop, editors, and package managers run or load.
var homeCode = []string{
	".profile", ".bashrc", ".bashrc.d", ".bash_profile", ".bash_login", ".bash_logout", ".bash_aliases", ".bash_completion",
	".zshrc", ".zshenv", ".zprofile", ".zlogin", ".zlogout", ".zsh", ".oh-my-zsh", ".cshrc", ".tcshrc", ".kshrc", ".login",
	".config/fish", ".config/zsh", ".config/nushell", ".config/powershell", "Documents/PowerShell", "Documents/WindowsPowerShell",
	".xinitrc", ".xprofile", ".xsession", ".xsessionrc", ".pam_environment", ".config/environment.d", ".config/autostart",
	".config/systemd", ".local/share/systemd", ".local/share/applications", ".local/share/dbus-1", ".local/share/bash-completion",
	".config/mimeapps.list", ".config/plasma-workspace", ".config/i3", ".config/sway", ".config/hypr", ".config/direnv",
	"Library/LaunchAgents", "Applications", "AppData/Roaming/Microsoft/Windows/Start Menu", "AppData/Local/Programs",
	".gitconfig", ".config/git", ".git-templates", ".hgrc", ".tmux.conf", ".config/tmux", ".gdbinit", ".ipython", ".jupyter", ".Rprofile",
	".vimrc", ".vim", ".config/nvim", ".local/share/nvim", ".emacs", ".emacs.d", ".config/emacs", ".vscode-server", ".config/Code",
	"bin", ".bin", ".local/bin", ".local/lib", "Library/Python", "AppData/Roaming/npm", "AppData/Roaming/Python",
	".npm", ".npm-global", ".node_modules", ".nvm", ".fnm", ".volta", ".bun", ".deno", ".yarn", ".yarnrc", ".pnpm-store",
	".local/share/pnpm", "Library/pnpm", ".local/share/fnm", ".cache/node", ".cache/yarn", ".cache/node-gyp",
	".pyenv", ".conda", ".condarc", ".virtualenvs", ".pip", ".config/pip", ".cache/pip", ".config/uv", ".cache/uv", ".local/share/uv",
	".local/pipx", ".local/share/pipx", ".cache/pypoetry", ".cache/pre-commit", ".cache/ms-playwright", ".cache/puppeteer",
	".asdf", ".config/mise", ".local/share/mise", ".nix-profile", ".cargo", ".rustup", "go/bin", "go/pkg", ".cache/go-build", ".config/go",
	".rbenv", ".rvm", ".gem", ".sdkman", ".gradle", ".m2", ".dotnet", ".nuget", ".mcpm",
}

// systemCode are the directories outside of the home directory with programs, services, and their settings.
var systemCode = []string{
	"/etc", "/usr", "/bin", "/sbin", "/lib", "/lib64", "/boot", "/nix", "/snap", "/var/spool/cron", "/var/lib/dpkg",
	"/opt/homebrew", "/opt/local", "/home/linuxbrew",
	"/Applications", "/Library/LaunchAgents", "/Library/LaunchDaemons",
}

// extensionNames are the entries among the settings of a program that have code, or instructions that a model follows.
var extensionNames = []string{
	"bin", "shims", "hooks", "plugins", "extensions", "skills", "commands", "agents", "rules", "settings.json", "settings.local.json",
	"claude.md", "agents.md", "gemini.md",
}

// runtimeMarks are files that show that a directory is the installation of a runtime.
var runtimeMarks = []string{
	"pyvenv.cfg", "conda-meta", "bin/python", "bin/python3", "bin/node", "bin/ruby", "bin/perl", "bin/php", "bin/java", "bin/go", "python.exe", "node.exe",
}

// searchVariables list directories in which programs and libraries are looked up.
var searchVariables = []string{"PATH", "PYTHONPATH", "NODE_PATH", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH", "ZDOTDIR", "BASH_ENV", "PYTHONSTARTUP"}

// RunLater reports whether a path has something that other programs later run, outside of the sandbox. mcpm never proposes write
// access to such a path. The project as a whole is the exception, since changing it is the job of many servers.
func (at Place) RunLater(path string) bool {
	if path == at.Workspace {
		return false
	}

	return at.hasCode(path) || at.hasCode(withoutLinks(path))
}

func (at Place) hasCode(path string) bool {
	inProject := within(path, at.Workspace) && !within(at.Home, at.Workspace)

	// The directories above the project or the home directory say nothing about a path in them.
	top := ""
	if inProject {
		top = at.Workspace
	} else if within(path, at.Home) {
		top = at.Home
	}

	for dir := path; dir != top && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if isCodeName(dir) || at.isRuntime(dir) || at.isExtension(dir) {
			return true
		}
	}

	if top == "" && withinAny(path, systemCode) {
		return true
	}

	if !inProject && (filepath.Base(path) == ".git" || isProgram(path)) {
		return true
	}

	isCheckout := at.exists(filepath.Join(path, ".git"))

	return slices.ContainsFunc(at.codePaths(), func(code string) bool {
		if within(at.Home, code) || (inProject && within(at.Workspace, code)) {
			return false
		}

		return within(path, code) || (within(code, path) && !isCheckout)
	})
}

// codePaths returns the paths with code that are known by their place on this machine.
func (at Place) codePaths() []string {
	getenv := at.Getenv
	if getenv == nil {
		getenv = os.Getenv
	}

	list := []string{at.Store, getenv("MCPM_HOME")}

	for _, rest := range homeCode {
		list = append(list, filepath.Join(at.Home, rest))

		if setting, ok := strings.CutPrefix(rest, ".config/"); ok {
			list = append(list, filepath.Join(getenv("XDG_CONFIG_HOME"), setting))
		}
	}

	for _, name := range searchVariables {
		list = append(list, filepath.SplitList(getenv(name))...)
	}

	env := hosts.Env{OS: runtime.GOOS, Home: at.Home, Project: at.Workspace, Getenv: getenv}

	for _, h := range hosts.All() {
		for _, p := range h.Paths(env) {
			list = append(list, p.Path)
		}
	}

	return slices.DeleteFunc(list, func(path string) bool { return !filepath.IsAbs(path) })
}

func isCodeName(path string) bool {
	name := filepath.Base(path)
	parent := filepath.Base(filepath.Dir(path))

	switch {
	case strings.HasSuffix(parent, ".git"):
		return name == "hooks" || name == "config" || name == "modules"
	case parent == ".github":
		return name == "workflows"
	}

	return slices.Contains(codeNames, name) || filepath.Ext(name) == ".pth"
}

func (at Place) isRuntime(dir string) bool {
	if paths.Same(dir, filepath.Join(at.Home, ".local")) { // Its bin often has links to runtimes, but its share has the data of all programs.
		return false
	}

	return slices.ContainsFunc(runtimeMarks, func(mark string) bool { return at.exists(filepath.Join(dir, mark)) })
}

// isExtension reports whether a path extends another program, such as ~/.claude/hooks.
func (at Place) isExtension(path string) bool {
	if !slices.Contains(extensionNames, strings.ToLower(filepath.Base(path))) || at.isNamedAfterServer(path) {
		return false
	}

	parent := filepath.Dir(path)
	inHiddenDir := strings.HasPrefix(filepath.Base(parent), ".") && filepath.Dir(parent) == at.Workspace

	return inHiddenDir || at.isInSettingsDir(path)
}

// programHeaders are the first bytes of scripts and of programs for Linux and macOS.
var programHeaders = []string{"#!", "\x7fELF", "\xcf\xfa\xed\xfe", "\xca\xfe\xba\xbe"}

// isProgram reports whether a file can be started. Its mode is not enough, since some file systems mark all files as executable.
func isProgram(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}

	if !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return strings.EqualFold(filepath.Ext(path), ".exe")
	}

	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer file.Close()

	header, err := io.ReadAll(io.LimitReader(file, 4))
	if err != nil {
		return true
	}

	return slices.ContainsFunc(programHeaders, func(known string) bool { return bytes.HasPrefix(header, []byte(known)) })
}

// withoutLinks resolves the links in the part of a path that exists.
func withoutLinks(path string) string {
	real, err := filepath.EvalSymlinks(path)
	if err == nil {
		return real
	}

	parent := filepath.Dir(path)
	if parent == path {
		return path
	}

	return filepath.Join(withoutLinks(parent), filepath.Base(path))
}
