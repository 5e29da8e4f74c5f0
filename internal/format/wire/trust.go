package wire

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/proof"
)

// TrustRoots are the public keys of a hub.
type TrustRoots struct {
	Origin    string            `json:"origin" doc:"Identity of the hub, and name of its transparency log." example:"mcphub/9f86d081884c7d659a2feaa0c55ad015"`
	Roots     []json.RawMessage `json:"roots" doc:"All versions of the trust root as DSSE envelopes, from the first one. Each is signed by the one before."`
	PublicKey string            `json:"publicKey" doc:"The current signing key in PEM, for Sigstore tools." example:"-----BEGIN PUBLIC KEY-----..."`
	LogKey    string            `json:"logKey" doc:"The same key as a verifier key of signed notes, for witnesses and monitors." example:"mcphub/9f86d081884c7d659a2feaa0c55ad015+1a2b3c4d+AQ..."`
	Restores  []json.RawMessage `json:"restores,omitempty" doc:"A DSSE envelope for each time that the hub was restored from a backup, the oldest first."`
}

// Provenance is what a hub knows about where a version comes from.
type Provenance struct {
	Publisher    string        `json:"publisher,omitempty" doc:"Account that uploaded the version, or the repository of a CI job. Missing for imported versions." example:"@acme"`
	Credential   string        `json:"credential,omitempty" doc:"How the uploader signed in. Missing for imported versions." enum:"passkey,mfa,session,key,ci,unknown"`
	Builder      string        `json:"builder,omitempty" doc:"The CI workflow that uploaded the version." example:"https://github.com/acme/db/.github/workflows/release.yml@refs/tags/v1.0.0"`
	Repository   string        `json:"repository,omitempty" doc:"Repository of that workflow." example:"https://github.com/acme/db"`
	Commit       string        `json:"commit,omitempty" doc:"Commit of that workflow." example:"4f2a9c1d8e7b6a5f4e3d2c1b0a9f8e7d6c5b4a39"`
	Log          *LogPosition  `json:"log,omitempty" doc:"The entry in the transparency log. Missing until the version is logged."`
	Attestations []Attestation `json:"attestations,omitempty" doc:"Signatures from elsewhere."`
	Attested     bool          `json:"attested" doc:"Whether all files and packages of the version have a verified attestation."`
	AttestedAt   *time.Time    `json:"attestedAt,omitempty" doc:"When the hub last looked for attestations. Missing if it never did."`
	Rebuild      *Rebuild      `json:"rebuild,omitempty" doc:"Result of building the bundle from its source. Missing if the hub has not tried."`
}

// LogPosition is the place of an entry in a transparency log.
type LogPosition struct {
	Index      int64 `json:"index" doc:"Number of the entry, from 0." example:"1042"`
	Restricted bool  `json:"restricted" doc:"Whether it is in the log for servers that are not public."`
}

const (
	AttestationVerified  = "verified"
	AttestationUntrusted = "untrusted"
	AttestationInvalid   = "invalid"
)

// Attestation is a signature from outside of the hub.
type Attestation struct {
	Source     string `json:"source" doc:"Where the hub found it." enum:"github,npm,pypi,cosign,mcpb"`
	Artifact   string `json:"artifact" doc:"What it is about." example:"npm:@acme/db@1.0.0"`
	Digest     string `json:"digest" doc:"Digest of that artifact." example:"sha256:9f86d081884c7d65..."`
	Status     string `json:"status" doc:"Result of the verification. Untrusted signatures are from an authority that the hub does not know." enum:"verified,untrusted,invalid"`
	Reason     string `json:"reason,omitempty" doc:"Why it is not verified." example:"the signature is for another file"`
	Signer     string `json:"signer,omitempty" doc:"Workflow or person that signed. Only for verified attestations." example:"https://github.com/acme/db/.github/workflows/release.yml@refs/tags/v1.0.0"`
	Issuer     string `json:"issuer,omitempty" doc:"Who confirmed the identity of the signer." example:"https://token.actions.githubusercontent.com"`
	Repository string `json:"repository,omitempty" doc:"Repository that it was built from." example:"https://github.com/acme/db"`
	Commit     string `json:"commit,omitempty" doc:"Commit that it was built from." example:"4f2a9c1d8e7b6a5f4e3d2c1b0a9f8e7d6c5b4a39"`
	Elsewhere  bool   `json:"elsewhere,omitempty" doc:"Whether that repository differs from the one in the manifest."`
}

const (
	RebuildMatches = "matches"
	RebuildDiffers = "differs"
	RebuildFailed  = "failed"
)

// Rebuild is the result of building a bundle from its source.
type Rebuild struct {
	Status     string    `json:"status" doc:"Whether the build gives the files of the bundle." enum:"matches,differs,failed"`
	Reason     string    `json:"reason,omitempty" doc:"Why the build failed." example:"npm run build failed: exit status 1"`
	Repository string    `json:"repository" doc:"The source." example:"https://github.com/acme/db"`
	Commit     string    `json:"commit,omitempty" doc:"The commit that was built." example:"4f2a9c1d8e7b6a5f4e3d2c1b0a9f8e7d6c5b4a39"`
	Recipe     string    `json:"recipe,omitempty" doc:"The build command. Missing if the files were only packed." example:"npm run build"`
	Different  []string  `json:"different,omitempty" doc:"Up to 20 files that differ, or that only one side has." example:"dist/index.js"`
	At         time.Time `json:"at" doc:"When the hub built it."`
}

