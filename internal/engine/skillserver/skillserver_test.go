package skillserver

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const valid = "---\nname: pay\ndescription: Pays.\n---\nPay.\n"

func check(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func folderWith(t *testing.T, texts map[string]string) (*Folder, error) {
	t.Helper()

	bundle := fstest.MapFS{}
	for name, text := range texts {
		bundle[name] = &fstest.MapFile{Data: []byte(text)}
	}

	files, err := Files(bundle)
	check(t, err)

	return Read(bundle, files)
}

func TestInvalidSkillsAreExplained(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]string{
		"Pay.":                  "must start with",
		"---\nname: pay\n---\n": "description is required",
		"---\nname: other\ndescription: x\n---\n":   "that of its folder",
		"---\nname: [pay\n---\n":                    "not valid YAML",
		"---\nname: &a pay\ndescription: *a\n---\n": "aliases",
		"---\nname: pay\nlimit: .inf\n---\n":        "JSON",
	} {
		_, err := folderWith(t, map[string]string{"skills/pay/SKILL.md": text})

		e, ok := errors.AsType[*core.Error](err)
		if !ok || !strings.Contains(e.Issues[0].Message, want) {
			t.Errorf("%q: got %#v, want %q", text, err, want)
		}
	}
}

func TestOnlyFilesOfSkillsAreServedWithTheirDigests(t *testing.T) {
	t.Parallel()

	f, err := folderWith(t, map[string]string{
		"skills/pay/SKILL.md":          "\ufeff" + strings.ReplaceAll(valid, "\n", "\r\n"),
		"skills/pay/a b#.bin":          "\xff\x00",
		"skills/pay/empty":             "",
		"skills/pay/template/SKILL.md": "No front matter.",
		"skills/notes.md":              "Not in a skill.",
		"mcp.json":                     "{}",
	})
	check(t, err)

	near, far := mcp.NewInMemoryTransports()

	_, err = f.Server().Connect(t.Context(), far, nil)
	check(t, err)

	session, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), near, nil)
	check(t, err)

	defer session.Close()

	files := capability.ContentOf(f.Capabilities()[0]).Files
	if len(files) != 4 {
		t.Fatalf("files: %v", files)
	}

	for path, want := range files {
		r, err := session.ReadResource(t.Context(), &mcp.ReadResourceParams{URI: "skill://pay/" + path})
		check(t, err)

		if got := digest.SHA256(append(r.Contents[0].Blob, r.Contents[0].Text...)); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}

	for _, uri := range []string{"skill://notes.md", "skill://pay/../../mcp.json", "skill://pay"} {
		if _, err := session.ReadResource(t.Context(), &mcp.ReadResourceParams{URI: uri}); err == nil {
			t.Errorf("%s was served", uri)
		}
	}
}

func TestSkillsOfTheSameNameSurviveAManifest(t *testing.T) {
	t.Parallel()

	f, err := folderWith(t, map[string]string{"skills/a/pay/SKILL.md": valid, "skills/b/pay/SKILL.md": valid})
	check(t, err)

	entry := manifest.SkillsEntry()
	entry.Capabilities = manifest.Declare(f.Capabilities())
	written := manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": entry}}

	m, _, err := manifest.Parse(written.Canonical())
	check(t, err)

	var got []string
	for _, c := range manifest.CapabilitiesOf(m) {
		got = append(got, string(c.Type)+" "+c.Name)
	}

	if !slices.Equal(got, []string{"resource a/pay", "resource b/pay", "skill a/pay", "skill b/pay"}) {
		t.Errorf("got %q", got)
	}
}
