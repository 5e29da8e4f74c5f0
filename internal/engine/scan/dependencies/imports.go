package dependencies

import (
	"iter"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/osv"
)

// importsOf calls found for each package or top-level module that a source text imports, with the position. It returns false
// if the text may import others. It does not parse the language: comments and strings can only add imports and doubt.
func importsOf(ecosystem, text string, found func(name string, at int)) (static bool) {
	if ecosystem == osv.PyPI {
		return pythonImports(text, found)
	}

	return nodeImports(text, found)
}

// positions returns where a word occurs in a text.
func positions(text, word string) iter.Seq[int] {
	return func(yield func(int) bool) {
		for at := 0; ; at += len(word) {
			i := strings.Index(text[at:], word)
			if at += i; i < 0 || !yield(at) {
				return
			}
		}
	}
}

func isNamePart(c byte) bool {
	return c == '_' || c == '$' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
}

// calls reports whether a text calls one of some global functions.
func calls(text string, functions ...string) bool {
	for _, name := range functions {
		for at := range positions(text, name+"(") {
			if at == 0 || !isNamePart(text[at-1]) && text[at-1] != '.' {
				return true
			}
		}
	}

	return false
}

func mentions(text string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

// maxStatement is how much of an import is read, so that the time stays linear.
const maxStatement = 1000

// skipBlank removes white space and block comments from the start of a text.
func skipBlank(text string) string {
	for {
		text = strings.TrimLeft(text, " \t\r\n")
		if !strings.HasPrefix(text, "/*") {
			return text
		}

		_, rest, ok := strings.Cut(text, "*/")
		if !ok {
			return text
		}

		text = rest
	}
}

// literal returns the constant string at the start of a text, and what follows it.
func literal(text string) (value, rest string, ok bool) {
	if text == "" || !strings.ContainsRune("'\"`", rune(text[0])) {
		return "", text, false
	}

	value, rest, ok = strings.Cut(text[1:], text[:1])

	return value, skipBlank(rest), ok && !strings.Contains(value, "${") && !strings.ContainsAny(value, "\\\n")
}

func nodeImports(text string, found func(name string, at int)) (static bool) {
	static = !calls(text, "eval", "Function") && !mentions(text, "createRequire", "._load(", "require.cache", "process.dlopen")

	report := func(specifier string, at int) {
		name, _ := nodePackage(specifier)
		if name == "" {
			name, _ = cutPackage(specifier)
		}

		static = static && !strings.HasPrefix(name, "#") // package.json says what it stands for

		if name != "" {
			found(name, at)
		}
	}

	for _, keyword := range []string{"from", "import", "require"} {
		for at := range positions(text, keyword) {
			rest := text[at+len(keyword):]
			rest = rest[:min(len(rest), maxStatement)]

			for _, suffix := range []string{".resolve", ".meta.resolve", "__", "?."} {
				rest = strings.TrimPrefix(rest, suffix)
			}

			rest = skipBlank(rest)

			if specifier, _, ok := literal(rest); ok && keyword != "require" {
				report(specifier, at)
			} else if arguments, ok := strings.CutPrefix(rest, "("); ok && keyword != "from" {
				specifier, after, ok := literal(skipBlank(arguments))
				if ok {
					report(specifier, at)
				}

				static = static && ok && (strings.HasPrefix(after, ")") || strings.HasPrefix(after, ","))
			} else if keyword == "require" && passedOn(text, at) {
				static = false
			}
		}
	}

	return static
}

// passedOn reports whether require is used as a value at a position, so that it can be called under another name.
func passedOn(text string, at int) bool {
	before, after := strings.TrimRight(text[max(0, at-20):at], " \t\r\n"), text[at+len("require"):]
	if after != "" && isNamePart(after[0]) || strings.HasPrefix(after, ".main") && !strings.HasPrefix(after, ".main.") {
		return false
	}

	return before != "" && strings.ContainsAny(before[len(before)-1:], "=(,:?|&[{>") || strings.HasSuffix(before, "return")
}

func pythonImports(text string, found func(name string, at int)) (static bool) {
	report := func(module string, at int) {
		if top, _, _ := strings.Cut(strings.Trim(module, "()"), "."); top != "" {
			found(top, at)
		}
	}

	text = strings.NewReplacer("\\\r\n", "   ", "\\\n", "  ").Replace(text) // joins lines, and keeps the positions
	at := 0

	for statement := range strings.FieldsFuncSeq(text+"\n", func(r rune) bool { return r == '\n' || r == ';' || r == ':' }) {
		at += strings.Index(text[at:], statement)
		start := at
		at += len(statement)

		if !strings.Contains(statement, "import") {
			continue
		}

		switch words := strings.Fields(strings.ReplaceAll(strings.TrimPrefix(statement, "\ufeff"), ",", " ")); {
		case len(words) > 2 && words[0] == "from":
			report(words[1], start)
		case words[0] == "import":
			for i := 1; i < len(words) && words[i][0] != '#'; i++ {
				if words[i-1] != "as" {
					report(words[i], start)
				}
			}
		}
	}

	return !calls(text, "eval", "exec") &&
		!mentions(text, "__import__", "import_module", "importlib.util", "entry_points", "pkgutil", "runpy", "load_module", "pkg_resources", "pickle")
}
