package mcphub

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// styledFolders are the folders in which the tests of this file apply.
var styledFolders = []string{"cmd", "internal", "bench", "tools", "e2e"}

const maxLine = 160

func styledSources(t *testing.T) (sources []function) {
	for _, s := range readSources(t) {
		if _, ok := below(s.dir, styledFolders...); ok && !s.generated {
			sources = append(sources, function{source: s})
		}
	}

	return sources
}

func TestCommentsAreSentences(t *testing.T) {
	sentence := regexp.MustCompile(`[.:]["')]?$|\n\t`) // A comment may end with an indented example.
	fragment := regexp.MustCompile(`^(of|for|which|that|as|by|in|so|see|when|if) (the|an?|its?|this|all|each) `)
	vague := regexp.MustCompile(`(^|[^"])\b([Ss]omebody|[Ww]hoever|nobody|anew)\b`)

	for _, f := range styledSources(t) {
		for _, comment := range f.file.Comments {
			switch text := strings.TrimSpace(comment.Text()); {
			case text == "" || strings.HasPrefix(text, "Output:"):
			case !sentence.MatchString(text) || fragment.MatchString(text):
				f.report(t, comment, "write a full sentence with a period, or remove the comment")
			case vague.MatchString(text):
				f.report(t, comment, "name who does it, in plain words")
			}
		}
	}
}

// The command go doc prints all comments above the package clauses of a package.
func TestOnePackageComment(t *testing.T) {
	documented := map[string]bool{}

	for _, f := range styledSources(t) {
		if f.file.Doc == nil || f.test || strings.HasSuffix(f.path, "_other.go") {
			continue
		}

		if documented[f.dir] {
			f.report(t, f.file.Doc, "the package has a comment in another file")
		}

		documented[f.dir] = true
	}
}

func TestLinesAreShort(t *testing.T) {
	for _, f := range styledSources(t) {
		text, err := os.ReadFile(f.path)
		if err != nil {
			t.Fatal(err)
		}

		lines := strings.Split(string(text), "\n")

		// Comments, tags, and the data of tests do not count.
		blank := func(node ast.Node) {
			from, to := f.fset.Position(node.Pos()), f.fset.Position(node.End())

			lines[from.Line-1] = lines[from.Line-1][:min(from.Column-1, len(lines[from.Line-1]))]
			clear(lines[from.Line:to.Line])
		}

		for _, comment := range f.file.Comments {
			blank(comment)
		}

		for node := range ast.Preorder(f.file) {
			if field, ok := node.(*ast.Field); ok && field.Tag != nil {
				blank(field.Tag)
			} else if literal, ok := node.(*ast.BasicLit); ok && (f.test || strings.Contains(literal.Value, "\n")) {
				blank(literal)
			}
		}

		for i, line := range lines {
			if n := utf8.RuneCountInString(strings.TrimRight(line, " \t")); n > maxLine {
				t.Errorf("%s:%d: %d characters of code, at most %d", f.path, i+1, n, maxLine)
			}
		}
	}
}

func TestCodeIsNotSqueezed(t *testing.T) {
	for _, f := range styledSources(t) {
		for node := range ast.Preorder(f.file) {
			if advice := squeezed(node); advice != "" {
				f.report(t, node, advice)
			}
		}
	}
}

// effectRE matches the calls that change something, or may take long.
var effectRE = regexp.MustCompile(`(?i)\.(save|write|remove|close|wait|use|provide|end)(?-i:[A-Z]\w*)?$`)

// squeezed returns advice for a construct that saves a line at the reader's cost, or "".
func squeezed(node ast.Node) string {
	switch n := node.(type) {
	case *ast.IfStmt:
		if _, ok := n.Init.(*ast.ExprStmt); ok {
			return "move the call in front of the if statement"
		}
	case *ast.IndexExpr:
		if literal, ok := n.X.(*ast.CompositeLit); ok && strings.HasPrefix(types.ExprString(literal.Type), "map[bool]") {
			return "use an if statement instead of map[bool]"
		}
	case *ast.BinaryExpr:
		for _, operand := range []ast.Expr{n.X, n.Y} {
			if inner, ok := operand.(*ast.BinaryExpr); ok && n.Op == token.LOR && inner.Op == token.LAND {
				return "put && in parentheses when it is mixed with ||"
			}
		}
	case *ast.CallExpr:
		if types.ExprString(n.Fun) != "cmp.Or" || len(n.Args) < 2 {
			break
		}

		for _, arg := range n.Args[1:] {
			if call, ok := arg.(*ast.CallExpr); ok && effectRE.MatchString(types.ExprString(call.Fun)) {
				return "cmp.Or evaluates all arguments: make the call in a statement of its own"
			}
		}
	}

	return ""
}
