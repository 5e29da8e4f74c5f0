package registry_test

import (
	"context"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// formerPeople are accounts that have lost all their roles.
type formerPeople struct{ registry.People }

func (formerPeople) ActorOf(_ context.Context, id string) (core.Actor, error) {
	return core.Actor{AccountID: id, Scopes: core.Scopes}, nil
}

func TestQueuedVersionOfAFormerPublisher(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	v := f.submitBundle("1.0.0")

	f.SetPeople(formerPeople{})
	f.run(f.Service)
	f.await("the version is rejected", func() bool { return f.state(v.ID) == core.Rejected })
}
