package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
)

// Plan compares the schema of a database with that of this program.
type Plan = engine.Plan

// PlanOf returns the migrations that Open would apply to the database at url, and changes nothing. It fails like Open.
func PlanOf(ctx context.Context, url string, log *slog.Logger) (Plan, error) {
	db, err := engine.Open(ctx, url, cmp.Or(log, slog.Default()), false)
	if err != nil {
		return Plan{}, err
	}
	defer db.Close()

	return db.Plan(ctx, migrations)
}

// CheckSchema fails with Conflict if this program cannot use the schema. That can change while it runs.
func (s *Store) CheckSchema(ctx context.Context) error {
	plan, err := s.db.Plan(ctx, migrations)
	if err != nil {
		return err
	}

	if len(plan.Pending) == 0 {
		return nil
	}

	return core.Errorf(core.Conflict, "the database has schema version %d; this mcphub needs %d", plan.Database, plan.Program).
		WithHint("run mcphub admin migrate, or set --migrate auto")
}

// ErrEarlierRelease is the cause of the error with which CreateSchema refuses a database.
var ErrEarlierRelease = errors.New("only mcphub serve and mcphub admin migrate update a schema")

// prepare makes the database ready for this program.
func (s *Store) prepare(ctx context.Context, use SchemaUse, replica bool) error {
	plan, err := s.db.Plan(ctx, migrations)
	if err != nil {
		return err
	}

	switch {
	case use == AnySchema && plan.Database == 0:
		return core.Errorf(core.NotFound, "the database has no hub").WithHint("check the address of the database")
	case use == AnySchema:
		return nil
	case use == CreateSchema && plan.Database > 0 && len(plan.Pending) > 0:
		return core.Errorf(core.Conflict, "the database has schema version %d; this mcphub needs %d", plan.Database, plan.Program).
			WithHint("use the mcphub of the running hub. To upgrade, run mcphub admin backup, and then mcphub admin migrate").
			WithCause(ErrEarlierRelease)
	case use != KeepSchema:
		if err := s.db.Migrate(ctx, migrations); err != nil {
			return err
		}
	}

	if err := s.CheckSchema(ctx); err != nil {
		return err
	}

	return s.upgradeIfNeeded(ctx, replica)
}
