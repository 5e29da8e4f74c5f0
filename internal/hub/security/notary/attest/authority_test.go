package attest_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"golang.org/x/mod/sumdb/tlog"
)

const workflow = "https://github.com/acme/db/.github/workflows/release.yml@refs/tags/v1.0.0"

var signedAt = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

type object = map[string]any

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}

	return value
}

func sha(data []byte) []byte { sum := sha256.Sum256(data); return sum[:] }
func der(value any) []byte   { return must(asn1.Marshal(value)) }

// holder is a key, and its certificate if it has one.
type holder struct {
	*ecdsa.PrivateKey
	cert *x509.Certificate
}

func newHolder() *holder {
	return &holder{PrivateKey: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
}

func (h *holder) sign(message []byte) []byte {
	return must(ecdsa.SignASN1(rand.Reader, h.PrivateKey, sha(message)))
}
func (h *holder) public() []byte { return must(x509.MarshalPKIXPublicKey(&h.PublicKey)) }
func (h *holder) pem() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: h.cert.Raw})
}

// issue gives a holder a certificate that is valid for ten minutes.
func (h *holder) issue(to *holder, c x509.Certificate) *holder {
	c.SerialNumber, c.NotBefore, c.NotAfter = big.NewInt(1), signedAt.Add(-time.Minute), signedAt.Add(9*time.Minute)
	c.KeyUsage |= x509.KeyUsageDigitalSignature

	parent := h.cert
	if parent == nil {
		parent, c.NotAfter = &c, signedAt.AddDate(10, 0, 0)
	}

	to.cert = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, &c, parent, &to.PublicKey, h.PrivateKey))))

	return to
}

// authority is a whole Sigstore: Fulcio, its certificate log, Rekor, and a timestamp authority.
type authority struct {
	ca, ct, rekor, tsa *holder
	subject            string
}

func newAuthority() *authority {
	a := &authority{ca: newHolder(), ct: newHolder(), rekor: newHolder(), subject: workflow}
	a.ca.issue(a.ca, x509.Certificate{Subject: pkix.Name{CommonName: "test"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	a.tsa = a.ca.issue(newHolder(), x509.Certificate{Subject: pkix.Name{CommonName: "time"},
		ExtraExtensions: []pkix.Extension{
			{Id: asn1.ObjectIdentifier{2, 5, 29, 37}, Critical: true, Value: der([]asn1.ObjectIdentifier{{1, 3, 6, 1, 5, 5, 7, 3, 8}})},
		}})

	return a
}

func (a *authority) root() []byte {
	since := object{"start": signedAt.AddDate(-1, 0, 0)}
	log := func(h *holder) []object {
		return []object{{"baseUrl": "https://log.example", "hashAlgorithm": "SHA2_256", "logId": object{"keyId": sha(h.public())},
			"publicKey": object{"rawBytes": h.public(), "keyDetails": "PKIX_ECDSA_P256_SHA_256", "validFor": since}}}
	}
	chain := func(holders ...*holder) []object {
		var list []object
		for _, h := range holders {
			list = append(list, object{"rawBytes": h.cert.Raw})
		}

		return []object{{"uri": "https://ca.example", "certChain": object{"certificates": list}, "validFor": since}}
	}

	return core.JSON(object{"mediaType": "application/vnd.dev.sigstore.trustedroot+json;version=0.1", "tlogs": log(a.rekor), "ctlogs": log(a.ct),
		"certificateAuthorities": chain(a.ca), "timestampAuthorities": chain(a.tsa, a.ca)})
}

func prefixed(data []byte) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(data))), data...)
}

// signer returns a key with the certificate of a workflow.
func (a *authority) signer() *holder {
	c := x509.Certificate{URIs: []*url.URL{must(url.Parse(a.subject))}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}}

	for number, text := range map[int]string{8: "https://issuer.example", 12: "https://github.com/acme/db", 13: strings.Repeat("c", 40)} {
		c.ExtraExtensions = append(c.ExtraExtensions, pkix.Extension{
			Id: asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 57264, 1, number}, Value: must(asn1.MarshalWithParams(text, "utf8")),
		})
	}

	h := a.ca.issue(newHolder(), c)
	millis := binary.BigEndian.AppendUint64(nil, uint64(signedAt.UnixMilli()))
	signature := a.ct.sign(slices.Concat([]byte{0, 0}, millis, []byte{0, 1}, sha(a.ca.public()), []byte{0}, prefixed(h.cert.RawTBSCertificate), []byte{0, 0}))
	stamp := slices.Concat([]byte{0}, sha(a.ct.public()), millis, []byte{0, 0, 4, 3}, prefixed(signature))
	c.ExtraExtensions = append(c.ExtraExtensions, pkix.Extension{
		Id: asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 11129, 2, 4, 2}, Value: der(prefixed(prefixed(stamp))),
	})

	return a.ca.issue(h, c)
}

func hashOf(data []byte) object {
	return object{"algorithm": "sha256", "value": hex.EncodeToString(sha(data))}
}

