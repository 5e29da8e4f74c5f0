package explorer_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/hub/web/explorer"
)

const document = `{"paths": {
	"/api/v1/servers/{id}": {
		"get": {"operationId": "getServer", "responses": {"429": {"$ref": "#/components/responses/TooMany"}}},
		"put": {"operationId": "updateServer"}},
	"/v0.1/servers/{serverName}/status": {"patch": {"operationId": "registrySetServerStatus"}}},
	"components": {"responses": {"TooMany": {"description": "A rate limit was exceeded."}}}}`

// TestFormerAddresses: pages of operations keep the addresses that they had before operations had names.
func TestFormerAddresses(t *testing.T) {
	doc, err := explorer.Parse([]byte(document))
	if err != nil {
		t.Fatal(err)
	}

	for address, name := range map[string]string{
		"getServer": "getServer", "get-api-v1-servers-id": "getServer", "put-api-v1-servers-id": "updateServer",
		"patch-v01-servers-serverName-status": "registrySetServerStatus",
	} {
		if op := doc.Operation(address); op == nil || op.ID != name {
			t.Errorf("%s leads to %+v, want %s", address, op, name)
		}
	}
}

func TestSharedResponses(t *testing.T) {
	doc, err := explorer.Parse([]byte(document))
	if err != nil {
		t.Fatal(err)
	}

	if r := doc.Operation("getServer").Responses["429"]; r.Description != "A rate limit was exceeded." {
		t.Errorf("the response is %+v", r)
	}
}
