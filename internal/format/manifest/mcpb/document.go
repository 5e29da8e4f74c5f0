package mcpb

import (
	"bytes"
	"encoding/json"
	"net/url"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Document is the lockfile entry of an archive: its digests and how it starts.
type Document struct {
	Type      string `json:"type"` // Type is mcpb.
	URL       string `json:"url"`
	Version   string `json:"version,omitempty"`
	Integrity string `json:"integrity"` // Integrity is "sha512-..." of the file.
	SHA256    string `json:"sha256"`    // SHA256 is in hex, as given by the publisher.
	Size      int64  `json:"size"`
	Start     *Start `json:"start"`
}

var (
	integrityRE = lazyregexp.New(`^sha512-[A-Za-z0-9+/]{86}==$`)
	sha256RE    = lazyregexp.New(`^[a-f0-9]{64}$`)
)

// ParseDocument parses an entry of a lockfile. It fails with Invalid for entries that mcpm would not write, since the
// lockfile may be untrusted.
func ParseDocument(raw []byte) (*Document, error) {
	d := &Document{}
	if err := json.Unmarshal(raw, d); err != nil {
		return nil, core.Errorf(core.Invalid, "invalid archive in the lockfile: %v", err)
	}

	switch {
	case d.Type != model.RegistryTypeMCPB:
		return nil, core.Errorf(core.Invalid, "%s is not an archive type", human.Quote(d.Type))
	case !integrityRE.MatchString(d.Integrity) || !sha256RE.MatchString(d.SHA256) || d.Size <= 0:
		return nil, core.Errorf(core.Invalid, "invalid digests for the archive %s", human.Quote(d.URL))
	case d.Start == nil:
		return nil, core.Errorf(core.Invalid, "the lockfile has no start command for the archive %s", human.Quote(d.URL))
	}

	_, local := core.FilePath(d.URL)
	if err := CheckURL(d.URL); err != nil && !local {
		return nil, err
	}

	return d, d.Start.check()
}

// Canonical returns the document as canonical JSON: equal documents have equal bytes.
func (d *Document) Canonical() ([]byte, error) {
	var b bytes.Buffer

	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(d)

	return bytes.TrimRight(b.Bytes(), "\n"), err
}

// Is reports whether the document locks the given package of a server.json.
func (d *Document) Is(p *model.Package) bool {
	return d.URL == p.Identifier && d.SHA256 == p.FileSHA256 && d.Version == p.Version
}

// CheckURL returns an error unless s is an https URL with a host and without credentials.
func CheckURL(s string) error {
	u, err := url.Parse(s)
	if err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil {
		return core.Errorf(core.Invalid, "%s is not a valid https URL for an archive", human.Quote(s))
	}

	return nil
}
