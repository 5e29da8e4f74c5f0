package proof_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

var rulesDay = time.Date(2027, time.January, 15, 12, 0, 0, 0, time.UTC)

func parseRules(t *testing.T, text string) *proof.Rules {
	t.Helper()

	r, err := proof.ParseRules([]byte(text), "@acme")
	if err != nil {
		t.Fatal(err)
	}

	return r
}

func TestRulesThatDoNothingAreRefused(t *testing.T) {
	t.Parallel()

	const excepted = `"exceptions": [{"server": "@acme/db", "rule": "requireApproval", "reason": "x"`

	for text, want := range map[string]string{
		`{"policies": [{"servers": ["@acme/*"]}]}`:                                            "it has no rule",
		`{"deniedServers": ["acme"]}`:                                                         "no server has such a name",
		`{"deniedServers": ["npm:zod@3.0.0"]}`:                                                "names have no version",
		`{"deniedServers": ["@acme/a @acme/b"]}`:                                              "no name has a space",
		`{"deniedServers": ["@acme/*"], "allowedServers": ["@acme/db"]}`:                      "deniedServers has it",
		`{"versions": "*"}`:                                                                   "every version",
		`{"minimumReleaseAge": "0"}`:                                                          "every version",
		`{"requireApproval": true, "deniedServers": ["@acme/*"], ` + excepted + `}]}`:         "deniedServers refuses the server",
		`{"mode": "warn", "inventory": true}`:                                                 "no rule to warn about",
		`{"forbidSelfApproval": true}`:                                                        "no server needs an approval",
		`{"guard": {}}`:                                                                       "it is empty",
		`{"binds": "machines", "requireSemver": true}`:                                        "about uploads",
		`{"sandbox": "required", ` + excepted + `}]}`:                                         "not set next to it",
		`{"requireApproval": true, ` + excepted + `, "until": "2027-01-14"}]}`:                "it ended",
		`{"policies": [{"servers": ["npm:*"], "requireApproval": true, ` + excepted + `}]}]}`: "only applies to npm:*",
		`{"requireApproval": true, ` + excepted + `, "until": "2027-01-15"}]}`:                "",
		`{"deniedServers": ["npm:@scope/name", "oci:db@sha256:00", "*"], "policies": [{}]}`:   "",
	} {
		r := parseRules(t, text)

		err := cmp.Or(r.CheckChange(&proof.Rules{}, rulesDay), r.CheckSwitches(&proof.Rules{}))
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}

		if err := cmp.Or(r.CheckChange(r, rulesDay), r.CheckSwitches(r)); err != nil {
			t.Errorf("%s cannot be saved again: %v", text, err)
		}
	}
}

func TestAServerWithAnExceptionCanBeDenied(t *testing.T) {
	t.Parallel()

	const rules = `"requireApproval": true, "exceptions": [{"server": "@acme/db", "rule": "requireApproval", "reason": "x"}]`

	next := parseRules(t, `{"deniedServers": ["@acme/db"], `+rules+`}`)
	if err := next.CheckChange(parseRules(t, `{`+rules+`}`), rulesDay); err != nil {
		t.Error(err)
	}
}

