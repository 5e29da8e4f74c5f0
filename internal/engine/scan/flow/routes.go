package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// route is a function that gets values from an HTTP request, and not from a tool call.
type route struct {
	fn   *closure
	name string
}

const bearerToken = "bearer token"

var (
	httpMethods    = []string{"get", "post", "put", "patch", "delete", "all", "route", "custom_route", "api_route"}
	tokenVerifiers = []string{"verify_token", "load_access_token", "verifyAccessToken"}
	requestParts   = []string{"body", "query", "params", "headers", "query_params", "path_params", "match_info", "args", "form", "json", "values"}

	// carriesMCP matches the paths whose requests are tool calls, which are followed by themselves.
	carriesMCP = lazyregexp.New(`^/$|(?i:(?:mcp|sse|messages?|rpc)/?$)`)
)

func (m *machine) addRoute(fn *closure, name string) {
	known := slices.ContainsFunc(m.routes, func(r route) bool { return r.fn.node == fn.node })
	if fn.node != nil && !known && len(m.routes) < maxItems {
		m.routes = append(m.routes, route{fn, name})
	}
}

// noteRoute records the function of a call such as app.post("/path", function).
func (m *machine) noteRoute(method string, path, function value) {
	if slices.Contains(httpMethods, method) && strings.HasPrefix(path.text, "/") && !carriesMCP.MatchString(path.text) && len(function.funcs) > 0 {
		m.addRoute(function.funcs[0], "route "+path.text)
	}
}

// noteDecoratedRoute is noteRoute for a decorator.
func (m *machine) noteDecoratedRoute(d *syntax.Node, function value) {
	if d.Op == syntax.Call && len(d.Kids) > 1 && d.Kids[1].Op == syntax.String {
		m.noteRoute(d.Kids[0].Text, literal(d.Kids[1].Text), function)
	}
}

// serveRoutes sends a request to each route, and a token to each function that verifies one.
func (m *machine) serveRoutes() {
	for _, name := range tokenVerifiers {
		for _, fn := range m.methods[name] {
			m.addRoute(fn, bearerToken)
		}
	}

	for _, r := range slices.Clone(m.routes) {
		m.callIndirectly(r.fn, r.name, func(params []*syntax.Node) []value {
			m.run.overHTTP = true

			switch {
			case r.name == bearerToken:
				return []value{m.member(m.incoming(), "token")}
			case m.isJS():
				return []value{m.httpRequest()}
			}

			values := m.typedArguments(params, m.incoming())

			for i, param := range params {
				if nameOf(param) == "request" && m.run.arguments.schema.field("request").isEmpty() {
					values[i] = m.httpRequest()
				}
			}

			return values
		})
	}
}

// httpRequest returns a request as Express, Starlette, aiohttp, and Flask have it.
func (m *machine) httpRequest() value {
	request := &object{}

	for _, name := range requestParts {
		part := from(m.run.arguments.child(name))
		part.funcs = native(func(*call) value { return from(m.run.arguments.child(name)) }).funcs
		m.setField(request, name, part)
	}

	m.setField(request, "get_json", request.value().get("json"))

	return request.value()
}

var (
	// addressHeader matches code that reads a header of its own with an address, and does not send one.
	addressHeader = lazyregexp.New(`(?i)["'](x-[\w-]*(?:url|uri|host|endpoint))["']\s*(?:[,);\n]|\]\s*[^=\s])`)
	fromProxy     = lazyregexp.New(`(?i)forwarded|original|real|rewrite|envoy|amz`)
	readsHeaders  = lazyregexp.New(`(?i)\breq(?:uest)?\??\.headers?\b|get_http_headers|scope\W{1,7}headers`)
	checksAddress = lazyregexp.New(`(?i)ssrf\w*[.(]\w|trusted\w*(?:url|host)|allow(?:ed)?_?(?:list|\w*(?:hosts|domains|urls))|getaddrinfo|dns\.lookup`)
)

// checkAddressHeaders reports a header with which clients choose the service that the server calls. Such a value travels through
// the state of a session, where the analysis loses it.
func (m *machine) checkAddressHeaders(all []*syntax.File) {
	for _, f := range all {
		if !readsHeaders.MatchString(f.Text) || checksAddress.MatchString(f.Text) {
			continue
		}

		for _, match := range addressHeader.FindAllStringSubmatch(f.Text, maxAlternatives) {
			name := match[1]
			if fromProxy.MatchString(name) {
				continue
			}

			m.note(flaw{
				place:    place{f, &syntax.Node{At: strings.Index(f.Text, match[0]), Source: name}},
				kind:     ssrf,
				severity: core.Medium,
				what:     "Clients can send an address in the header " + name + ", and no check of its host is in sight.",
			})

			break
		}
	}
}
