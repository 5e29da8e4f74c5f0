package gateway_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

type skillFile struct {
	URI    string `json:"uri"`
	Digest string `json:"digest"`
	Size   int    `json:"size"`
}

type skillEntry struct {
	URI         string            `json:"uri"`
	Frontmatter map[string]string `json:"frontmatter"`
	Resources   []skillFile       `json:"resources"`
}

func fileOf(uri, text string) skillFile {
	return skillFile{URI: uri, Digest: fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text))), Size: len(text)}
}

// skilled returns a server that lists a skill with two files in each root, one on each page. It also gets any other skill.
func skilled(name, settings string, roots ...string) gateway.Member {
	textOf := func(uri string) string { return "<" + name + "> & é\u2028\r\nsee " + uri }
	entryOf := func(root string) skillEntry {
		entry := skillEntry{URI: root + "/SKILL.md", Frontmatter: map[string]string{"name": path.Base(root), "description": name}}
		for _, uri := range []string{entry.URI, root + "/forms/a.md"} {
			entry.Resources = append(entry.Resources, fileOf(uri, textOf(uri)))
		}

		return entry
	}

	capabilities := `{"resources":{},"extensions":{"io.modelcontextprotocol/skills":` + settings + `}}`

	return scripted(name, capabilities, func(m *jsonrpc.Message, _ func(string)) string {
		var asked struct{ URI, Cursor string }

		_ = json.Unmarshal(m.Params, &asked)
		result := map[string]any{}

		switch m.Method {
		case "skills/list":
			page := len(asked.Cursor)
			result["skills"] = []skillEntry{entryOf(roots[page])}

			if page+1 < len(roots) {
				result["nextCursor"] = asked.Cursor + "x"
			}
		case "skills/get":
			result["skill"] = entryOf(strings.TrimSuffix(asked.URI, "/SKILL.md"))
		case "resources/list":
			result["resources"] = []map[string]string{{"uri": roots[0] + "/SKILL.md", "name": path.Base(roots[0])}}
		case "resources/read":
			result["contents"] = []map[string]string{{"uri": asked.URI, "text": textOf(asked.URI)}}
		case "resources/directory/read":
			result["resources"] = []map[string]string{{"uri": asked.URI + "/live.md", "name": "live.md"}}
			result["nextCursor"] = asked.Cursor + "more"
		}

		return string(jsonrpc.Encode(result))
	})
}

func threeSkilled(t *testing.T) *dialog {
	return dialogWith(t,
		skilled("one", `{"directoryRead":true}`, "skill://report", "skill://acme/billing/refunds"),
		skilled("two", `{}`, "skill://report", "skill://one/report"),
		skilled("pdf", `{}`, "skill://pdf", "github://acme/repo/lint"),
	)
}

func resultOf[T any](t *testing.T, response string) T {
	t.Helper()

	var message struct{ Result T }

	err := json.Unmarshal([]byte(response), &message)
	if err != nil {
		t.Fatal(err)
	}

	return message.Result
}

func address(uri string) string { return fmt.Sprintf(`"uri":%q`, uri) }

// checkSkill verifies a skill as the extension requires of an application.
func checkSkill(t *testing.T, c *dialog, skill skillEntry) {
	t.Helper()

	root := strings.TrimSuffix(skill.URI, "/SKILL.md")
	if path.Base(root) != skill.Frontmatter["name"] || len(skill.Resources) != 2 || skill.Resources[0].URI != skill.URI {
		t.Fatalf("the entry is invalid: %+v", skill)
	}

	for _, file := range skill.Resources {
		read := resultOf[struct{ Contents []struct{ URI, Text string } }](t, c.ask("resources/read", address(file.URI), `"contents"`))
		if got := fileOf(read.Contents[0].URI, read.Contents[0].Text); got != file || !strings.HasPrefix(file.URI, root+"/") {
			t.Errorf("%s: read %+v, want %+v", root, got, file)
		}
	}
}

