package certs

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

// TestTrust: the file counts for all transports, and is not read for plain HTTP.
func TestTrust(t *testing.T) {
	plain, secure := httptest.NewServer(http.NotFoundHandler()), httptest.NewTLSServer(http.NotFoundHandler())
	defer plain.Close()
	defer secure.Close()

	get := func(url string) error {
		res, err := (&http.Client{Transport: Use(&http.Transport{Proxy: http.ProxyURL(nil)})}).Get(url)
		if err != nil {
			return err
		}

		return res.Body.Close()
	}

	roots = nil

	if get(secure.URL) == nil {
		t.Fatal("an unknown authority is trusted")
	}

	file := filepath.Join(t.TempDir(), "ca.pem")

	Trust(func(string) string { return file })

	if err := get(plain.URL); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}

	if err := get(secure.URL); err != nil {
		t.Error(err)
	}
}
