// Package roster decides which servers a gateway combines. It reads them from a project, follows changes of its files, and
// remembers their lists between runs.
package roster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// Roster has the servers of one gateway.
type Roster struct {
	Home     store.Home
	UserHome string
	Dir      string // Dir is the current directory.
	Getenv   func(string) string
	Project  store.Project
	Only     []core.Name // If Only is nil, the gateway has all servers of mcp.json.
	Servers  Servers
	Report   progress.Reporter
	Disabled int // Disabled is above 0 if servers were left out because they are switched off or forbidden.

	mu       sync.Mutex
	prefixes map[core.Name]string // prefixes has the last prefix of each server that the roster has had.
	absent   map[core.Name]error

	seen string // seen is the stamp of the files when they were last read.
}

// Servers admits, guards, and starts the servers of a roster.
type Servers interface {
	// Recalled returns the recall of a locked server, or nil.
	Recalled(in *launcher.Installed) error
	// RecallStamp returns a text that changes with the known recalls.
	RecallStamp() string
	// Rules returns the guard's rules for a server. locked is nil for a linked server.
	Rules(p store.Project, name core.Name, locked *store.Locked) Rules
	// Opener returns the function that connects a client session to a server.
	Opener(memory *Memory) func(context.Context) (*transport.Conn, error)
	// LoadSecrets tells the guards the secrets of a server.
	LoadSecrets(name core.Name)
}

// Rules decide which tools a server may offer.
type Rules interface {
	// Off reports whether the guard is disabled.
	Off() bool
	// Managed returns a text that changes with the managed rules for the start of the server, and why they forbid it.
	Managed() (setup string, refusal error)
	// Revision returns a text that changes with the rules.
	Revision() string
	// Summary returns what the guard has decided so far.
	Summary(entry string) pins.Summary
	// Offered returns the tools that pass the guard, or nil if the server must be asked.
	Offered(entry string, tools []json.RawMessage) []json.RawMessage
}

// Members returns the current members. Follow reports the changes after this call.
func (r *Roster) Members() ([]gateway.Member, error) {
	r.seen = r.filesStamp()
	return r.read()
}

// read returns the servers of mcp.json, sorted by name.
func (r *Roster) read() ([]gateway.Member, error) {
	names := r.Only
	if names == nil {
		asked, _, err := store.ReadManifest(r.Project)
		if err != nil {
			return nil, err
		}

		if asked == nil {
			r.setAbsent(nil, nil)
			return nil, nil
		}

		specs, err := core.ParseSpecs(asked.DevDependencies, asked.Dependencies)
		if err != nil {
			return nil, err
		}

		for n := range specs {
			names = append(names, n)
		}

		slices.SortFunc(names, cmp.Compare)
	}

	texts := make([]string, len(names))
	for i, n := range names {
		texts[i] = n.String()
	}

	prefixes := gateway.Prefixes(texts)

	memories, err := r.memories(names)
	if err != nil {
		return nil, err
	}

	disabled, err := hostconfig.ReadDisabled(r.Home)
	if err != nil {
		return nil, err
	}

	var out []gateway.Member

	named := map[core.Name]string{}
	absent := map[core.Name]error{}

	for i, n := range names {
		memory := memories[n]
		named[n] = prefixes[texts[i]]

		reason := r.whyAbsent(memory, disabled)
		if reason != nil {
			absent[n] = reason
			continue
		}

		out = append(out, gateway.Member{
			Name:   texts[i],
			Prefix: prefixes[texts[i]],
			Stamp:  memory.Stamp,
			Open:   r.Servers.Opener(memory),
			Memory: memory,
			Rules:  memory.revision,

			LoadSecrets: sync.OnceFunc(func() { r.Servers.LoadSecrets(n) }),
		})
	}

	r.setAbsent(named, absent)

	return out, nil
}

// memories returns the memory of each server. Like mcpm run, it looks among the global servers if the project lacks one.
func (r *Roster) memories(names []core.Name) (map[core.Name]*Memory, error) {
	out := map[core.Name]*Memory{}

	for _, p := range []store.Project{r.Project, r.Home.Global()} {
		if len(out) == len(names) {
			break
		}

		lock, err := store.ReadLock(p)
		if err != nil {
			return nil, err
		}

		links, err := r.Home.Links(p)
		if err != nil {
			return nil, err
		}

		for _, n := range names {
			if out[n] == nil && (p.Global || lock.Servers[n] != nil || links[n] != "") {
				out[n] = r.memoryOf(p, n, lock.Servers[n], links[n])
			}
		}
	}

	return out, nil
}

// MemberFor returns a locked server as a member, for a gateway whose servers are not in the files of a project.
func (r *Roster) MemberFor(name core.Name, locked *store.Locked, rules Rules) (gateway.Member, *Memory) {
	text, _ := json.Marshal(locked)
	memory := r.newMemory(r.Project, name, locked, text, rules)

	return gateway.Member{Name: name.String(), Stamp: memory.Stamp, Memory: memory, Rules: memory.revision}, memory
}

// memoryOf returns the memory of a server that is locked, or linked to a directory. Its stamp changes when the server
// has to be restarted.
func (r *Roster) memoryOf(p store.Project, name core.Name, locked *store.Locked, link string) *Memory {
	text, _ := json.Marshal(locked)
	if link != "" {
		locked = nil
		text = []byte("linked to " + link)
	}

	return r.newMemory(p, name, locked, text, r.Servers.Rules(p, name, locked))
}

// newMemory returns the memory of the server that text identifies.
func (r *Roster) newMemory(p store.Project, name core.Name, locked *store.Locked, text []byte, rules Rules) *Memory {
	if rules.Off() {
		text = append(text, " without a guard"...)
	}

	setup, _ := rules.Managed()

	m := &Memory{home: r.Home, project: p, Name: name, version: string(text) + setup, getenv: r.Getenv, rules: rules, locked: locked}
	if p.Global {
		m.place = r.Dir
	}

	m.Stamp = m.version + m.valuesDigest()

	return m
}

// followEvery is the interval at which the files are checked.
const followEvery = 2 * time.Second

// Follow reloads the gateway when mcp.json, the lockfile, values, or rules change, until ctx ends. It reports unreadable files
// once, and keeps the previous servers.
func (r *Roster) Follow(ctx context.Context, g *gateway.Gateway) {
	tick := time.NewTicker(followEvery)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		g.ApplyRules()

		files := r.filesStamp()
		if files == r.seen {
			continue
		}

		r.seen = files

		now, err := r.read()
		if err != nil {
			r.Report.Warnf("could not reload the servers: %v", err)
			continue
		}

		g.SetMembers(now)
	}
}

// filesStamp returns the size and time of the files, including those with recalls.
func (r *Roster) filesStamp() string {
	text := r.Servers.RecallStamp()

	own := []string{r.Project.Manifest(), r.Project.Lock(), hostconfig.DisabledPath(r.Home), r.Home.ValuesPath()}

	for _, path := range append(policy.Files(r.UserHome, r.Project), own...) {
		if st, err := os.Stat(path); err == nil {
			text += fmt.Sprint(st.ModTime().UnixNano(), " ", st.Size(), "\n")
		} else {
			text += "none\n"
		}
	}

	return text
}
