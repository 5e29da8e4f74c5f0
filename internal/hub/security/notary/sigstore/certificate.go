package sigstore

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"
	"time"

	"golang.org/x/crypto/cryptobyte"
	tags "golang.org/x/crypto/cryptobyte/asn1"
)

var (
	oidAltName = asn1.ObjectIdentifier{2, 5, 29, 17}
	oidSCTs    = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 11129, 2, 4, 2}
)

// The last numbers of Fulcio's extensions. Those below 8 are the older form, which has the text without its ASN.1 header.
const (
	extOldIssuer   = 1
	extOldCommit   = 3
	extOldRepo     = 5
	extIssuer      = 8
	extRepository  = 12
	extCommit      = 13
	extBuildConfig = 18
)

// Identity is who signed.
type Identity struct {
	Signer     string // a workflow, an email address, or the name in a certificate
	Issuer     string
	Repository string
	Commit     string
}

func parseCertificate(der []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err == nil { // names of other types than Go knows
		c.UnhandledCriticalExtensions = slices.DeleteFunc(c.UnhandledCriticalExtensions, oidAltName.Equal)
	}

	return c, err
}

func extension(c *x509.Certificate, id asn1.ObjectIdentifier) []byte {
	for _, e := range c.Extensions {
		if e.Id.Equal(id) {
			return e.Value
		}
	}

	return nil
}

func identityOf(c *x509.Certificate) (*Identity, error) {
	text := func(number int) (s string) {
		value := extension(c, asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 57264, 1, number})
		if number < extIssuer {
			return string(value)
		}

		_, _ = asn1.Unmarshal(value, &s) // it is missing

		return s
	}

	// The name in the certificate can be a reusable workflow, which anyone can call. The build configuration is the caller.
	id := &Identity{Signer: text(extBuildConfig), Issuer: cmp.Or(text(extIssuer), text(extOldIssuer)),
		Repository: text(extRepository), Commit: cmp.Or(text(extCommit), text(extOldCommit))}

	if id.Signer == "" && len(c.URIs) > 0 {
		id.Signer = c.URIs[0].String()
	}

	if id.Signer == "" && len(c.EmailAddresses) > 0 {
		id.Signer = c.EmailAddresses[0]
	}

	if old := text(extOldRepo); id.Repository == "" && old != "" {
		id.Repository = "https://github.com/" + old
	}

	if id.Signer == "" {
		return nil, untrusted("its certificate names no workflow or email address")
	}

	return id, nil
}

// inCertificateLog reports whether a known log has promised to publish a certificate, see RFC 6962.
func (r *root) inCertificateLog(c, issuer *x509.Certificate) bool {
	var (
		list, stamps cryptobyte.String
		outer        = cryptobyte.String(extension(c, oidSCTs))
	)

	before, err := withoutStamps(c.RawTBSCertificate)
	if err != nil || !outer.ReadASN1(&list, tags.OCTET_STRING) || !list.ReadUint16LengthPrefixed(&stamps) {
		return false
	}

	for range maxEvidence {
		var (
			stamp, extensions, signature cryptobyte.String
			id                           []byte
			version                      uint8
			millis                       uint64
		)

		if !stamps.ReadUint16LengthPrefixed(&stamp) || !stamp.ReadUint8(&version) || !stamp.ReadBytes(&id, 32) || !stamp.ReadUint64(&millis) ||
			!stamp.ReadUint16LengthPrefixed(&extensions) || !stamp.Skip(2) || !stamp.ReadUint16LengthPrefixed(&signature) {
			return false
		}

		var b cryptobyte.Builder

		b.AddBytes([]byte{version, 0}) // of a certificate
		b.AddUint64(millis)
		b.AddUint16(1) // before it got its stamps
		b.AddBytes(sum(crypto.SHA256, issuer.RawSubjectPublicKeyInfo))
		b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(before) })
		b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(extensions) })

		message, err := b.Bytes()
		if l := findLog(r.Ctlogs, id); err == nil && l != nil && l.PublicKey.ValidFor.has(time.UnixMilli(int64(millis))) && signed(l.key, message, signature) {
			return true
		}
	}

	return false
}

// withoutStamps returns the signed part of a certificate as the certificate log saw it.
func withoutStamps(tbs cryptobyte.String) ([]byte, error) {
	var (
		fields cryptobyte.String
		b      cryptobyte.Builder
	)

	invalid := errors.New("invalid certificate")
	if !tbs.ReadASN1(&fields, tags.SEQUENCE) {
		return nil, invalid
	}

	extensionsTag := tags.Tag(3).Constructed().ContextSpecific()

	b.AddASN1(tags.SEQUENCE, func(b *cryptobyte.Builder) {
		var field, wrapped, list cryptobyte.String

		for !fields.PeekASN1Tag(extensionsTag) && fields.ReadAnyASN1Element(&field, new(tags.Tag)) {
			b.AddBytes(field)
		}

		if !fields.ReadASN1(&wrapped, extensionsTag) || !wrapped.ReadASN1(&list, tags.SEQUENCE) {
			b.SetError(invalid)
			return
		}

		b.AddASN1(extensionsTag, func(b *cryptobyte.Builder) {
			b.AddASN1(tags.SEQUENCE, func(b *cryptobyte.Builder) {
				for list.ReadASN1Element(&field, tags.SEQUENCE) {
					var id asn1.ObjectIdentifier
					if inner := field; !inner.ReadASN1(&inner, tags.SEQUENCE) || !inner.ReadASN1ObjectIdentifier(&id) || !id.Equal(oidSCTs) {
						b.AddBytes(field)
					}
				}
			})
		})
	})

	return b.Bytes()
}
