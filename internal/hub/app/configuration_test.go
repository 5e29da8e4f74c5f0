package app_test

import (
	"encoding/json"
	"net/url"
	"testing"
)

func TestManagedConfiguration(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.does("owner", "POST /orgs/acme/rules/save", "after=0&rules="+url.QueryEscape(`{"deniedServers":["npm:*"]}`), saved)
	c.does("owner", "POST /orgs/acme/rules/save", "after=0&rules={}", 409, "at revision 1")
	c.does("owner", "PUT /api/v1/configuration?namespace=acme", `{"rules":{"mode":"warn"},"comment":"A trial."}`, 200, `"revision":2`)
	c.does("owner", "POST /orgs/acme/rules/save", "after=2&restore=1", saved)
	c.does("owner", "GET /orgs/acme/rules/history", "", 200, "restores revision 1", "A trial.")
	c.does("owner", "GET /api/v1/configuration/revisions?namespace=acme&limit=1", "", 200, `"restores":1`, `"author":"owner"`, `"more":true`)
	c.does("admin", "GET /api/v1/configuration", "", 200, `"revision":0`)

	var current struct{ Code string }

	must(t, json.Unmarshal([]byte(c.does("owner", "GET /api/v1/configuration?namespace=acme", "", 200)), &current))
	c.does("anonymous", "POST /api/v1/enrollment", `{"code":"`+current.Code+`"}`, 200, "payloadType")
	c.does("owner", "POST /orgs/acme/rules/code", "disconnect=yes", saved)
	c.does("anonymous", "POST /api/v1/enrollment", `{"code":"`+current.Code+`"}`, 404)
}
