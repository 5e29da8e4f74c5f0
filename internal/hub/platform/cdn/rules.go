// Package cdn decides what a shared cache may store and for how long, purges it after changes, and sends downloads to it or
// to the bucket.
//
// A response is private unless this file lists its route. A handler can only make a listed response private, never the reverse.
package cdn

import (
	"net/url"
	"strings"

	"github.com/google/uuid"
)

// class says how long a shared cache may keep the responses of a route, and which changes remove them.
type class int

const (
	private  class = iota
	brief          // A brief response changes without an event, so nothing purges it.
	catalog        // A catalog response can show any server, or figures. Each withdrawal purges all of them.
	server         // A server response shows one server, and those that its handler names with Shows.
	picture        // A picture belongs to one server, but can come from another host.
	bundle         // A bundle belongs to one server.
	layer          // A layer is a blob or a manifest of an image, addressed by its digest.
	constant       // A constant file has nothing to do with servers.
)

// isFile reports whether the response is the same for everyone who may read it. Its handler decides how long browsers keep it.
func (c class) isFile() bool { return c >= picture }

// routes lists what shared caches may store. In a pattern, * is one segment, a final ** is the rest, {ref} is the name or ID of a
// server, and {scope}/{name} is its name. The first match counts.
var routes = compile([]routeGroup{
	{server, `
		/api/v1/servers/{ref} /api/v1/servers/{ref}/versions /api/v1/servers/{ref}/versions/* /api/v1/servers/{ref}/capabilities
		/api/v1/servers/{ref}/config /v0.1/servers/{ref}/versions /v0.1/servers/{ref}/versions/* /v0/servers/{ref}/versions
		/v0/servers/{ref}/versions/* /servers/{scope}/{name} /servers/{scope}/{name}/v/* /servers/{scope}/{name}/capabilities
		/servers/{scope}/{name}/versions /servers/{scope}/{name}/versions.atom /servers/{scope}/{name}/card.png
		/servers/{scope}/{name}/badge/*`},
	{bundle, `/api/v1/servers/{ref}/bundle/*`},
	{picture, `/servers/{scope}/{name}/icon /servers/{scope}/{name}/v/*/pictures/*`},
	{brief, `
		/api/v1/servers/{ref}/health /api/v1/servers/{ref}/incidents /api/v1/servers/{ref}/versions/*/proof
		/api/v1/recalls /api/v1/status /api/v1/status/incidents /api/v1/status/sla
		/status /status.atom /status/incidents /status/sla /status/sla/* /orgs/*/status /orgs/*/status.atom /orgs/*/status/incidents
		/orgs/*/status/sla /orgs/*/status/sla/* /v0.1/health /v0.1/ping /v0.1/version /v0/health /v0/ping /v0/version`},
	{catalog, `
		/api/v1/servers /api/v1/search /api/v1/suggest /api/v1/capabilities /api/v1/security/verdicts /v0.1/servers /v0/servers
		/api/v1/servers/{ref}/advisories /api/v1/servers/{ref}/changes /api/v1/servers/{ref}/installs /api/v1/servers/{ref}/metrics
		/api/v1/servers/{ref}/quality /api/v1/servers/{ref}/related /api/v1/servers/{ref}/security /api/v1/servers/{ref}/security/sarif
		/api/v1/servers/{ref}/versions/*/files /api/v1/servers/{ref}/versions/*/file /api/v1/servers/{ref}/compare
		/api/v1/servers/{ref}/versions/*/signature /servers/{scope}/{name}/* /servers/{scope}/{name}/v/*/*
		/ /search /suggest /servers /categories /categories/* /publishers/* /capabilities /capabilities/*/** /feed.atom /feeds/*
		/sitemap.xml /sitemaps/* /robots.txt /opensearch.xml /card.png /start /start/* /docs /docs/* /docs/api/* /schemas/mcp.json
		/security /security/advisories /security/advisories.atom /security/advisories.zip /security/advisories/* /security/alerts.atom`},
	{constant, `/assets/* /log/tile/** /api/v1/mcpm /api/v1/mcpm/advisories/*`},
})

type routeGroup struct {
	class    class
	patterns string
}

type route struct {
	class    class
	segments []string
}

// compile sorts the patterns by their first segment.
func compile(groups []routeGroup) map[string][]route {
	all := map[string][]route{}

	for _, g := range groups {
		for pattern := range strings.FieldsSeq(g.patterns) {
			segments := strings.Split(pattern[1:], "/")
			all[segments[0]] = append(all[segments[0]], route{g.class, segments})
		}
	}

	return all
}

// target is what a URL asks for.
type target struct {
	class class
	ref   string // ref is the name or ID of a server, the name of an image repository, or "".
}

// targetOf classifies a URL without the path of base-url.
func targetOf(u *url.URL) target {
	segments := strings.Split(strings.TrimPrefix(u.EscapedPath(), "/"), "/")

	if n := len(segments); segments[0] == "v2" && n >= 5 {
		if kind := segments[n-2]; (kind == "blobs" || kind == "manifests") && strings.HasPrefix(segments[n-1], "sha256:") {
			return target{layer, strings.TrimPrefix(u.Path, "/v2/")}
		}
	}

	for _, r := range routes[segments[0]] {
		escaped, ok := r.match(segments)
		if !ok {
			continue
		}

		ref, err := url.PathUnescape(escaped)
		if err != nil {
			break
		}

		if r.class == server && uuid.Validate(strings.TrimPrefix(ref, "@")) == nil { // An ID has no namespace tag.
			return target{catalog, ref}
		}

		return target{r.class, ref}
	}

	return target{}
}

func (r route) match(segments []string) (ref string, ok bool) {
	if len(segments) < len(r.segments) {
		return "", false
	}

	for i, want := range r.segments {
		switch want {
		case "**":
			return ref, true
		case "{ref}", "{scope}":
			ref = segments[i]
		case "{name}":
			ref += "/" + segments[i]
		case "*", segments[i]:
		default:
			return "", false
		}
	}

	return ref, len(segments) == len(r.segments)
}
