package main

import (
	"context"
	"fmt"
	"io"

	"github.com/mcphub/mcphub/internal/core"
)

// tellAfterRestore says what a restore has lost, and what users will see because of it.
func tellAfterRestore(ctx context.Context, out io.Writer, store core.Events) error {
	last, err := store.LastEvent(ctx)
	if err != nil {
		return err
	}

	events, err := store.EventsAfter(ctx, last-1, 1)
	if err != nil || len(events) == 0 {
		return err
	}

	_, err = fmt.Fprintf(out, `
The last change in this backup is from %s. If the hub ran after that:
- Later versions are lost. Their publishers can publish them again.
- Later quarantines, advisories, and imports of advisories are lost, and so are revocations of keys and roles. Repeat them now:
  machines that know a recall keep refusing the version, but others can install it. mcpm doctor names such recalls.
- Users who saw later changes get errors about the hub's log and its list of recalls (exit code 6), also in CI.
  Tell them to run this once, and to commit the lockfiles that it repairs:
    mcpm trust reset
  If this is not their default hub, they add --registry and its URL.
`, events[0].At.UTC().Format("2006-01-02 15:04 UTC"))

	return err
}
