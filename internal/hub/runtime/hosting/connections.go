package hosting

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// maxValue limits the bytes of a member's value. A key in PEM must fit.
const maxValue = 16 << 10

// connection is what a member has given to one server.
type connection struct {
	Identity string              `json:"identity"` // Identity is that of the server at the time.
	Values   map[string]string   `json:"values"`
	Hidden   []string            `json:"hidden,omitempty"` // Hidden names the values that were entered as secrets.
	Session  *remoteauth.Session `json:"session,omitempty"`
	SignIn   string              `json:"signIn,omitempty"`  // SignIn stays the same when Session is renewed.
	Renewing time.Time           `json:"renewing,omitzero"` // Renewing is the end of the lease of the hub that renews Session.
}

// connection is empty if the member has connected another server of that name.
func (st *seat) connection(server hosted.Server) connection {
	c := st.Connections[server.Name]
	if c.Identity != server.Identity {
		return connection{Identity: server.Identity, Values: map[string]string{}}
	}

	return c
}

func (c connection) setup(server hosted.Server) hosted.Setup {
	setup := hosted.Setup{Values: map[string]string{}, SignIn: c.SignIn}

	for _, in := range server.Inputs {
		if value := c.Values[in.Name]; value != "" {
			setup.Values[in.Name] = value
		}
	}

	return setup
}

// plain returns the values that may be shown.
func (c connection) plain() map[string]string {
	plain := maps.Clone(c.Values)
	maps.DeleteFunc(plain, func(name, _ string) bool { return slices.Contains(c.Hidden, name) })

	return plain
}

// Connection is a server as its member sees it. It has no secrets.
type Connection struct {
	hosted.Server

	Refusal  string
	Ready    bool
	SignedIn bool
	Values   map[string]string
	Secrets  []string // Secrets names those that are stored.
}

// Connections returns the servers of an endpoint for one of its members.
func (s *Service) Connections(ctx context.Context, actor core.Actor, name core.Name) (list []Connection, _ error) {
	p, err := s.passOf(ctx, actor, name)
	if err != nil {
		return nil, err
	}

	for _, server := range p.plan.Revision.Servers {
		c := p.seat.connection(server)
		list = append(list, Connection{
			Server:   server,
			Refusal:  p.plan.Setups[server.Name].Refusal,
			Ready:    c.setup(server).Connects(server),
			SignedIn: c.Session != nil,
			Values:   c.plain(),
			Secrets:  c.Hidden,
		})
	}

	return list, nil
}

func requireInPerson(actor core.Actor) error {
	if !actor.InPerson() {
		return core.Errorf(core.Forbidden, "only you can manage your accounts at an endpoint").WithHint("sign in on the site")
	}

	return nil
}

// ownServer returns a server of an endpoint for a member who is present.
func (s *Service) ownServer(ctx context.Context, actor core.Actor, name core.Name, server string) (*pass, hosted.Server, error) {
	if err := requireInPerson(actor); err != nil {
		return nil, hosted.Server{}, err
	}

	p, err := s.passOf(ctx, actor, name)
	if err != nil {
		return nil, hosted.Server{}, err
	}

	found, err := serverIn(&p.plan.Revision, server)

	return p, found, err
}

func (s *Service) changeConnection(ctx context.Context, p *pass, server hosted.Server, ev core.Event, change func(*connection) error) error {
	return s.changeSeat(ctx, p.seat.Key, ev, func(st *seat) error {
		c := st.connection(server)
		err := change(&c)
		st.Connections[server.Name] = c

		return err
	})
}

func (p *pass) eventAbout(actor core.Actor, action string, server hosted.Server) core.Event {
	return p.endpoint.event(actor, action, map[string]string{"server": server.Name.String()})
}

// SetValues stores a member's values for a server. An empty secret keeps the stored one.
func (s *Service) SetValues(ctx context.Context, actor core.Actor, name core.Name, server string, valueOf func(input string) string) error {
	p, found, err := s.ownServer(ctx, actor, name, server)
	if err != nil {
		return err
	}

	return s.changeConnection(ctx, p, found, p.eventAbout(actor, ActionConnected, found), func(c *connection) error {
		for _, in := range found.Inputs {
			if err := c.set(in, valueOf(in.Name)); err != nil {
				return err
			}
		}

		return nil
	})
}

func (c *connection) set(in values.Input, value string) error {
	hidden := slices.Contains(c.Hidden, in.Name)

	switch {
	case value == "" && hidden:
		return nil
	case value == "" && in.Required:
		return core.Errorf(core.Invalid, "%s is required", in.Name)
	case value == "":
		delete(c.Values, in.Name)
		return nil
	case len(value) > maxValue || strings.ContainsRune(value, 0):
		return core.Errorf(core.Invalid, "%s must be a text of at most %s", in.Name, human.Bytes(maxValue))
	case values.IsReference(value):
		return core.Errorf(core.Invalid, "%s refers to a password manager, which the hub cannot open", in.Name).WithHint("enter the secret itself")
	}

	c.Values[in.Name] = value

	if !hidden && (in.Secret || hasPassword(value)) {
		c.Hidden = append(c.Hidden, in.Name)
	}

	return nil
}

func hasPassword(value string) bool {
	return strings.Contains(value, "://") && strings.ContainsAny(value, "@?")
}

// Disconnect deletes what a member has given to a server.
func (s *Service) Disconnect(ctx context.Context, actor core.Actor, name core.Name, server string) error {
	p, found, err := s.ownServer(ctx, actor, name, server)
	if err != nil {
		return err
	}

	return s.changeSeat(ctx, p.seat.Key, p.eventAbout(actor, ActionDisconnected, found), func(st *seat) error {
		delete(st.Connections, found.Name)
		return nil
	})
}

// Test starts a server for a member, and returns the number of its tools.
func (s *Service) Test(ctx context.Context, actor core.Actor, name core.Name, server string) (tools int, _ error) {
	p, found, err := s.ownServer(ctx, actor, name, server)
	if err != nil {
		return 0, err
	}

	if err := s.checkRate(ctx, p); err != nil {
		return 0, err
	}

	resp, err := s.send(ctx, p, hosted.TestPath, Request{Method: http.MethodPost, Header: http.Header{}, Body: core.JSON(found.Name)})
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()

	err = hosted.Decode(resp.Body, &tools)

	return tools, err
}
