package cli_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
)

// public is the official MCP Registry and OSV, as their documents describe them.
type public struct {
	*httptest.Server

	mu         sync.Mutex
	servers    []map[string]any
	advisories []*osv.Entry
	requests   int
}

// withoutHub removes the hub from the settings. The address of the local hub has a web server that is none.
func (w *world) withoutHub() *public {
	p, routes := &public{}, http.NewServeMux()

	routes.HandleFunc("GET /v0.1/servers", p.search)
	routes.HandleFunc("GET /v0.1/servers/{name}/versions", p.versions)
	routes.HandleFunc("POST /v1/querybatch", p.query)
	routes.HandleFunc("GET /v1/vulns/{id}", p.advisory)

	p.Server = httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()

		p.requests++

		routes.ServeHTTP(rw, r)
	}))
	w.t.Cleanup(p.Close)

	other := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) { fmt.Fprint(rw, `{"status": "ready"}`) }))
	w.t.Cleanup(other.Close)

	delete(w.vars, "MCPM_REGISTRY")
	w.vars["MCPM_LOCAL_HUB"], w.vars["MCPM_OFFICIAL_REGISTRY"], w.vars["MCPM_OSV"] = other.URL, p.URL, p.URL

	return p
}

// withoutPackages replaces the npm registry, which has a package for every name, by one that has none.
func (w *world) withoutPackages() { w.vars["npm_config_registry"] = w.hub.URL + "/npm/" }

func (p *public) publish(name, version, identifier string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.servers = append(p.servers, map[string]any{
		"server": map[string]any{"name": name, "version": version, "description": "Tells the weather.", "packages": []any{
			map[string]any{"registryType": "npm", "identifier": identifier, "version": version, "transport": map[string]string{"type": "stdio"}},
		}},
		"_meta": map[string]any{"io.modelcontextprotocol.registry/official": map[string]any{"status": "active", "publishedAt": "2026-01-02T03:04:05Z"}},
	})
}

func (p *public) matching(fits func(name string) bool) (all []map[string]any) {
	for _, s := range slices.Backward(p.servers) {
		if fits(s["server"].(map[string]any)["name"].(string)) {
			all = append(all, s)
		}
	}

	return all
}

func (p *public) search(w http.ResponseWriter, r *http.Request) {
	all := p.matching(func(name string) bool { return strings.Contains(name, r.FormValue("search")) })
	answer(w, http.StatusOK, map[string]any{"servers": all, "metadata": map[string]int{"count": len(all)}})
}

func (p *public) versions(w http.ResponseWriter, r *http.Request) {
	all := p.matching(func(name string) bool { return name == r.PathValue("name") })
	if all == nil {
		http.NotFound(w, r)
		return
	}

	answer(w, http.StatusOK, map[string]any{"servers": all, "metadata": map[string]int{"count": len(all)}})
}

// query answers with one advisory on each page.
func (p *public) query(w http.ResponseWriter, r *http.Request) {
	var in struct {
		Queries []struct {
			Package struct{ Name string }
			Version string
			Page    string `json:"page_token"`
		}
	}

	_ = json.NewDecoder(r.Body).Decode(&in)

	results := []map[string]any{}

	for _, q := range in.Queries {
		result := map[string]any{}

		if i := slices.IndexFunc(p.advisories, func(e *osv.Entry) bool {
			return e.ID > q.Page && e.Affected[0].Package.Name == q.Package.Name && (q.Version == "" || len(osv.Affecting(e.Records(), q.Version)) > 0)
		}); i >= 0 {
			result = map[string]any{"vulns": []any{map[string]string{"id": p.advisories[i].ID}}, "next_page_token": p.advisories[i].ID}
		}

		results = append(results, result)
	}

	answer(w, http.StatusOK, map[string]any{"results": results})
}

func (p *public) advisory(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, p.advisories[slices.IndexFunc(p.advisories, func(e *osv.Entry) bool { return e.ID == r.PathValue("id") })])
}

// warn replaces the advisories. Each is "ID PACKAGE FIXED".
func (p *public) warn(advisories ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.advisories = nil

	for _, text := range advisories {
		words := append(strings.Fields(text), "")
		p.advisories = append(p.advisories, osvtest.Entry(words[0], osv.NPM, words[1], words[2], epoch))
	}
}
