package guard

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
)

// itemKey identifies a tool, a prompt, a skill, or another definition of the server.
type itemKey struct {
	kind pins.Kind
	name string
}

func toolKey(name string) itemKey { return itemKey{pins.Tools, name} }

// logName names a definition in the log, where tools have only their name.
func (k itemKey) logName() string { return review.LogName(k.kind, k.name) }

// statement is some definitions of one kind that the server has sent.
type statement struct {
	kind     pins.Kind
	source   pins.Source
	raw      []json.RawMessage
	complete bool // complete means that the server has no others of this kind.
}

// check compares definitions with the accepted ones, and returns the reasons why some are blocked, by index.
func (g *Guard) check(said statement) (map[int]string, error) {
	named := make([]string, len(said.raw))
	digests := map[string]string{}
	invalid := map[string]string{}

	var readable []pins.Item

	for i, raw := range said.raw {
		item, err := said.kind.Read(raw)
		if err != nil {
			named[i] = said.kind.NameOf(raw)
			invalid[named[i]] = err.Error()

			continue
		}

		named[i] = item.Name
		if digest, seen := digests[item.Name]; seen && digest != item.Digest {
			invalid[item.Name] = "it has two different definitions"
		}

		digests[item.Name] = item.Digest
		readable = append(readable, item)
	}

	readable = slices.DeleteFunc(readable, func(item pins.Item) bool { return invalid[item.Name] != "" })

	verdicts, err := g.pinsFor(said.kind, said.source).Judge(readable, said.complete, time.Now())
	if err != nil {
		return nil, err
	}

	for name, reason := range invalid {
		verdicts.Blocked[name] = reason
		digests[name] = ""
	}

	g.storeVerdicts(said, named, verdicts.Blocked, digests)
	g.logVerdicts(said.kind, verdicts, len(named))

	bad := map[int]string{}

	for i, name := range named {
		if reason := verdicts.Blocked[name]; reason != "" {
			bad[i] = reason
		}
	}

	return bad, nil
}

// checkOne returns why a definition is blocked, or "". One that cannot be compared is blocked.
func (g *Guard) checkOne(kind pins.Kind, source pins.Source, raw json.RawMessage) string {
	bad, err := g.check(statement{kind: kind, source: source, raw: []json.RawMessage{raw}})
	if err != nil {
		return "it cannot be compared: " + err.Error()
	}

	return bad[0]
}

// pinsFor returns the store for what this client gets from the current process of the server.
func (g *Guard) pinsFor(kind pins.Kind, source pins.Source) *pins.Store {
	session := pins.Session{Setup: g.Setup, Locked: g.Locked, Strict: g.rules.Load().Policy.Strict, Source: source, Decided: g.Decided}
	if g.Sandbox != nil {
		session.Setup = g.Sandbox.Setup()
	}

	session.Client = g.kindOfClient()

	return g.Pins.OfKind(kind).In(session)
}

// kindOfClient returns the capabilities of the client as the server knows them.
func (g *Guard) kindOfClient() string {
	if g.Shared {
		return ""
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	return g.clientKind
}

func (g *Guard) logVerdicts(kind pins.Kind, verdicts pins.Verdicts, count int) {
	for _, name := range slices.Sorted(maps.Keys(verdicts.Passed)) {
		g.logEntry(audit.Entry{
			Tool:      itemKey{kind, name}.logName(),
			Decision:  audit.Passed,
			Reason:    verdicts.Passed[name],
			Direction: "list",
		})
	}

	if verdicts.First && (kind == pins.Tools || count > 0) {
		g.logEntry(audit.Entry{
			Decision:  audit.Recorded,
			Reason:    fmt.Sprintf("%ss seen for the first time: %d", kind.Noun(), count),
			Direction: "list",
		})
	}
}

// storeVerdicts records what is listed and blocked, and reports what is newly blocked. What the user allowed in this session is
// removed from blocked.
func (g *Guard) storeVerdicts(said statement, named []string, blocked, digests map[string]string) {
	g.mu.Lock()

	before := maps.Clone(g.blocked)

	if said.complete {
		maps.DeleteFunc(g.digests, func(key itemKey, _ string) bool { return key.kind == said.kind })
		maps.DeleteFunc(g.blocked, func(key itemKey, _ string) bool { return key.kind == said.kind })
	}

	var fresh []itemKey

	for _, name := range named {
		key := itemKey{said.kind, name}
		if g.answers[digests[name]] {
			delete(blocked, name)
		}

		g.digests[key] = digests[name]
		delete(g.blocked, key)

		if blocked[name] == "" {
			continue
		}

		g.blocked[key] = blocked[name]
		if before[key] != blocked[name] {
			before[key] = blocked[name]
			fresh = append(fresh, key)
		}
	}

	watch := len(g.blocked) > 0 && !g.watching
	g.watching = g.watching || watch
	g.unannounced = g.unannounced || len(fresh) > 0
	g.mu.Unlock()

	for _, key := range fresh {
		g.logEntry(audit.Entry{Tool: key.logName(), Decision: audit.Blocked, Reason: blocked[key.name], Direction: "list"})
		g.warnOnce("%s: %s is blocked: %s. To review and accept it: %s", g.Server, key.kind.Subject(escapeInvisible(key.name)), blocked[key.name], g.Accept)
	}

	if watch {
		go g.watchPins(g.Pins.Trusted())
	}
}

// watchPins notifies the client when the user accepts something.
func (g *Guard) watchPins(trusted string) {
	tick := time.NewTicker(watchTime)
	defer tick.Stop()

	stamp := "" // An empty stamp forces a first comparison, since a file may have changed after trusted was read.

	for {
		select {
		case <-g.done:
			return
		case <-tick.C:
		}

		now := g.Pins.Stamp()
		if now == stamp {
			continue
		}

		stamp = now

		now = g.Pins.Trusted()
		if now == trusted {
			continue
		}

		trusted = now

		if err := g.listsChanged(g.forgetAccepted()); errors.Is(err, errClosed) {
			return
		}
	}
}

// forgetAccepted unblocks what the user has accepted in another program, and returns its kinds. Tools stay blocked until they are
// compared again, which the next call does.
func (g *Guard) forgetAccepted() (kinds []pins.Kind) {
	for _, kind := range pins.Kinds()[1:] {
		f, err := g.Pins.OfKind(kind).Read()
		if err != nil {
			continue // It stays blocked.
		}

		g.mu.Lock()
		for key := range g.blocked {
			if key.kind == kind && f.Trusts(pins.Item{Name: key.name, Digest: g.digests[key]}) && g.digests[key] != "" {
				delete(g.blocked, key)

				kinds = append(kinds, kind)
			}
		}
		g.mu.Unlock()
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	g.toolsCurrent = false
	g.listedAt = time.Time{}

	return kinds
}