// entry logs a signature.
func (a *authority) entry(kind string, spec object, at time.Time) object {
	body := []byte(core.JSON(object{"apiVersion": "0.0.1", "kind": kind, "spec": spec}))
	id, before := sha(a.rekor.public()), tlog.RecordHash(nil)
	top := tlog.NodeHash(before, tlog.RecordHash(body))
	note := fmt.Sprintf("log.example - 1\n2\n%s\n", top)
	note += "\n— log.example " + base64.StdEncoding.EncodeToString(slices.Concat(id[:4], a.rekor.sign([]byte(note)))) + "\n"
	promise := a.rekor.sign(core.JSON(object{"body": body, "integratedTime": at.Unix(), "logID": hex.EncodeToString(id), "logIndex": 1}))

	return object{"logIndex": "1", "logId": object{"keyId": id}, "kindVersion": object{"kind": kind, "version": "0.0.1"}, "integratedTime": fmt.Sprint(at.Unix()),
		"canonicalizedBody": body, "inclusionPromise": object{"signedEntryTimestamp": promise},
		"inclusionProof": object{"logIndex": "1", "treeSize": "2", "rootHash": top[:], "hashes": [][]byte{before[:]}, "checkpoint": object{"envelope": note}}}
}

// signature is a bundle in parts, which tests change.
type signature struct {
	by        *holder
	entry     object
	statement []byte // statement is nil for the signature of a file.
	digest    []byte
	bytes     []byte
	timestamp []byte
}

func (a *authority) attest(algorithm string, digest []byte, at time.Time) *signature {
	s := &signature{by: a.signer(),
		statement: core.JSON(object{"_type": proof.StatementType, "predicateType": "https://slsa.dev/provenance/v1", "predicate": object{},
			"subject": []object{{"name": "file", "digest": object{algorithm: hex.EncodeToString(digest)}}}})}
	s.bytes = s.by.sign((&proof.Envelope{Payload: s.statement, PayloadType: proof.InTotoType}).Message())
	s.entry = a.entry("dsse", object{
		"envelopeHash": hashOf(nil), "payloadHash": hashOf(s.statement), "signatures": []object{{"signature": s.bytes, "verifier": s.by.pem()}},
	}, at)

	return s
}

func (a *authority) signFile(content []byte) *signature {
	s := &signature{by: a.signer(), digest: sha(content)}
	s.bytes = s.by.sign(content)
	s.entry = a.entry("hashedrekord", object{
		"data": object{"hash": hashOf(content)}, "signature": object{"content": s.bytes, "publicKey": object{"content": s.by.pem()}},
	}, signedAt)

	return s
}

func (s *signature) bundle() object {
	material := object{"certificate": object{"rawBytes": s.by.cert.Raw}, "tlogEntries": []object{s.entry}}
	if s.timestamp != nil {
		material["timestampVerificationData"] = object{"rfc3161Timestamps": []object{{"signedTimestamp": s.timestamp}}}
	}

	b := object{"mediaType": proof.BundleType, "verificationMaterial": material}
	if s.statement == nil {
		b["messageSignature"] = object{"messageDigest": object{"algorithm": "SHA2_256", "digest": s.digest}, "signature": s.bytes}
	} else {
		b["dsseEnvelope"] = object{"payload": s.statement, "payloadType": proof.InTotoType, "signatures": []object{{"sig": s.bytes}}}
	}

	return b
}

func element(class, tag int, parts ...[]byte) []byte {
	return der(asn1.RawValue{Class: class, Tag: tag, IsCompound: true, Bytes: slices.Concat(parts...)})
}

func sequence(parts ...[]byte) []byte {
	return element(asn1.ClassUniversal, asn1.TagSequence, parts...)
}
func set(parts ...[]byte) []byte    { return element(asn1.ClassUniversal, asn1.TagSet, parts...) }
func tagged(parts ...[]byte) []byte { return element(asn1.ClassContextSpecific, 0, parts...) }
func oid(numbers ...int) []byte     { return der(asn1.ObjectIdentifier(numbers)) }
func sha256Algorithm() []byte       { return sequence(oid(2, 16, 840, 1, 101, 3, 4, 2, 1)) }

// cms returns a signature in CMS, with or without its content.
func (h *holder) cms(kind, content []byte, detached bool) []byte {
	attributes := slices.Concat(sequence(oid(1, 2, 840, 113549, 1, 9, 3), set(kind)), sequence(oid(1, 2, 840, 113549, 1, 9, 4), set(der(sha(content)))))
	signer := sequence(der(1), sequence(h.cert.RawIssuer, der(h.cert.SerialNumber)), sha256Algorithm(), tagged(attributes),
		sequence(oid(1, 2, 840, 10045, 4, 3, 2)), der(h.sign(set(attributes))))

	inside := sequence(kind, tagged(der(content)))
	if detached {
		inside = sequence(kind)
	}

	return sequence(oid(1, 2, 840, 113549, 1, 7, 2), tagged(sequence(der(3), set(sha256Algorithm()), inside, tagged(h.cert.Raw), set(signer))))
}

// stamp returns the response of a timestamp authority.
func (h *holder) stamp(signature []byte, at time.Time) []byte {
	info := sequence(der(1), oid(1, 2, 3), sequence(sha256Algorithm(), der(sha(signature))), der(7), must(asn1.MarshalWithParams(at, "generalized")))
	return sequence(sequence(der(0)), h.cms(oid(1, 2, 840, 113549, 1, 9, 16, 1, 4), info, false))
}
