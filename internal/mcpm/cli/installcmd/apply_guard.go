package installcmd

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/guard/review"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
)

// installed returns a server as it is after the plan.
func (pl *changePlan) installed(st installer.Step) *launcher.Installed {
	return &launcher.Installed{
		Name:     st.ID(),
		Project:  pl.PartOf(st.ID()).Project,
		Locked:   pl.Next.Servers[st.ID()],
		Manifest: st.New.Manifest,
	}
}

// heldBack returns what the guard would hold back of a version that has been started. The version is nil if it has not, or if the
// guard is off.
func (pl *changePlan) heldBack(a *app.App, st installer.Step) (*review.Version, []review.Held, error) {
	if st.Report == nil {
		return nil, nil, nil
	}

	entry, _, err := a.Packages().Entry(st.New.Manifest, "")
	if err != nil {
		return nil, nil, err
	}

	tools, err := a.Guards().Pins(pl.installed(st), entry)
	if err != nil {
		return nil, nil, err
	}

	if tools == nil {
		return nil, nil, nil
	}

	version := review.NewVersion(tools, st.Report.Instructions, st.Report.Results)
	held, err := version.Preview(a.Now())

	return &version, held, err
}

// changesOf returns the changes of an update: those in its manifest, and those that the guard would stop at. The user's answer
// covers them, so the caller must show them.
func (pl *changePlan) changesOf(a *app.App, st installer.Step) changes.List {
	var list changes.List
	if st.Old != nil {
		list = st.Seen.Changes(st.Old, st.New.Manifest)
	}

	_, held, _ := pl.heldBack(a, st) // The error occurs again after the start, and is reported then.

	for _, h := range held {
		pl.shown[h.Digest] = true
		list = list.With(h.Changes)
	}

	return list
}

// acceptShown tells the guard what the user has agreed to, so that one yes is enough. What only the start has revealed needs another
// answer.
func (o *changeOptions) acceptShown(ctx context.Context, a *app.App, pl *changePlan, st installer.Step) error {
	version, held, err := pl.heldBack(a, st)
	if err != nil {
		a.IO.Warnf("the tools of %s cannot be compared: %v", st.ID(), err)
		return nil
	}

	if version == nil || (st.Previous == nil && len(held) == 0) { // A new server has its first use in the application.
		return nil
	}

	open := slices.DeleteFunc(slices.Clone(held), func(h review.Held) bool { return o.agreedTo(a, pl, st, h) })
	agreed := slices.DeleteFunc(held, func(h review.Held) bool { return !o.agreedTo(a, pl, st, h) })

	if unseen := slices.DeleteFunc(slices.Clone(agreed), func(h review.Held) bool { return pl.shown[h.Digest] }); len(unseen) > 0 {
		a.IO.Notef("The start of %s showed changes of %s, which --yes accepts:\n", stepLabel(st), review.Count(unseen, ""))

		for _, h := range unseen {
			a.IO.Notef("  %s\n", a.IO.Wrap(review.Escape(h.Changes.Summary(1), false), 4))
		}
	}

	if len(open) > 0 && o.Asks(a) {
		a.IO.Notef("The start of %s showed what could not be seen before:\n", stepLabel(st))
		app.PrintHeld(a.IO, a.IO.Err, open)

		yes, err := o.askYesNo(ctx, a, pl, "  Accept? [y/N]", false)
		if err != nil {
			return err
		}

		if yes {
			agreed = append(agreed, open...)
			open = nil
		}
	}

	if err := version.Record(a.Now()); err != nil {
		return err
	}

	in := pl.installed(st)
	if err := a.Guards().Accept(in, agreed, false, a.Now()); err != nil {
		return err
	}

	if len(open) > 0 {
		a.IO.Warnf("the guard holds back %s of %s. To review and accept: %s", review.Count(open, ""), stepLabel(st), relay.AcceptCommand(in))
	}

	return nil
}

// agreedTo reports whether the user's answer to the update covers a change. No one reads along under --yes, so it never covers a text
// that looks like an attack, or a tool that contradicts its publisher.
func (o *changeOptions) agreedTo(a *app.App, pl *changePlan, st installer.Step, h review.Held) bool {
	switch {
	case st.Previous == nil:
		return false
	case o.Asks(a):
		return pl.shown[h.Digest]
	case h.Changes.Flagged() || h.ContradictsPublisher():
		return false
	}

	return pl.shown[h.Digest] || (!h.Strict() && !h.Changes.Suspicious())
}
