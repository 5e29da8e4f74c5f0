package wire

import (
	"context"
	"encoding/json"
	"net/http"
)

// EnrollmentRequest asks for the configuration of an enrolled machine.
type EnrollmentRequest struct {
	Code string `json:"code" maxLength:"200" doc:"The enrollment code." example:"mcpe_8727_NGGA"`
}

// SignedConfiguration is the configuration of an enrolled machine.
type SignedConfiguration struct {
	Envelope json.RawMessage `json:"envelope" doc:"A DSSE envelope that the hub signed, as described at /docs/machine-rules."`
}

// SignedConfiguration returns the current configuration for an enrollment code. If the client has a credential, it proves the
// teams of the user.
func (c *Client) SignedConfiguration(ctx context.Context, code, ownCode string) (*SignedConfiguration, error) {
	out := &SignedConfiguration{}
	return out, c.do(ctx, call{
		method: http.MethodPost,
		path:   []string{"enrollment"},
		header: http.Header{"Mcphub-Machine": {ownCode}},
		in:     EnrollmentRequest{code},
		repeat: true,
	}, out)
}