func TestSkillsOfThreeServers(t *testing.T) {
	t.Parallel()

	c := threeSkilled(t)
	c.ask("initialize", `"protocolVersion":"2025-11-25"`, `"io.modelcontextprotocol/skills":{"directoryRead":true}`, `"resources":{`)

	var uris []string

	for _, skill := range resultOf[struct{ Skills []skillEntry }](t, c.ask("skills/list", "")).Skills {
		uris = append(uris, strings.TrimSuffix(skill.URI, "/SKILL.md"))
		checkSkill(t, c, skill)
		c.ask("skills/get", address(skill.URI), string(jsonrpc.Encode(skill.Frontmatter)), address(skill.Resources[1].URI), skill.Resources[1].Digest)
	}

	want := []string{
		"skill://one/report", "skill://one/acme/billing/refunds", "skill://two/report", "skill://two/one/report",
		"skill://pdf/pdf", "skill://pdf/github:/acme/repo/lint",
	}
	if !slices.Equal(uris, want) {
		t.Errorf("the skills are %q, want %q", uris, want)
	}

	c.ask("resources/list", "", address("skill://one/report/SKILL.md"), address("skill://two/report/SKILL.md"))
	c.ask("skills/get", address("skill://one/report/SKILL.md"), `"description":"one"`)
}

func TestSkillsByOtherAddresses(t *testing.T) {
	t.Parallel()

	c := threeSkilled(t)
	c.ask("initialize", `"protocolVersion":"2025-11-25"`)

	for uri, server := range map[string]string{
		"skill://two/unlisted/SKILL.md":         "two",
		"skill://acme/billing/refunds/SKILL.md": "one",
		"skill://pdf/SKILL.md":                  "pdf",
		"mcpm:two:skill://report/SKILL.md":      "two",
	} {
		skill := resultOf[struct{ Skill skillEntry }](t, c.ask("skills/get", address(uri), address(uri), `"description":"`+server+`"`)).Skill
		if len(skill.Resources) != 2 {
			t.Errorf("%s: %+v", uri, skill)
		}

		c.ask("resources/read", address(uri), address(uri), server)
	}

	for _, method := range []string{"skills/get", "resources/read", "resources/directory/read"} {
		c.ask(method, address("skill://report/SKILL.md"), "-32602", "2 servers", "skill://one/report/SKILL.md")
		c.ask(method, address("skill://unknown/SKILL.md"), "-32602")
	}

	c.ask("skills/get", "", "-32602")
}

func TestSkillDirectories(t *testing.T) {
	t.Parallel()

	const method = "resources/directory/read"

	c := threeSkilled(t)
	c.ask("initialize", `"protocolVersion":"2025-11-25"`)
	c.ask(method, address("skill://one/report")+`,"cursor":"c"`, address("skill://one/report/live.md"), `"nextCursor":"cmore"`)
	c.ask(method, address("skill://two/report"), address("skill://two/report/SKILL.md"), `"mimeType":"inode/directory","name":"forms"`)
	c.ask(method, address("skill://two/report/forms"), `[{"name":"a.md","uri":"skill://two/report/forms/a.md"}]`)
	c.ask(method, address("skill://two/report/SKILL.md"), "-32602")
	c.ask(method, address("skill://two/missing"), "-32602")
}

func TestSkillsForStatelessClients(t *testing.T) {
	t.Parallel()

	c := threeSkilled(t)
	c.ask("server/discover", statelessMeta(`{}`), "io.modelcontextprotocol/skills")

	for _, method := range []string{"skills/list", "skills/get", "resources/directory/read"} {
		c.ask(method, address("skill://one/report/SKILL.md")+","+statelessMeta(`{}`), `"resultType":"complete"`, `"ttlMs"`, `"cacheScope"`)
	}
}

func TestSkillsOfOneServerKeepTheirAddresses(t *testing.T) {
	t.Parallel()

	c := dialogWith(t, skilled("report", `{}`, "skill://report"))
	c.ask("initialize", `"protocolVersion":"2025-11-25"`, `"io.modelcontextprotocol/skills":{}`)

	skill := resultOf[struct{ Skills []skillEntry }](t, c.ask("skills/list", "", address("skill://report/SKILL.md"))).Skills[0]
	checkSkill(t, c, skill)
	c.ask("skills/get", address(skill.URI), address("skill://report/forms/a.md"))
}
