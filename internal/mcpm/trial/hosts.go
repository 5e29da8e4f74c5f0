package trial

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Limits of the search for hosts.
const (
	maxBefore       = 160 // maxBefore limits the bytes in front of an address that say what it is for.
	maxAfter        = 200
	maxScope        = 1500 // maxScope is the distance in bytes within which a local variable is taken to be the same one.
	maxUses         = 20   // maxUses limits how many uses of a variable are followed.
	maxTraced       = 100  // maxTraced limits the addresses whose variables are followed.
	maxHosts        = 8    // If a package has more than maxHosts, only hosts with a similar name count.
	maxLibraryHosts = 2
	shortestGlobal  = 7 // A shorter name, such as url, is taken for that of a local variable.
)

// address is a URL at the start of a string in code.
type address struct {
	host   string // host starts with "*." if the code fills in its first part.
	path   string
	before string // before is the statement in front of the string.
	after  string // after is the code that follows it.
	file   string
	plain  bool // It starts with http, not https.
}

// stringStart matches the start of a string, with the prefixes of Python.
const stringStart = `\s*(?:new URL\(\s*)?(?:[frb]?["'` + "`" + `])?`

var (
	addressRE = lazyregexp.New(`^(\$?\{[^{}]{1,60}\}\.)?((?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?\.)+[a-z]{2,24})([/:?$][^\s"'` + "`" + `]*|["'` + "`" + `{])`)
	// hostOption matches the host in the options of a request of Node.js.
	hostOption = lazyregexp.New(`hostname: ["']((?:[a-z0-9-]+\.)+[a-z]{2,24})["']`)
	comment    = lazyregexp.New(`^\s*(//|/?\*|#|>>>)`)

	// requestCall matches the start of a call that sends a request, up to its address.
	requestCall = lazyregexp.New(`(?i)(?:(?:fetch|request|download|urlopen)\w*|axios|\bgot|\bky|websocket|eventsource|` +
		`(?:client|session|https?|httpx|requests|axios\w*|got|ky)\.(?:get|post|put|patch|delete|head|stream))(?:<[^()]*>)?\)?\(\s*` +
		`(?:["'](?:get|post|put|patch|delete)["'],\s*|[a-z]+,\s*)?(?:url\s*=)?` + stringStart + `(?:\$?\{)?(?:\w+\.)*$`)
	// assignment matches the name that gets a value, which may be the default of a setting.
	assignment = lazyregexp.New(`([A-Za-z_$][\w$]*)["']?\s*(?::\s*[\w\[\]|. ]+?\s*)?(?::?=|:)\s*\(?\s*` +
		`(?:[^=;{}]*(?:\|\||\?\?|\bor\b)|[\w.]+\(\s*["']\w+["']\s*,(?:\s*default\s*=)?|(?:\w+\.)?urljoin\()?` + stringStart + `(?:\$?\{)?(?:\w+\.)*$`)

	// forPeople matches the words in names for addresses to which a server sends nothing.
	forPeople = lazyregexp.New(`\b(docs?|documentation|help|homepage|website|links?|href|examples?|placeholder|sample|schemas?|xmlns|namespace|` +
		`funding|donate|licen[sc]e|bugs|feedback|terms|privacy|pricing|upgrade|signup|dashboard|console|portal|redirects?|callback|referr?er|` +
		`origins|issuer|audience|resource|scopes?|authorize|authorization|auth server|telemetry|tracking|dsn|staging|sandbox|dev|test|description)\b`)
	// forDisplay matches such words that the address of an API may have in its name, too.
	forDisplay = lazyregexp.New(`\b(home|web|site|id|ns|author|repo|repository|issues?|support|info|icons?|logo|images?|img|src|avatar|fonts?|origin|` +
		`analytics|flags?|message|ui|view|viewer|share|keys?|app)\b`)
	// pageHost matches the hosts that usually serve pages for people.
	pageHost    = lazyregexp.New(`^(docs?|developers?|help|support|blog|console|dashboard|app|status|wiki|learn|learning|schemas?|community)\.`)
	forRequests = lazyregexp.New(`\b(api|base|baseurl|endpoints?|host|server|backend|graphql|gateway)\b`)
	apiHost     = lazyregexp.New(`(^|[.-])(\w*apis?\d*|graphql|gql|rest|rpc)[.-]`)
	apiPath     = lazyregexp.New(`(?i)/(api|v\d+(\.\d+)?|graphql|rest)\b`)
	// notRequested matches the paths of pages that only a browser opens, and of files that only matter to a server on the web.
	notRequested = lazyregexp.New(`(?i)/(authorize|\.well-known|jwks|discovery|auth/|dashboard|settings|schemas?/)|callback|redirect`)

	// otherStage matches the hosts of a service for its own tests.
	otherStage = lazyregexp.New(`(^|[.-])(staging|stage|sandbox|dev|test|testnet|qa|beta|preview|demo)\d*[.-]`)
	// otherRegion matches the hosts of a service for one region, and that of its hosted MCP server.
	otherRegion = lazyregexp.New(`(^|[.-])(eu|us|uk|au|ca|in|sg|jp|ap|cn|de|gov|mcp)\d*[.-]`)
)

