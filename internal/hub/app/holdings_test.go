package app_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestHoldingsOnTheSiteAndInTheAPI(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	owner := c.credential("owner")
	admin := c.credential("admin")

	c.addPublisher()
	c.page(owner, "POST /api/v1/orgs/acme/service-accounts", `{"name":"ci","role":"publisher"}`, 201)

	// An earlier release stored the creator of a key only in the audit log.
	old := &core.Token{ID: core.NewID(), Kind: core.TokenAPIKey, Name: "release", Hash: "old"}
	bot, err := c.Store.Account(t.Context(), "acme-ci[bot]")
	must(t, err)

	old.AccountID = bot.ID
	must(t, c.Store.CreateToken(t.Context(), old, c.owner.Event(core.ActionTokenCreated, old.ID, old.Name)))

	c.page(owner, "GET /api/v1/orgs/acme/service-accounts", "", 200, `"createdBy":"owner"`)
	c.page(owner, "GET /orgs/acme/members", "", 200, `href="/orgs/acme/members/reader"`)
	c.page(owner, "GET /orgs/acme/members/owner", "", 200, "of acme-ci[bot]", "Only owner of acme", "Trusted publisher of @acme/", "Role owner")
	c.page(admin, "GET /admin/people/owner", "", 200, "of acme-ci[bot]", "Only owner of acme")
	c.page(owner, "POST /orgs/acme/members/owner/replace", "id=service-key."+old.ID, 201, "mcph_")
	c.page(owner, "POST /orgs/acme/members/owner/replace", "id=service-key."+old.ID, 404, "replaced already")

	var list wire.Holdings

	c.api(admin, "GET /api/v1/users/owner/holdings", "", 200, &list)

	for _, h := range list.Holdings {
		if h.Action != "" {
			c.page(admin, "POST /api/v1/users/owner/holdings/"+h.ID+"/replace", "", 200)
		}
	}

	c.page(owner, "GET /api/v1/orgs/acme/members/owner/holdings", "", 200, "sole-ownership", "!service-key", "!trusted-publisher")
}
