package wire

import (
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// KeyLimits restrict an API key to less than its account may do.
type KeyLimits struct {
	Targets   []string          `json:"targets,omitempty" maxItems:"50" doc:"The only servers and namespaces that the key works for. Default: all." example:"acme/postgres"`
	Actions   []core.Permission `json:"actions,omitempty" maxItems:"7" enum:"read,stage,publish,maintain,manage,audit,approve" doc:"The only actions of the key, in addition to reading. Default: all but manage."`
	Addresses []string          `json:"addresses,omitempty" maxItems:"50" doc:"The only IP addresses and networks that the key works from. Default: all." example:"192.0.2.0/24"`
}

// Build is the CI job that uploaded a version, as its issuer signed it. It has the fields of core.Build.
type Build struct {
	Issuer       string `json:"issuer" doc:"Who signed the identity token." example:"https://token.actions.githubusercontent.com"`
	Repository   string `json:"repository,omitempty" doc:"Name of the repository at that time." example:"acme/postgres"`
	RepositoryID string `json:"repositoryId,omitempty" doc:"ID of the repository." example:"74"`
	OwnerID      string `json:"ownerId,omitempty" doc:"ID of the owner of the repository." example:"65"`
	Workflow     string `json:"workflow,omitempty" doc:"File that defines the job." example:"release.yml"`
	Environment  string `json:"environment,omitempty" doc:"Environment of the job." example:"release"`
	Ref          string `json:"ref,omitempty" doc:"Branch or tag." example:"refs/tags/v2.3.1"`
	Commit       string `json:"commit,omitempty" doc:"Commit that was built." example:"5f2c9a1"`
	Run          string `json:"run,omitempty" doc:"ID of the run or pipeline." example:"1042"`
	Actor        string `json:"actor,omitempty" doc:"User who started the job." example:"octocat"`
	Runner       string `json:"runner,omitempty" doc:"Kind of runner." example:"github-hosted"`
	Subject      string `json:"subject,omitempty" doc:"The claim sub." example:"repo:acme/postgres:environment:release"`
}

// Review says what a version in review waits for.
type Review struct {
	URL           string `json:"url" doc:"Page on which the version is approved or rejected." example:"https://hub.acme.example/account/approvals"`
	Maintainer    bool   `json:"maintainer" doc:"Whether a maintainer must approve the version."`
	Administrator bool   `json:"administrator" doc:"Whether an administrator must approve the name, which resembles a popular one."`
	Security      string `json:"security,omitempty" doc:"Why a scan or a moderator must release the version." example:"it waits for its scan"`
}

// Publishing says how a hub accepts versions.
type Publishing struct {
	Staging      bool              `json:"staging" doc:"Whether versions can be staged for approval."`
	Visibilities []core.Visibility `json:"visibilities" enum:"public,internal,private" doc:"Visibilities that the hub supports."`
	Audience     string            `json:"audience" doc:"Audience that identity tokens must have." example:"https://hub.acme.example"`
}

// Issuer signs the identity tokens of CI jobs.
type Issuer struct {
	Kind string `json:"kind" enum:"github,gitlab,oidc" doc:"Which claims its tokens have."`
	URL  string `json:"url" maxLength:"300" doc:"The claim iss of its tokens." example:"https://gitlab.acme.example"`
}

// IdentityExchange asks for the token of a CI job.
type IdentityExchange struct {
	Server  string `json:"server" maxLength:"201" doc:"The server to publish." example:"@acme/postgres"`
	IDToken string `json:"idToken" maxLength:"15000" doc:"OIDC token of the job, with the URL of the hub as audience. It works once." example:"eyJhbGciOiJSUzI1NiJ9.e30.c2ln"`
}

// JobToken is the credential of a CI job.
type JobToken struct {
	Token     string    `json:"token" doc:"Send it in the header Authorization: Bearer." example:"mcph_..."`
	ExpiresAt time.Time `json:"expiresAt" doc:"When the token expires."`
	StageOnly bool      `json:"stageOnly" doc:"Whether the publisher can only stage versions."`
}

// NewTrustedPublisher describes a CI workflow that may publish one server.
type NewTrustedPublisher struct {
	Server       string            `json:"server" maxLength:"201" doc:"The server, which need not exist yet." example:"@acme/postgres"`
	Issuer       string            `json:"issuer" maxLength:"300" doc:"URL of the issuer. In requests, github and gitlab stand for the public services." example:"github"`
	Repository   string            `json:"repository,omitempty" maxLength:"300" doc:"Name of the repository. Only its IDs are compared." example:"acme/postgres"`
	RepositoryID string            `json:"repositoryId,omitempty" maxLength:"20" doc:"ID of the repository or project. The hub looks up both IDs of public ones." example:"74"`
	OwnerID      string            `json:"ownerId,omitempty" maxLength:"20" doc:"ID of its user, organization, or group." example:"65"`
	Workflow     string            `json:"workflow,omitempty" maxLength:"210" doc:"File that defines the job." example:"release.yml"`
	Environment  string            `json:"environment,omitempty" maxLength:"255" doc:"Environment that the job must run in. Default: any." example:"release"`
	Claims       map[string]string `json:"claims,omitempty" doc:"Claims that the token must have. Issuers of the kind oidc need at least one." example:"{\"runner_environment\":\"github-hosted\"}"`
	StageOnly    bool              `json:"stageOnly,omitempty" doc:"Whether its versions wait for approval."`
}

// TrustedPublisher is a CI workflow that may publish one server.
type TrustedPublisher struct {
	ID string `json:"id" format:"uuid" doc:"ID of the publisher, for removing it."`
	NewTrustedPublisher
	AddedBy string    `json:"addedBy" doc:"Account that added it." example:"acme"`
	AddedAt time.Time `json:"addedAt" doc:"When it was added."`
}

// TrustedPublisherList is the body of GET /publishers.
type TrustedPublisherList struct {
	Publishers []TrustedPublisher `json:"publishers" doc:"By namespace, the oldest first."`
}

// PublishingRules are the settings of a namespace for publishing.
type PublishingRules struct {
	Namespace       string   `json:"namespace" doc:"Name of the namespace." example:"acme"`
	StagingRequired bool     `json:"stagingRequired" doc:"Whether all versions wait for approval."`
	Issuers         []Issuer `json:"issuers" doc:"Issuers that the namespace added."`
	HubIssuers      []Issuer `json:"hubIssuers" doc:"Issuers that all namespaces can use."`
}

// StagingRule is the body of PUT /namespaces/{namespace}/staging.
type StagingRule struct {
	Required bool `json:"required" doc:"Whether all versions wait for approval."`
}

// NamespaceClaim asks for a reverse-DNS namespace.
type NamespaceClaim struct {
	Method      string `json:"method" enum:"dns,http,github" doc:"How control is proved."`
	Owner       string `json:"owner,omitempty" maxLength:"40" doc:"An organization that you own. Default: you." example:"acme"`
	GitHubToken string `json:"githubToken,omitempty" maxLength:"1000" doc:"For github: an access token, with read:org for an organization. It is not stored." example:"gho_..."`
}

// NamespaceChallenge is what a domain must publish.
type NamespaceChallenge struct {
	Namespace string `json:"namespace" doc:"Name of the namespace." example:"example.acme"`
	Domain    string `json:"domain" doc:"For dns: the name of the TXT record." example:"acme.example"`
	URL       string `json:"url" doc:"For http: the file that must have the record as a line." example:"https://acme.example/.well-known/mcp-registry-auth"`
	Record    string `json:"record" doc:"The text to publish." example:"mcphub-verification=9f86d081884c7d65"`
}

// OwnedNamespace is a namespace with its owner.
type OwnedNamespace struct {
	Name       string `json:"name" doc:"Name of the namespace." example:"example.acme"`
	Owner      string `json:"owner" doc:"Account or organization that owns it." example:"acme"`
	VerifiedBy string `json:"verifiedBy,omitempty" enum:"dns,http,github" doc:"How its owner verified it."`
	GitHubID   string `json:"githubId,omitempty" doc:"ID of the GitHub account that it is bound to." example:"65"`
}

// OwnedNamespaceList is the body of GET /namespaces.
type OwnedNamespaceList struct {
	Namespaces []OwnedNamespace `json:"namespaces" doc:"Sorted by name."`
}
