package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
)

// maxReady is the maximum size of a hub's answer about its health.
const maxReady = 64 << 10

// ErrNotAHub is the result of Probe for another program.
var ErrNotAHub = errors.New("another program answers there")

// Probe returns why there is no hub at an address, or nil. A hub that is not ready counts. The request has no credential and
// follows no redirect, since another program may have the port.
func Probe(ctx context.Context, transport http.RoundTripper, url string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", nil)
	if err != nil {
		return err
	}

	resp, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	var ready struct {
		Status string
		Parts  map[string]string
	}

	err = json.NewDecoder(io.LimitReader(resp.Body, maxReady)).Decode(&ready)
	if err != nil || ready.Parts == nil || (ready.Status != "ready" && ready.Status != "not ready") {
		return ErrNotAHub
	}

	return nil
}
