package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// listening is a place at which the code chooses an address, or starts to serve HTTP.
type listening struct {
	place

	open, serves bool
	unknown      bool // The analysis has not found the address.
	uncalled     bool // The analysis has not found the caller.
}

var (
	allInterfaces = lazyregexp.New(`^(?:(?:0\.0\.0\.0|\[::\]|):[\w\x00]*|0\.0\.0\.0|::|)$`)
	servesHTTP    = lazyregexp.New(`(?i)(?:SSE|Streamable_?HTTP)_?(?:Server|Session|Handler|app|async)|\b(?:sse|http)_app\b|run_http_async|httpStream|` +
		`["'](?:sse|streamable-http)["']|transport\s*=\s*["']http["']|\.post\(\s*["']/mcp["']`)
	servesStdio = lazyregexp.New(`(?i)stdio`)
	// readsCredentials matches code that reads credentials from a request, or has a library do so.
	readsCredentials = lazyregexp.New(`(?i)(?:headers?\??(?:\.get)?|(?:req|request|c)\.get)\s*[.(\[]\s*b?["']?(?:authorization|x-[\w-]*(?:key|token|` +
		`secret))["']?\s*(?:[^=\s\w"']|==|$)|` +
		`authorization[^=\n]*\} = \w+\.headers|requireBearer|bearerAuth|basicAuth|AuthMiddleware|AuthenticationMiddleware|(?:token|JWT)_?verifier|==\s*b["']authorization|` +
		`AuthSettings|` +
		`passport\.|timingSafeEqual|compare_digest|ConstantTimeCompare|HTTPBearer|APIKeyHeader|` +
		`\bHeader\([^)\n]*alias\s*=\s*["'](?:authorization|x-[\w-]*(?:key|token))|\b(?:authorization|x_\w*(?:key|token))\s*:[^\n]*\bHeader\(`)
	// mayAuthenticate also matches how a client signs in to a service, so it only counts next to the server.
	mayAuthenticate = lazyregexp.New(`(?i)\bauth\s*=\s*\w|authenticate\s*[:(]`)
	createsServer   = lazyregexp.New(`FastMCP\w*\(|\.listen\(|(?i:middleware)`)
	// optionalCredentials matches code that lets requests pass while no secret is set.
	optionalCredentials = lazyregexp.New(`(?i)\bif\s*\(?\s*(?:!|not )[\w.]*(?:token|key|secret|auth\w*)\s*\)?\s*[:{]?\s*(?:(?:return )?next\(\)|return await call_next)|` +
		`\bif\s*\(?[\w.]*(?:token|key|secret|auth\w*)\)?\s*[:{]\s*(?:\w+\.(?:use|add_middleware)\(|middlewares?\.append\()|(?m:^\s*_?auth(?:_provider)? = None)`)
	// defaultsToAll matches a default of a setting for the address.
	defaultsToAll = lazyregexp.New(`(?i)(?:host|bind)\w*(?:["']\s*,|\s*(?::\s*str\s*)?[:=]|[^\n]{0,60}(?:\|\||\?\?|\bor|default\s*[:=(]))\s*["']0\.0\.0\.0["']`)
	officialSDK   = lazyregexp.New(`^mcp\.server\.(?:fastmcp\.)?FastMCP\(`)
	otherListener = lazyregexp.New(`(?i)auth|callback|login|metrics|health`)
)

func (m *machine) listenOn(n *syntax.Node, address value) {
	if address.shaped && allInterfaces.MatchString(address.text) {
		m.listeners = append(m.listeners, listening{place: place{m.scope.file, n}, open: true})
	}
}

// listenerForm is one way in which libraries start to serve HTTP.
type listenerForm struct {
	matches func(m *machine, c *call) bool
	address func(c *call) value // address is nil for a call that serves nothing.

	onlyAddress bool // The call chooses the address, and a later one serves.
}

