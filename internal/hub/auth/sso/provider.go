package sso

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Types of providers.
const (
	typeGitHub = "github"
	typeGoogle = "google"
	typeOIDC   = "oidc"
)

// Provider is an identity provider, as the operator described it.
type Provider struct {
	ID, Name string

	kind, issuer, apiURL   string
	clientID, clientSecret string
	scopes                 []string
	company                bool     // company creates accounts regardless of the sign-up policy.
	trustEmail             bool     // trustEmail signs in to the account with the same address.
	emailsVerified         bool     // emailsVerified counts addresses as verified, unless the provider says otherwise.
	omitsEmpty             bool     // A user without the claim has no groups.
	signOut                bool     // signOut continues a sign-out at the provider.
	tenants                []string // tenants limits a multi-tenant issuer, unless it is empty.
	factor                 core.Factor

	groupsClaim      string
	required, admins []string
	memberships      []membership
	protocol         protocol
}

// membership is the role that the members of a group get.
type membership struct {
	group string
	core.Affiliation
}

var (
	idRE         = regexp.MustCompile(`^[a-z][a-z0-9-]{0,29}$`)
	membershipRE = regexp.MustCompile(`^(.+):([a-z0-9-]+)(?:/([a-z0-9-]+))?:([a-z]+)$`)

	factors = map[string]core.Factor{"one": core.OneFactor, "second": core.SecondFactor, "passkey": core.PasskeyFactor}
)

// ParseProviders reads descriptions such as "id=github client-id=ID client-secret=SECRET". Values are percent-encoded where they
// contain spaces, commas, or percent signs. Errors never include a secret.
func ParseProviders(descriptions []string) ([]*Provider, error) {
	var all []*Provider

	for i, text := range descriptions {
		if strings.TrimSpace(text) == "" {
			continue
		}

		p, problem := parseProvider(text)
		if problem == "" && slices.ContainsFunc(all, func(other *Provider) bool { return other.ID == p.ID || other.issuer == p.issuer }) {
			problem = "the id " + p.ID + " or its issuer is used twice"
		}

		if problem != "" {
			return nil, core.Errorf(core.Invalid, "sign-in provider %d: %s", i+1, problem).
				WithHint("example: id=acme issuer=https://sso.example.com client-id=ID client-secret=SECRET")
		}

		all = append(all, p)
	}

	return all, nil
}

func parseProvider(text string) (p *Provider, problem string) {
	p = &Provider{}

	for _, option := range strings.Fields(text) {
		name, escaped, _ := strings.Cut(option, "=")

		value, err := url.PathUnescape(escaped)
		if err != nil {
			return nil, "a value has a percent sign; write it as %25"
		}

		if problem := p.set(name, value); problem != "" {
			return nil, problem
		}
	}

	p.applyDefaults()

	return p, p.check()
}

var optionRE = regexp.MustCompile(`^[a-z-]{1,20}$`)

func (p *Provider) set(name, value string) (problem string) {
	texts := map[string]*string{
		"id": &p.ID, "name": &p.Name, "type": &p.kind, "issuer": &p.issuer, "api-url": &p.apiURL,
		"client-id": &p.clientID, "client-secret": &p.clientSecret, "groups-claim": &p.groupsClaim,
	}
	lists := map[string]*[]string{"scope": &p.scopes, "require-group": &p.required, "admin-group": &p.admins, "tenant": &p.tenants}
	switches := map[string]*bool{
		"company": &p.company, "trust-email": &p.trustEmail, "emails-verified": &p.emailsVerified, "omits-empty-groups": &p.omitsEmpty, "sign-out": &p.signOut,
	}
	factor, isFactor := factors[value]

	switch {
	case switches[name] != nil && value != "":
		return name + " takes no value"
	case switches[name] != nil:
		*switches[name] = true
	case value == "" || !optionRE.MatchString(name): // The option is not quoted in the error, because it may be part of a secret.
		return "options have the form NAME=VALUE, except company, trust-email, emails-verified, omits-empty-groups, and sign-out; write spaces as %20"
	case texts[name] != nil:
		*texts[name] = value
	case lists[name] != nil:
		*lists[name] = append(*lists[name], value)
	case name == "factor" && isFactor:
		p.factor = factor
	case name == "factor":
		return "unknown factor " + value + ": use one, second, or passkey"
	case name == "group":
		return p.addMembership(value)
	default:
		return "unknown option " + name
	}

	return ""
}

