package markdown

import (
	"slices"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// These constants limit the cost of a text. Markup beyond them is shown as it was typed.
const (
	maxSteps   = 20_000_000 // maxSteps limits the bytes that inline parsers look at; it is 80 times the longest readme.
	maxNesting = 50         // maxNesting limits nested lists and quotes.
	maxNotes   = 500        // maxNotes limits footnotes, each of which is compared with all others.
	maxLinks   = 2000       // maxLinks limits the lines of a paragraph that is searched for link definitions.
)

// newParser returns the parser of GitHub's Markdown with limits. Without them a link that never ends is looked for to the end
// of its paragraph at each bracket, so that the time grows with the square of the text.
func newParser(withHTML bool) parser.Parser {
	inline := append(parser.DefaultInlineParsers(), util.Prioritized(extension.NewStrikethroughParser(), 500),
		util.Prioritized(extension.NewFootnoteParser(), 101))
	blocks := append(parser.DefaultBlockParsers(), util.Prioritized(notes{shallow{extension.NewFootnoteBlockParser()}}, 999))

	if !withHTML { // Priorities of the two parsers for HTML.
		inline = slices.DeleteFunc(inline, func(p util.PrioritizedValue) bool { return p.Priority == 400 })
		blocks = slices.DeleteFunc(blocks, func(p util.PrioritizedValue) bool { return p.Priority == 900 })
	}

	for i, p := range inline {
		inline[i].Value = bounded{p.Value.(parser.InlineParser)}
	}

	inline = append(inline, util.Prioritized(extension.NewTaskCheckBoxParser(), 0), util.Prioritized(newAutolinkParser(), 999))

	for i, p := range blocks {
		switch p.Priority {
		case 300, 800: // Priorities of the parsers for lists and quotes.
			blocks[i].Value = shallow{p.Value.(parser.BlockParser)}
		}
	}

	return parser.NewParser(parser.WithBlockParsers(blocks...), parser.WithInlineParsers(inline...),
		parser.WithParagraphTransformers(util.Prioritized(definitions{}, 100)),
		parser.WithASTTransformers(util.Prioritized(extension.NewFootnoteASTTransformer(), 999)))
}

// notes is the parser of footnotes, up to maxNotes.
type notes struct{ parser.BlockParser }

var notesKey = parser.NewContextKey()

func (n notes) Open(parent ast.Node, reader text.Reader, pc parser.Context) (ast.Node, parser.State) {
	count, _ := pc.Get(notesKey).(int)
	if count == maxNotes {
		return nil, parser.NoChildren
	}

	node, state := n.BlockParser.Open(parent, reader, pc)
	if node != nil {
		pc.Set(notesKey, count+1)
	}

	return node, state
}

// definitions reads "[name]: address" at the start of a paragraph, which costs the square of its lines.
type definitions struct{}

func (definitions) Transform(p *ast.Paragraph, reader text.Reader, pc parser.Context) {
	if p.Lines().Len() <= maxLinks {
		parser.LinkReferenceParagraphTransformer.Transform(p, reader, pc)
	}
}

// gfm is extension.GFM without the parsers that newParser has.
type gfm struct{}

func (gfm) Extend(m goldmark.Markdown) {
	extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute)).Extend(m)
	m.Renderer().AddOptions(renderer.WithNodeRenderers(
		util.Prioritized(extension.NewStrikethroughHTMLRenderer(), 500),
		util.Prioritized(extension.NewTaskCheckBoxHTMLRenderer(), 500),
		util.Prioritized(extension.NewFootnoteHTMLRenderer(), 500),
	))
}

// bounded is an inline parser that finds nothing any more when a text has cost too much.
type bounded struct{ parser.InlineParser }

var spentKey = parser.NewContextKey()

// spent counts the cost of a text so far.
type spent struct {
	steps int
	block ast.Node
	marks int // marks counts the marks in the block, each of which may be compared with all earlier ones.
}

func (b bounded) Parse(parent ast.Node, block text.Reader, pc parser.Context) ast.Node {
	s, _ := pc.Get(spentKey).(*spent)
	if s == nil {
		s = &spent{}
		pc.Set(spentKey, s)
	}

	if s.block != parent {
		s.block = parent
		s.marks = 0
	}

	s.marks++

	_, at := block.PeekLine()

	end := at.Stop
	if lines := parent.Lines(); lines != nil && lines.Len() > 0 {
		end = max(end, lines.At(lines.Len()-1).Stop)
	}

	cost := end - at.Start + s.marks
	if s.steps+cost > maxSteps {
		return nil
	}

	s.steps += cost

	return b.InlineParser.Parse(parent, block, pc)
}

// CloseBlock implements parser.CloseBlocker, which links need.
func (b bounded) CloseBlock(parent ast.Node, block text.Reader, pc parser.Context) {
	if c, ok := b.InlineParser.(parser.CloseBlocker); ok {
		c.CloseBlock(parent, block, pc)
	}
}

// shallow is a block parser that opens nothing below maxNesting.
type shallow struct{ parser.BlockParser }

func (s shallow) Open(parent ast.Node, reader text.Reader, pc parser.Context) (ast.Node, parser.State) {
	depth := 0
	for n := parent; n != nil; n = n.Parent() {
		depth++

		if depth > 2*maxNesting { // A list and its item count as two levels.
			return nil, parser.NoChildren
		}
	}

	return s.BlockParser.Open(parent, reader, pc)
}
