package snippet

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/migrate"
)

func TestResolve(t *testing.T) {
	c := migrate.Context{Home: "/home/ada", Getenv: func(name string) string { return map[string]string{"TOKEN": "t0ps3cret"}[name] }}

	for entry, want := range map[string]string{
		`"command": "${NPX:-npx}", "args": ["shop@${VERSION:-1.0.0}", "${env:DIR}"]`:                      "shop 1.0.0 ${DIR}",
		`"command": "${userHome}/bin/npx", "args": ["shop", "${userHome}${/}a"]`:                          "shop ${HOME}/a",
		`"url": "${BASE:-https://shop.example}/mcp", "headers": {"Authorization": "Bearer ${env:TOKEN}"}`: "https://shop.example/mcp Bearer t0ps3cret",
		`"url": "https://shop.example/mcp?api_key=${TOKEN}&q=${TOKEN}&region=${REGION:-eu}"`:              "https://shop.example/mcp?api_key=t0ps3cret&q=${TOKEN}&region=eu",
	} {
		found, err := ParseText([]byte(`{"mcpServers": {"shop": {` + entry + `}}}`))
		if err != nil {
			t.Fatalf("%s: %v", entry, err)
		}

		s, _ := found[0].Resolve(c)

		words := append([]string{s.ID, s.Version}, s.Args...)
		for _, in := range s.Inputs {
			words = append(words, in.Value)
		}

		if got := strings.Join(strings.Fields(strings.Join(words, " ")), " "); got != want {
			t.Errorf("%s: got %s (%v), want %s", entry, got, s.Problem, want)
		}
	}
}
