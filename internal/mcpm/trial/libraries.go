package trial

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// browserDrivers are the libraries that exist to start a browser, by the kind of package. Servers often use them through
// another library, where reading their own code does not show it.
var browserDrivers = map[string][]string{
	core.NPMPackage:  {"playwright-core", "patchright-core", "puppeteer-core", "chrome-launcher", "selenium-webdriver", "webdriverio"},
	core.PyPIPackage: {"playwright", "patchright", "pyppeteer", "selenium", "nodriver", "zendriver"},
}

// drivesBrowser reports whether the tree of a package has such a library.
func drivesBrowser(tree, kind string) bool {
	return slices.ContainsFunc(browserDrivers[kind], func(name string) bool {
		if kind == core.PyPIPackage {
			return len(paths.Glob(tree, name+"-*.dist-info")) > 0
		}

		_, err := os.Stat(filepath.Join(tree, "node_modules", name))

		return err == nil
	})
}
