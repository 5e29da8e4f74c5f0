package flow

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	// guardsHost matches the options and middleware of libraries that refuse requests for other hosts.
	guardsHost = lazyregexp.New(`enableDnsRebindingProtection\s*(?:=\s*true|=[^;\n]*!==|:\s*[^f\s])|TransportSecuritySettings\(\s*allowed|` +
		`host_origin_protection\s*=\s*[^F\s]|[hH]ost(?:Header)?Validation|createMcp\w+App|TrustedHostMiddleware|TRUSTED_HOSTS|` +
		`enable_dns_rebinding_protection\s*=\s*[^F\s]|security_settings\s*=|CrossOriginProtection|verifyClient|\borigins\s*=\s*[\[\w]`)
	unguardsHost = lazyregexp.New(`enable_dns_rebinding_protection\s*=\s*False`)
	readsOrigin  = lazyregexp.New(`(?i)(?:^|[^{\w.])[\w.?]*headers\??\.(?:origin|host)\b|(?:headers?|get)\s*[(\[]\s*b?["'](?:origin|host)["']|` +
		`\breq(?:uest)?\.(?:host|hostname|origin)\b|==\s*b["'](?:origin|host)["']|\b(?:origin|host)\b[^=\n]*\} = \w+\.headers`)
	listsOrigins = lazyregexp.New(`(?i)(?:allowed|trusted|permitted)\w*(?:host|origin)|valid_?(?:hosts|origins)|(?:host|origin)\w*allow|is_?(?:local|loopback)|in allowed|` +
		`(?:host|origin)\w*\s*(?:[!=]==?|(?:not )?in)\s*\W{1,3}(?:localhost|127\.0\.0\.1)`)
	refuses = lazyregexp.New(`\b(?:403|421|1008)\b|Forbidden|FORBIDDEN`)

	anyOriginMayRead = lazyregexp.New(`(?i:access-control-allow-origin)["']\s*[,:]\s*b?["']\*|\bcors\w*(?:\.default\))?\(\)|\borigin\s*:\s*(?:["']\*["']|true)|` +
		`allow_origins\s*=\s*\[["']\*|\bCORS\([\w.]+\)`)
	// bareTransport matches the transports that check no host by default. The official SDK for Python does if it starts the server.
	bareTransport = lazyregexp.New(`(?:SSE|Sse|StreamableHTTP)ServerTransport|StreamableHTTPSessionManager|\.post\(\s*["']/mcp`)
	// bareFramework matches the use of frameworks that start a server which checks no host by default.
	bareFramework = lazyregexp.New(`(?m)^\s*(?:from|import) fastmcp\b|(?:from|require\()\s*["'](?:fastmcp|mcp-proxy|mcp-framework)["']`)
)

// checksOrigin reports whether the code refuses requests from web pages of other sites.
func checksOrigin(all []*syntax.File) bool {
	ownCheck := func(f *syntax.File) bool { return readsOrigin.MatchString(f.Text) && listsOrigins.MatchString(f.Text) }

	return anyHas(all, guardsHost) || (slices.ContainsFunc(all, ownCheck) && anyHas(all, refuses))
}

// checkOrigin reports a listener without credentials that web pages in the user's browser can use, even on the loopback interface.
func (m *machine) checkOrigin(l listening, all []*syntax.File) {
	f := flaw{place: l.place, kind: anyOrigin, severity: core.Low}

	switch {
	case checksOrigin(all):
		return
	case anyHas(all, anyOriginMayRead):
		f.what = "Over HTTP, the server allows every origin, so any web page that the user opens can call it."
	case anyHas(all, bareTransport), anyHas(all, unguardsHost), !l.open && anyHas(all, bareFramework):
		f.what = "Over HTTP, the server compares neither Host nor Origin with a list, so a web page can reach it by DNS rebinding."
	default:
		return
	}

	m.note(f)
}

var (
	takesOrders = lazyregexp.New(`\.(?:post|put|delete)\(\s*["']/|methods\s*=\s*\[["'](?:POST|PUT|DELETE)|method\s*===?\s*["']POST|def do_POST|` +
		`new [\w.]*(?:WebSocketServer|WebSocket\.Server)\(|websockets\.serve\(`)
	mcpPath = lazyregexp.New(`["']/(?:mcp|sse)\b`)
)

// checkSideListener judges a listener that takes other orders than MCP, such as a dashboard or a bridge. Only its own file counts,
// because the protection of the MCP endpoint does not cover it.
func (m *machine) checkSideListener(l listening) {
	if authenticates(l.file) {
		return
	}

	if l.open {
		m.note(flaw{
			place:    l.place,
			kind:     unauthenticated,
			severity: core.Medium,
			what:     "The port that " + l.file.Name() + " opens is on all interfaces, and asks for no credentials.",
		})
	}

	if !checksOrigin([]*syntax.File{l.file}) {
		m.note(flaw{
			place:    l.place,
			kind:     anyOrigin,
			severity: core.Low,
			what:     "The port that " + l.file.Name() + " opens compares neither Host nor Origin with a list, so a web page can reach it.",
		})
	}
}
