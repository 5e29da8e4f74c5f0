package proof

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
)

// ConfigurationType is the payload type of managed configurations.
const ConfigurationType = "application/vnd.mcphub.configuration.v1+json"

const (
	codePrefix   = "mcpe_"
	originPrefix = "mcphub/"
	secretLength = 26
)

// Code lets a machine read one configuration. It contains the identity of the hub, so that the first contact is verified, too.
type Code string

// NewCode returns a new code for the hub with an identity.
func NewCode(origin string) Code {
	return Code(codePrefix + strings.TrimPrefix(origin, originPrefix) + "_" + rand.Text()[:secretLength])
}

// Origin returns the identity of the hub, or "" if the text is not a code.
func (c Code) Origin() string {
	rest, ok := strings.CutPrefix(string(c), codePrefix)
	hub, secret, _ := strings.Cut(rest, "_")

	if !ok || len(secret) != secretLength || !IsOrigin(originPrefix+hub) {
		return ""
	}

	return originPrefix + hub
}

// Digest identifies a code without revealing it.
func (c Code) Digest() string { return digest.SHA256([]byte(c)) }

// Enrollment is the content of the file that enrolls a machine.
type Enrollment struct {
	Hub  string `json:"hub"`
	Code Code   `json:"code"`
}

// Issued is the payload that a hub signs for a machine.
type Issued struct {
	Enrollment string          `json:"enrollment"`        // Enrollment is the digest of the code, so that one organization's document cannot replace another's.
	Machine    string          `json:"machine,omitempty"` // Machine is the digest of the machine's own code, if the hub has stored it.
	Source     string          `json:"source"`
	Revision   int64           `json:"revision"`
	IssuedAt   time.Time       `json:"issuedAt"` // The grace period begins at IssuedAt.
	Rules      json.RawMessage `json:"rules"`
	Approved   Approvals       `json:"approved,omitempty"`
	Person     string          `json:"person,omitempty"` // Person is the account whose teams count in Approved, or "".
	Collector  string          `json:"collector,omitempty"`

	// RevisionBase is 0 until a hub is restored. The signed document has the sum of both numbers as its revision, so that all
	// releases of mcpm see it rise. OpenConfiguration subtracts the base again.
	RevisionBase int64 `json:"revisionBase,omitempty"`

	Configuration *Configuration `json:"-"`
}

// Position orders the opened documents of an enrollment, also across restores.
func (i *Issued) Position() int64 { return i.RevisionBase + i.Revision }

// OpenConfiguration verifies a configuration that was issued for a code. It fails with Integrity, or with Invalid for rules that
// this release does not know.
func (r *Root) OpenConfiguration(envelope []byte, code Code) (*Issued, error) {
	if r.Origin != code.Origin() {
		return nil, Broken("the hub has the identity %s, but the enrollment code is for %s", r.Origin, code.Origin())
	}

	payload, err := r.Open(envelope, ConfigurationType)
	if err != nil {
		return nil, err
	}

	issued := &Issued{}
	if err := json.Unmarshal(payload, issued); err != nil {
		return nil, Broken("the signed configuration is damaged").WithCause(err)
	}

	if issued.Enrollment != code.Digest() {
		return nil, Broken("the signed configuration is for another enrollment")
	}

	issued.Source = core.Plain(issued.Source)
	issued.Revision -= issued.RevisionBase

	if err := checkCollector(issued.Collector); err != nil {
		return nil, Broken("the signed configuration is damaged").WithCause(err)
	}

	return issued, issued.Parse(fmt.Sprintf("%s, revision %d", issued.Source, issued.Revision))
}

// Parse sets Configuration from the rules and the approvals. source names them in messages.
func (i *Issued) Parse(source string) (err error) {
	i.Configuration, err = ParseConfiguration(i.Rules, source)
	if err != nil {
		return err
	}

	for _, p := range i.Configuration.Policies {
		p.Approved = i.Approved
	}

	return nil
}
