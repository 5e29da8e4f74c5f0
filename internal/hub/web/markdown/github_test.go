package markdown_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/web/markdown"
)

func TestReadmesLookAndLinkAsOnGitHub(t *testing.T) {
	t.Parallel()

	o := markdown.Options{Prefix: "readme-", Shift: 1, Link: markdown.RepositoryLinks("https://github.com/acme/db", "")}

	for source, wants := range map[string][]string{
		"- [x] a\n- [ ] b": {`disabled checked aria-label="Done"> a`, `disabled aria-label="Open"> b`},
		`"see https://a.example/b", 'or www.c.io/d'.`: {`href="https://a.example/b"`, `href="http://www.c.io/d"`},
		"At http://localhost:3000/mcp.":               {`href="http://localhost:3000/mcp"`},
		"(http://127.0.0.1:80/a_(b))":                 {`href="http://127.0.0.1:80/a_(b)"`},
		"<details id=a><summary id=b>c":               {`<details id="readme-a"><summary id="readme-b">`},
		"> [!WARNING]\n> Hot":                         {`<blockquote data-alert="warning">`},
		"a[![](a.svg)](https://b.example)c":           {"<p>ac</p>"},
		"Fast[^why].\n\n[^why]: It caches.":           {`<sup id="readme-fnref1"><a href="#readme-fn1">1</a>`, `<li id="readme-fn1">`, `href="#readme-fnref1"`},
		"Go :rocket: `:rocket:` a:x:b :nothing:":      {"Go 🚀 <code>:rocket:</code> a:x:b :nothing:"},
		"# :rocket: Start":                            {`id="readme-rocket-start">🚀 Start`},
		"[a](#%E5%AE%89%E8%A3%85)\n# 安装":              {`href="#readme-安装"`, `id="readme-安装"`},
		"[a](#-Größe)\n# 📏 Größe":                     {`href="#readme--größe"`, `id="readme--größe"`},
		`<a name="Top"></a>[up](#user-content-Top)`:   {`<span id="readme-top"></span>`, `href="#readme-top"`},
		"<a id=use></a>\n\n# Use":                     {`<span id="readme-use">`, `id="readme-use-heading"`},
		"|a|b|\n|:-:|-:|\n|1|2|":                      {`<td align="center">1`, `<td align="right">2`},
		`<div align="center">a</div><div>b</div>`:     {`<div align="center">a</div><div>b</div>`},
		"<details open><summary>a</summary>b":         {"<details open>"},
		"[a](../../issues?q=bug) [b](../../../../x)":  {`"https://github.com/acme/db/issues?q=bug"`, `"https://github.com/acme/db/x"`},
	} {
		got := markdown.Render(source, o).HTML

		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("%q became %s, without %s", source, got, want)
			}
		}
	}
}
