package neterr_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func TestExplain(t *testing.T) {
	secure := httptest.NewTLSServer(nil)
	defer secure.Close()

	plain := httptest.NewServer(nil)
	defer plain.Close()

	roots := x509.NewCertPool()
	roots.AddCert(secure.Certificate())

	get := func(url string, config *tls.Config) error {
		resp, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: config}}).Get(url)
		if err == nil {
			resp.Body.Close()
		}

		return err
	}
	late := func() time.Time { return secure.Certificate().NotAfter.Add(time.Hour) }

	for want, err := range map[string]error{
		"connection refused":                                get("http://"+testenv.Address(), nil),
		"the server does not use TLS":                       get("https://"+plain.Listener.Addr().String(), nil),
		"the certificate is signed by an unknown authority": get(secure.URL, &tls.Config{RootCAs: x509.NewCertPool()}),
		"the certificate is for another host name":          get(secure.URL, &tls.Config{RootCAs: roots, ServerName: "other.test"}),
		"the certificate expired on 20":                     get(secure.URL, &tls.Config{RootCAs: roots, Time: late}),
		"the certificate is not valid before":               x509.CertificateInvalidError{Reason: x509.Expired, Cert: &x509.Certificate{NotBefore: late()}},
		"unknown host name":                                 &net.DNSError{Name: "db.test", IsNotFound: true},
	} {
		if reason, hint := neterr.Explain(err); !strings.HasPrefix(reason, want) || hint == "" {
			t.Errorf("%v: %q, %q; want %q", err, reason, hint, want)
		}
	}

	for _, err := range []error{nil, errors.New("other")} {
		if reason, _ := neterr.Explain(err); reason != "" {
			t.Errorf("%v: %q", err, reason)
		}
	}
}
