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

const (
	bearerToken = "bearer token"
	httpHeaders = "HTTP headers"
	anyRoute    = "HTTP request"
)

var (
	httpMethods = []string{"get", "post", "put", "patch", "delete", "all", "route", "custom_route", "api_route",
		"Route", "add_route", "add_api_route", "add_url_rule", "add_get", "add_post"}
	tokenVerifiers = []string{"verify_token", "load_access_token", "verifyAccessToken"}
	requestParts   = []string{"body", "query", "params", "headers", "query_params", "path_params", "match_info", "args", "form", "json", "values",
		"cookies", "param", "header", "get", "parseBody"}

	declaresRoutes = lazyregexp.New(`(?:\bRoute|[._]route|\b(?:app|router)\.(?:get|post|put|delete))\(\s*["']/`)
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

// noteRouteCall is noteRoute for a call of a library.
func (m *machine) noteRouteCall(c *call) {
	function, named := c.named.field("endpoint", "route", "view_func", "handler")
	if !named {
		function = c.arg(max(0, len(c.args)-1))
	}

	m.noteRoute(c.name, c.arg(0, "path"), function)

	if (c.ref == "http.createServer" || c.ref == "https.createServer") && len(function.funcs) > 0 {
		m.addRoute(function.funcs[0], anyRoute)
	}
}

// currentRequest models the functions with which a tool gets at its HTTP request. The function that asks is run again as a route,
// since the headers are no arguments of the tool. So is its first caller, which may be the one that uses them.
func (m *machine) currentRequest(c *call) (value, bool) {
	if m.run == nil || m.frame.fn == nil || !c.is("gethttpheaders", "gethttprequest") {
		return value{}, false
	}

	if m.run.overHTTP && c.is("gethttpheaders") {
		return m.httpRequest().get("headers"), true
	}

	if m.run.overHTTP {
		return m.httpRequest(), true
	}

	known := len(m.routes)
	m.addRoute(m.frame.fn, httpHeaders)

	if caller := m.frame.caller; len(m.routes) > known && caller != nil && caller.fn != nil {
		m.addRoute(caller.fn, httpHeaders)
	}

	return value{}, false
}

// noteDecoratedRoute is noteRoute for a decorator.
func (m *machine) noteDecoratedRoute(d *syntax.Node, function value) {
	if d.Op == syntax.Call && len(d.Kids) > 1 && d.Kids[1].Op == syntax.String {
		m.noteRoute(d.Kids[0].Text, literal(d.Kids[1].Text), function)
	}
}

// serveRoutes sends a request to each route, and a token to each function that verifies one.
func (m *machine) serveRoutes() {
	m.runAll(declaresRoutes)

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
			case r.name == httpHeaders:
				return nil
			case m.isJS():
				return []value{m.httpRequest()}
			}

			values := m.typedArguments(params, m.incoming())

			for i, param := range params {
				name := nameOf(param)
				if (name == "request" || name == "req") && m.run.arguments.schema.field(name).isEmpty() {
					values[i] = m.httpRequest()
				}
			}

			return values
		})
	}
}

// httpRequest returns a request as Node.js, Express, Hono, Starlette, aiohttp, and Flask have it.
func (m *machine) httpRequest() value {
	request := &object{}

	for _, name := range requestParts {
		part := from(m.run.arguments.child(name))
		part.funcs = native(func(c *call) value {
			whole := from(m.incoming().taints[0].child(name))
			if c.arg(0).exact {
				return m.member(whole, c.arg(0).text)
			}

			return whole
		}).funcs
		m.setField(request, name, part)
	}

	m.setField(request, "get_json", request.value().get("json"))

	if m.isJS() {
		inner := &object{}
		m.spread(inner, request.value())
		m.setField(request, "req", inner.value())
		m.setField(request, "url", concat(literal("/"), from(m.run.arguments.child("url"))))
	}

	return request.value()
}

var (
	// addressHeader matches code that reads a header of its own with an address, and does not send one.
	addressHeader = lazyregexp.New(`(?i)["'](x-[\w-]*(?:url|uri|host|endpoint))["']\s*(?:[,);\n]|\]\s*[^=\s])`)
	fromProxy     = lazyregexp.New(`(?i)forwarded|original|real|rewrite|envoy|amz`)
	readsHeaders  = lazyregexp.New(`(?i)\breq(?:uest)?\??\.headers?\b|_headers\.get\(|get_http_headers|scope\W{1,7}headers`)
	checksAddress = lazyregexp.New(`(?i)ssrf\w*[.(]\w|trusted\w*(?:url|host)|allow(?:ed)?_?(?:list|\w*(?:hosts|domains|urls))|getaddrinfo|dns\.lookup`)
)

// checkAddressHeaders reports a header with which clients choose the service that the server calls. Such a value travels through
// the state of a session, where the analysis loses it.
func (m *machine) checkAddressHeaders(all []*syntax.File) {
	checked := map[string]bool{}

	for _, f := range all {
		if readsHeaders.MatchString(f.Text) && checksAddress.MatchString(f.Text) {
			for _, match := range addressHeader.FindAllStringSubmatch(f.Text, maxAlternatives) {
				checked[strings.ToLower(match[1])] = true
			}
		}
	}

	for _, f := range all {
		if !readsHeaders.MatchString(f.Text) || checksAddress.MatchString(f.Text) {
			continue
		}

		for _, match := range addressHeader.FindAllStringSubmatch(f.Text, maxAlternatives) {
			name := match[1]
			if fromProxy.MatchString(name) || checked[strings.ToLower(name)] {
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
