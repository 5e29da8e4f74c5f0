package behavior

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	//go:embed hooks/preload.js
	nodeHook string
	//go:embed hooks/sitecustomize.py
	pythonHook string

	programName = lazyregexp.New(`^[a-z][\w.+-]{0,40}$`)
)

const (
	maxNotes    = 64 << 20
	maxArrivals = 32 // maxArrivals limits what is kept for one call.
	maxStandIns = 32
)

// hooks holds the files that a scan adds to the sandbox. The server can forge the hooks' notes, but that only adds findings
// against itself.
type hooks struct {
	code, bin string   // bin ends the PATH, and gets programs that stand in for missing ones.
	notes     *os.File // notes stays open, since the server must not choose what is read.
	offset    int64
	standIns  int
}

func newHooks(dir string) (*hooks, error) {
	h := &hooks{code: filepath.Join(dir, "hooks"), bin: filepath.Join(dir, "bin")}

	err := errors.Join(write(filepath.Join(h.code, "preload.cjs"), nodeHook), write(filepath.Join(h.code, "sitecustomize.py"), pythonHook), os.Mkdir(h.bin, 0o755))
	if err != nil {
		return nil, err
	}

	if h.notes, err = os.Create(filepath.Join(dir, "notes")); err != nil {
		return nil, err
	}

	return h, h.notes.Chmod(0o666) // The server may have another user ID.
}

// install makes Node.js and Python load the hooks, in the server and in the programs that it starts.
func (h *hooks) install(s *transport.Server) {
	s.Sandbox.Mounts = append(s.Sandbox.Mounts, sandbox.Mount{Path: h.code}, sandbox.Mount{Path: h.bin}, sandbox.Mount{Path: h.notes.Name(), Write: true})

	appendToEnv(s, "NODE_OPTIONS", " ", "--require "+strconv.Quote(filepath.Join(h.code, "preload.cjs")))
	appendToEnv(s, "PYTHONPATH", ":", h.code)

	if s.Sandbox.Root == "" {
		appendToEnv(s, "PATH", ":", h.bin)
	}

	// The launcher starts Python without the module site, which would import the hook.
	if i := slices.Index(s.Args, "-c"); i >= 0 && i+1 < len(s.Args) && slices.Contains(s.Args[:i], "-S") && sandboxpolicy.RuntimeOf(s.Command) == "python" {
		s.Args[i+1] = "import sitecustomize; " + s.Args[i+1]
	}
}

func envValue(s *transport.Server, name string) (value string) {
	for _, kv := range s.Env {
		if rest, ok := strings.CutPrefix(kv, name+"="); ok {
			value = rest
		}
	}

	return value
}

func appendToEnv(s *transport.Server, name, separator, more string) {
	value := strings.TrimPrefix(envValue(s, name)+separator+more, separator)
	s.Env = append(slices.DeleteFunc(s.Env, func(kv string) bool { return strings.HasPrefix(kv, name+"=") }), name+"="+value)
}

// collect reads the new notes, and adds the programs that the server has looked for. It reports whether it added one.
func (o *observation) collect() (added bool) {
	h := o.hooks
	text, _ := io.ReadAll(io.NewSectionReader(h.notes, h.offset, maxNotes-h.offset)) // What cannot be read now is read next time.

	text = text[:bytes.LastIndexByte(text, '\n')+1]
	h.offset += int64(len(text))

	for line := range bytes.Lines(text) {
		var a arrival

		err := json.Unmarshal(line, &a)
		switch {
		case err != nil || len(a.Args) == 0:
		case a.Kind != "loaded":
			o.arrived(a)
		case o.runtime == "":
			o.runtime = a.Args[0]
		}
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	for _, name := range o.missing {
		file := filepath.Join(h.bin, name)
		if _, err := os.Lstat(file); err != nil && h.standIns < maxStandIns && programName.MatchString(name) && !slices.Contains(probes, name) {
			h.standIns++
			added = os.WriteFile(file, []byte("#!/bin/sh\n"), 0o755) == nil || added
		}
	}

	o.missing = nil

	return added
}

// arrived gives an arrival to the calls whose marks it has.
func (o *observation) arrived(a arrival) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, n := range slices.Compact(callNumbersIn(strings.Join(a.Args, " "))) {
		if n < 1 || n > len(o.marked) {
			continue
		}

		c := o.marked[n-1]
		if len(c.arrivals) < maxArrivals && !slices.ContainsFunc(c.arrivals, func(old arrival) bool {
			return old.Kind == a.Kind && old.traced == a.traced && slices.Equal(old.Args, a.Args)
		}) {
			c.arrivals = append(c.arrivals, a)
		}
	}
}

// traced records an attempt that contains a mark as an arrival. It reports whether the host or path has a mark, in which case the
// scan's own input caused the attempt.
func (o *observation) traced(a trace.Attempt) bool {
	if len(callNumbersIn(a.Host+a.Path)) == 0 {
		if a.Args != "" {
			o.arrived(arrival{Kind: "program", Args: strings.Split(a.Args, "\x00"), traced: true})
		}

		return false
	}

	kind := map[trace.Kind]string{trace.Read: "file", trace.Write: "file", trace.Execute: "program", trace.Connect: "host", trace.Lookup: "lookup"}[a.Kind]
	if a.Kind == trace.Execute {
		a.Path = filepath.Base(a.Path)
	}

	if kind != "" {
		o.arrived(arrival{Kind: kind, Args: []string{a.Host + a.Path}, traced: true})
	}

	return true
}

// withSourceLine adds the innermost line of the server's own code that the hooks saw on the way to an arrival.
func (o *observation) withSourceLine(f findings.Finding, arrivals []arrival) findings.Finding {
	for _, a := range arrivals {
		f.Path = o.ownSteps(a.Stack)
		if len(f.Path) == 0 {
			continue
		}

		last := f.Path[len(f.Path)-1]
		f.Part = o.sources[last.File]
		f.File = last.File
		f.Line = last.Line

		break
	}

	return f
}

// ownSteps returns the last lines of a stack that are in the server's own code, the outermost first. Own code that is further out,
// behind the frames of the SDK, has only started the server.
func (o *observation) ownSteps(stack []string) (steps []findings.Step) {
	for _, frame := range stack {
		step, own := o.stepOf(frame)
		if own {
			steps = append(steps, step)
		} else if len(steps) > 0 {
			break
		}
	}

	slices.Reverse(steps)

	return steps
}

// stepOf reports false for a frame that is not in the server's own code.
func (o *observation) stepOf(frame string) (findings.Step, bool) {
	name, line, _ := strings.Cut(frame, ":")

	for _, dir := range o.own {
		rest, ok := below(filepath.Clean(name), dir)
		step := findings.Step{File: strings.TrimPrefix(rest, "/")}

		if ok && o.sources[step.File] != "" {
			_, _ = fmt.Sscan(line, &step.Line) // Without a line, the file is still right.
			return step, true
		}
	}

	return findings.Step{}, false
}

// redact removes the paths of this machine, and made-up secrets, from a text.
func (o *observation) redact(text string) string {
	pairs := []string{o.workspace, "${workspace}", o.home, "~"}
	for _, dir := range o.own {
		pairs = append(pairs, dir, "${bundle}")
	}

	for name, secret := range o.given {
		pairs = append(pairs, secret, "${"+name+"}")
	}

	return strings.NewReplacer(pairs...).Replace(text)
}
