package api_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// TestReports: anyone can report, within a limit, and only the publisher reads the reports.
func TestReports(t *testing.T) {
	t.Parallel()

	const server = "/api/v1/servers/@acme%2Fweather"

	h := newHub(t, nil)
	token, other := h.account("acme", core.RoleUser, core.ScopePublish), h.account("other", core.RoleUser, core.ScopePublish)
	h.publish("@acme/weather", token, remoteJSON("@acme/weather", "1.0.0"), nil, "").want(t, 201)

	h.do("POST", server+"/reports", "", map[string]string{"message": "no snow"}).want(t, 204)
	h.do("POST", server+"/reports", "", map[string]string{"kind": "failure", "message": "private output"}).want(t, 204)
	h.do("POST", server+"/reports", "", map[string]string{"message": " "}).want(t, 422)
	h.do("POST", server+"/reports", "", map[string]string{"message": "a", "version": "9.0.0"}).want(t, 404)

	h.do("GET", server+"/feedback", "", nil).want(t, 401)
	h.do("GET", server+"/feedback", other, nil).want(t, 403)

	messages := map[any]any{}
	for _, r := range h.do("GET", server+"/feedback", token, nil).want(t, 200).json(t)["reports"].([]any) {
		messages[r.(map[string]any)["kind"]] = r.(map[string]any)["message"]
	}

	if len(messages) != 2 || messages["problem"] != "no snow" || messages["failure"] != nil {
		t.Errorf("the reports are %v", messages)
	}

	for range registry.ReportRate.Limit - 4 {
		h.do("POST", server+"/reports", "", map[string]string{"message": "again"}).want(t, 204)
	}

	if r := h.do("POST", server+"/reports", "", map[string]string{"message": "again"}).want(t, 429); r.Header.Get("Retry-After") == "" {
		t.Error("no Retry-After")
	}
}

func TestRestore(t *testing.T) {
	t.Parallel()

	const version = "/api/v1/servers/@acme%2Fweather/versions/1.0.0"

	h := newHub(t, nil)
	token, other := h.account("acme", core.RoleUser, core.ScopePublish), h.account("other", core.RoleUser, core.ScopePublish)
	h.publish("@acme/weather", token, remoteJSON("@acme/weather", "1.0.0"), nil, "").want(t, 201)

	h.do("POST", version+"/restore", token, nil).want(t, 409)
	h.do("DELETE", version+"?yank=true", token, nil).want(t, 200)
	h.do("POST", version+"/restore", other, nil).want(t, 403)

	if state := h.do("POST", version+"/restore", token, nil).want(t, 200).json(t)["state"]; state != "published" {
		t.Errorf("the state is %v", state)
	}

	// The removal by an administrator lasts, on all routes.
	h.do("DELETE", version+"?yank=true", h.account("root", core.RoleAdmin, core.ScopeAdmin), nil).want(t, 200)
	h.do("POST", version+"/restore", token, nil).want(t, 403)
	h.do("DELETE", version+"?yank=true&message=mine", token, nil).want(t, 403)
	h.do("PATCH", "/v0.1/servers/acme%2Fweather/versions/1.0.0/status", token, map[string]string{"status": "active"}).want(t, 403)
	h.do("PATCH", "/v0.1/servers/acme%2Fweather/status", token, map[string]string{"status": "active"})

	if state := h.do("GET", version, token, nil).json(t)["state"]; state != "yanked" {
		t.Errorf("after the removal, the state is %v", state)
	}
}
