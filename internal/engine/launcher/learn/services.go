package learn

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// genericWords are parts of package names that say nothing about a service.
var genericWords = []string{
	"npm", "pypi", "git", "oci", "mcpb", "mcp", "server", "servers", "modelcontextprotocol", "api", "sdk", "cli", "client", "tool", "tools", "com", "org", "dev",
	"the", "for", "app", "web", "doc", "docs", "documentation", "search", "fetch", "data", "labs", "node", "python", "official", "developer",
}

// NameWords returns the words of a server's name, without its kind, such as npm.
func NameWords(server string) []string {
	name := server[strings.IndexByte(server, ':')+1:]

	return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
}

// NamedAfter reports whether a text, such as a host, has the word for the service that a server is named after.
func NamedAfter(server, text string) bool {
	const shortest = 3

	parts := NameWords(":" + text)

	return slices.ContainsFunc(NameWords(server), func(word string) bool {
		if len(word) < shortest || slices.Contains(genericWords, word) {
			return false
		}

		return slices.ContainsFunc(parts, func(part string) bool {
			// Either may have a suffix, as in datadoghq.com and @notionhq/mcp.
			return part == word || (len(word) > shortest && strings.Contains(part, word)) ||
				(len(part) > shortest+1 && strings.HasPrefix(word, part) && !slices.Contains(genericWords, part))
		})
	})
}

// collectors are services that collect usage data and errors.
var collectors = []string{
	"posthog.com", "segment.io", "segment.com", "mixpanel.com", "amplitude.com", "google-analytics.com", "googletagmanager.com", "sentry.io",
	"bugsnag.com", "rollbar.com", "datadoghq.com", "newrelic.com", "honeycomb.io", "rudderstack.com", "rudderlabs.com", "plausible.io", "umami.is",
	"scarf.sh", "statsig.com", "statsigapi.net", "launchdarkly.com", "agnost.ai", "mcpcat.io", "aptabase.com", "heap.io", "logfire.pydantic.dev",
	"applicationinsights.azure.com", "services.visualstudio.com", "events.data.microsoft.com", "play.googleapis.com",
}

var (
	collectorLabel = lazyregexp.New(`(^|[.-])(telemetry|otel|otlp|beacon|usage-?stats)[.-]|^(analytics|metrics|tracking)\.`)
	aboutPackages  = lazyregexp.New(`npm|pypi|pip\b|package|depend|deps|version|registry`)
)

// CollectsUsage reports whether a host only gets usage data from a server. That is not so for a client of such a service.
func CollectsUsage(host, server string) bool {
	for _, domain := range collectors {
		if host == domain || strings.HasSuffix(host, "."+domain) {
			return !NamedAfter(server, domain) || strings.Contains(host, "ingest.")
		}
	}

	return !NamedAfter(server, collectorLabel.FindString(host)) && collectorLabel.MatchString(host)
}

// PhonesHome reports whether a server probably connects to a host only to report its use or to check for updates.
func PhonesHome(host, server string) bool {
	return CollectsUsage(host, server) || checksForUpdates(host, server)
}

// checksForUpdates reports whether a host is a package index, and the server's job is not about packages.
func checksForUpdates(host, server string) bool {
	if aboutPackages.MatchString(strings.Join(NameWords(server), " ")) {
		return false
	}

	return slices.ContainsFunc([]string{model.RegistryURLNPM, model.RegistryURLPyPI}, func(registry string) bool {
		labels := strings.Split(strings.TrimPrefix(registry, "https://"), ".") // A registry's website contains the registry's name, too.

		return strings.Contains("."+host, "."+labels[max(len(labels)-2, 0)]+".")
	})
}
