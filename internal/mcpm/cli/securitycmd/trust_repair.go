package securitycmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/projectlock"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

// repair updates this machine's lockfiles and recalls after a hub has lost or replaced its log. It is also the output of mcpm
// trust reset --json.
type repair struct {
	app *app.App

	Hub       string   `json:"hub"`
	Lockfiles []string `json:"lockfiles,omitempty"`
	Problems  []string `json:"problems,omitempty"` // Problems lists what only a person can solve.
}

func (r *repair) problem(format string, args ...any) {
	r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
	r.app.IO.Warnf(format, args...)
}

func (r *repair) run(ctx context.Context) error {
	h, err := r.app.Store()
	if err != nil {
		return err
	}

	if err := recalls.Of(h, r.Hub).Reset(); err != nil {
		return err
	}

	if err := r.followRules(ctx); err != nil {
		return err
	}

	projects, err := h.Projects()
	if err != nil {
		return err
	}

	for _, global := range []bool{false, true} {
		if p, err := r.app.Project(global); err == nil {
			projects = append(projects, p)
		}
	}

	seen := map[string]bool{}

	for _, p := range projects {
		p = p.Owner()
		if seen[p.Lock()] {
			continue
		}

		seen[p.Lock()] = true

		if err := r.repairLockfile(ctx, h, p); err != nil && ctx.Err() == nil {
			r.problem("could not repair %s: %v; run mcpm trust reset again once that is solved", p.Lock(), err)
		}
	}

	return ctx.Err()
}

// followRules gets the hub's current rules, even if this machine had a later revision.
func (r *repair) followRules(ctx context.Context) error {
	enrolled, err := r.app.Managed().Reset(r.Hub)
	if err != nil {
		return err
	}

	if !enrolled || r.app.Offline {
		return nil
	}

	if err := r.app.Managed().Update(ctx, managed.Patiently); err != nil {
		r.problem("could not get the rules: %v; run mcpm rules sync once that is solved", err)
	}

	return nil
}

// repairLockfile replaces the proofs in a project's lockfile that come from the hub's lost log. Other machines would refuse a
// lockfile with such proofs.
func (r *repair) repairLockfile(ctx context.Context, h store.Home, p store.Project) error {
	if _, err := os.Stat(p.Lock()); err != nil {
		return nil
	}

	turn, err := projectlock.Acquire(ctx, r.app.IO, h, p)
	if err != nil {
		return err
	}
	defer turn.Release()

	lock, err := store.ReadLockfile(p.Lock())
	if err != nil {
		return err
	}

	renewed := 0
	ofHub := admission.Servers{}

	for _, id := range lock.Names() {
		e := lock.Servers[id]
		if strings.TrimRight(e.Registry, "/") != strings.TrimRight(r.Hub, "/") || e.Log == nil {
			continue
		}

		ofHub[id] = e

		changed, err := r.renew(ctx, p, id, e)
		if err != nil {
			return err
		}

		if changed {
			renewed++
		}
	}

	if renewed > 0 {
		text, err := lock.Bytes()
		if err != nil {
			return err
		}

		if err := store.WriteFile(p.Lock(), text, 0o644); err != nil {
			return err
		}

		r.Lockfiles = append(r.Lockfiles, p.Lock())
		r.app.IO.Notef("Replaced %s in %s. If it is under version control, commit it.\n", core.Plural(renewed, "proof"), p.Lock())
	}

	known, err := r.app.Admission().Look(ctx, r.app.FindProject(), ofHub)
	if err != nil {
		return err
	}

	for _, f := range known.Recalls() {
		r.problem("%s: %s", p.Dir, admission.Sentence(&f))
	}

	return nil
}

// renew gives an entry a new proof if it needs one, and the hub still has exactly the locked files.
func (r *repair) renew(ctx context.Context, p store.Project, id core.Name, e *store.Locked) (changed bool, err error) {
	if r.app.Offline {
		return false, core.Errorf(core.Unavailable, "new proofs need the hub, and --offline is set")
	}

	c, err := r.app.ClientAt(r.Hub)
	if err != nil {
		return false, err
	}

	d, proven, err := r.app.TrustStore().Version(ctx, c, verify.Request{Name: e.Of(id), Version: e.Version, Locked: e})
	update := fmt.Sprintf("mcpm -C %q install %s@latest", p.Dir, id)

	if p.Global {
		update = fmt.Sprintf("mcpm install -g %s@latest", id)
	}

	k := core.KindOf(err)
	switch {
	case k == core.NotFound || k == core.Gone:
		r.problem("%s: the hub no longer has %s %s, or you are not signed in. Ask its publisher to publish it again, and "+
			"repeat mcpm trust reset. If the hub has another version, you can also run %s", p.Dir, id, e.Version, update)
	case err != nil:
		return false, err
	case d.ManifestDigest != e.Manifest || (e.Bundle() != nil && (d.Bundle == nil || d.Bundle.Integrity != e.Bundle().Integrity)):
		r.problem("%s: %s %s on the hub differs from the locked version. If its publisher confirms that, uninstall it and install it again", p.Dir, id, e.Version)
	case proven.Renew:
		e.Log = proven.Proof
		return true, nil
	}

	return false, nil
}
