// Package sigstore verifies Sigstore bundles from elsewhere against a trusted root: the certificate and its entry in a
// certificate log, the entry in Rekor, signed timestamps, and the signature. It uses only the standard library, because
// sigstore-go would add 12 MB to the hub. Tests give the same bundles to both.
package sigstore

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	_ "crypto/sha512" // for keys and timestamps that use it
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// ErrUntrusted is wrapped by errors about signatures that may be valid, but not by an authority of the trusted root.
var ErrUntrusted = errors.New("not trusted")

func untrusted(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrUntrusted, fmt.Sprintf(format, args...))
}

// Roots are one or more trusted roots. A bundle must be valid under one of them.
type Roots []*root

type root struct {
	MediaType              string
	Tlogs, Ctlogs          []*logKey
	CertificateAuthorities []*authority
	TimestampAuthorities   []*authority
}

// raw is a key or a certificate in DER.
type raw struct {
	RawBytes []byte `json:"rawBytes"`
}

type period struct{ Start, End time.Time }

func (p period) has(t time.Time) bool {
	return !t.Before(p.Start) && (p.End.IsZero() || !t.After(p.End))
}

type logKey struct {
	LogID     struct{ KeyID []byte }
	PublicKey struct {
		raw
		ValidFor period
	}

	key crypto.PublicKey
}

type authority struct {
	CertChain struct{ Certificates []raw } // the root is last
	ValidFor  period

	chain []*x509.Certificate
}

// ParseRoots parses a trusted_root.json, or several in a row, as "gh attestation trusted-root" prints them.
func ParseRoots(text []byte) (Roots, error) {
	var all Roots

	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		r := &root{}
		if err := decoder.Decode(r); err != nil {
			return nil, err
		}

		if err := r.complete(); err != nil {
			return nil, err
		}

		all = append(all, r)
	}

	if len(all) == 0 {
		return nil, errors.New("it is empty")
	}

	return all, nil
}

func (r *root) complete() (err error) {
	if !strings.HasPrefix(r.MediaType, "application/vnd.dev.sigstore.trustedroot") || len(r.CertificateAuthorities) == 0 {
		return errors.New("it is not a Sigstore trusted root with a certificate authority")
	}

	for _, list := range [][]*logKey{r.Tlogs, r.Ctlogs} {
		for _, l := range list {
			if l == nil {
				return errors.New("a log is null")
			}

			if l.key, err = x509.ParsePKIXPublicKey(l.PublicKey.RawBytes); err != nil {
				if l.key, err = x509.ParsePKCS1PublicKey(l.PublicKey.RawBytes); err != nil {
					return errors.New("the key of a log is invalid")
				}
			}
		}
	}

	for _, list := range [][]*authority{r.CertificateAuthorities, r.TimestampAuthorities} {
		for _, a := range list {
			if a == nil || len(a.CertChain.Certificates) == 0 {
				return errors.New("an authority has no certificate")
			}

			for _, der := range a.CertChain.Certificates {
				c, err := x509.ParseCertificate(der.RawBytes)
				if err != nil {
					return err
				}

				a.chain = append(a.chain, c)
			}
		}
	}

	return nil
}

func findLog(logs []*logKey, id []byte) *logKey {
	for _, l := range logs {
		if bytes.Equal(l.LogID.KeyID, id) {
			return l
		}
	}

	return nil
}

// issued returns the chain from a certificate to the authority, or nil if it was not valid at that time.
func (a *authority) issued(c *x509.Certificate, at time.Time, usage x509.ExtKeyUsage) []*x509.Certificate {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{usage}}

	last := len(a.chain) - 1
	options.Roots.AddCert(a.chain[last])

	for _, between := range a.chain[:last] {
		options.Intermediates.AddCert(between)
	}

	chains, err := c.Verify(options)
	if err != nil || !a.ValidFor.has(at) {
		return nil
	}

	return chains[0]
}

func sum(h crypto.Hash, data []byte) []byte {
	hash := h.New()
	hash.Write(data)

	return hash.Sum(nil)
}

// signed reports whether a key signed a message. Sigstore has used several hashes with the larger curves.
func signed(key crypto.PublicKey, message, signature []byte) bool {
	if key, ok := key.(ed25519.PublicKey); ok {
		return ed25519.Verify(key, message, signature)
	}

	for _, h := range []crypto.Hash{crypto.SHA256, crypto.SHA384, crypto.SHA512} {
		if signedDigest(key, h, sum(h, message), signature) {
			return true
		}
	}

	return false
}

func signedDigest(key crypto.PublicKey, h crypto.Hash, digest, signature []byte) bool {
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(key, digest, signature)
	case *rsa.PublicKey:
		bits := key.N.BitLen()
		return bits >= 2048 && bits <= 8192 && (rsa.VerifyPKCS1v15(key, h, digest, signature) == nil || rsa.VerifyPSS(key, h, digest, signature, nil) == nil)
	}

	return false
}
