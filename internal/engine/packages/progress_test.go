package packages

import (
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/progress"
)

// display has the bars that are shown.
type display struct {
	progress.Reporter
	bars []*shownBar
}

type shownBar struct {
	progress.Progress
	label, note string
	done        bool
}

func (d *display) Progress(label string, _ int64) progress.Progress {
	d.bars = append(d.bars, &shownBar{label: label})
	return d.bars[len(d.bars)-1]
}

func (b *shownBar) Label(text string) { b.label = text }
func (b *shownBar) Note(text string)  { b.note = ": " + text }
func (b *shownBar) Done()             { b.done = true }

func (d *display) check(t *testing.T, want ...string) {
	t.Helper()

	var got []string

	for _, b := range d.bars {
		if !b.done {
			got = append(got, b.label+b.note)
		}
	}

	if !slices.Equal(got, want) {
		t.Errorf("got the lines %q, want %q", got, want)
	}
}

// TestOneProgressLine: all servers and both kinds of packages share a line, whichever ends first.
func TestOneProgressLine(t *testing.T) {
	d := &display{}
	pm := &Manager{Report: d}
	npm, pypi := pm.line.counter(), pm.line.counter()

	a := pm.progress("downloading a")

	d.check(t, "downloading a")

	b, c := pm.progress("downloading b"), pm.progress("downloading c")

	npm(1, 90)
	pypi(2, 30)
	d.check(t, "downloading a and 2 more: 3 of 120 packages")

	c()
	a()
	npm(90, 90)
	d.check(t, "downloading b: 92 of 120 packages")

	b()
	pypi(3, 30)
	d.check(t)

	pm.progress("downloading d")
	d.check(t, "downloading d: 93 of 120 packages")
}
