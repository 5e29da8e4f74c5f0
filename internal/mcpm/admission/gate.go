package admission

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

const (
	releaseWait = 3 * time.Second // releaseWait says how long a refusal waits to learn whether the recall was lifted.
	askEvery    = time.Minute     // askEvery says how often a running server checks whether a request is due.

	// WatchEvery says how often a running server looks for a new list on this machine.
	WatchEvery = 2 * time.Second
)

// Gate checks servers before they start and while they run. It implements launcher.Recalls, and is safe for concurrent use.
type Gate struct {
	checker *Checker
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup

	mu     sync.Mutex
	hubs   map[string]recalls.Cache
	asked  map[string]time.Time
	warned map[string]bool

	reported   string // reported is the stamp at the last report of the inventory.
	reportedAt time.Time
}

// Clear checks one server with a Gate, for a command that does not watch it while it runs.
func (c *Checker) Clear(ctx context.Context, in *launcher.Installed) (launcher.Cleared, error) {
	gate := c.NewGate(ctx)
	defer gate.Close()

	return launcher.Clear(gate, in)
}

// NewGate returns a Gate. The caller closes it.
func (c *Checker) NewGate(ctx context.Context) *Gate {
	g := &Gate{checker: c, hubs: map[string]recalls.Cache{}, asked: map[string]time.Time{}, warned: map[string]bool{}}
	g.ctx, g.cancel = context.WithCancel(context.WithoutCancel(ctx))

	return g
}

// Close ends what runs in the background.
func (g *Gate) Close() {
	g.mu.Lock()
	g.cancel()
	g.mu.Unlock()

	g.work.Wait()
}

// Admit returns an error with the explanation if a server is recalled or forbidden, and warns of its vulnerabilities. If a request
// is due, it first asks the hub, but does not wait for a slow one.
func (g *Gate) Admit(in *launcher.Installed) error {
	refusal := g.admitManaged(in)

	// A recall also withdraws an approval. For an unapproved server, recalls are therefore checked first, since their explanation also
	// names the secrets to replace.
	_, unapproved := errors.AsType[*proof.UnapprovedError](refusal)
	forbidden := refusal != nil && !unapproved

	if forbidden || in.Locked == nil {
		return refusal
	}

	auditor, err := g.checker.offlineAuditor()
	if err != nil {
		return err
	}
	defer auditor.Close()

	if auditor.Exceptions, err = recalls.ReadExceptions(g.checker.Machine, in.Project, g.checker.Now()); err != nil {
		g.warn(exceptionsIgnoredWarning(err))
	}

	hubs := g.trackHubs(auditor, in)
	fresh := g.requestDueLists(recalls.StartWait)

	if g.refreshIfRecalled(refusal, hubs) {
		auditor.Close()
	}

	result, err := auditor.Check(in.Name, in.Locked) // After an error, the result has what the undamaged files say.
	recalled := result.Recalls()

	// Ask the hubs again if a stored file is damaged, or if the recall may have been lifted since it was stored.
	maybeLifted := len(recalled) > 0 && (!fresh || recalled[0].Package != nil)
	askAgain := err != nil || maybeLifted

	if askAgain && !g.checker.Offline {
		auditor.Close()
		g.checker.refresh(g.ctx, hubs)

		result, err = auditor.Check(in.Name, in.Locked)
	}

	if err != nil {
		g.warn(fmt.Sprintf("recalls may be missing: %v", err))
	}

	for _, cache := range hubs {
		// If no hub runs on this machine anymore, its stale list only matters to servers that came from it.
		if reason := cache.StaleReason(g.checker.Now()); reason != "" && (cache.URL == in.Locked.Registry || !g.checker.WithoutHub()) {
			g.warn(reason)
		}
	}

	if recalls := result.Recalls(); len(recalls) > 0 {
		return g.checker.recallError(in, recalls)
	}

	if refusal != nil {
		return refusal
	}

	if len(result.Findings) > 0 {
		g.warn(fmt.Sprintf("%s %s has %s. For details, run mcpm audit%s", in.Name, in.Version(), Count(result.Findings), in.Project.Flag()))
	}

	overruled := overruledIn(result.Accepted)
	for i := range overruled {
		g.warn(overruledSentence(&overruled[i]))
	}

	return g.checker.LogAccepted(overruled)
}

// Downloaded returns a check that only uses the recalls on this machine. It is for servers that the Gate has admitted before.
func (g *Gate) Downloaded() launcher.Recalls { return downloaded{g.checker} }

type downloaded struct{ checker *Checker }

func (d downloaded) Admit(in *launcher.Installed) error {
	found := recalls.Local{Machine: d.checker.Machine, Now: d.checker.Now}.Of(in.Project, in.Name, in.Locked)
	if len(found) == 0 {
		return nil
	}

	return d.checker.recallError(in, found)
}

