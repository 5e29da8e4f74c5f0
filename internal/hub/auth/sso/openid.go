package sso

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/mcphub/mcphub/internal/core"
	"golang.org/x/oauth2"
)

// openID speaks OpenID Connect.
type openID struct {
	*Provider
	discovered atomic.Pointer[oidc.Provider]
}

func (o *openID) discover(ctx context.Context) (*oidc.Provider, error) {
	if found := o.discovered.Load(); found != nil {
		return found, nil
	}

	if o.multiTenant() { // The discovery document of a multi-tenant issuer has only a template for the issuer. The method subject checks it instead.
		ctx = oidc.InsecureIssuerURLContext(ctx, o.issuer)
	}

	found, err := oidc.NewProvider(ctx, o.issuer)
	if err != nil {
		return nil, err
	}

	if e := found.Endpoint(); !isSecureURL(e.AuthURL) || !isSecureURL(e.TokenURL) {
		return nil, errors.New("the provider's endpoints do not use https")
	}

	o.discovered.Store(found)

	return found, nil
}

func (o *openID) endpoint(ctx context.Context) (oauth2.Endpoint, error) {
	found, err := o.discover(ctx)
	if err != nil {
		return oauth2.Endpoint{}, err
	}

	return found.Endpoint(), nil
}

func (o *openID) profile(ctx context.Context, token *oauth2.Token, nonce string, now func() time.Time) (*profile, error) {
	found, err := o.discover(ctx)
	if err != nil {
		return nil, err
	}

	raw, _ := token.Extra("id_token").(string)

	id, err := found.Verifier(&oidc.Config{ClientID: o.clientID, Now: now, SkipIssuerCheck: o.multiTenant()}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}

	var signed claims
	if err := id.Claims(&signed); err != nil {
		return nil, err
	}

	signed.lift(o.groupsClaim)

	if id.Nonce != nonce || id.Subject == "" || cmp.Or(signed.text("azp"), o.clientID) != o.clientID {
		return nil, errors.New("the ID token has another nonce or azp, or no subject")
	}

	user := &profile{IDToken: raw, Factor: factorOf(signed.list("amr"))}
	if user.Subject, err = o.subject(found, signed); err != nil {
		return nil, err
	}

	if !o.multiTenant() || len(o.tenants) == 1 { // An object ID only identifies a user within a tenant.
		user.ObjectID = signed.text("oid")
	}

	all, err := o.withUserInfo(ctx, found, token, signed)
	if err != nil && o.lacksBasics(signed) {
		return nil, err
	}

	// The ID token has enough to sign in. The error is kept, because creating an account needs to know whether the address is
	// verified.
	if err != nil {
		all = signed
		user.Unsure = err
	}

	user.Username = all.text("preferred_username")
	user.Name = all.text("name")
	user.Groups = all.list(o.groupsClaim)
	user.Gap = o.gapIn(all)

	verified, stated := all.emailVerified()
	vouchedFor := !stated && user.Unsure == nil && o.vouchesForEmail()

	if verified || vouchedFor {
		user.Email = all.text("email")
	}

	if seconds, ok := signed["auth_time"].(float64); ok && o.canReauthenticate() {
		user.At = time.Unix(int64(seconds), 0)
	}

	return user, nil
}

// subject returns what identifies a user at the configured issuer.
func (o *openID) subject(found *oidc.Provider, signed claims) (string, error) {
	if !o.multiTenant() {
		return signed.text("sub"), nil
	}

	var document claims
	if err := found.Claims(&document); err != nil {
		return "", err
	}

	tenant := signed.text("tid")
	if tenant == "" || signed.text("iss") != strings.Replace(document.text("issuer"), "{tenantid}", tenant, 1) {
		return "", errors.New("the issuer of the ID token is not that of its tenant")
	}

	if len(o.tenants) > 0 && !slices.ContainsFunc(o.tenants, func(id string) bool { return strings.EqualFold(id, tenant) }) {
		return "", fmt.Errorf("the provider has no option tenant=%.40s", tenant)
	}

	return tenant + " " + signed.text("sub"), nil
}

// lacksBasics reports whether the ID token lacks the address, or groups that UserInfo may have.
func (o *openID) lacksBasics(signed claims) bool {
	return signed["email"] == nil || (o.usesGroups() && signed[o.groupsClaim] == nil)
}