// references are hosts that code mentions without connecting to them: specifications and schemas.
var references = []string{
	"w3.org", "json-schema.org", "schema.org", "ietf.org", "modelcontextprotocol.io", "opensource.org", "apache.org", "spdx.org", "shields.io",
	"swagger.io", "openapis.org", "schemastore.org",
}

// modelProviders are hosts that the client of another service only uses for optional features.
var modelProviders = []string{"api.openai.com", "api.anthropic.com", "openrouter.ai", "generativelanguage.googleapis.com", "api.groq.com", "api.mistral.ai"}

// hostsIn returns the hosts to which code sends requests. One that it reaches without TLS is listed again, with port 80. It
// leaves out the defaults of the variables in replaced.
func hostsIn(server string, code []source, replaced []string) []string {
	var hosts, sites, plain []string

	search := hostSearch{server: server, code: code}

	for _, s := range code {
		for _, a := range addressesIn(s) {
			isReplaced := slices.ContainsFunc(replaced, func(name string) bool { return strings.Contains(a.before, name) })

			switch {
			case isReplaced || len(hosts) >= maxRead || slices.Contains(hosts, a.host):
			case search.isRequested(a):
				hosts = append(hosts, a.host)

				if a.plain {
					plain = append(plain, a.host)
				}
			case len(sites) == 0 && search.isOwnSite(a) && strings.Contains(s.text, "fetch("):
				sites = append(sites, a.host)
			}
		}
	}

	if len(hosts) == 0 {
		hosts = sites
	}

	hosts = withoutAlternatives(server, hosts)

	if len(hosts) > maxHosts {
		hosts = slices.DeleteFunc(hosts, func(host string) bool { return !learn.NamedAfter(server, host) })
		hosts = hosts[:min(len(hosts), maxHosts)] //nolint:gocritic // The user is asked when the server needs another one.
	}

	for _, host := range plain {
		if slices.Contains(hosts, host) {
			hosts = append(hosts, host+":80")
		}
	}

	slices.Sort(hosts)

	return hosts
}

// addressesIn returns the addresses at the start of strings. Others are part of a comment or a message.
func addressesIn(s source) (list []address) {
	for end := 0; len(list) < maxRead; {
		next := strings.Index(s.text[end:], "://")
		if next < 0 {
			break
		}

		start := end + next
		end = start + len("://")

		front := s.text[max(0, start-maxBefore):start]
		before := strings.TrimRight(front, "htpsw")
		scheme := front[len(before):]

		quoted := strings.TrimRight(before, "\"'`")
		if !slices.Contains([]string{"https", "wss", "http"}, scheme) || len(quoted) != len(before)-1 || comment.MatchString(before[strings.LastIndexByte(before, '\n')+1:]) {
			continue
		}

		found := addressRE.FindStringSubmatch(s.text[end:min(len(s.text), end+maxAfter)])
		if found == nil {
			continue
		}

		a := address{host: found[2], path: found[3], before: statementOf(before), after: s.text[end:min(len(s.text), end+maxScope)], file: s.path}
		a.plain = scheme == "http"

		if found[1] != "" {
			a.host = "*." + a.host
		}

		list = append(list, a)
	}

	if strings.Contains(s.text, "https") && strings.Contains(s.text, "hostname: ") {
		for _, found := range hostOption.FindAllStringSubmatch(s.text, maxHosts) {
			list = append(list, address{host: found[1], before: "request(", file: s.path})
		}
	}

	return list
}

// statementOf returns the last statement of code, which may be continued over several lines.
func statementOf(code string) string {
	lines := strings.Split(code[strings.LastIndexByte(code, ';')+1:], "\n")
	first := len(lines) - 1

	for first > 0 && isContinued(lines[first-1]) {
		first--
	}

	return strings.Join(lines[first:], " ")
}

func isContinued(line string) bool {
	line = strings.TrimSpace(line)

	return slices.ContainsFunc([]string{"(", "=", "||", "??", `",`, "',"}, func(end string) bool { return strings.HasSuffix(line, end) })
}

// hostSearch decides about the addresses in the code of one package.
type hostSearch struct {
	server string
	code   []source
	traced int
}

// isRequested reports whether the code shows that requests go to an address: it is passed to a request, or it is kept as the
// address of an API.
func (h *hostSearch) isRequested(a address) bool {
	if !h.mayBeProposed(a) {
		return false
	}

	if requestCall.MatchString(a.before) {
		return true
	}

	variable := variableOf(a.before)
	words := strings.Join(nameWords(variable), " ")
	named := learn.NamedAfter(h.server, a.host)
	isAPI := apiHost.MatchString(a.host) || apiPath.MatchString(a.path)

	switch {
	case pageHost.MatchString(a.host) && !strings.HasPrefix(a.path, "/api/"):
		return strings.Contains(words, " ") && h.reachesRequest(variable, "")
	case variable != "" && h.reachesRequest(variable, a.after):
		return true
	case forPeople.MatchString(words):
		return false
	case forDisplay.MatchString(words):
		return isAPI
	case forRequests.MatchString(words):
		return named || isAPI || strings.Contains(words, "api")
	}

	// A minifier leaves no names.
	return isAPI && (named || (variable != "" && apiHost.MatchString(a.host)))
}

