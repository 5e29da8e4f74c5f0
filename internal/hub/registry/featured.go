package registry

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// featuredSetting is the setting with the featured servers: a JSON list of server IDs.
const featuredSetting = "featured"

// MaxFeatured is the maximum number of featured servers.
const MaxFeatured = 12

// Featured returns the servers that administrators feature, in their order.
func (s *Oversight) Featured(ctx context.Context) ([]*core.Server, error) {
	b, err := s.store.Setting(ctx, featuredSetting)
	if core.KindOf(err) == core.NotFound {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	var ids []string
	if err := json.Unmarshal(b, &ids); err != nil {
		return nil, err
	}

	return s.registry.Recommendable(ctx, ids)
}

// Feature sets the featured servers. It fails with Forbidden unless the actor is an administrator, and with Invalid if
// there are too many or a name does not exist.
func (s *Oversight) Feature(ctx context.Context, actor core.Actor, names []string) error {
	if !actor.Admin() {
		return core.Errorf(core.Forbidden, "only administrators can change featured servers").WithHint("ask an administrator of this hub")
	}

	if len(names) > MaxFeatured {
		return core.Errorf(core.Invalid, "you can feature up to %[2]d servers, not %[1]d", len(names), MaxFeatured)
	}

	ids := []string{}

	var missing []string

	for _, name := range names {
		srv, err := s.registry.Server(ctx, name)
		if core.KindOf(err) == core.NotFound {
			missing = append(missing, strconv.Quote(name))
			continue
		}

		if err != nil {
			return err
		}

		if !slices.Contains(ids, srv.ID) {
			ids = append(ids, srv.ID)
		}
	}

	if len(missing) > 0 {
		message := "server " + core.List(missing) + " not found"

		return core.Errorf(core.Invalid, "%s", message).WithHint("enter names as @scope/name, one per line").
			WithIssues([]core.Issue{{Path: "names", Message: message, Severity: core.SeverityError}})
	}

	b, err := json.Marshal(ids)
	if err != nil {
		return err
	}

	before, _ := s.store.Setting(ctx, featuredSetting) // Only the audit log needs the old value.

	if err := s.store.SetSetting(ctx, featuredSetting, b); err != nil {
		return err
	}

	ev := s.registry.event(actor, "featured.updated", "", strings.Join(names, ", "))
	ev.Before = before
	ev.After = b

	s.registry.Record(ctx, ev)
	s.registry.Changed()

	return nil
}
