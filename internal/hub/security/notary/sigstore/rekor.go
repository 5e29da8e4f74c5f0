package sigstore

import (
	"bytes"
	"crypto"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/proof"
	"golang.org/x/mod/sumdb/tlog"
)

// Entry is an entry of Rekor, the transparency log of Sigstore.
type Entry struct {
	LogIndex          number
	LogID             struct{ KeyID []byte }
	IntegratedTime    number
	CanonicalizedBody []byte
	InclusionPromise  struct{ SignedEntryTimestamp []byte }
	InclusionProof    *struct {
		LogIndex   number // in its shard
		Hashes     [][]byte
		Checkpoint struct{ Envelope string }
	}
}

// CosignEntry converts the annotation in which cosign keeps the entry of an image's signature.
func CosignEntry(annotation string) (Entry, error) {
	var old struct {
		SignedEntryTimestamp []byte
		Payload              struct {
			Body                     []byte
			IntegratedTime, LogIndex number
			LogID                    string
		}
	}

	if err := json.Unmarshal([]byte(annotation), &old); err != nil {
		return Entry{}, err
	}

	e := Entry{LogIndex: old.Payload.LogIndex, IntegratedTime: old.Payload.IntegratedTime, CanonicalizedBody: old.Payload.Body}
	e.InclusionPromise.SignedEntryTimestamp = old.SignedEntryTimestamp

	var err error

	e.LogID.KeyID, err = hex.DecodeString(old.Payload.LogID)

	return e, err
}

// logTimes verifies the entries of known logs, and returns the times that those logs signed.
func (r *root) logTimes(entries []Entry, s *signature) (times []time.Time, err error) {
	logged := false

	for _, e := range entries {
		l := findLog(r.Tlogs, e.LogID.KeyID)
		if l == nil {
			continue
		}

		promise := e.InclusionPromise.SignedEntryTimestamp

		switch at := time.Unix(int64(e.IntegratedTime), 0); {
		case !isAbout(e.CanonicalizedBody, s):
			return nil, errors.New("its log entry is about another signature")
		case e.InclusionProof != nil && !l.includes(e), e.InclusionProof == nil && promise == nil:
			return nil, errors.New("the proof of its log entry is invalid")
		case promise == nil:
		case !signed(l.key, e.promised(), promise) || !l.PublicKey.ValidFor.has(at):
			return nil, errors.New("the signature of its log entry is invalid")
		default:
			times = append(times, at)
		}

		logged = true
	}

	if !logged && len(r.Tlogs) > 0 {
		return nil, untrusted("it is in no known transparency log")
	}

	return times, nil
}

// promised returns what Rekor signs when it accepts an entry.
func (e Entry) promised() []byte {
	return fmt.Appendf(nil, `{"body":"%s","integratedTime":%d,"logID":"%x","logIndex":%d}`,
		base64.StdEncoding.EncodeToString(e.CanonicalizedBody), e.IntegratedTime, e.LogID.KeyID, e.LogIndex)
}

func (l *logKey) includes(e Entry) bool {
	c, err := proof.ParseCheckpoint(e.InclusionProof.Checkpoint.Envelope)
	if err != nil {
		return false
	}

	var proof []tlog.Hash

	for _, h := range e.InclusionProof.Hashes {
		if len(h) != tlog.HashSize {
			return false
		}

		proof = append(proof, tlog.Hash(h))
	}

	if tlog.CheckRecord(proof, c.Tree.N, c.Tree.Hash, int64(e.InclusionProof.LogIndex), tlog.RecordHash(e.CanonicalizedBody)) != nil {
		return false
	}

	// Rekor derives the IDs of its keys in several ways, so try each line.
	body, signatures, _ := strings.Cut(c.String(), "\n\n")

	for line := range strings.Lines(signatures) {
		data, err := base64.StdEncoding.DecodeString(line[strings.LastIndexByte(line, ' ')+1:])
		if err == nil && len(data) > 4 && signed(l.key, []byte(body+"\n"), data[4:]) {
			return true
		}
	}

	return false
}

type hexDigest struct{ Value string }

func (d hexDigest) is(sum []byte) bool { return sum != nil && d.Value == hex.EncodeToString(sum) }

// entryBody has the fields of all kinds of entries that matter here.
type entryBody struct {
	Kind, APIVersion string
	Spec             struct {
		// hashedrekord 0.0.1
		Data      struct{ Hash hexDigest }
		Signature struct {
			Content   []byte
			PublicKey struct{ Content []byte }
		}

		// dsse 0.0.1
		PayloadHash hexDigest
		Signatures  []struct{ Signature, Verifier []byte }

		// intoto 0.0.2
		Content struct {
			PayloadHash hexDigest
			Envelope    struct {
				Signatures []struct{ Sig, PublicKey []byte }
			}
		}

		// Rekor 2
		HashedRekordV002 struct {
			Data      struct{ Digest []byte }
			Signature signatureV2
		}
		DSSEV002 struct {
			PayloadHash struct{ Digest []byte }
			Signatures  []signatureV2
		}
	}
}

type signatureV2 struct {
	Content  []byte
	Verifier struct{ X509Certificate raw }
}

// isAbout reports whether an entry has the signature, its certificate, and the digest of what it signs.
func isAbout(text []byte, s *signature) bool {
	var body entryBody
	if json.Unmarshal(text, &body) != nil {
		return false
	}

	same := func(signature, certificate []byte) bool {
		if block, _ := pem.Decode(certificate); block != nil && bytes.HasPrefix(certificate, []byte("-----")) {
			certificate = block.Bytes
		}

		return bytes.Equal(signature, s.bytes) && bytes.Equal(certificate, s.certificate.Raw)
	}

	switch spec := body.Spec; body.Kind + " " + body.APIVersion {
	case "hashedrekord 0.0.1":
		return spec.Data.Hash.is(s.digest) && same(spec.Signature.Content, spec.Signature.PublicKey.Content)
	case "dsse 0.0.1":
		return spec.PayloadHash.is(s.payload) && len(spec.Signatures) == 1 && same(spec.Signatures[0].Signature, spec.Signatures[0].Verifier)
	case "intoto 0.0.2":
		list := spec.Content.Envelope.Signatures
		if len(list) != 1 {
			return false
		}

		decoded, err := base64.StdEncoding.DecodeString(string(list[0].Sig)) // it is encoded twice

		return err == nil && spec.Content.PayloadHash.is(s.payload) && same(decoded, list[0].PublicKey)
	case "hashedrekord 0.0.2":
		v := spec.HashedRekordV002
		return bytes.Equal(v.Data.Digest, s.digest) && same(v.Signature.Content, v.Signature.Verifier.X509Certificate.RawBytes)
	case "dsse 0.0.2":
		v := spec.DSSEV002

		return len(v.PayloadHash.Digest) == crypto.SHA256.Size() && bytes.Equal(v.PayloadHash.Digest, s.payload) && len(v.Signatures) == 1 &&
			same(v.Signatures[0].Content, v.Signatures[0].Verifier.X509Certificate.RawBytes)
	}

	return false
}
