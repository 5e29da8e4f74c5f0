package core

import "context"

// Signer signs documents in the name of the hub.
type Signer interface {
	// Sign returns a DSSE envelope in JSON with the payload. mcpm verifies it with the hub's trust root.
	Sign(ctx context.Context, payloadType string, payload []byte) ([]byte, error)
}

// Rating is a security score.
type Rating struct {
	Known    bool // Known is false until a scan has measured something.
	Points   int  // Points is 0 to 100.
	Complete bool // No check is missing.
}

// Ratings stores security scores.
type Ratings interface {
	// SetSecurity sets the score of a server and appends ev. It does nothing if the score is the same, or the version is no
	// longer the latest. The server does not count as updated.
	SetSecurity(ctx context.Context, serverID, versionID string, r Rating, ev Event) error
}
