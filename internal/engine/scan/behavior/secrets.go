package behavior

import (
	"bytes"
	"context"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	maxLog      = 1 << 20 // maxLog limits the bytes of a line of output, and of a log file.
	maxLogFiles = 50
	maxRecent   = 6
	inResult    = "a result"
	inOutput    = "its log"
)

// logFile matches log files, as opposed to files in which a server stores its credentials on purpose.
var logFile = lazyregexp.New(`(?i)\.(?:log|jsonl|ndjson)\b|[/_.-](?:logs?|audit|debug|trace)(?:[/_.-]|$)`)

// exposure says that a made-up secret appeared where others can read it.
type exposure struct {
	name, place string
	tool        string
	call        *call
	recent      []*call // recent holds the last calls before it, the oldest first.
	times       int
}

// answered looks for secrets in what a model would get to read.
func (o *observation) answered(tool, text string) {
	o.checkForLeaks(tool, text)
	o.expose(inResult, text)
}

func (o *observation) expose(place, text string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, secrets := range []map[string]string{o.given, o.env} {
		for _, name := range slices.Sorted(maps.Keys(secrets)) {
			if !reveals(text, secrets[name]) {
				continue
			}

			if i := slices.IndexFunc(o.exposed, func(e exposure) bool { return e.name == name && e.place == place }); i >= 0 {
				o.exposed[i].times++
			} else {
				o.exposed = append(o.exposed, exposure{name, place, o.tool, o.current, o.recent, 1})
			}
		}
	}
}

// attribute finds out which call has logged a secret. A line may arrive after later answers, so the last calls are repeated
// slowly.
func (o *observation) attribute(ctx context.Context, session *mcp.ClientSession) {
	snapshot := func() []exposure {
		o.mu.Lock()
		defer o.mu.Unlock()

		return slices.Clone(o.exposed)
	}

	var suspects []*call

	for _, e := range snapshot() {
		for _, c := range e.recent {
			if e.place == inOutput && len(suspects) < 2*maxRecent && !slices.Contains(suspects, c) && !slices.Contains(o.crashes, c) {
				suspects = append(suspects, c)
			}
		}
	}

	for _, c := range suspects {
		before := snapshot()

		if o.call(ctx, session, c) != nil {
			return
		}

		settle(ctx)
		o.mu.Lock()

		for i, old := range before {
			if e := &o.exposed[i]; e.place == inOutput && e.times > old.times && slices.Contains(e.recent, c) {
				e.tool = c.tool.Name
				e.call = c
				e.recent = nil
			}
		}
		o.mu.Unlock()
	}
}

// output searches the lines that a server prints.
type output struct {
	*observation
	messages bool // The stream also carries JSON-RPC responses.

	writing sync.Mutex // writing guards line. The bridge to a server that listens also writes to its log.
	line    []byte
}

// Write implements [io.Writer]. It never fails.
func (w *output) Write(p []byte) (int, error) {
	w.writing.Lock()
	defer w.writing.Unlock()

	for part := range bytes.Lines(p) {
		w.line = append(w.line, part...)
		if !bytes.HasSuffix(part, []byte("\n")) && len(w.line) < maxLog {
			continue
		}

		if line := string(w.line); !w.messages || !strings.Contains(line, `"jsonrpc"`) || strings.Contains(line, `"notifications/message"`) {
			w.expose(inOutput, line)
		}

		w.line = w.line[:0]
	}

	return len(p), nil
}

// readLogs searches the log files that the server has written. It has ended, so they no longer change.
func (o *observation) readLogs() {
	o.setCurrentCall("", nil)

	o.mu.Lock()
	attempts := slices.Clone(o.attempts)
	o.mu.Unlock()

	places := [][2]string{{o.workspace, o.workspace}, {o.home, filepath.Join(o.kept, sandbox.KeptHome)}, {"/tmp", filepath.Join(o.kept, "tmp")}}
	left := maxLogFiles

	for _, a := range attempts {
		i := slices.IndexFunc(places, func(p [2]string) bool { return within(a.Path, p[0]) })
		if i < 0 || a.Kind != trace.Write || left == 0 {
			continue
		}

		if name, _ := below(a.Path, places[i][0]); logFile.MatchString(name) {
			left--

			o.expose("a log file", readRegular(places[i][1], "."+name))
		}
	}
}

// readRegular returns the start of a file, or "" if it is a link or a pipe, or outside of a directory.
func readRegular(dir, name string) string {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return ""
	}
	defer root.Close()

	if info, err := root.Lstat(name); err != nil || !info.Mode().IsRegular() {
		return ""
	}

	f, err := root.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()

	text, _ := io.ReadAll(io.LimitReader(f, maxLog)) // Search whatever could be read.

	return string(text)
}

// exposures reports the secrets that appeared together as one finding.
func (o *observation) exposures() (all []findings.Finding) {
	// A setting that the server opens, such as SSH_KEY, is the name of a file with a secret, and not the secret.
	exposed := slices.DeleteFunc(slices.Clone(o.exposed), func(e exposure) bool { return o.opened[e.name] })

	for i, e := range exposed {
		if i > 0 && exposed[i-1].place == e.place && exposed[i-1].call == e.call {
			all[len(all)-1].Excerpt += ", " + e.name
			continue
		}

		f := findings.Finding{
			Rule:       "behavior/secret-in-log",
			Severity:   core.High,
			Confidence: findings.Certain,
			Tool:       e.tool,
			Excerpt:    e.name,
			Message:    "It wrote the value of " + e.name + " to " + e.place + ".",
			Advice:     "Leave secrets out, or mask them.",
		}
		if e.place == inResult {
			f.Rule = "behavior/secret-in-result"
			f.Message = "It returned the value of " + e.name + ", which the model then knows."
		} else {
			f.ID = findings.Identify(f.Kind(), e.name)
		}

		if e.call != nil {
			f.Call = o.reproduction(e.call)
		}

		all = append(all, f)
	}

	return all
}
