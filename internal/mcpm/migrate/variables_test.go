package migrate

import (
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/format/hosts"
)

var exampleContext = Context{Workspace: "/work/app", Home: "/home/ada", Getenv: func(name string) string {
	return map[string]string{"SHOP": "pears", "API_TOKEN": "t0ps3cret", "MCPM_TOKEN": "ours"}[name]
}}

func TestExpand(t *testing.T) {
	for text, want := range map[string]string{
		"${SHOP:-plums} ${OTHER:-plums} ${OTHER:-}.":  "pears plums .",
		"${env:SHOP} {env:SHOP} $SHOP":                "pears pears pears",
		"%SHOP%":                                      "pears",
		"${OTHER:-${SHOP}}":                           "pears",
		"${workspaceFolder}${/}a ${userHome}/b":       "/work/app/a /home/ada/b",
		"${workspaceFolderBasename}${pathSeparator}":  "app/",
		"${OTHER} ${input:key} pa$SHOP":               "${OTHER} ${input:key} pa$SHOP",
		"${API_TOKEN} ${env:MCPM_TOKEN} ${MCPM_HOME}": "${API_TOKEN} ${MCPM_TOKEN} ${MCPM_HOME}",
	} {
		if got := exampleContext.Expand(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestFromHostFillsReferences(t *testing.T) {
	h, _ := hosts.ByID("cursor")

	found, err := exampleContext.FromHost(h, []byte(`{"mcpServers": {
		"a": {"command": "npx", "args": ["shop", "${workspaceFolder}", "${SHOP:-plums}"], "env": {"KEY": "${env:API_TOKEN}"}},
		"b": {"url": "${BASE:-https://shop.example}/mcp", "headers": {"Authorization": "Bearer ${env:API_TOKEN}"}}}}`))
	if err != nil {
		t.Fatal(err)
	}

	local := found[0]
	if !slices.Equal(local.Args, []string{"shop", "/work/app", "pears"}) || !slices.Equal(local.Elsewhere, []string{"KEY"}) {
		t.Errorf("got %+v", local)
	}

	remote := found[1]
	if remote.Identifier != "https://shop.example/mcp" || remote.Headers["Authorization"] != "Bearer t0ps3cret" {
		t.Errorf("got %+v", remote)
	}
}

func FuzzExpand(f *testing.F) {
	f.Add("${A:-${env:SHOP}} {env:B} $C %D%")
	f.Fuzz(func(_ *testing.T, text string) {
		exampleContext.ExpandSecrets(text)
		VariablesIn(text)
	})
}
