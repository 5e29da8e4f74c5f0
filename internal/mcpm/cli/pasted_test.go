package cli_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/mcpm/cli"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// Every command that takes a name treats a pasted one like a typed one.
func TestPastedNames(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()

	commands := 0

	for _, c := range cli.Root(w.env(&term.IO{})).Commands() {
		if words := strings.Fields(c.Use); len(words) < 2 || !strings.Contains(words[1], "NAME") {
			continue
		}

		commands++

		want := w.show(c.Name(), "@acme/missing")
		_, want, _ = strings.Cut(want, "\n")

		for _, arg := range []string{
			"'@acme/missing'", "“@acme/missing”,", "\u200b@acme/missing\r\n",
			w.hub.URL + "/servers/@acme/missing/versions?x=1#top", "<" + w.hub.URL + "/api/v1/servers/%40acme%2Fmissing>",
		} {
			if got := w.show(c.Name(), arg); !strings.HasSuffix(got, "\n"+want) {
				t.Errorf("%s\nwant\n%s", got, want)
			}
		}
	}

	if commands < 15 {
		t.Errorf("only %d commands take names", commands)
	}

	golden(t, "pasted.txt", w.transcript([]string{"install", w.hub.URL + "/servers/@acme/postgres/v/1.4.0", "--dry-run", "--no-hosts"},
		[]string{"info", "https://other.example/hub/servers/@acme/postgres"}, []string{"install", "https://other.example/servers/@acme/postgres"},
		[]string{"info", "npm:@acme/db"}, []string{"info", "it's"}))
}

// A command in a message must exist with its flags, so that it works when it is pasted.
func TestMessagesNameRealFlags(t *testing.T) {
	t.Parallel()

	root := cli.Root(newWorld(t).env(&term.IO{}))
	command := regexp.MustCompile(`\bmcpm((?: [a-z]+)+)((?:%s| +(?:--?[a-z][\w=-]*|%[sqd]|[A-Z@][\w@./=-]*))*)`)

	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}

		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		for node := range ast.Preorder(file) {
			if lit, ok := node.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				text, _ := strconv.Unquote(lit.Value)

				for _, m := range command.FindAllStringSubmatch(text, -1) {
					if c, _, _ := root.Find(strings.Fields(m[1])); c != root && unknownFlag(c, m[2]) != "" {
						t.Errorf("%s: %s has no flag %s", path, c.CommandPath(), unknownFlag(c, m[2]))
					}
				}
			}
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func unknownFlag(c *cobra.Command, args string) string {
	for words := strings.Fields(strings.ReplaceAll(args, "%s", " VALUE ")); len(words) > 0; words = words[1:] {
		name, _, withValue := strings.Cut(words[0], "=")

		switch long, ok := strings.CutPrefix(name, "--"); {
		case !ok || long == "help":
		case c.Flag(long) == nil:
			return name
		case c.Flag(long).NoOptDefVal == "" && !withValue && len(words) > 1:
			words = words[1:]
		}
	}

	return ""
}

// A hint works from where the user is, and with the hub that they chose.
func TestHintsKeepFlags(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.write("shop/mcp.json", "{}")
	w.write("my app/mcp.json", "{}")
	delete(w.vars, "MCPM_REGISTRY")

	got := w.show("-C", "../my app", "--registry", w.hub.URL, "install", "@acme/postgres",
		"--yes", "--no-hosts") + w.show("--registry", w.hub.URL, "info", "postgres")
	for _, want := range []string{
		"mcpm config -C '../my app' @acme/postgres --set DATABASE_URL",
		"Undo with mcpm rollback -C '../my app'.", "mcpm info --registry http://hub.test @acme/postgres",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}