// refreshIfRecalled refreshes the recalls if a managed configuration refused a server as recalled, since the stored list may not have that
// recall yet. It reports whether it refreshed them.
func (g *Gate) refreshIfRecalled(refusal error, hubs []recalls.Cache) bool {
	e, ok := errors.AsType[*proof.UnapprovedError](refusal)
	ok = ok && e.Recalled && !g.checker.Offline
	if ok {
		g.checker.refresh(g.ctx, hubs)
	}

	return ok
}

// warn prints each warning once.
func (g *Gate) warn(text string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if text != "" && !g.warned[text] {
		g.warned[text] = true
		g.checker.Report.Warnf("%s", text)
	}
}

// trackHubs registers the hubs of a server with the Gate. It returns those that may be contacted: the hub that the server came from,
// and those of Auditor.Asked.
func (g *Gate) trackHubs(auditor *recalls.Auditor, in *launcher.Installed) (hubs []recalls.Cache) {
	g.mu.Lock()
	defer g.mu.Unlock()

	ofServer, all := auditor.Hubs(in.Name, in.Locked)
	asked := auditor.Asked(in.Name, in.Locked)

	for i, url := range all {
		cache := recalls.Of(auditor.Home, url)
		g.hubs[url] = cache

		if (i == 0 && len(ofServer) > 0) || slices.Contains(asked, url) {
			hubs = append(hubs, cache)

			if _, ok := g.asked[url]; !ok {
				g.asked[url] = time.Time{}
			}
		}
	}

	return hubs
}

// requestDueLists starts the requests that are due, and waits for them for a while. It reports whether they all brought a current list.
func (g *Gate) requestDueLists(wait time.Duration) (fresh bool) {
	var open []recalls.Cache

	g.mu.Lock()

	for url, last := range g.asked {
		if now := g.checker.Now(); now.Sub(last).Abs() >= askEvery && !g.checker.Offline && g.ctx.Err() == nil {
			g.asked[url] = now

			if g.startRequest(g.hubs[url]) {
				open = append(open, g.hubs[url])
			}
		}
	}

	g.mu.Unlock()

	fresh = len(open) > 0

	// The state is polled, because the request may be that of another process: applications start many servers at once.
	for end := time.Now().Add(wait); len(open) > 0; {
		state := open[0].State()
		switch {
		case !state.Slow:
			fresh = fresh && state.Answered
			open = open[1:]
		case time.Now().After(end):
			return false
		default:
			time.Sleep(time.Millisecond)
		}
	}

	return fresh
}

var errNotDue = errors.New("another process has asked")

// startRequest asks a hub in the background if that is due. It reports whether an answer is worth waiting for.
func (g *Gate) startRequest(cache recalls.Cache) bool {
	now := g.checker.Now()

	before := cache.State()
	if !before.Due(now) {
		return before.Slow && !before.Answered && now.Sub(before.Asked).Abs() < recalls.StartWait
	}

	// The attempt is stored first, so that a hub that hangs is not asked at every start.
	err := cache.Change(func(s *recalls.State) error {
		if !s.Due(now) {
			return errNotDue
		}

		s.BeginPoll(now)

		return nil
	})
	if err != nil {
		return errors.Is(err, errNotDue) && !before.Slow
	}

	// The first list, and that of a hub that wants to be asked at every start, should not have to wait for another process.
	apart := g.checker.PollApart != nil && before.HasList() && before.List.Interval > 0

	g.work.Go(func() {
		if apart && g.checker.PollApart(g.ctx, cache.URL) == nil {
			return
		}

		_ = g.checker.Poll(g.ctx, cache.URL) // The request stays unanswered, so it is repeated soon.
	})

	return !before.Slow
}

// Stamp changes when there is news about the checked servers. It also starts requests that are due.
func (g *Gate) Stamp() string {
	g.requestDueLists(0)

	g.mu.Lock()
	defer g.mu.Unlock()

	g.updateManaged()

	stamps := map[string]string{}
	for url, cache := range g.hubs {
		stamps[url] = cache.Stamp()
	}

	stamp := fmt.Sprint(stamps) + g.checker.Managed().Stamp()
	g.reportInventoryIfDue(stamp)

	return stamp
}

// Watch calls stop with the explanation if a server that was admitted is recalled or forbidden while it runs.
func (g *Gate) Watch(in *launcher.Installed, stop func(error)) {
	g.work.Go(func() {
		seen := ""

		for pause := recalls.StartWait; core.Sleep(g.ctx, pause) == nil; pause = WatchEvery {
			stamp := g.Stamp()
			if stamp == seen {
				continue
			}

			seen = stamp

			refusal := g.checker.Managed().Admit(in.Name, in.Locked)
			if refusal != nil && in.Locked != nil {
				if auditor, err := g.checker.offlineAuditor(); err == nil {
					g.refreshIfRecalled(refusal, g.trackHubs(auditor, in))
					auditor.Close()
				}
			}

			if err := g.Downloaded().Admit(in); err != nil {
				stop(err)
				return
			}

			if refusal != nil {
				stop(refusal)
				return
			}
		}
	})
}
