package core

import (
	"context"
	"strings"
)

// Creator is who created a credential.
type Creator struct {
	ID   string `json:"id"`
	Name string `json:"name"` // Name is the name at that time.
}

// AsCreator returns the actor as the creator of a credential.
func (a Actor) AsCreator() Creator { return Creator{ID: a.AccountID, Name: a.Name} }

// Complete reads the creator of a credential of an earlier release from the audit log. It stays empty if the event was deleted.
func (c *Creator) Complete(ctx context.Context, log Accounts, credentialID string) error {
	const mostEvents = 10

	if c.ID != "" {
		return nil
	}

	events, err := log.AccountEvents(ctx, credentialID, mostEvents)

	for _, ev := range events {
		if strings.HasSuffix(ev.Action, "created") {
			*c = Creator{ID: ev.Actor, Name: ev.ActorName}
		}
	}

	return err
}

// String names the creator for people.
func (c Creator) String() string {
	switch c.ID {
	case "":
		return "an unknown user"
	case System("").AccountID:
		return "mcphub admin"
	}

	return c.Name
}
