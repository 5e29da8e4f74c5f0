package sandboxpolicy

import (
	"net"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	// compoundRE matches a value with several fields, such as JSON or k=v;k=v, or with several URLs.
	compoundRE = lazyregexp.New(`^\s*(\{|\[\s*["'{]|[\w .-]+=)|^[^?#]*://[^?#]*[,;]\s*[a-z+]+://`)
	urlRE      = lazyregexp.New(`[A-Za-z][A-Za-z0-9+]*://[^\s"'\\;}]+`)
	nextField  = lazyregexp.New(`,([\w.+-]+(?:=|://))`) // Other commas are between the hosts of one URL.
	hostField  = lazyregexp.New(`(?i)(?:^|[^a-z])(?:host|hostname|server|data source)["']?\s*[:=]\s*["']?(?:tcp:)?([a-z0-9][a-z0-9.-]*)(?:[:,](\d+))?(:/)?`)
	portField  = lazyregexp.New(`(?i)(?:^|[^a-z])port["']?\s*[:=]\s*["']?(\d+)`)
	objectRE   = lazyregexp.New(`[^{}]+`)
)

// maxFields limits the addresses that are read from one value. The user is asked when the server needs another one.
const maxFields = 100

// hostsInFields returns the rules for the URLs in a value with several fields, and for the hosts that it names with a port.
func hostsInFields(text string) (rules []string) {
	for _, address := range urlRE.FindAllString(nextField.ReplaceAllString(text, " $1"), maxFields) {
		found, _ := hostsOfURL(address) // The URL of a file has none.
		rules = append(rules, found...)
	}

	for _, object := range objectRE.FindAllString(text, maxFields) {
		host := hostField.FindStringSubmatch(object)
		if host == nil || host[3] != "" {
			continue
		}

		if port := portField.FindStringSubmatch(object); port != nil && host[2] == "" {
			host[2] = port[1]
		}

		rule := net.JoinHostPort(host[1], host[2])
		if _, err := egress.ParseRule(rule); err == nil && host[2] != "" {
			rules = append(rules, rule)
		}
	}

	slices.Sort(rules)

	return slices.Compact(rules)
}
