package search

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// leaseDuration is how long a shared engine is not updated if the hub that updates it dies.
const leaseDuration = 30 * time.Second

// lease lets only one of the hubs that share an engine update it. Two at once could overwrite newer documents with
// older ones, and would both rebuild the index. The lease is a setting with the text "WORKER EXPIRES", which is changed
// by compare-and-swap. The clocks of the hubs may differ by up to half of leaseDuration.
type lease struct {
	settings   core.Settings
	key        string
	worker     string
	stored     []byte // the setting as this process wrote it; nil if it does not hold the lease
	expires    time.Time
	generation int // incremented when the lease is acquired again, since another hub may have had it in between
}

// acquire takes or renews the lease. It returns false if another hub has it.
func (l *lease) acquire(ctx context.Context) (bool, error) {
	now := time.Now()
	if l.stored != nil && l.expires.Sub(now) > leaseDuration/2 {
		return true, nil
	}

	current, err := l.settings.Setting(ctx, l.key)
	if core.KindOf(err) == core.NotFound {
		current, err = l.settings.SetSettingOnce(ctx, l.key, nil)
	}

	if err != nil {
		return false, err
	}

	worker, until, _ := strings.Cut(string(current), " ")
	if n, err := strconv.ParseInt(until, 10, 64); err == nil && worker != l.worker && now.Before(time.UnixMilli(n)) {
		l.stored = nil
		return false, nil
	}

	if l.stored == nil || !bytes.Equal(current, l.stored) {
		l.generation++
	}

	expires := now.Add(leaseDuration)
	next := fmt.Appendf(nil, "%s %d", l.worker, expires.UnixMilli())

	ok, err := l.settings.SwapSetting(ctx, l.key, current, next)
	if !ok {
		next = nil
	}

	l.stored, l.expires = next, expires

	return ok, err
}

// release gives up the lease, so that another hub can take it at once.
func (l *lease) release(ctx context.Context) error {
	if l.stored == nil {
		return nil
	}

	mine := l.stored
	l.stored = nil
	_, err := l.settings.SwapSetting(ctx, l.key, mine, nil)

	return err
}
