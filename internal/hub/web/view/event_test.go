package view

import (
	"go/ast"
	"go/parser" //nolint:depguard // Actions are plain strings, so no type or lint rule can list them.
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
)

// composedActions has the endings of the actions that the code puts together from a prefix and a variable.
var composedActions = map[string][]string{
	"version.": Words([]core.State{core.Submitted, core.Validating, core.Scanning, core.InReview, core.Published, core.Rejected, core.Deprecated,
		core.Yanked, core.Quarantined, core.Unpublished}),
	"moderation.":        append(Words(moderation.Actions), "appealed", "hidden", "restored", "kept"),
	"member.":            {"updated", "removed"},
	"offer.":             {"offered", "declined"},
	"policy.acceptance_": {"added", "removed"},
}

var (
	actionLiteral = regexp.MustCompile(`^[a-z_-]+\.[a-z_]*$`)
	takesAction   = regexp.MustCompile(`(?i)(event|record)$`)
	holdsAction   = regexp.MustCompile(`(?i)(^|\.)action`)
)

// actionsIn returns the expressions of a node that are the action of an event, or are passed to a function that makes one.
func actionsIn(node ast.Node) []ast.Expr {
	switch n := node.(type) {
	case *ast.CallExpr:
		if takesAction.MatchString(types.ExprString(n.Fun)) {
			return n.Args
		}
	case *ast.ValueSpec:
		if holdsAction.MatchString(n.Names[0].Name) {
			return n.Values
		}
	case *ast.AssignStmt:
		if slices.ContainsFunc(n.Lhs, func(e ast.Expr) bool { return holdsAction.MatchString(types.ExprString(e)) }) {
			return n.Rhs
		}
	case *ast.KeyValueExpr:
		if types.ExprString(n.Key) == "Action" {
			return []ast.Expr{n.Value}
		}
	}

	return nil
}

// recordedActions returns the actions and their prefixes in the code of the hub, with a file for each.
func recordedActions(t *testing.T) map[string]string {
	found := map[string]string{core.ActionOf(""): "core.ActionOf"}

	read := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{"conform", "node_modules", "testdata"}, entry.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, "_templ.go"):
			return nil
		}

		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		for node := range ast.Preorder(file) {
			for _, expr := range actionsIn(node) {
				for part := range ast.Preorder(expr) {
					if literal, ok := part.(*ast.BasicLit); ok {
						text, _ := strconv.Unquote(literal.Value)
						found[text] = path
					}
				}
			}
		}

		return nil
	}

	for _, root := range []string{"../..", "../../../core", "../../../../cmd/mcphub"} {
		if err := filepath.WalkDir(root, read); err != nil {
			t.Fatal(err)
		}
	}

	return found
}

func TestEveryActionHasASentence(t *testing.T) {
	checked := map[string]bool{}

	for text, path := range recordedActions(t) {
		if !actionLiteral.MatchString(text) {
			continue
		}

		endings, composed := composedActions[text]
		if !composed {
			endings = []string{""}
		}

		for _, ending := range endings {
			checked[text+ending] = true

			if eventSentences[text+ending] == "" {
				t.Errorf("%s records %q: add it to eventSentences, or to composedActions if it is a prefix", path, text+ending)
			}
		}
	}

	if len(checked) < 100 {
		t.Errorf("only %d actions were found: teach actionsIn how they are written", len(checked))
	}
}

func TestEventsReadAsSentences(t *testing.T) {
	for _, c := range []struct {
		event core.Event
		want  string
	}{
		{core.Event{ActorName: "ada", Action: "member.updated", Name: "acme: bob", Before: []byte(`{"role":"reader"}`), After: []byte(`{"role":"owner"}`)},
			"ada changed the role of bob in acme. Role: from reader to owner"},
		{core.Event{Actor: "1", Subject: "1", ActorName: "ada", Action: "account.email_verified", Name: "ada"}, "ada verified their email address."},
		{core.Event{Actor: "1", Subject: "2", ActorName: "ada", Action: "account.updated", Name: "bob", Before: []byte(`{"disabled":false,"role":"user"}`),
			After: []byte(`{"disabled":true,"role":"user"}`)}, "ada changed bob's account. Disabled: from no to yes"},
		{core.Event{Actor: "system", ActorName: "system", Action: "version.published", Name: "@acme/db 1.0.0",
			After: core.JSON(map[string]string{"versionId": core.NewID(), "version": "1.0.0", "state": "published"})}, "The hub published @acme/db 1.0.0."},
		{core.Event{ActorName: "ada", Action: "advisory.changed", Name: "{who}", After: core.JSON(map[string]any{"affected": []string{"<1.2", "2.0"}})},
			"ada changed the advisory for {who}. Affected: <1.2, 2.0"},
		{core.Event{ActorName: "ada", Action: "offer.offered", Name: "membership acme", After: []byte(`{"to":"bob","role":"reader","name":""}`)},
			"ada sent an invitation to join acme. Role: reader To: bob"},
		{core.Event{ActorName: "ada", Action: "gadget.lid_opened", Name: "@acme/db"}, "ada opened the gadget lid: @acme/db."},
		{core.Event{ActorName: "ada", Action: "gadget.{x}", After: []byte("not JSON")}, "ada made a change (gadget x)."},
	} {
		got := ""
		for _, p := range eventPhrases(c.event) {
			got += p.Text
		}

		if got = strings.Join(append([]string{got}, eventChanges(c.event)...), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.event.Action, got, c.want)
		}
	}
}
