package registry

import (
	"context"

	"github.com/mcphub/mcphub/internal/hub"
)

type uploadKey struct{}

// Uploading returns the number of the version if a Condition is asked about its upload, or else "".
func Uploading(ctx context.Context) string {
	version, _ := ctx.Value(uploadKey{}).(string)
	return version
}

// CredentialOf returns how an actor signed in, in the words of the hub's statements.
func CredentialOf(actor hub.Actor) string {
	switch {
	case actor.Build != nil:
		return "ci"
	case !actor.HasAccount():
		return "unknown"
	case !actor.InPerson(): // an application acts without the person, like a key
		return "key"
	case actor.SessionID == "":
		return "unknown"
	case actor.Login.Factor == hub.PasskeyFactor:
		return "passkey"
	case actor.Login.Factor == hub.SecondFactor:
		return "mfa"
	}

	return "session"
}

// uploadEvent returns the event of an upload. It records the credential, which the hub certifies later.
func (s *Service) uploadEvent(actor hub.Actor, v *hub.Version) hub.Event {
	ev := s.event(actor, hub.ActionVersionSubmitted, v.ID, label(v.Name, v.Version))
	ev.After = hub.JSON(map[string]any{"versionId": v.ID, "version": v.Version, "state": hub.Submitted, "credential": CredentialOf(actor)})

	return ev
}
