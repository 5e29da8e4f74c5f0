package core

import (
	"cmp"
	"context"
	"fmt"
)

// Signer signs documents in the name of the hub.
type Signer interface {
	// Sign returns a DSSE envelope in JSON with the payload. mcpm verifies it with the hub's trust root.
	Sign(ctx context.Context, payloadType string, payload []byte) ([]byte, error)
}

// Rating is the verdict and the security score of a server's latest version.
type Rating struct {
	Verdict  Verdict `json:",omitzero"` // Verdict is zero if nothing is known. Use Shown.
	Known    bool    // Known is false until a scan has measured something.
	Points   int     // Points is 0 to 100.
	Complete bool    // No check is missing.
}

// Shown returns the verdict, also of a server that was never rated.
func (r Rating) Shown() Verdict { return cmp.Or(r.Verdict, Unscanned()) }

// Label returns the verdict in a few words, with its score and its date.
func (r Rating) Label() string {
	verdict := r.Shown()
	if !r.Known {
		return verdict.Dated()
	}

	return verdict.withDate(fmt.Sprintf("%s, %d/100", verdict.Title, r.Points))
}

// Ratings stores verdicts and security scores.
type Ratings interface {
	// SetSecurity sets the rating of a server and appends ev. It does nothing if the rating is the same, or the version is no
	// longer the latest. The server does not count as updated.
	SetSecurity(ctx context.Context, serverID, versionID string, r Rating, ev Event) error
}
