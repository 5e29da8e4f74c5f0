package wire

import (
	"context"
	"encoding/json"
	"net/http"
	"time"
)

// TrustRoots are the public keys of a hub.
type TrustRoots struct {
	Origin    string            `json:"origin" doc:"Identity of the hub, and name of its transparency log." example:"mcphub/9f86d081884c7d659a2feaa0c55ad015"`
	Roots     []json.RawMessage `json:"roots" doc:"All versions of the trust root as DSSE envelopes, from the first one. Each is signed by the one before."`
	PublicKey string            `json:"publicKey" doc:"The current signing key in PEM, for Sigstore tools." example:"-----BEGIN PUBLIC KEY-----..."`
	LogKey    string            `json:"logKey" doc:"The same key as a verifier key of signed notes, for witnesses and monitors." example:"mcphub/9f86d081884c7d659a2feaa0c55ad015+1a2b3c4d+AQ..."`
}

// Provenance is what a hub knows about where a version comes from.
type Provenance struct {
	Publisher    string        `json:"publisher,omitempty" doc:"Account that uploaded the version. Missing for imports and CI jobs." example:"@acme"`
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

// Statuses of attestations.
const (
	AttestationVerified  = "verified"
	AttestationUntrusted = "untrusted" // by an authority that the hub does not know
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

// Statuses of rebuilds.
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