func TestInvalidRules(t *testing.T) {
	t.Parallel()

	for _, text := range []string{
		`[]`, `{"unknown": 1}`, `{"servers": ["@acme/*"]}`, `{"binds": "members"}`, `{"policies": [{"binds": "machines"}]}`, `{"policies": [null]}`,
		`{"policies": [{"binds": "members", "sandbox": "required"}]}`, `{"collector": "otel:4318"}`, `{"collector": "https://a:b@otel.example"}`,
		`{"collector": "https://otel.example?key=1"}`,
	} {
		if _, err := proof.ParseRules([]byte(text), "@acme"); core.KindOf(err) != core.Invalid {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestMachinesOnlyGetKeysThatAllReleasesKnow(t *testing.T) {
	t.Parallel()

	r := parseRules(t, `{"requireApproval": true, "requireSemver": true, "collector": "https://otel.example", "forbidSelfApproval": true,
		"inventory": true, "policies": [{"servers": ["@acme/*"], "requireSemver": true}, {"binds": "members", "requireLog": true}]}`)

	if got, want := string(core.JSON(r.ForMachines())), `{"inventory":true,"policies":[{"requireApproval":true}]}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

var (
	releasedPolicies = []string{
		`[]`, `[{"requireApproval":true}]`, `[{"servers":["@acme/*"],"requireSemver":true,"credentials":["ci"]},{"minimumReleaseAge":"3d"}]`,
		`[{"requireApproval":true,"exceptions":[{"server":"@acme/db","rule":"requireApproval","reason":"x"}]}]`,
	}
	releasedConfigurations = []string{
		`{}`, `{"deniedServers":["npm:*"]}`, `{"mode":"warn","inventory":true,"policies":[{"requireApproval":true}]}`,
		`{"requiredServers":{"@acme/db":"^2"},"allowedServers":["@acme/*"],"policies":[{"servers":["@acme/db"],"sandbox":"required"}]}`,
	}
)

// Clients decide by the documents that they get, so equal documents mean equal decisions.
func TestReleasedRulesKeepTheirReach(t *testing.T) {
	t.Parallel()

	for _, policy := range releasedPolicies {
		for _, configuration := range releasedConfigurations {
			r := merged(t, policy, configuration)

			forMembers := []*proof.Policy{}

			for _, part := range r.ForMembers().Enforced() {
				for _, p := range part.Policies {
					forMembers = append(forMembers, &p.Policy)
				}
			}

			got := []string{string(core.JSON(r.AsPolicy())), string(core.JSON(forMembers)), string(core.JSON(r.ForMachines()))}
			if !slices.Equal(got, []string{policy, policy, configuration}) {
				t.Errorf("%s and %s became %q", policy, configuration, got)
			}

			if refusal := r.ForMembers().RefusalOfName(proof.Server{Name: "npm:zod"}); refusal != nil {
				t.Errorf("%s now binds members: %v", configuration, refusal)
			}
		}
	}
}

func merged(t *testing.T, policy, configuration string) *proof.Rules {
	t.Helper()

	policies, err := proof.ParsePolicies([]byte(policy), "@acme")
	if err != nil {
		t.Fatal(err)
	}

	c, err := proof.ParseConfiguration([]byte(configuration), "@acme")
	if err != nil {
		t.Fatal(err)
	}

	r, err := parseRules(t, `{}`).WithPolicy(policies)
	if err != nil {
		t.Fatal(err)
	}

	r, err = r.WithConfiguration(c)
	if err != nil {
		t.Fatal(err)
	}

	return r
}

func TestAConfigurationKeepsWhatItCannotSay(t *testing.T) {
	t.Parallel()

	r := parseRules(t, `{"requireApproval": true, "requireSemver": true, "forbidSelfApproval": true}`)

	next, err := r.WithConfiguration(r.ForMachines())
	if err != nil {
		t.Fatal(err)
	}

	if got, want := string(core.JSON(next)), `{"policies":[{"requireApproval":true},{"requireSemver":true}],"forbidSelfApproval":true}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDecide(t *testing.T) {
	t.Parallel()

	approved := proof.Approvals{proof.ApprovalKey("@acme/db"): {{Versions: []string{"1.0.0"}, Until: "2027-12-31"}}}

	for _, c := range []struct {
		rules, server, version string
		refused, warned        string
	}{
		{`{"requireApproval": true}`, "@acme/db", "1.0.0", "", ""},
		{`{"requireApproval": true}`, "@acme/db", "2.0.0", "requireApproval", ""},
		{`{"requireApproval": true, "deniedServers": ["@acme/*"]}`, "@acme/db", "1.0.0", "deniedServers", ""},
		{`{"requireApproval": true, "mode": "warn"}`, "npm:zod", "1.0.0", "", "requireApproval"},
		{`{"mode": "warn", "policies": [{"binds": "members", "requireApproval": true}]}`, "npm:zod", "1.0.0", "requireApproval", ""},
		{`{"requireLog": true}`, "@acme/db", "1.0.0", "requireLog", ""},
	} {
		parts := parseRules(t, c.rules).Everywhere()
		d := parts.Decide(proof.Question{
			Server:   proof.Server{Name: c.server, Version: c.version},
			Approved: approved,
			Facts:    &proof.Facts{Name: c.server, Version: c.version, Now: rulesDay},
			Now:      rulesDay,
		})

		if rulesOf(d.Refusals) != c.refused || rulesOf(d.Warnings) != c.warned {
			t.Errorf("%+v: %+v", c, d)
		}

		if d.Allowed() && parts.RefusesAll(c.server, approved) {
			t.Errorf("%+v: the name is refused, but the version is allowed", c)
		}
	}
}

func rulesOf(violations []proof.Violation) string {
	var names []string
	for _, v := range violations {
		names = append(names, v.Rule)
	}

	return strings.Join(names, " ")
}

func FuzzRules(f *testing.F) {
	for _, text := range releasedConfigurations {
		f.Add([]byte(text))
	}

	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := proof.ParseRules(text, "@acme")
		if err != nil {
			return
		}

		_ = r.CheckChange(&proof.Rules{}, rulesDay)

		again, err := r.Clone()
		if err == nil && !slices.Equal(r.Lines(), again.Lines()) {
			t.Errorf("%q became %q", r.Lines(), again.Lines())
		}
	})
}
