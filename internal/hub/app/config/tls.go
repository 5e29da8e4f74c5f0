package config

import (
	"net/mail"
	"strings"

	"github.com/spf13/pflag"
	"golang.org/x/crypto/acme"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// TLS has the settings for a hub that serves HTTPS itself.
type TLS struct {
	Cert      string `koanf:"tls-cert"`
	Key       string `koanf:"tls-key"`
	Email     string `koanf:"acme-email"`
	Directory string `koanf:"acme-directory"`
	HTTPAddr  string `koanf:"http-addr"`
}

func addTLSFlags(f *pflag.FlagSet) {
	f.String("tls-cert", "", "PEM file with the certificate and its chain; addr then serves HTTPS, and follows changes of the file")
	f.String("tls-key", "", "PEM file with the key of tls-cert")
	f.String("acme-email", "", "get a certificate for the host of base-url with ACME, and agree to the terms of the certificate authority")
	f.String("acme-directory", acme.LetsEncryptURL, "directory of the certificate authority for acme-email")
	f.String("http-addr", "", "address for plain HTTP, such as :80, which redirects to base-url and answers challenges of ACME")
}

// On reports whether addr serves HTTPS.
func (t TLS) On() bool { return t.Cert != "" || t.Email != "" }

// Scheme returns the start of a URL for addr.
func (c *Config) Scheme() string {
	if c.TLS.On() {
		return "https://"
	}

	return "http://"
}

func (c *Config) checkTLS() error {
	t := c.TLS

	switch {
	case (t.Cert == "") != (t.Key == ""):
		return core.Errorf(core.Invalid, "tls-cert and tls-key only work together").WithHint("set both; they can name the same file")
	case t.Cert != "" && t.Email != "":
		return core.Errorf(core.Invalid, "tls-cert and acme-email cannot be combined").WithHint("use one of them")
	case t.HTTPAddr != "" && !t.On():
		return core.Errorf(core.Invalid, "http-addr redirects to HTTPS, which needs tls-cert or acme-email").WithHint("to serve plain HTTP, use --addr")
	case t.On() && !strings.HasPrefix(c.BaseURL, "https://"):
		return core.Errorf(core.Invalid, "a hub that serves TLS needs an https base-url, not %q", c.BaseURL)
	case t.Email != "":
		if err := c.checkACME(); err != nil {
			return err
		}
	}

	return checkAddr("http-addr", t.HTTPAddr, ":80")
}

func (c *Config) checkACME() error {
	t := c.TLS

	address, err := mail.ParseAddress(t.Email)
	switch {
	case err != nil || address.Address != t.Email:
		return core.Errorf(core.Invalid, "acme-email %q is not an email address", t.Email)
	case !c.IsSet("base-url"):
		return core.Errorf(core.Invalid, "acme-email needs base-url, whose host gets the certificate").WithHint("for example --base-url https://hub.example.com")
	case !IsHTTP(t.Directory):
		return core.Errorf(core.Invalid, "acme-directory %q is not an http or https URL", redact.Address(t.Directory))
	case c.Offline && !c.IsSet("acme-directory"):
		return core.Errorf(core.Invalid, "an offline hub does not connect to Let's Encrypt").WithHint("name a certificate authority with --acme-directory")
	}

	return nil
}
