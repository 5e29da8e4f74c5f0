package relay

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/mcpm/guard"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
)

// Rules reads the user's rules for a server, and reads them again when their files change.
type Rules struct {
	gs      *Guards
	home    store.Home
	project store.Project
	name    core.Name
	locked  *store.Locked // locked is nil for a working copy.

	mu    sync.Mutex
	stamp string // stamp identifies the files from which the rules were read. If it is "", they are read again.
	rules *guard.Rules

	pinsStamp string
	summary   pins.Summary
}

// RulesOf returns the rules of a server in a project.
func (gs *Guards) RulesOf(h store.Home, p store.Project, name core.Name, locked *store.Locked) *Rules {
	return &Rules{gs: gs, home: h, project: p, name: name, locked: locked}
}

// Current returns the rules as they are now.
func (r *Rules) Current() (*guard.Rules, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	stamp := stampOf(append(policy.Files(r.gs.UserHome, r.project), r.home.ValuesPath()))
	if stamp != "" {
		stamp += r.gs.Managed().Stamp()
	}

	if stamp != "" && stamp == r.stamp {
		return r.rules, nil
	}

	p, err := policy.Load(r.gs.UserHome, r.project, []core.Name{r.name, r.locked.Of(r.name)}, r.gs.Getenv)
	if err != nil {
		return nil, err
	}

	r.gs.Managed().Guard(launcher.ManagedServer(r.name, r.locked), p)

	stored, err := r.home.Values(r.project, r.name)
	if err != nil {
		return nil, err
	}

	r.stamp = stamp
	r.rules = &guard.Rules{Policy: p, Only: values.List(stored, values.Tools)}

	return r.rules, nil
}

// clockStep is the coarsest resolution of the times of files.
const clockStep = 2 * time.Second

// stampOf returns a text that changes with the files. It returns "" if a file is so new that it could change again without
// getting a new modification time.
func stampOf(files []string) string {
	var b strings.Builder

	for _, path := range files {
		info, err := os.Stat(path)

		switch {
		case err != nil:
			fmt.Fprintln(&b, err)
		case time.Since(info.ModTime()).Abs() < clockStep:
			return ""
		default:
			fmt.Fprintln(&b, info.ModTime().UnixNano(), info.Size(), info.Mode())
		}
	}

	return b.String()
}

// Revision returns a text that changes when the rules for tools do.
func (r *Rules) Revision() string {
	rules, err := r.Current()
	if err != nil {
		return err.Error()
	}

	return rules.Revision()
}

// Summary returns what the guard has decided so far. entry is the key of the server in its manifest.
func (r *Rules) Summary(entry string) pins.Summary {
	if r.locked == nil || entry == "" || r.Off() {
		return pins.Summary{}
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	store := pins.Open(PinsDir(r.home.Dir), r.pinsKey(entry), nil)

	stamp := store.Stamp()
	if stamp != r.pinsStamp {
		r.pinsStamp = stamp
		r.summary = store.Summary()
	}

	return r.summary
}

// Managed implements roster.Rules.
func (r *Rules) Managed() (setup string, refusal error) {
	return r.gs.Managed().Setup(launcher.ManagedServer(r.name, r.locked)), r.gs.Managed().Admit(r.name, r.locked)
}

// Off reports whether the user disabled the guard.
func (r *Rules) Off() bool {
	rules, err := r.Current()
	return err == nil && rules.Policy.Off
}

// Offered returns the tools of an earlier list that the guard would let pass now, with its notice, or nil if it cannot tell. entry is
// the key of the server in its manifest.
func (r *Rules) Offered(entry string, tools []json.RawMessage) []json.RawMessage {
	rules, err := r.Current()
	if err != nil || r.locked == nil {
		return nil
	}

	if rules.Policy.Off || len(tools) == 0 {
		return tools
	}

	known, err := pins.Open(PinsDir(r.home.Dir), r.pinsKey(entry), nil).In(pins.Session{Strict: rules.Policy.Strict}).Read()
	if err != nil || len(known.Pins) == 0 {
		return nil
	}

	out := []json.RawMessage{}

	for _, raw := range tools {
		if t, err := pins.Read(raw); err == nil && known.Trusts(t) && rules.Offers(t.Name) {
			out = append(out, raw)
		}
	}

	held, _ := review.Waiting(pins.Open(PinsDir(r.home.Dir), r.pinsKey(entry), nil)) // The running guard reports a damaged file.
	held = slices.DeleteFunc(held, func(h review.Held) bool { return h.Declined || (h.Kind == pins.Tools && !rules.Offers(h.Name)) })

	if notice := guard.Notice(r.name.String(), r.acceptCommand(), held); notice != "" {
		out = append(out, guard.NoticeDefinition(notice))
	}

	return out
}

func (r *Rules) acceptCommand() string {
	if r.gs.Hosted {
		return ""
	}

	return acceptCommand(r.project, r.name)
}

func (r *Rules) pinsKey(entry string) pins.Key {
	k := pins.Key{
		Server:   r.name.String(),
		Version:  r.locked.Version,
		Manifest: r.locked.Manifest,
		Project:  r.project.Dir,
		Entry:    entry,
	}
	if of := r.locked.Of(r.name); of != r.name {
		k.Of = of.String()
	}

	return k
}
