package sigstore

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"math/big"
	"slices"
	"time"
)

var (
	oidSignedData    = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 2}
	oidMessageDigest = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 4}
	oidTimestampInfo = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 16, 1, 4}
)

var hashes = map[string]crypto.Hash{"2.16.840.1.101.3.4.2.1": crypto.SHA256, "2.16.840.1.101.3.4.2.2": crypto.SHA384, "2.16.840.1.101.3.4.2.3": crypto.SHA512}

// signedData is a signature in CMS or PKCS #7, see RFC 5652.
type signedData struct {
	Version int
	Digests asn1.RawValue
	Content struct {
		Type  asn1.ObjectIdentifier
		Bytes []byte `asn1:"optional,explicit,tag:0"`
	}
	Certificates tagged       `asn1:"optional,tag:0"`
	Revocations  tagged       `asn1:"optional,tag:1"`
	Signers      []signerInfo `asn1:"set"`
}

// tagged is an element with an implicit tag, as it was encoded.
type tagged struct{ Raw asn1.RawContent }

// inside returns the content of the element.
func (t tagged) inside() []byte {
	var value asn1.RawValue

	_, _ = asn1.Unmarshal(t.Raw, &value) // it was parsed before, or is missing

	return value.Bytes
}

type signerInfo struct {
	Version    int
	ID         asn1.RawValue
	Digest     pkix.AlgorithmIdentifier
	Attributes tagged `asn1:"optional,tag:0"`
	Algorithm  pkix.AlgorithmIdentifier
	Signature  []byte
}

func parseSignedData(der []byte) (*signedData, error) {
	var outer struct {
		Type asn1.ObjectIdentifier
		Data signedData `asn1:"explicit,tag:0"`
	}

	if _, err := asn1.Unmarshal(der, &outer); err != nil || !outer.Type.Equal(oidSignedData) || len(outer.Data.Signers) != 1 {
		return nil, errors.New("it is not a PKCS #7 signature with one signer")
	}

	return &outer.Data, nil
}

func (d *signedData) certificates() []*x509.Certificate {
	all, _ := x509.ParseCertificates(d.Certificates.inside()) // without them, no signer is found
	return all[:min(len(all), maxEvidence)]                   // Evidence that is not read never counts as valid.
}

func (d *signedData) hash() crypto.Hash { return hashes[d.Signers[0].Digest.Algorithm.String()] }

// signer returns which of the certificates signed the content with a digest, or nil.
func (d *signedData) signer(candidates []*x509.Certificate, digest []byte) *x509.Certificate {
	info := d.Signers[0]

	if info.Attributes.Raw != nil {
		if !bytes.Equal(messageDigest(info.Attributes.inside()), digest) {
			return nil
		}

		const set = 0x31 // they are signed with their own tag

		digest = sum(d.hash(), append([]byte{set}, info.Attributes.Raw[1:]...))
	}

	for _, c := range candidates {
		if signedDigest(c.PublicKey, d.hash(), digest, info.Signature) {
			return c
		}
	}

	return nil
}

func messageDigest(attributes []byte) (digest []byte) {
	for len(attributes) > 0 {
		var (
			attribute struct {
				Type   asn1.ObjectIdentifier
				Values asn1.RawValue
			}
			err error
		)

		if attributes, err = asn1.Unmarshal(attributes, &attribute); err != nil {
			return nil
		}

		if attribute.Type.Equal(oidMessageDigest) {
			_, _ = asn1.Unmarshal(attribute.Values.Bytes, &digest) // nil matches nothing
		}
	}

	return digest
}

// timestamp returns when a known authority saw a signature, see RFC 3161.
func (r *root) timestamp(response, signature []byte) (time.Time, bool) {
	var (
		outer struct{ Status, Token asn1.RawValue }
		info  struct {
			Version int
			Policy  asn1.ObjectIdentifier
			Imprint struct {
				Algorithm pkix.AlgorithmIdentifier
				Digest    []byte
			}
			Serial *big.Int
			Time   time.Time `asn1:"generalized"`
		}
	)

	if _, err := asn1.Unmarshal(response, &outer); err != nil {
		return time.Time{}, false
	}

	d, err := parseSignedData(outer.Token.FullBytes)
	if err != nil || !d.Content.Type.Equal(oidTimestampInfo) || d.hash() == 0 {
		return time.Time{}, false
	}

	_, err = asn1.Unmarshal(d.Content.Bytes, &info)
	if h := hashes[info.Imprint.Algorithm.Algorithm.String()]; err != nil || h == 0 || !bytes.Equal(info.Imprint.Digest, sum(h, signature)) {
		return time.Time{}, false
	}

	for _, a := range r.TimestampAuthorities {
		c := d.signer(append(d.certificates(), a.chain[0]), sum(d.hash(), d.Content.Bytes))
		if c != nil && slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageTimeStamping) && a.issued(c, info.Time, x509.ExtKeyUsageTimeStamping) != nil {
			return info.Time, true
		}
	}

	return time.Time{}, false
}

// VerifyDetached checks a detached PKCS #7 signature of a file with a SHA-256 digest, as "mcpb sign" makes it. Its certificate
// must allow code signing, and be valid now under roots, or under those of the system if roots is nil.
func VerifyDetached(der, digest []byte, roots *x509.CertPool, now time.Time) (*Identity, error) {
	d, err := parseSignedData(der)
	if err != nil {
		return nil, err
	}

	if d.hash() != crypto.SHA256 {
		return nil, untrusted("it does not use SHA-256")
	}

	all := d.certificates()

	c := d.signer(all, digest)
	if c == nil {
		return nil, errors.New("the signature is not for this file")
	}

	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}}
	for _, between := range all {
		options.Intermediates.AddCert(between)
	}

	if _, err := c.Verify(options); err != nil || !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageCodeSigning) {
		return nil, untrusted("its certificate from %.100q is not valid for code signing", c.Issuer.CommonName)
	}

	return &Identity{Signer: c.Subject.String(), Issuer: c.Issuer.String()}, nil
}
