package sigstore

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/proof"
)

// maxEvidence limits the log entries and timestamps of a bundle.
const maxEvidence = 8

// Bundle is a Sigstore bundle of version 0.1 to 0.3.
type Bundle struct {
	Material struct {
		Certificate          *raw
		X509CertificateChain struct{ Certificates []raw }
		TlogEntries          []Entry
		Timestamps           struct {
			RFC3161Timestamps []struct{ SignedTimestamp []byte }
		} `json:"timestampVerificationData"`
	} `json:"verificationMaterial"`

	Envelope *proof.Envelope `json:"dsseEnvelope"`
	Message  *Message        `json:"messageSignature"`
}

// Message is a signature of a file itself.
type Message struct{ Signature []byte }

// number is an integer that JSON may have as a text, as protobuf writes it.
type number int64

// UnmarshalJSON implements json.Unmarshaler.
func (n *number) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}

	parsed, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 64)
	*n = number(parsed)

	return err
}

// SetCertificate sets the certificate of a bundle that is put together from another format.
func (b *Bundle) SetCertificate(der []byte) { b.Material.Certificate = &raw{der} }

// Keyless reports whether the bundle has a certificate. Others can only be verified with a key that the signer gives out.
func (b *Bundle) Keyless() bool { return b.certificate() != nil }

func (b *Bundle) certificate() []byte {
	if b.Material.Certificate != nil {
		return b.Material.Certificate.RawBytes
	}

	if chain := b.Material.X509CertificateChain.Certificates; len(chain) > 0 {
		return chain[0].RawBytes
	}

	return nil
}

// Digest identifies an artifact.
type Digest struct {
	Algorithm string // "sha256" or "sha512"
	Sum       []byte
}

func (d Digest) String() string { return d.Algorithm + ":" + hex.EncodeToString(d.Sum) }

// signature is what log entries and timestamps must be about.
type signature struct {
	bytes       []byte
	certificate *x509.Certificate
	digest      []byte // SHA-256 of what is signed
	payload     []byte // SHA-256 of the payload of an envelope, or nil
}

// Verify checks that a bundle is a valid signature of an artifact, and returns who signed. Its error wraps ErrUntrusted if
// the roots lack an authority.
func (all Roots) Verify(b *Bundle, artifact Digest) (*Identity, error) {
	if !b.Keyless() {
		return nil, untrusted("it is signed with a key instead of a certificate")
	}

	if len(b.Material.TlogEntries) > maxEvidence || len(b.Material.Timestamps.RFC3161Timestamps) > maxEvidence {
		return nil, errors.New("it has too many log entries or timestamps")
	}

	certificate, err := parseCertificate(b.certificate())
	if err != nil {
		return nil, fmt.Errorf("its certificate is invalid: %w", err)
	}

	s, err := b.signatureOf(certificate, artifact)
	if err != nil {
		return nil, err
	}

	failure := untrusted("there is no trusted root")

	for _, r := range all {
		err := r.verify(b, s)
		if err == nil {
			return identityOf(certificate)
		}

		if errors.Is(failure, ErrUntrusted) {
			failure = err
		}
	}

	return nil, failure
}

func (b *Bundle) signatureOf(c *x509.Certificate, artifact Digest) (*signature, error) {
	switch e := b.Envelope; {
	case (e == nil) == (b.Message == nil):
		return nil, errors.New("it must have either an envelope or a signature")
	case e == nil:
		if artifact.Algorithm != "sha256" || !signedDigest(c.PublicKey, crypto.SHA256, artifact.Sum, b.Message.Signature) {
			return nil, errors.New("the signature is not for this file")
		}

		return &signature{bytes: b.Message.Signature, certificate: c, digest: artifact.Sum}, nil
	case len(e.Signatures) != 1 || e.PayloadType != proof.InTotoType:
		return nil, errors.New("its envelope must have an in-toto statement with one signature")
	case !signed(c.PublicKey, e.Message(), e.Signatures[0].Sig):
		return nil, errors.New("the signature does not match the statement")
	}

	var statement struct{ Subject []proof.Subject }
	if err := json.Unmarshal(b.Envelope.Payload, &statement); err != nil {
		return nil, errors.New("the statement is invalid")
	}

	for _, subject := range statement.Subject {
		if named, err := hex.DecodeString(subject.Digest[artifact.Algorithm]); err == nil && len(named) > 0 && bytes.Equal(named, artifact.Sum) {
			return &signature{bytes: b.Envelope.Signatures[0].Sig, certificate: c,
				digest: sum(crypto.SHA256, b.Envelope.Message()), payload: sum(crypto.SHA256, b.Envelope.Payload)}, nil
		}
	}

	return nil, errors.New("the statement is about another file")
}

// verify checks that the certificate was valid when the signature was made. A root without logs, such as GitHub's for private
// repositories, only needs a timestamp.
func (r *root) verify(b *Bundle, s *signature) error {
	for _, a := range r.CertificateAuthorities {
		if chain := a.issued(s.certificate, s.certificate.NotBefore, x509.ExtKeyUsageCodeSigning); len(chain) > 1 {
			return r.verifyIssued(b, s, a, chain[1])
		}
	}

	return untrusted("its certificate is from %.100q", s.certificate.Issuer.CommonName)
}

func (r *root) verifyIssued(b *Bundle, s *signature, a *authority, issuer *x509.Certificate) error {
	times, err := r.logTimes(b.Material.TlogEntries, s)
	if err != nil {
		return err
	}

	for _, stamp := range b.Material.Timestamps.RFC3161Timestamps {
		if at, ok := r.timestamp(stamp.SignedTimestamp, s.bytes); ok {
			times = append(times, at)
		}
	}

	if len(times) == 0 {
		return untrusted("no known log or timestamp authority confirms when it was signed")
	}

	for _, at := range times {
		if a.issued(s.certificate, at, x509.ExtKeyUsageCodeSigning) == nil {
			return fmt.Errorf("its certificate was not valid on %s, when it was signed", at.UTC().Format(time.DateTime))
		}
	}

	if len(r.Ctlogs) > 0 && !r.inCertificateLog(s.certificate, issuer) {
		return untrusted("its certificate is in no known certificate log")
	}

	return nil
}