func (p *Provider) addMembership(value string) (problem string) {
	m := membershipRE.FindStringSubmatch(value)
	if m == nil || !slices.Contains(core.MemberRoles, core.MemberRole(m[4])) {
		return "group=" + value + " must be GROUP:ORGANIZATION[/TEAM]:ROLE, with the role owner, maintainer, publisher, reader, auditor, or approver"
	}

	p.memberships = append(p.memberships, membership{m[1], core.Affiliation{
		Organization: m[2],
		Team:         m[3],
		Role:         core.MemberRole(m[4]),
	}})

	return ""
}

func (p *Provider) applyDefaults() {
	if p.kind == "" && (p.ID == typeGitHub || p.ID == typeGoogle) {
		p.kind = p.ID
	}

	p.kind = cmp.Or(p.kind, typeOIDC)
	switch p.kind {
	case typeGitHub:
		p.Name = cmp.Or(p.Name, "GitHub")
		p.issuer = strings.TrimSuffix(cmp.Or(p.issuer, githubURL), "/")
		if p.issuer == githubURL {
			p.apiURL = cmp.Or(p.apiURL, "https://api.github.com")
		}

		p.apiURL = cmp.Or(p.apiURL, p.issuer+"/api/v3")
		p.scopes, p.protocol = append(p.scopes, "user:email"), github{p}

		if p.usesGroups() {
			p.scopes = append(p.scopes, "read:org")
		}
	case typeGoogle:
		// Google sends no groups, but it sends the domain of a Workspace.
		p.Name = cmp.Or(p.Name, "Google")
		p.issuer = cmp.Or(p.issuer, "https://accounts.google.com")
		p.groupsClaim = cmp.Or(p.groupsClaim, "hd")

		p.omitsEmpty = true

		fallthrough
	case typeOIDC:
		p.Name = cmp.Or(p.Name, p.ID)
		p.groupsClaim = cmp.Or(p.groupsClaim, "groups")
		p.scopes, p.protocol = append([]string{"openid", "email", "profile"}, p.scopes...), &openID{Provider: p}
	}
}

func (p *Provider) check() (problem string) {
	switch {
	case !idRE.MatchString(p.ID) || slices.Contains([]string{auth.MethodPassword, auth.MethodPasskey, auth.MethodSetup}, p.ID):
		return "id must be up to 30 characters from a-z, 0-9, and hyphens, and not password, passkey, or setup"
	case p.protocol == nil:
		return "unknown type " + p.kind + ": use github, google, or oidc"
	case p.clientID == "":
		return "client-id is missing"
	case !isSecureURL(p.issuer) || (p.apiURL != "" && !isSecureURL(p.apiURL)):
		return "issuer is required, and URLs must use https"
	case p.company && len(p.required) == 0 && (p.kind == typeGoogle || p.issuer == githubURL):
		return "anyone can have an account at " + p.Name + ", so company requires require-group"
	case p.signOut && p.kind != typeOIDC:
		return "sign-out is only for the type oidc"
	case len(p.tenants) > 0 && !p.multiTenant():
		return "tenant is only for issuers that end in /common/v2.0 or /organizations/v2.0"
	case p.multiTenant() && len(p.tenants) == 0 && (p.company || p.trustEmail || p.emailsVerified || p.usesGroups()):
		return "anyone can create a tenant at this issuer, so name yours with tenant=ID, or use the issuer of your tenant"
	}

	return ""
}

func isSecureURL(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Host != "" && (u.Scheme == "https" || (u.Scheme == "http" && core.Loopback(u.Host)))
}

// multiTenant reports whether the issuer is one of Entra ID's addresses for all tenants, each of which signs as its own issuer.
func (p *Provider) multiTenant() bool {
	return p.kind == typeOIDC && (strings.HasSuffix(p.issuer, "/common/v2.0") || strings.HasSuffix(p.issuer, "/organizations/v2.0"))
}

// vouchesForEmail reports whether the operator answers for addresses about which the provider says nothing.
func (p *Provider) vouchesForEmail() bool { return p.emailsVerified || (p.company && p.trustEmail) }

func (p *Provider) usesGroups() bool { return len(p.required)+len(p.admins)+len(p.memberships) > 0 }

// canReauthenticate reports whether the provider can be made to ask for the user's credentials. GitHub and Google cannot.
func (p *Provider) canReauthenticate() bool { return p.kind == typeOIDC }

// isMember reports whether a user is in one of the groups. Names are case-insensitive at GitHub and Google, and case-sensitive
// elsewhere.
func (p *Provider) isMember(user *profile, groups ...string) bool {
	return slices.ContainsFunc(groups, func(group string) bool {
		return slices.ContainsFunc(user.Groups, func(has string) bool { return has == group || (p.kind != typeOIDC && strings.EqualFold(has, group)) })
	})
}