// gapIn returns why claims may not have all groups of a user, or nil.
func (o *openID) gapIn(all claims) *gap {
	elsewhere, _ := all["_claim_names"].(map[string]any)

	switch {
	case len(all.list(o.groupsClaim)) == 0 && (elsewhere[o.groupsClaim] != nil || (o.groupsClaim == "groups" && all.is("hasgroups"))):
		return &gap{
			cause: "there are too many groups for a token",
			fix:   "have the provider send only the groups that are assigned to the hub, or use app roles with groups-claim=roles",
		}
	case all[o.groupsClaim] != nil && !isNames(all[o.groupsClaim]):
		return &gap{cause: "the claim " + o.groupsClaim + " is not a list of names", fix: "set groups-claim to a claim that is"}
	case all[o.groupsClaim] != nil, o.omitsEmpty:
		return nil
	}

	return &gap{
		cause:     "the claim " + o.groupsClaim + " is missing",
		maybeNone: true,
		fix:       "check the options scope and groups-claim; if the provider leaves the claim out for users without groups, add the option omits-empty-groups",
	}
}

// isNames reports whether a claim is a list of names, or one name. A text with commas or brackets is probably a list in another
// form, unless it is a name from LDAP, such as CN=staff,DC=acme.
func isNames(claim any) bool {
	switch value := claim.(type) {
	case string:
		return !strings.ContainsAny(value, ",;[") || strings.Contains(value, "=")
	case []any:
		return !slices.ContainsFunc(value, func(item any) bool { _, ok := item.(string); return !ok })
	}

	return false
}

// withUserInfo adds the claims that some providers only return from their UserInfo endpoint.
func (o *openID) withUserInfo(ctx context.Context, found *oidc.Provider, token *oauth2.Token, signed claims) (claims, error) {
	if _, stated := signed.emailVerified(); found.UserInfoEndpoint() == "" || (stated && !o.lacksBasics(signed)) {
		return signed, nil
	}

	info, err := found.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		return nil, err
	}

	var all claims
	if err := info.Claims(&all); err != nil || info.Subject != signed.text("sub") {
		return nil, errors.New("the UserInfo response is invalid, or about another user")
	}

	if signed["email"] != nil && signed.text("email") != all.text("email") {
		delete(all, "email_verified") // This claim is about the other address.
	}

	all.lift(o.groupsClaim)
	maps.Copy(all, signed)

	return all, nil
}

type claims map[string]any

// lift makes a nested claim, such as realm_access.roles, available under its whole path.
func (c claims) lift(path string) {
	if value := c.at(path); value != nil {
		c[path] = value
	}
}

// at returns the claim at a path with dots, or nil. Names can have dots, too: those of Auth0 are URLs.
func (c claims) at(path string) any {
	value := c[path]

	for i := len(path) - 1; value == nil && i > 0; i-- {
		if inner, ok := c[path[:i]].(map[string]any); ok && path[i] == '.' {
			value = claims(inner).at(path[i+1:])
		}
	}

	return value
}

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
}

// is reads a boolean, which some providers send as text.
func (c claims) is(name string) bool { return c[name] == true || c[name] == "true" || c[name] == "1" }

// emailVerified reads the standard claim, or else Entra ID's claim that the tenant owns the domain of the address.
func (c claims) emailVerified() (verified, stated bool) {
	for _, name := range []string{"email_verified", "xms_edov"} {
		if c[name] != nil {
			return c.is(name), true
		}
	}

	return false, false
}

// list reads a list of strings, or a single one.
func (c claims) list(name string) (all []string) {
	items, ok := c[name].([]any)
	if !ok {
		items = []any{c[name]}
	}

	for _, item := range items {
		if text, ok := item.(string); ok {
			all = append(all, text)
		}
	}

	return all
}

// factorOf reads the authentication methods of RFC 8176, and those of OpenID's EAP profile for methods that resist phishing.
// "hwk" does not prove that: providers also send it for push notifications.
func factorOf(methods []string) core.Factor {
	has := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(methods, name) })
	}

	switch {
	case has("phr", "phrh", "fido"):
		return core.PasskeyFactor
	case has("mfa"), has("pwd", "pin") && has("otp", "hwk", "swk", "sc"):
		return core.SecondFactor
	}

	return core.OneFactor
}
