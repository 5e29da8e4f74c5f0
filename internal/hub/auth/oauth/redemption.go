package oauth

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// redemption is what an authorization code or a device code was exchanged for.
type redemption struct {
	Started string `json:"started,omitempty"` // Started is the ID of the session.
	Sealed  string `json:"sealed,omitempty"`  // Sealed is its first refresh token. Only the code opens it.
}

func (s *Service) redemptionOf(code string, session *auth.Session) redemption {
	return redemption{Started: session.ID, Sealed: s.Auth.Encrypt("redeemed "+code, session.Refresh)}
}

// repeat answers a repeated request like the first one. It fails with NotFound if it is too late for that.
func (s *Service) repeat(ctx context.Context, code string, r redemption) (*auth.Session, error) {
	refresh, _ := s.Auth.Decrypt("redeemed "+code, r.Sealed) // Earlier releases stored none, and no session has an empty token.
	return s.Auth.Sessions.Repeat(ctx, refresh)
}

// finishRedemption uses up a code with a change that also stores its session, so that a second use always finds the session. It
// fails with Conflict if another request was faster.
func (s *Service) finishRedemption(ctx context.Context, c Client, session *auth.Session, used core.RecordChange, requestID string) error {
	failure := s.Store.WriteRecords(ctx, core.Event{}, used)
	if failure == nil {
		s.notifyConnected(ctx, c, session)
		return nil
	}

	if err := s.endSession(ctx, core.Actor{RequestID: requestID}, session.ID, "the code could not be used up"); err != nil {
		return err
	}

	return failure
}
