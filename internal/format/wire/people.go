package wire

import "time"

// User is an account as administrators see it.
type User struct {
	ID        string    `json:"id" format:"uuid" doc:"ID of the account."`
	Name      string    `json:"name" doc:"Username." example:"ada"`
	Email     string    `json:"email,omitempty" doc:"Email address." example:"ada@acme.example"`
	Role      string    `json:"role" doc:"Role on the hub, or the kind of an account that is no person." enum:"user,admin,organization,service"`
	Disabled  bool      `json:"disabled" doc:"Whether the account is disabled."`
	CreatedAt time.Time `json:"createdAt" doc:"When the account was created."`
}

// UserList is a page of accounts.
type UserList struct {
	Users      []User `json:"users" doc:"The accounts, by name."`
	Total      int    `json:"total" doc:"Number of accounts on all pages." example:"2000"`
	NextCursor string `json:"nextCursor,omitempty" doc:"Send it as cursor, with the same filters, for the next page. Missing on the last one." example:"ImFkYSI"`
}

// UserDetails is an account with all that gives it access.
type UserDetails struct {
	User
	HasPassword      bool           `json:"hasPassword" doc:"Whether the account has a password."`
	Passkeys         int            `json:"passkeys" doc:"Number of passkeys." example:"1"`
	AuthenticatorApp bool           `json:"authenticatorApp" doc:"Whether the account has an authenticator app."`
	LastSignIn       time.Time      `json:"lastSignIn,omitzero" required:"false" doc:"When the user last signed in. Missing if they never did."`
	Namespaces       []string       `json:"namespaces" doc:"Namespaces that the account owns." example:"ada"`
	Organizations    []Member       `json:"organizations" doc:"Its organizations, with its role in each."`
	Teams            []string       `json:"teams" doc:"Its teams." example:"acme/backend"`
	Providers        []UserProvider `json:"providers" doc:"Identity providers with which it can sign in."`
	Sessions         []UserSession  `json:"sessions" doc:"Its sessions and connected applications."`
	Keys             []Key          `json:"keys" doc:"Its API keys, without their secrets."`
}

// UserProvider is the link of an account to an identity provider.
type UserProvider struct {
	Name     string    `json:"name" doc:"Name of the provider." example:"Okta"`
	Issuer   string    `json:"issuer" doc:"Issuer of the provider." example:"https://acme.okta.com"`
	User     string    `json:"user" doc:"Name or address of the user there." example:"ada@acme.example"`
	LinkedAt time.Time `json:"linkedAt" doc:"When it was linked."`
}

// UserSession is a sign-in that has not ended.
type UserSession struct {
	ID          string    `json:"id" format:"uuid" doc:"ID of the session, for ending it."`
	Method      string    `json:"method,omitempty" doc:"How it began: password, passkey, or the ID of a provider." example:"password"`
	Application string    `json:"application,omitempty" doc:"Client ID, if it belongs to a connected application." example:"vscode"`
	Address     string    `json:"address,omitempty" doc:"IP address from which it began." example:"192.0.2.7"`
	StartedAt   time.Time `json:"startedAt,omitzero" required:"false" doc:"When it began."`
}

// NewUser describes the account of a person.
type NewUser struct {
	Name     string `json:"name" maxLength:"100" doc:"Username." example:"ada"`
	Email    string `json:"email" maxLength:"254" doc:"Email address, which counts as verified." example:"ada@acme.example"`
	Password string `json:"password,omitempty" doc:"Without it, the user sets one with a reset link, or uses single sign-on." example:"correct horse battery"`
	Role     string `json:"role,omitempty" enum:"user,admin" doc:"Role on the hub. Default: user."`
}

// UserChange changes an account. A missing field keeps its value.
type UserChange struct {
	Role     string `json:"role,omitempty" enum:"user,admin" doc:"Role on the hub."`
	Disabled *bool  `json:"disabled,omitempty" doc:"Disabling ends the sessions of the account, and revokes its keys."`
}

