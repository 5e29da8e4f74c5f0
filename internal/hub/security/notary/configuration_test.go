package notary_test

import (
	"fmt"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

func TestConfigurationHistory(t *testing.T) {
	f := newFixture(t)

	for i := range notary.KeptRevisions + 1 {
		must(f.Configure(f.ctx, f.acme, "acme", wire.RulesChange{Rules: fmt.Appendf(nil, `{"gracePeriod": "%dd"}`, i+1)}))
	}

	if _, err := f.Configure(f.ctx, f.acme, "acme", wire.RulesChange{Restore: 1}); core.KindOf(err) != core.NotFound {
		t.Errorf("a revision that is not kept: %v", err)
	}

	if _, err := f.Configure(f.ctx, f.acme, "acme", wire.RulesChange{Restore: 2, After: new(int64)}); core.KindOf(err) != core.Conflict {
		t.Errorf("a change of an earlier revision: %v", err)
	}

	current := must(f.Configure(f.ctx, f.acme, "acme", wire.RulesChange{Restore: 2}))
	root, _, err := f.Roots(f.ctx)
	f.ok(err)

	issued := must(root.OpenConfiguration(must(f.IssueConfiguration(f.ctx, core.Actor{}, current.Code)), current.Code))
	if issued.Revision != notary.KeptRevisions+2 || issued.Configuration.GracePeriod != "2d" {
		t.Errorf("after the rollback: %+v", issued)
	}

	if list := must(f.ConfigurationHistory(f.ctx, f.acme, "acme", 0, 1000)); len(list) != notary.KeptRevisions || list[0].Restores != 2 || list[0].Author != "acme" {
		t.Errorf("%d revisions, the last is %+v", len(list), list[0])
	}

	if sent := must(f.PoliciesFor(f.ctx, f.acme, "acme/db", nil)); len(sent) > 0 {
		t.Errorf("releases that know no configurations get %s", core.JSON(sent))
	}

	must(f.ReplaceCode(f.ctx, f.acme, "acme"))

	if _, err := f.IssueConfiguration(f.ctx, core.Actor{}, current.Code); core.KindOf(err) != core.NotFound {
		t.Errorf("a replaced code: %v", err)
	}
}

func TestConfigurationHasNoSecrets(t *testing.T) {
	f := newFixture(t)

	for values, secret := range map[string]bool{
		`"API_TOKEN": "abc"`: true, `"PASSWORD": "1234"`: true, `"URL": "postgres://me:sesame@db/shop"`: true, `"DSN": "Server=db;Password=sesame"`: true,
		`"URL": "https://a.example/?api_key=abc"`: true, `"NOTE": "op://vault/item/field"`: true,
		`"MAX_TOKENS": "4000"`: false, `"URL": "postgres://me@db:5432/shop"`: false, `"MODE": "read"`: false,
	} {
		rules := []byte(`{"policies": [{"servers": ["@acme/db"], "values": {` + values + `}}]}`)
		if _, err := f.Configure(f.ctx, f.acme, "acme", wire.RulesChange{Rules: rules}); (err != nil) != secret {
			t.Errorf("%s: %v", values, err)
		}
	}
}
