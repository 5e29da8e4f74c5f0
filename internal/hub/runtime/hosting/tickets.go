package hosting

import (
	"context"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/hosted"
)

// TicketPrefix begins the credential of a gateway.
const TicketPrefix = "mcphg_"

// deploymentTime is how long the ticket for a deployment lasts.
const deploymentTime = 20 * time.Minute

// ticket lets one process of a runner act for one person. It ends when the runner restarts.
type ticket struct {
	Runner  runner    `json:"runner"`
	Account string    `json:"account"`
	Seat    string    `json:"seat"` // Seat is "" for a deployment.
	Issued  time.Time `json:"issued"`
}

func (s *Service) ticketFor(r runner, accountID, seatID string) string {
	return TicketPrefix + s.vault.seal("ticket", ticket{Runner: r, Account: accountID, Seat: seatID, Issued: s.Now()})
}

func (s *Service) openTicket(ctx context.Context, text string) (t ticket, _ error) {
	invalid := core.Errorf(core.Unauthenticated, "the ticket of this gateway is invalid")

	if !s.On() || s.vault.open("ticket", strings.TrimPrefix(text, TicketPrefix), &t) != nil {
		return t, invalid
	}

	all, err := s.readRunners(ctx)
	if err != nil {
		return t, err
	}

	expired := t.Seat == "" && s.Now().Sub(t.Issued) > deploymentTime
	if expired || all[t.Runner.ID] != t.Runner {
		return t, invalid
	}

	return t, nil
}

// TicketActor returns the actor with which a runner reads the servers that it installs for a person.
func (s *Service) TicketActor(ctx context.Context, text string) (core.Actor, error) {
	t, err := s.openTicket(ctx, text)
	if err != nil {
		return core.Actor{}, err
	}

	return s.reader(ctx, t.Account)
}

func (s *Service) passOfTicket(ctx context.Context, text string) (*pass, error) {
	t, err := s.openTicket(ctx, text)
	if err != nil {
		return nil, err
	}

	return s.passOfSeat(ctx, t.Seat, t.Runner.ID)
}

// Plan returns what a gateway needs, including its member's values. It never has a refresh token.
func (s *Service) Plan(ctx context.Context, ticket string) (*hosted.Plan, error) {
	p, err := s.passOfTicket(ctx, ticket)
	if err != nil {
		return nil, err
	}

	return p.plan, nil
}
