package osv

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Types of the payloads that a hub signs.
const (
	RecallListType = "application/vnd.mcphub.recalls.v1+json"
	ExportType     = "application/vnd.mcphub.advisories.v1+json"
)

// Edition dates a signed file, so that an older file cannot replace it, and so that it cannot be served forever.
type Edition struct {
	Hub     string    `json:"hub"`
	Serial  int64     `json:"serial"`
	Issued  time.Time `json:"issued"`
	Expires time.Time `json:"expires"`
}

// Follows fails with Integrity if the file is older than one that was seen before.
func (e Edition) Follows(serial int64) error {
	if e.Serial >= serial {
		return nil
	}

	return core.Errorf(core.Integrity, "it has the serial number %d, but %d was seen before", e.Serial, serial)
}

// RecallList is the file that mcpm asks for regularly. It is the same for all users.
type RecallList struct {
	Edition
	Interval int `json:"interval"` // Interval is the number of seconds after which mcpm asks again.

	// Records has quarantines, the hub's advisories, and the latest malicious packages.
	Records []Record `json:"records,omitempty"`
	Lifts   bool     `json:"lifts,omitempty"`   // Lifts means that Records names each recall that has ended. See Lifted.
	Omitted int      `json:"omitted,omitempty"` // Omitted counts the advisories that did not fit. Quarantines are never omitted.

	Exceptions []Exception `json:"exceptions,omitempty"`

	Database File `json:"database,omitzero"` // Database is the hub's copy of OSV.
	Extract  File `json:"extract,omitzero"`  // Extract is the small part of the database that concerns real npm and PyPI packages.
}

// Exception is an advisory that the operator of a hub has accepted. It only applies to the records of that hub.
type Exception struct {
	findings.Exception

	// For has the names of the server to which the exception is limited. For a private server, it has the SealedName of each
	// version.
	For []string `json:"for,omitempty"`
}

// File is a database in gzip that a hub offers.
type File struct {
	Digest string `json:"digest"`
	Size   int64  `json:"size"`
}

// Export is the file for mirrors, with everything about a hub's public servers.
type Export struct {
	Edition
	Advisories  []*Entry `json:"advisories"`
	Quarantines []Record `json:"quarantines"`
	Lifts       bool     `json:"lifts,omitempty"`    // Lifts means that Released is complete, so a quarantine in neither list was lost.
	Released    []Record `json:"released,omitempty"` // Released holds the quarantines that ended, and when.
}

// Lifted is the ecosystem of records that end recalls. A recall that is merely missing from a list stays in force, because
// a hub forgets recalls when it is restored from a backup.
const Lifted = "lifted"

// Lift returns the record that ends the recalls up to a time. about is the ID of an advisory, or for a quarantine the digest of
// the version's manifest. It is hashed, since the server may be private.
func Lift(about string, at time.Time) Record {
	return Record{Ecosystem: Lifted, Name: SealedName(about), Modified: at.UTC().Truncate(time.Second)}
}

// Sealed is the ecosystem of records that contain other records in encrypted form.
const Sealed = "sealed"

// SealedName returns the name of the sealed records about a version.
func SealedName(manifestDigest string) string {
	sum := sha256.Sum256([]byte("mcphub sealed name " + manifestDigest))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

const nonceSize = 12

func sealer(manifestDigest string) cipher.AEAD {
	key := sha256.Sum256([]byte("mcphub sealed key " + manifestDigest))
	block, _ := aes.NewCipher(key[:]) // The size is right.
	aead, _ := cipher.NewGCM(block)   // AES has the block size that GCM needs.

	return aead
}

// Seal encrypts a record about a version of a private server with the digest of its manifest. Every lockfile with that version
// has the digest, so the record also reaches machines whose credentials have expired.
func Seal(manifestDigest string, r Record) Record {
	// The nonce depends on the content, so a record seals to the same bytes in every list. mcpm can then recognize it without
	// opening it.
	text := core.JSON(r)
	mac := hmac.New(sha256.New, []byte("mcphub sealed nonce "+manifestDigest))
	mac.Write(text)
	nonce := mac.Sum(nil)[:nonceSize:nonceSize]
	box := sealer(manifestDigest).Seal(nonce, nonce, text, nil)

	return Record{Ecosystem: Sealed, Name: SealedName(manifestDigest), Summary: base64.RawStdEncoding.EncodeToString(box)}
}

// Unseal returns the record inside of a sealed one.
func Unseal(manifestDigest string, sealed Record) (r Record, ok bool) {
	box, err := base64.RawStdEncoding.DecodeString(sealed.Summary)
	if err != nil {
		return r, false
	}

	if len(box) < nonceSize {
		return r, false
	}

	text, err := sealer(manifestDigest).Open(nil, box[:nonceSize], box[nonceSize:], nil)
	ok = err == nil && json.Unmarshal(text, &r) == nil

	return r, ok
}
