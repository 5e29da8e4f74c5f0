package trial

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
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

// htmlReaders are parts of the names of libraries that get the text out of web pages.
var htmlReaders = []string{
	"readability", "readabilipy", "turndown", "cheerio", "jsdom", "linkedom", "html-to-text", "html-parser", "html-markdown", "html-to-markdown", "defuddle",
	"beautifulsoup", "bs4", "markdownify", "trafilatura", "html2text", "newspaper", "selectolax", "feedparser", "rss-parser", "markitdown",
}

func readsHTML(library string) bool {
	return slices.ContainsFunc(htmlReaders, func(name string) bool { return strings.Contains(strings.ToLower(library), name) })
}

// maxMetadata limits the bytes of the file that lists the dependencies of a package.
const maxMetadata = 1 << 20

var requirement = lazyregexp.New(`(?m)^Requires-Dist: ([\w.-]+)`)

// dependenciesOf returns the names of the direct dependencies of a package.
func dependenciesOf(tree, kind, identifier string) (names []string) {
	if kind == core.NPMPackage {
		var declared struct {
			Dependencies map[string]string `json:"dependencies"`
		}

		text, _ := input.File(filepath.Join(packageDirs(tree, kind, identifier)[0], "package.json"), maxMetadata)
		_ = json.Unmarshal(text, &declared) // A file that cannot be read gives no hints.

		return slices.DeleteFunc(slices.Sorted(maps.Keys(declared.Dependencies)), func(name string) bool { return !filepath.IsLocal(name) })
	}

	project, _, _ := strings.Cut(identifier, "[")

	for _, info := range paths.Glob(tree, "*.dist-info") {
		if name, _, _ := strings.Cut(filepath.Base(info), "-"); packages.SameProject(name, project) {
			text, _ := input.File(filepath.Join(info, "METADATA"), maxMetadata) // A file that cannot be read gives no hints.

			for _, found := range requirement.FindAllStringSubmatch(string(text), maxRead) {
				names = append(names, found[1])
			}
		}
	}

	return names
}
