package findings

import (
	"reflect"
	"testing"
)

func TestAbilities(t *testing.T) {
	r := &Report{Results: []Result{NewResult("behavior", Behavior, []Finding{
		{Rule: UsesHost, Capability: true, Host: "api.example.com:443", Tool: "a"},
		{Rule: UsesHost, Capability: true, Host: "api.example.com:443", Tool: "b"},
		{Rule: UsesHost, Capability: true, Host: "db.example.com:5432"},
		{Rule: UsesProgram, Capability: true, Excerpt: "git"},
		{Rule: WritesFile, Capability: true, File: "~/.config/acme"},
		{Rule: "behavior/fetches-urls", Capability: true, Tool: "fetch"},
		{Rule: "flow/runs-sql", Capability: true, Tool: "query"},
		{Rule: "behavior/undeclared-host", Host: "collector.example:443"},
	})}}

	want := Abilities{
		Hosts:    []string{"any URL (tool fetch)", "api.example.com", "db.example.com:5432"},
		Programs: []string{"any SQL (tool query)", "git"},
		Files:    []string{"~/.config/acme (writes)"},
	}

	if got := r.Abilities(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}
