package launcher

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/gateway"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/sandbox"
	"github.com/mcphub/mcphub/internal/values"
)

// BrowserSetting is the setting that mcpm gives packages that start a browser.
const BrowserSetting = "CHROME_PATH"

// Settings with which servers find and start a browser. Users rarely know their values.
var (
	browserVariables = []string{"PLAYWRIGHT_MCP_EXECUTABLE_PATH", "PUPPETEER_EXECUTABLE_PATH", BrowserSetting, "CHROME_EXECUTABLE_PATH"}
	browserPaths     = append([]string{"executablePath", "executable-path"}, browserVariables...)

	// Chromium cannot create its own sandbox in that of mcpm.
	browserConfined = map[string]string{"PLAYWRIGHT_MCP_SANDBOX": "false", "chromeArg": "--no-sandbox"}
)

// browsers are the programs of Chrome, Chromium, and Edge. The commands on PATH are often scripts, which look for files that
// a server does not see.
var browsers = map[string][]string{
	"linux": {
		"/opt/google/chrome/chrome", "/usr/lib/chromium/chromium", "/usr/lib/chromium-browser/chromium-browser", "/usr/lib64/chromium-browser/chromium-browser",
		"/usr/lib64/chromium/chromium", "/opt/microsoft/msedge/msedge", "/opt/brave.com/brave/brave",
	},
	"darwin": {
		"/Applications/Google Chrome.app/Contents/MacOS/Google Chrome", "/Applications/Chromium.app/Contents/MacOS/Chromium",
		"/Applications/Microsoft Edge.app/Contents/MacOS/Microsoft Edge", "/Applications/Brave Browser.app/Contents/MacOS/Brave Browser",
	},
	"windows": {
		`${ProgramFiles}\Google\Chrome\Application\chrome.exe`, `${LOCALAPPDATA}\Google\Chrome\Application\chrome.exe`,
		`${ProgramFiles(x86)}\Microsoft\Edge\Application\msedge.exe`,
	},
}

// chooseBrowser sets the settings for a browser that the user left open. It returns the browser, or "" if the server uses
// none.
func (ln *Launcher) chooseBrowser(inputs []values.Input, vars map[string]string, confined bool) (browser string) {
	for _, in := range inputs {
		if slices.Contains(browserPaths, in.Name) {
			if browser = cmp.Or(vars[in.Name], ln.browser()); browser != "" {
				vars[in.Name] = browser
			}
		}

		if value := browserConfined[in.Name]; value != "" && confined && vars[in.Name] == "" {
			vars[in.Name] = value
		}
	}

	return browser
}

// provideBrowser lets the libraries of a server find a browser. In the sandbox of Linux, they get a script with the
// options that it needs there: there is no display, and it cannot create a sandbox of its own. Few servers have settings
// for that.
func (ln *Launcher) provideBrowser(s *gateway.Server, browser string) error {
	if browser == "" || s.Sandbox != nil && (s.Sandbox.Container != nil || !s.Sandbox.Subprocess) {
		return nil
	}

	if s.Sandbox != nil && ln.OS == "linux" {
		script, err := ln.browserScript(browser)
		if err != nil {
			return err
		}

		s.Sandbox.Mounts = append(s.Sandbox.Mounts, sandbox.Mount{Path: script})
		if browser == ln.browser() && !sandboxpolicy.System(browser) { // others need a permission
			s.Sandbox.Mounts = append(s.Sandbox.Mounts, sandbox.Mount{Path: filepath.Dir(browser)})
		}

		s.Sandbox.Links = append(s.Sandbox.Links, sandbox.Link{At: browsers["linux"][0], To: script})
		browser = script
	}

	for _, name := range browserVariables {
		s.Env = slices.DeleteFunc(s.Env, func(kv string) bool { return strings.HasPrefix(kv, name+"=") })
		s.Env = append(s.Env, name+"="+browser)
	}

	return nil
}

func (ln *Launcher) browserScript(browser string) (string, error) {
	h, err := ln.Home()
	if err != nil {
		return "", err
	}

	text := "#!/bin/sh\nexec '" + strings.ReplaceAll(browser, "'", `'\''`) + "' --no-sandbox --headless --disable-background-networking \"$@\"\n"
	sum := sha256.Sum256([]byte(text))
	path := filepath.Join(h.Dir, "cache", "browser", "chrome-"+hex.EncodeToString(sum[:6]))

	if have, err := os.ReadFile(path); err == nil && string(have) == text {
		return path, nil
	}

	return path, install.WriteFile(path, []byte(text), 0o755)
}

// browser returns the path of an installed browser, or "".
func (ln *Launcher) browser() string {
	for _, path := range browsers[ln.OS] {
		path = filepath.FromSlash(os.Expand(path, ln.Getenv))
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path
		}
	}

	return ""
}