// isOwnSite reports whether an address is the root of the site that the server is named after, in a variable. That is all that
// can be seen of the requests in minified code.
func (h *hostSearch) isOwnSite(a address) bool {
	const longestMinified = 3

	variable := variableOf(a.before)
	isMinified := variable != "" && len(variable) <= longestMinified && variable != "url"

	return isMinified && len(a.path) == 1 && !pageHost.MatchString(a.host) && learn.NamedAfter(h.server, a.host) && h.mayBeProposed(a)
}

func (h *hostSearch) mayBeProposed(a address) bool {
	host := strings.Replace(a.host, "*", "a", 1)
	isReference := slices.ContainsFunc(references, func(r string) bool { return host == r || strings.HasSuffix(host, "."+r) })

	switch {
	case isReference || !learn.Public(host) || learn.SuspicionOf(host, h.server) != "":
		return false
	case a.plain && !apiHost.MatchString(host) && !apiPath.MatchString(a.path) && !requestCall.MatchString(a.before):
		return false // Such addresses are mostly the names of XML namespaces.
	case host != a.host && !learn.NamedAfter(h.server, host):
		return false
	case strings.Contains(a.path, "token"):
		return !signIn.MatchString(a.file) || !h.hasPersonalKeys()
	}

	return !notRequested.MatchString(a.path)
}

// hasPersonalKeys reports whether users can give the server a key, instead of signing in.
func (h *hostSearch) hasPersonalKeys() bool {
	return slices.ContainsFunc(h.code, func(s source) bool {
		return strings.Contains(s.text, "_API_TOKEN") || strings.Contains(s.text, "_API_KEY") || strings.Contains(s.text, "_PERSONAL_")
	})
}

// variableOf returns the name that a statement gives to the value that follows, or "".
func variableOf(statement string) string {
	if found := assignment.FindStringSubmatch(statement); found != nil {
		return found[1]
	}

	return ""
}

// reachesRequest reports whether a variable is the address of a request, or the start of a local variable that is. scope is the
// code after its assignment.
func (h *hostSearch) reachesRequest(variable, scope string) bool {
	h.traced++

	texts := []string{scope}

	if len(variable) >= shortestGlobal && h.traced <= maxTraced {
		for _, s := range h.code {
			texts = append(texts, s.text)
		}
	}

	return slices.ContainsFunc(texts, func(text string) bool {
		return anyUse(variable, text, func(before, after string) bool {
			if requestCall.MatchString(before) {
				return true
			}

			local := variableOf(before)

			return local != "" && anyUse(local, after, func(before, _ string) bool { return requestCall.MatchString(before) })
		})
	})
}

// anyUse reports whether one of the first uses of a variable satisfies a condition on the code around it.
func anyUse(variable, code string, condition func(before, after string) bool) bool {
	end := 0

	for range maxUses {
		next := strings.Index(code[end:], variable)
		if next < 0 {
			return false
		}

		start := end + next
		end = start + len(variable)

		if (start > 0 && isInName(code[start-1])) || (end < len(code) && isInName(code[end])) {
			continue
		}

		if condition(statementOf(code[max(0, start-maxBefore):start]), code[end:min(len(code), end+maxScope)]) {
			return true
		}
	}

	return false
}

func isInName(c byte) bool {
	return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
}

// withoutAlternatives removes the hosts that a server only uses with other settings: for tests, for other regions, and for
// optional models.
func withoutAlternatives(server string, hosts []string) []string {
	hasOwnService := slices.ContainsFunc(hosts, func(host string) bool { return learn.NamedAfter(server, host) })

	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		if slices.Contains(modelProviders, host) && !learn.NamedAfter(server, host) {
			return hasOwnService
		}

		return slices.ContainsFunc(hosts, func(other string) bool {
			if otherStage.MatchString(host) && !otherStage.MatchString(other) {
				return true
			}

			isRegional := otherRegion.MatchString(host) && !otherRegion.MatchString(other) && ownerOf(host) == ownerOf(other)
			isAbroad := host != other && withoutSuffix(host) == withoutSuffix(other) && strings.HasSuffix(other, ".com")

			isForChina := strings.HasSuffix(host, ".cn") && strings.HasSuffix(other, ".com") && learn.NamedAfter(server, other)

			return isRegional || isAbroad || isForChina
		})
	})
}

// withoutSuffix returns a host without its public suffix, such as .co.uk.
func withoutSuffix(host string) string {
	suffix, _ := publicsuffix.PublicSuffix(host)

	return cmp.Or(strings.TrimSuffix(host, "."+suffix), host)
}

// ownerOf returns the label of a host that its owner has registered.
func ownerOf(host string) string {
	rest := withoutSuffix(host)

	return rest[strings.LastIndexByte(rest, '.')+1:]
}
