package oauth

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Connection is an application that can use an account.
type Connection struct {
	Client Client
	Access
	Since     time.Time
	Refreshed time.Time
}

// Connections lists the actor's applications, the most recently used first. The sessions of an application are one entry, with
// the widest access among them.
func (s *Service) Connections(ctx context.Context, actor core.Actor) ([]*Connection, error) {
	sessions, err := s.sessionsOf(ctx, actor)
	if err != nil {
		return nil, err
	}

	var all []*Connection

	for _, t := range sessions {
		id := t.Login.Application

		endpoint := Access{Resource: t.Login.Resource}.Endpoint() // No other access includes that to an endpoint.

		i := slices.IndexFunc(all, func(c *Connection) bool { return c.Client.ID == id && c.Endpoint() == endpoint })
		if i < 0 {
			c, err := s.knownClient(ctx, id)
			if CodeOf(err) == InvalidClient {
				c.ID = id
				c.Name = id
			} else if err != nil {
				return nil, err
			}

			i = len(all)
			all = append(all, &Connection{
				Client:    c,
				Access:    Access{core.ScopeRead, t.Login.Resource},
				Since:     t.Login.Started,
				Refreshed: t.CreatedAt,
			})
		}

		all[i].include(t)
	}

	return all, nil
}

func (c *Connection) include(t *core.Token) {
	if slices.Contains(t.Scopes, core.ScopePublish) {
		c.Scope = core.ScopePublish
	}

	if t.Login.Resource == "" {
		c.Resource = ""
	}

	if t.Login.Started.Before(c.Since) {
		c.Since = t.Login.Started
	}
}

// Disconnect ends all sessions that an application has for the actor.
func (s *Service) Disconnect(ctx context.Context, actor core.Actor, clientID string) error {
	sessions, err := s.sessionsOf(ctx, actor)
	if err != nil {
		return err
	}

	for _, t := range sessions {
		if t.Login.Application != clientID {
			continue
		}

		if err := s.endSession(ctx, actor, t.Family, "revoked by the user"); err != nil {
			return err
		}
	}

	return nil
}

func (s *Service) sessionsOf(ctx context.Context, actor core.Actor) ([]*core.Token, error) {
	if err := requireInPerson(actor); err != nil {
		return nil, err
	}

	all, err := s.Store.SessionsOf(ctx, actor.AccountID, s.Now())

	return slices.DeleteFunc(all, func(t *core.Token) bool { return t.Login.Application == "" }), err
}

// endSession ends a session, unless it has ended.
func (s *Service) endSession(ctx context.Context, by core.Actor, sessionID, reason string) error {
	t, err := s.Store.Session(ctx, sessionID, s.Now())
	if err == nil {
		ev := by.Event(ActionRevoked, t.AccountID, t.Login.Application)
		ev.Before = core.JSON(t.Login)
		ev.Reason = reason
		err = s.Store.RevokeToken(ctx, t.AccountID, t.ID, ev)
	}

	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}

// NameOf returns the name that an application has given itself, or else its ID.
func (s *Service) NameOf(ctx context.Context, clientID string) string {
	c, _ := s.knownClient(ctx, clientID) // A registration can have expired.
	return cmp.Or(c.Name, clientID)
}
