package remoteauth

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestCodeOfAnotherIssuerIsNotSent(t *testing.T) {
	t.Parallel()

	provider := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the code was sent") }))
	defer provider.Close()

	attempt := &Attempt{Session: Session{TokenURL: provider.URL}, Issuer: provider.URL, NamesIssuer: true}

	for _, issuer := range []string{"", "https://other.example.com"} {
		if _, err := attempt.Finish(t.Context(), provider.Client(), "code", issuer, time.Now()); err == nil {
			t.Errorf("the issuer %q is accepted", issuer)
		}
	}
}
