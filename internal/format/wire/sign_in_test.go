package wire_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestTokenIsWithheldUnlessSignInIsRequired(t *testing.T) {
	renewing := func(_ context.Context, rejected string) (string, error) {
		if rejected == "" {
			return "old", nil
		}

		return "new", nil
	}

	for required, want := range map[bool]string{false: ",", true: ",Bearer old,Bearer new,,Bearer old,Bearer new"} {
		var sent []string

		c := client(t, wire.ClientOptions{Token: renewing, Discreet: true}, func(w http.ResponseWriter, r *http.Request) {
			sent = append(sent, r.Header.Get("Authorization"))

			if required && r.Header.Get("Authorization") != "Bearer new" {
				w.Header().Set(wire.SignInHeader, "required")
				w.WriteHeader(http.StatusUnauthorized)
			}

			_, _ = io.WriteString(w, "{}")
		})

		_, first := c.Publishing(t.Context())
		_, second := c.Server(t.Context(), "acme/db")

		if got := strings.Join(sent, ","); got != want || first != nil || second != nil {
			t.Errorf("required %t: sent %q: %v, %v", required, got, first, second)
		}
	}
}
