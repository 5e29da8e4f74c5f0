package app

import (
	"fmt"
	"io"

	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
)

// PrintHeld prints what the guard holds back, with all differences. The list must be classified.
func PrintHeld(t *term.IO, w io.Writer, list []review.Held) {
	for _, h := range list {
		mark := t.Yellow("~")
		if h.Before == nil {
			mark = t.Green("+")
		}

		fmt.Fprintf(w, "  %s %s: %s\n", mark, h.Label(), h.Reason)

		for _, c := range h.Noteworthy() {
			fmt.Fprintf(w, "      %-9s %s\n", c.Class, t.Wrap(review.Escape(c.Text, false), 16))
		}

		for _, line := range h.Differences() {
			text := "      " + line
			switch line[0] {
			case '+':
				text = t.Green(text)
			case '-':
				text = t.Red(text)
			}

			fmt.Fprintln(w, text)
		}
	}
}
