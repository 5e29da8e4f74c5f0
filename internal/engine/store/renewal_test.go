package store

import (
	"context"
	"io"
	"testing"
	"time"
)

func TestRenewalKeepsItsKeyUntilItIsAnswered(t *testing.T) {
	h := Home{Dir: t.TempDir()}
	if err := h.SetCredential("https://x", Credential{AccessToken: "old", RefreshToken: "r"}); err != nil {
		t.Fatal(err)
	}

	var keys []string

	for _, failure := range []error{io.ErrUnexpectedEOF, nil, nil} {
		_, _ = h.AccessToken(t.Context(), "https://x", "", time.Now(), func(_ context.Context, _, key string) (Credential, error) {
			keys = append(keys, key)
			return Credential{AccessToken: "expired", RefreshToken: "next"}, failure
		})
	}

	if keys[0] == "" || keys[1] != keys[0] || keys[2] == keys[1] {
		t.Errorf("the keys are %q", keys)
	}
}
