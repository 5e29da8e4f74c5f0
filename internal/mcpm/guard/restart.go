package guard

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const (
	restartTime = 2 * time.Minute
	finishTime  = 20 * time.Second
	maxSetup    = 1000 // maxSetup limits the setup requests that are repeated after a restart.
)

// setupRequest is a request of the client whose effect lasts for the session.
type setupRequest struct {
	method string
	params json.RawMessage
}

// rememberSetup keeps what a new process of the server needs to continue the session.
func (g *Guard) rememberSetup(e *envelope) {
	top, err := parseObject(e.line)
	if g.Sandbox == nil || err != nil || len(e.line) > maxFailure {
		return
	}

	key := e.method
	if params, err := parseObject(top["params"]); err == nil && params["uri"] != nil {
		key = "resource " + stringValue(params["uri"])
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if e.method == "resources/unsubscribe" {
		delete(g.setup, key)
	} else if len(g.setup) < maxSetup {
		g.setup[key] = setupRequest{e.method, slices.Clone(top["params"])}
	}
}

// needsRestart reports whether the server must restart for the permissions that it has now.
func (g *Guard) needsRestart() bool { return g.Sandbox != nil && g.Sandbox.Outdated() }

// restart replaces an outdated server. The client keeps its session: its messages wait meanwhile.
func (g *Guard) restart() error {
	if !g.needsRestart() {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), restartTime)
	defer cancel()

	for end := time.Now().Add(finishTime); time.Now().Before(end); {
		if calls, _ := g.requestsInProgress(); len(calls) == 0 || core.Sleep(ctx, 20*time.Millisecond) != nil {
			break
		}
	}

	g.restarting.Lock()
	defer g.restarting.Unlock()

	if !g.needsRestart() { // Another call restarted the server while this one waited for the lock.
		return nil
	}

	if err := g.Sandbox.Restart(ctx); err != nil {
		return err
	}

	calls, others := g.requestsInProgress()
	for _, r := range calls {
		g.refuse(r, "the server was restarted with new permissions", "Check whether it took effect before you call it again")
	}

	if err := g.repeatSetup(ctx); err != nil {
		return err
	}

	_ = g.listsChanged(nil) // A write only fails if the client has disconnected, and Up handles that.

	for _, r := range others {
		if err := g.server.line(r.line); err != nil {
			return err
		}
	}

	return nil
}

// requestsInProgress returns the requests that the server is working on. Tool calls are separate, because only the other requests are safe
// to repeat.
func (g *Guard) requestsInProgress() (calls, others []*request) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for _, r := range g.pending {
		if r.method != "tools/call" {
			others = append(others, r)
		} else if r.sent && !r.held {
			calls = append(calls, r)
		}
	}

	return calls, others
}

func (g *Guard) repeatSetup(ctx context.Context) error {
	g.mu.Lock()
	setup := maps.Clone(g.setup)
	g.toolsCurrent = false
	g.rejectsNew = false // The new process may have other tools.
	g.toolChanges++
	g.mu.Unlock()

	for _, key := range slices.Sorted(maps.Keys(setup)) { // "initialize" sorts before the other keys, so it is sent first.
		if _, err := g.call(ctx, &g.server, g.serverPrefix, setup[key].method, setup[key].params); err != nil {
			return err
		}

		if key != "initialize" {
			continue
		}

		if err := g.server.line((&jsonrpc.Message{Method: "notifications/initialized"}).Line()); err != nil {
			return err
		}
	}

	return nil
}
