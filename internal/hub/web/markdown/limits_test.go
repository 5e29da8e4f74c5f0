package markdown_test

import (
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/web/markdown"
)

// costly are texts whose parsing time would grow with the square of their size or faster.
var costly = []string{"[a](", "[](a", "[a](<", "*a_", "> ", "1. ", "`a``", "[a]: b\n", "```c\n\n\n", "<b>", "- - a\n", "~a*", "![a]("}

// TestCostlyReadmes: the complete text is shown. Without limits, this test takes minutes.
func TestCostlyReadmes(t *testing.T) {
	for _, part := range costly {
		source := "# Links\n\n" + strings.Repeat(part, markdown.MaxSource/len(part)-10) + "\n\nend"
		page := readme(source)

		text := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page.HTML, ""))
		if (strings.Contains(part, "a") && !strings.Contains(text, "a")) || !strings.Contains(page.HTML, "Links") {
			t.Errorf("%q is not shown: %.200q", part, page.HTML)
		}
	}
}

// TestStepsAreBounded counts the bytes that inline parsers read, because time depends on the machine.
func TestStepsAreBounded(t *testing.T) {
	if n := markdown.Steps(strings.Repeat("[a](", 60000)); n > markdown.MaxSteps {
		t.Errorf("%d steps, at most %d are allowed", n, markdown.MaxSteps)
	}

	// The longest possible list of links needs a small part of the limit.
	item := "- [Some server](https://github.com/acme/some-server) - what it does, `in short`, with *emphasis*\n"
	if n := markdown.Steps(strings.Repeat(item, markdown.MaxSource/len(item))); n > markdown.MaxSteps/10 {
		t.Errorf("a long list of links takes %d steps", n)
	}

	row := "| [Some server](https://github.com/acme/some-server) | what it does | `yes` |\n"

	table := "| a | b | c |\n|---|---|---|\n" + strings.Repeat(row, 500)
	if n := markdown.Steps(table); n > markdown.MaxSteps/10 {
		t.Errorf("a long table takes %d steps", n)
	}
}

// TestDeepReadme: markup that is nested too deeply is shown as text.
func TestDeepReadme(t *testing.T) {
	page := readme(strings.Repeat("<blockquote>", 1000) + "words")
	if !strings.Contains(page.HTML, "words") {
		t.Errorf("got %.200q", page.HTML)
	}
}