// listenerForms are tried in order.
var listenerForms = []listenerForm{
	{matches: isNodeListen, address: nodeListenAddress},
	{matches: isFetchServer, address: hostOrAll},
	{matches: isFastMCPStart, address: func(c *call) value { return c.arg(0).get("httpStream").get("host") }},
	{matches: isRunWithUnknownOptions},
	{matches: isFastMCPWithHost, address: hostOption, onlyAddress: true},
	{matches: isServerWithOptions, address: hostOption},
	{matches: isPythonRun, address: hostOption},
	{matches: isWebSocketServer, address: hostOrAll},
	{matches: isPythonServe, address: func(c *call) value { return c.arg(1, "host") }},
	{matches: isPythonHTTPServer, address: firstOfPair},
	{matches: isGoServer, address: func(c *call) value { return c.arg(0) }},
	{matches: isGoListen, address: func(c *call) value { return c.arg(1) }},
}

var hostOptions = []string{"host", "hostname", "Addr"}

func hasHost(c *call) bool {
	_, ok := c.option(hostOptions...)
	return ok
}

func hostOption(c *call) value {
	host, _ := c.option(hostOptions...)
	return host
}

// hostOrAll is for libraries that listen on all interfaces by default.
func hostOrAll(c *call) value {
	if hasHost(c) {
		return hostOption(c)
	}

	return literal("")
}

func isNodeListen(m *machine, c *call) bool {
	if !m.isJS() || c.name != "listen" || len(c.args) == 0 {
		return false
	}

	isSocketFile := strings.Contains(c.arg(0).text, "/")

	return !isSocketFile
}

func nodeListenAddress(c *call) value {
	secondIsHost := len(c.args) > 1 && len(c.arg(1).funcs) == 0 // Otherwise, it is a callback.
	if secondIsHost && !hasHost(c) && c.arg(1).ref != nilRef {
		return c.arg(1)
	}

	return hostOrAll(c)
}

func isFetchServer(m *machine, c *call) bool {
	return m.isJS() && (c.ref == "Bun.serve" || c.ref == "Deno.serve" || c.ref == "@hono/node-server.serve")
}

func isFastMCPStart(m *machine, c *call) bool {
	return m.isJS() && c.name == "start" && c.arg(0).get("transportType").text == "httpStream"
}

// isRunWithUnknownOptions finds a call that fails, because the official SDK's run has no options for the address.
func isRunWithUnknownOptions(_ *machine, c *call) bool {
	if !c.is("run") || !officialSDK.MatchString(c.ref) {
		return false
	}

	_, hasPort := c.option("port")

	return hasPort || hasHost(c)
}

func isFastMCPWithHost(_ *machine, c *call) bool { return c.is("fastmcp") && hasHost(c) }

func isServerWithOptions(_ *machine, c *call) bool {
	switch c.ref {
	case "uvicorn.run", "uvicorn.Config", "http.Server":
		return true
	}

	return c.is("runsseasync", "runstreamablehttpasync", "runhttpasync")
}

func isPythonRun(m *machine, c *call) bool {
	if m.language() != files.Python || !c.is("run", "runasync") {
		return false
	}

	transport := c.arg(0, "transport").text

	isChosen := strings.Contains(c.ref, "FastMCP") && !c.arg(0, "transport").exact && len(c.args)+len(c.named.objects) > 0
	hasOpenAddress := slices.ContainsFunc(m.listeners, func(l listening) bool { return l.open })

	return hasHost(c) || transport == "sse" || strings.HasSuffix(transport, "http") || (isChosen && hasOpenAddress)
}

func isWebSocketServer(_ *machine, c *call) bool {
	_, hasPort := c.option("port")
	return hasPort && strings.HasPrefix(c.ref, "ws.") && strings.HasSuffix(c.ref, "Server")
}

func isPythonServe(_ *machine, c *call) bool {
	return (strings.HasPrefix(c.ref, "websockets.") && c.name == "serve") || c.ref == "aiohttp.web.TCPSite" || c.ref == "aiohttp.web.run_app"
}

func isPythonHTTPServer(_ *machine, c *call) bool {
	return strings.HasPrefix(c.ref, "http.server.") && strings.HasSuffix(c.ref, "HTTPServer")
}

func firstOfPair(c *call) value {
	if !c.arg(0).isList() || len(c.arg(0).objects[0].items) == 0 {
		return value{}
	}

	return c.arg(0).objects[0].items[0]
}

func isGoServer(_ *machine, c *call) bool {
	if c.ref == "http.ListenAndServe" || c.ref == "http.ListenAndServeTLS" {
		return true
	}

	return c.name == "Start" && servesHTTP.MatchString(c.ref)
}

