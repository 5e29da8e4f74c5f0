// Package flow follows the arguments of tools and the secrets of a server through its code, without starting it. It runs the
// code with unknown values, through functions, classes, and files. A value remembers the text around each argument in it, and
// which dangerous characters the checks on the way have left.
package flow

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Limits for the code of a server.
const (
	maxFile  = 3 << 20
	maxCode  = 16 << 20
	maxFiles = 5000
	maxTime  = time.Minute
)

// Check returns the check "flow". It uses the tools that the running server has listed, so it belongs after the behavior check.
func Check(set *analyzers.Set) findings.Check {
	return findings.Check{
		Name:  "flow",
		Group: findings.Code,
		Run: func(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
			return check(ctx, t, set)
		},
	}
}

func check(ctx context.Context, t *findings.Target, set *analyzers.Set) ([]findings.Finding, error) {
	sources, tooLarge, err := read(ctx, t)
	if err != nil {
		return nil, err
	}

	if len(sources)+len(tooLarge) == 0 {
		if err := t.NeedFiles(); err != nil {
			return nil, err
		}

		return nil, findings.NothingToCheck("the server has no JavaScript, TypeScript, Python, or Go code of its own")
	}

	if err := parse(ctx, set, sources); err != nil {
		return nil, err
	}

	found, handlers, complete := follow(ctx, t, sources)

	switch {
	case len(tooLarge) > 0:
		return found, findings.Skip("it did not read %s, such as %s; publish code that is not bundled into one file", core.Plural(len(tooLarge), "large file"),
			tooLarge[0])
	case !complete:
		return found, findings.Skip("the code is too complex to follow to its end")
	case handlers == 0:
		return found, findings.Skip("it found no code that handles tools; that may be in a dependency, or use a framework that the check does not know")
	}

	return found, t.NeedFiles()
}

var (
	usesPage = lazyregexp.New(`\bdocument\.(?:createElement|getElementById|querySelector)\(`)
	usesNode = lazyregexp.New(`["']node:|child_process|process\.(?:argv|stdin)|ServerTransport|(?:require\(|from ?|import\()["'](?:fs|os|path|net|https?|vm)["'/]`)
)

// isWebPage reports whether a file is a bundle for browsers, such as a dashboard. It would use up the time for the server's code.
func isWebPage(text string) bool {
	const bundle = 100 << 10

	return len(text) > bundle && len(text) <= maxFile && usesPage.MatchString(text) && !usesNode.MatchString(text)
}

func read(ctx context.Context, t *findings.Target) (sources []*syntax.File, tooLarge []string, err error) {
	size := 0

	err = files.WalkOwnCode(ctx, t, maxFile, func(f files.File, text []byte) error {
		switch {
		case f.IsSample(), isWebPage(string(text)):
		case len(text) > maxFile || size+len(text) > maxCode || len(sources) == maxFiles:
			tooLarge = append(tooLarge, f.Path)
		default:
			size += len(text)
			sources = append(sources, &syntax.File{File: f, Text: string(text)})
		}

		return nil
	})

	return sources, tooLarge, err
}

func parse(ctx context.Context, set *analyzers.Set, sources []*syntax.File) error {
	if len(sources) == 0 {
		return nil
	}

	p, err := set.Open(ctx, analyzers.TreeSitter)
	if err != nil {
		return err
	}
	defer p.Close()

	return syntax.Parse(ctx, p, sources)
}

// follow analyzes each part by itself, since files only import those of the same part.
func follow(ctx context.Context, t *findings.Target, sources []*syntax.File) (found []findings.Finding, handlers int, complete bool) {
	listed := map[string]core.Capability{}

	for _, c := range t.Capabilities {
		if c.Type == core.Tool && c.Schema != nil {
			listed[c.Name] = c
		}
	}

	ctx, cancel := context.WithTimeout(ctx, maxTime)
	defer cancel()

	complete = true

	for i := range t.Parts {
		own := slices.DeleteFunc(slices.Clone(sources), func(f *syntax.File) bool { return f.Part != &t.Parts[i] })
		if len(own) == 0 {
			continue
		}

		m := newMachine(ctx, own)
		m.withstood = t.Withstood
		m.notStarted = t.Start.Failed
		m.redacts = slices.ContainsFunc(own, func(f *syntax.File) bool { return redaction.MatchString(f.Text) })
		m.rewords = slices.ContainsFunc(own, func(f *syntax.File) bool { return rewording.MatchString(f.Text) })
		m.filters = anyHas(own, filtersConnections)
		m.analyze(t.Capabilities)
		m.checkListeners(own)
		m.checkAddressHeaders(own)
		m.addDescribed(t, own)

		found = append(found, m.results(listed)...)
		handlers += len(m.handlers)
		complete = complete && !m.exhausted
		if m.loose != nil {
			handlers++
		}

		t.Traced = append(t.Traced, m.traced()...)

		for _, f := range own {
			if f.Damaged {
				found = append(found, f.Place(findings.Finding{
					Rule:       "flow/not-parsed",
					Severity:   core.Low,
					Confidence: findings.Certain,
					Message:    "Some of the file could not be parsed, so the check can miss problems there.",
				}, 0, ""))
			}
		}
	}

	return found, handlers, complete
}

func anyHas(all []*syntax.File, code *lazyregexp.Regexp) bool {
	return slices.ContainsFunc(all, func(f *syntax.File) bool { return code.MatchString(f.Text) })
}

func newMachine(ctx context.Context, sources []*syntax.File) *machine {
	return &machine{
		program:  newProgram(sources),
		registry: registry{definitions: map[string]*definition{}, branches: map[string]*source{}},
		report: report{
			noted:    map[string]bool{},
			examined: map[place]bool{},
			secrets:  map[string]*source{},
			contents: map[string]value{},
			opened:   map[string]bool{},
			lookedUp: map[*source]bool{},
		},
		memo:        memo{calls: map[callKey]remembered{}, variants: map[*syntax.Node]int{}},
		canceled:    func() bool { return ctx.Err() != nil },
		mentioned:   map[mention]bool{},
		expressions: map[string]*expression{},
		options:     map[string]value{},
	}
}

// traced returns the lines of the calls that the analysis has judged.
func (m *machine) traced() (spans []findings.Span) {
	starts := map[*syntax.File][]int{}

	for p := range m.examined {
		if starts[p.file] == nil {
			offset := 0
			for line := range strings.Lines(p.file.Text) {
				starts[p.file] = append(starts[p.file], offset)
				offset += len(line)
			}
		}

		first, _ := slices.BinarySearch(starts[p.file], p.node.At+1)
		last, _ := slices.BinarySearch(starts[p.file], p.node.At+len(p.node.Source))
		spans = append(spans, findings.Span{Part: p.file.Part.Name, File: p.file.Path, First: first, Last: last})
	}

	return spans
}