// Unlinking says which identity provider to unlink from an account.
type Unlinking struct {
	Issuer    string `json:"issuer,omitempty" maxLength:"2048" doc:"Issuer of the provider, if the account has several." example:"https://acme.okta.com"`
	NewPerson bool   `json:"newPerson,omitempty" doc:"Another person has the email address now: disable the account and remove its address."`
}

// OrganizationRules are what an organization demands of the credentials that act for it.
type OrganizationRules struct {
	MaxKeyDays          int  `json:"maxKeyDays" minimum:"0" maximum:"3650" doc:"Age in days from which API keys lose access to the organization. 0 means no limit." example:"90"`
	RequireSecondFactor bool `json:"requireSecondFactor" doc:"Whether people without a second factor lose access until they add one."`
}

// OrganizationSecurity has the rules of an organization, and whom they affect.
type OrganizationSecurity struct {
	OrganizationRules
	WithoutSecondFactor []string `json:"withoutSecondFactor" doc:"Members and holders of shares who have no second factor." example:"ada"`
}

// ServiceAccount is a member of an organization that is a program.
type ServiceAccount struct {
	Name      string    `json:"name" doc:"Name of the account." example:"acme-ci[bot]"`
	Role      string    `json:"role" doc:"Its role in the organization." enum:"maintainer,publisher,reader,auditor,approver"`
	CreatedAt time.Time `json:"createdAt" doc:"When it was created."`
	Keys      []Key     `json:"keys" doc:"Its API keys, without their secrets."`
}

// ServiceAccountList has all service accounts of an organization.
type ServiceAccountList struct {
	ServiceAccounts []ServiceAccount `json:"serviceAccounts" doc:"The accounts, by name."`
}

// NewServiceAccount describes a service account.
type NewServiceAccount struct {
	Name string `json:"name" maxLength:"100" doc:"The account is called ORGANIZATION-NAME[bot]." example:"ci"`
	Role string `json:"role" doc:"Its role in the organization." enum:"maintainer,publisher,reader,auditor,approver"`
}

// NewServiceKey describes a key of a service account.
type NewServiceKey struct {
	Name string `json:"name" minLength:"1" maxLength:"100" doc:"What the key is for." example:"release job"`
	Days int    `json:"expiresInDays,omitempty" minimum:"0" maximum:"3650" doc:"Days until the key expires. Default: as long as the organization allows." example:"90"`
}

// Holding is something that a person holds, made, or saw.
type Holding struct {
	ID           string    `json:"id" doc:"Identifies it among those of the person." example:"service-key.0198f000"`
	Kind         string    `json:"kind" doc:"Such as role, service-key, enrollment-code, machine, scim-token, or webhook. More may follow." example:"service-key"`
	Name         string    `json:"name" doc:"What it is, for people." example:"Key \"release\" of acme-ci[bot]"`
	Organization string    `json:"organization,omitempty" doc:"Missing if it concerns the hub." example:"acme"`
	Detail       string    `json:"detail" doc:"What happens to it when the person leaves." example:"It keeps working."`
	Since        time.Time `json:"since,omitzero" required:"false" doc:"When it was created."`
	Attention    bool      `json:"needsAttention" doc:"True if you have to act when the person leaves."`
	Action       string    `json:"action,omitempty" enum:"replace,remove" doc:"What the operation replace does with it. Missing if you have to use its page."`
	Path         string    `json:"path,omitempty" doc:"The page of the hub that manages it." example:"/orgs/acme/credentials"`
}

// Holdings lists what a person holds, made, or saw.
type Holdings struct {
	Person   string    `json:"person" doc:"Username." example:"ada"`
	Left     bool      `json:"left" doc:"True if the account is disabled or deleted, or has left the organization."`
	Holdings []Holding `json:"holdings" doc:"Those that need attention come first."`
}

// Replacement is the result of replacing a holding.
type Replacement struct {
	Secret string `json:"secret,omitempty" doc:"The new key, token, or code. Missing if the holding was removed." example:"mcph_3kT9"`
}