func isGoListen(_ *machine, c *call) bool { return c.ref == "net.Listen" && c.arg(0).text == "tcp" }

// listener records a call that chooses an address or serves HTTP.
func (m *machine) listener(c *call) {
	i := slices.IndexFunc(listenerForms, func(form listenerForm) bool { return form.matches(m, c) })
	if i < 0 || listenerForms[i].address == nil {
		return
	}

	form := listenerForms[i]
	if form.onlyAddress {
		m.listenOn(c.node, form.address(c))
		return
	}

	if len(m.listeners) < maxItems {
		address := form.address(c)

		m.listeners = append(m.listeners, listening{
			place:   place{m.scope.file, c.node},
			open:    address.shaped && allInterfaces.MatchString(address.text),
			serves:  true,
			unknown: !address.shaped,
		})
	}
}

// findUncalledListeners runs the functions that listen and have not run, as those that a command line library calls.
func (m *machine) findUncalledListeners() {
	called := len(m.listeners)
	m.runAll(listens)

	for i := called; i < len(m.listeners); i++ {
		m.listeners[i].uncalled = true
	}
}

func authenticates(f *syntax.File) bool {
	return readsCredentials.MatchString(f.Text) || (mayAuthenticate.MatchString(f.Text) && createsServer.MatchString(f.Text))
}

// checkListeners judges each listener that is not for MCP by itself, and the others together.
func (m *machine) checkListeners(all []*syntax.File) {
	var forMCP, others []listening // The first listener gets the findings.

	nearMCP := map[*syntax.File]bool{}
	isSide := map[*syntax.File]bool{}
	judged := map[*syntax.File]bool{}
	openByDefault := anyHas(all, defaultsToAll)

	for _, l := range m.listeners {
		first := !judged[l.file]
		if first {
			judged[l.file] = true
			nearMCP[l.file] = servesHTTP.MatchString(l.file.Text) || mcpPath.MatchString(l.file.Text)
			isSide[l.file] = !nearMCP[l.file] && takesOrders.MatchString(l.file.Text)
		}

		switch {
		case otherListener.MatchString(l.file.Name()):
		case isSide[l.file] && first:
			m.checkSideListener(l)
		case !isSide[l.file] && !showsPages.MatchString(l.file.Name()):
			l.open = l.open || (l.unknown && openByDefault)

			if nearMCP[l.file] {
				forMCP = append(forMCP, l)
			} else {
				others = append(others, l)
			}
		}
	}

	m.checkMCPListeners(append(forMCP, others...), all)
}

var showsPages = lazyregexp.New(`(?i)dashboard|preview`)

// checkMCPListeners judges the server as a whole, since middleware can be anywhere. If HTTP is only an option next to stdio, one
// weakness alone is low.
func (m *machine) checkMCPListeners(listeners []listening, all []*syntax.File) {
	serves := slices.IndexFunc(listeners, func(l listening) bool { return l.serves })
	if serves < 0 || !anyHas(all, servesHTTP) {
		return
	}

	m.hasPort = true

	open := slices.IndexFunc(listeners, func(l listening) bool { return l.open })
	protected := slices.ContainsFunc(all, authenticates)
	optional := protected && anyHas(all, optionalCredentials)
	severity := core.Medium
	if (anyHas(all, servesStdio) || listeners[serves].uncalled) && (protected || open < 0) {
		severity = core.Low
	}

	for _, l := range listeners {
		m.examined[l.place] = true
	}

	if open >= 0 {
		m.note(flaw{
			place:    listeners[open].place,
			kind:     allAddresses,
			severity: severity,
			what:     "Over HTTP, the server listens on all interfaces, so other machines can reach it.",
		})
	}

	f := flaw{place: listeners[serves].place, kind: unauthenticated, severity: severity}

	switch {
	case open < 0 && !listeners[serves].unknown && checksOrigin(all): // Neither other machines nor web pages reach the port.
	case !protected:
		f.what = "Over HTTP, the server asks for no credentials."
		m.note(f)
	case optional && open >= 0:
		f.what = "Over HTTP, the server asks for credentials only if a setting turns that on."
		m.note(f)
	}

	if !protected || optional {
		m.checkOrigin(listeners[serves], all)
	}
}