// TrustRoots returns the keys of the hub. It fails with NotFound if the hub signs nothing.
func (c *Client) TrustRoots(ctx context.Context) (*TrustRoots, error) {
	out := &TrustRoots{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"trust"}}, out)
}

// Proof shows that a version is in the transparency log.
type Proof struct {
	Signature   json.RawMessage   `json:"signature" doc:"Sigstore bundle with the statement about the version. Its log entry is derived from the statement."`
	Index       int64             `json:"index" doc:"Number of the entry, from 0." example:"1042"`
	Salt        string            `json:"salt,omitempty" doc:"Random part of an entry in the restricted log." example:"N5WXK3TUMFUW4ZLSON2GC3TEON"`
	Hashes      string            `json:"hashes" doc:"The hashes of the inclusion proof, joined, in base64." example:"n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg="`
	Checkpoint  string            `json:"checkpoint" doc:"The current checkpoint of the log, as a signed note." example:"mcphub/9f86d081884c7d659a2feaa0c55ad015..."`
	Consistency []Consistency     `json:"consistency,omitempty" doc:"Proofs that the log only grew since the requested sizes."`
	Roots       []json.RawMessage `json:"roots,omitempty" doc:"The versions of the trust root after the requested one."`
	Checked     json.RawMessage   `json:"checked,omitempty" doc:"DSSE envelope with the signers of verified attestations, and whether the bundle is reproducible."`
}

// Consistency shows that a log starts with an earlier state.
type Consistency struct {
	Size   int64  `json:"size" doc:"The earlier number of entries." example:"1000"`
	Hashes string `json:"hashes" doc:"The hashes of the proof, joined, in base64." example:"n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg="`
}

// ProofQuery says what a client knows already, so that one answer has all that it lacks.
type ProofQuery struct {
	Root      int     // Root is the version of its trust root. It is 0 for none.
	Since     []int64 // Since lists the sizes of its checkpoints.
	Witnessed bool    // Wait for cosignatures.
}

func (q ProofQuery) values() url.Values {
	v := url.Values{"root": {strconv.Itoa(q.Root)}}

	var sizes []string
	for _, size := range q.Since {
		sizes = append(sizes, strconv.FormatInt(size, 10))
	}

	if len(sizes) > 0 {
		v.Set("since", strings.Join(sizes, ","))
	}

	if q.Witnessed {
		v.Set("witnessed", "true")
	}

	return v
}

// ProvenVersion is like Version, and also asks for the proof. Hubs without a log send none.
func (c *Client) ProvenVersion(ctx context.Context, name, version, command string, q ProofQuery) (*VersionDetail, error) {
	r := call{method: http.MethodGet, path: []string{"servers", name, "versions", version}, query: q.values()}
	r.query.Set("proof", "true")

	if command != "" {
		r.header = http.Header{CommandHeader: {command}}
	}

	out := &VersionDetail{}

	return out, c.do(ctx, r, out)
}

// Proof returns only the proof of a version.
func (c *Client) Proof(ctx context.Context, name, version string, q ProofQuery) (*Proof, error) {
	out := &Proof{}
	return out, c.do(ctx, call{
		method: http.MethodGet,
		path:   []string{"servers", name, "versions", version, "proof"},
		query:  q.values(),
	}, out)
}

// Open verifies the signatures of a proof, and that the log includes its statement.
func (p *Proof) Open(root *proof.Root) (*proof.Proof, *proof.Logged, error) {
	statement, err := root.OpenBundle(p.Signature)
	if err != nil {
		return nil, nil, err
	}

	opened := &proof.Proof{
		Index:      p.Index,
		Salt:       p.Salt,
		Statement:  string(statement),
		Hashes:     p.Hashes,
		Checkpoint: p.Checkpoint,
		Checked:    string(p.Checked),
	}

	logged, err := opened.Included()
	if err != nil {
		return nil, nil, err
	}

	return opened, logged, root.VerifyProof(opened, logged)
}

// HubPolicy is a policy that is stored on a hub.
type HubPolicy struct {
	Source string          `json:"source" doc:"Who set it." example:"@acme"`
	Rules  json.RawMessage `json:"rules" doc:"A list of policies, as described at /docs/trust."`

	Approved json.RawMessage `json:"approved,omitempty" doc:"For the rule requireApproval: your approvals of the server, as described at /docs/rules-format."`
	Refusal  *Refusal        `json:"refusal,omitempty" doc:"Set if a rule refuses the server whatever its approvals. For earlier releases of mcpm, rules then requires an approval."`
}

// PolicyChange replaces a policy.
type PolicyChange struct {
	Rules json.RawMessage `json:"rules" doc:"A policy or a list of them, as described at /docs/trust. An empty list removes the policy."`
}

func policyPath(namespace string) []string {
	if namespace == "" {
		return []string{"policy"}
	}

	return []string{"namespaces", namespace, "policy"}
}

// Policy returns the policy of a namespace, or the operator's for "".
func (c *Client) Policy(ctx context.Context, namespace string) (*HubPolicy, error) {
	out := &HubPolicy{}
	return out, c.do(ctx, call{method: http.MethodGet, path: policyPath(namespace)}, out)
}

// SetPolicy replaces the policy of a namespace, or the operator's for "".
func (c *Client) SetPolicy(ctx context.Context, namespace string, rules json.RawMessage) (*HubPolicy, error) {
	out := &HubPolicy{}
	return out, c.do(ctx, call{method: http.MethodPut, path: policyPath(namespace), in: PolicyChange{rules}, repeat: true}, out)
}
