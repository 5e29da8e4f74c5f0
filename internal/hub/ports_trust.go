package hub

import "context"

// Signer signs documents in the name of the hub.
type Signer interface {
	// Sign returns a DSSE envelope in JSON with the payload. mcpm verifies it with the hub's trust root.
	Sign(ctx context.Context, payloadType string, payload []byte) ([]byte, error)
}
