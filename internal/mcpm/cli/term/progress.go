package term

import (
	"io"
	"sync"
	"sync/atomic"

	"github.com/charmbracelet/x/ansi"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"
)

// bars displays all running transfers, one per line.
type bars struct {
	mu   sync.Mutex
	pool *mpb.Progress
	open map[*transfer]bool
}

// transfer is the bar of one download or upload. The zero value shows nothing.
type transfer struct {
	display *bars
	bar     atomic.Pointer[mpb.Bar]
	total   int64
	current atomic.Int64
	label   atomic.Pointer[string]
	said    atomic.Pointer[string]
}

// Progress adds a bar for total bytes to stderr, unless stderr is no terminal or -q is set. It can be called
// concurrently. Done removes the bar.
func (t *IO) Progress(label string, total int64) progress.Progress {
	if !t.ErrTTY || t.Verbosity < 0 {
		return &transfer{}
	}

	t.bars.mu.Lock()
	defer t.bars.mu.Unlock()

	if t.bars.open == nil {
		t.bars.open = map[*transfer]bool{}
	}

	p := &transfer{display: &t.bars, total: total}
	p.Label(label)
	t.bars.open[p] = true
	t.draw(p)

	return p
}

// draw shows a transfer. The caller holds the lock of the bars.
func (t *IO) draw(p *transfer) {
	if t.bars.pool == nil {
		t.bars.pool = mpb.New(mpb.WithOutput(t.Err), mpb.WithWidth(40), mpb.WithAutoRefresh())
	}

	bar := newBar(t.bars.pool, p)
	p.bar.Store(bar)
	bar.SetCurrent(p.current.Load())
}

// message writes lines to stderr, above the bars. Otherwise the bars would erase them.
func (t *IO) message(lines string) {
	t.bars.mu.Lock()
	defer t.bars.mu.Unlock()

	if t.bars.pool != nil {
		if _, err := io.WriteString(t.bars.pool, lines); err == nil {
			return
		}
	}

	_, _ = io.WriteString(t.Err, lines)
}

func newBar(pool *mpb.Progress, p *transfer) *mpb.Bar {
	if p.total <= 0 {
		return pool.New(0, mpb.SpinnerStyle("|", "/", "-", "\\").PositionLeft(), mpb.BarWidth(1), mpb.BarRemoveOnComplete(),
			mpb.PrependDecorators(decor.Name(" ")),
			mpb.AppendDecorators(decor.Any(func(s decor.Statistics) string {
				note := ""
				if said := p.said.Load(); said != nil {
					note = ": " + *said
				}

				return fitLabel(*p.label.Load(), note, s.AvailableWidth-spinnerWidth)
			})),
		)
	}

	return pool.New(p.total, mpb.BarStyle().Lbound("").Filler("=").Tip("").Padding(" ").Rbound(""),
		mpb.BarRemoveOnComplete(),
		mpb.PrependDecorators(decor.Any(func(s decor.Statistics) string {
			return "  " + fitLabel(*p.label.Load(), " ", s.AvailableWidth-countersWidth)
		})),
		mpb.AppendDecorators(decor.CountersKibiByte("% .1f / % .1f")),
	)
}

const (
	spinnerWidth  = 3  // spinnerWidth is the width of the spinner and the spaces around it.
	countersWidth = 36 // countersWidth is the width of the counters and the shortest useful bar.
)

// fitLabel shortens a label, so that the note behind it fits into width columns.
func fitLabel(label, note string, width int) string {
	return ansi.Truncate(label, max(width-ansi.StringWidth(note), 1), "…") + note
}

// Set updates the bar to n bytes.
func (p *transfer) Set(n int64) {
	p.current.Store(n)

	if bar := p.bar.Load(); bar != nil {
		bar.SetCurrent(n)
	}
}

// Label replaces the label.
func (p *transfer) Label(text string) { p.label.Store(&text) }

// Note shows a text behind the label.
func (p *transfer) Note(text string) { p.said.Store(&text) }

// Done removes the bar, and the display after the last one.
func (p *transfer) Done() {
	if p.display == nil {
		return
	}

	p.display.mu.Lock()
	defer p.display.mu.Unlock()

	if !p.display.open[p] {
		return
	}

	p.bar.Load().Abort(true)

	delete(p.display.open, p)

	if len(p.display.open) == 0 {
		p.display.pool.Wait()
		p.display.pool = nil
	}
}

// Pause hides all bars until resume is called, so that a question can be shown. Transfers that begin or end wait for that.
func (t *IO) Pause() (resume func()) {
	t.bars.mu.Lock()

	for p := range t.bars.open {
		p.bar.Load().Abort(true)
	}

	if t.bars.pool != nil {
		t.bars.pool.Wait()
	}

	t.bars.pool = nil

	return func() {
		defer t.bars.mu.Unlock()

		for p := range t.bars.open {
			t.draw(p)
		}
	}
}
