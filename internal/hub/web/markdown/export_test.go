package markdown

import (
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// MaxSteps is the limit of Steps.
const MaxSteps = maxSteps

// Steps returns how many bytes the inline parsers have read.
func Steps(source string) int {
	pc := parser.NewContext()
	markdown.Parser().Parse(text.NewReader([]byte(source)), parser.WithContext(pc))

	s, _ := pc.Get(spentKey).(*spent)
	if s == nil {
		return 0
	}

	return s.steps
}
