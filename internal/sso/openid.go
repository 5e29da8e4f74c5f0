package sso

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/mcphub/mcphub/internal/hub"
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

	found, err := oidc.NewProvider(ctx, o.issuer)
	if err != nil {
		return nil, err
	}

	if e := found.Endpoint(); !secure(e.AuthURL) || !secure(e.TokenURL) {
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

	id, err := found.Verifier(&oidc.Config{ClientID: o.clientID, Now: now}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}

	var signed claims
	if err := id.Claims(&signed); err != nil {
		return nil, err
	}

	if id.Nonce != nonce || id.Subject == "" || cmp.Or(signed.text("azp"), o.clientID) != o.clientID {
		return nil, errors.New("the ID token has another nonce or azp, or no subject")
	}

	all, err := o.complete(ctx, found, token, signed)
	if err != nil {
		return nil, err
	}

	user := &profile{Subject: id.Subject, Username: all.text("preferred_username"), Groups: all.list(o.groupsClaim), Factor: factorOf(signed.list("amr"))}
	if all["email_verified"] == true || all.text("email_verified") == "true" {
		user.Email = all.text("email")
	}

	if seconds, ok := signed["auth_time"].(float64); ok && o.asksAgain() {
		user.At = time.Unix(int64(seconds), 0)
	}

	return user, nil
}

// complete adds the claims that some providers only return from their UserInfo endpoint.
func (o *openID) complete(ctx context.Context, found *oidc.Provider, token *oauth2.Token, signed claims) (claims, error) {
	if found.UserInfoEndpoint() == "" || signed["email"] != nil && (signed[o.groupsClaim] != nil || !o.usesGroups()) {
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
		delete(all, "email_verified") // is about the other address
	}

	maps.Copy(all, signed)

	return all, nil
}

type claims map[string]any

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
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
func factorOf(methods []string) hub.Factor {
	has := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(methods, name) })
	}

	switch {
	case has("phr", "phrh", "fido"):
		return hub.PasskeyFactor
	case has("mfa"), has("pwd", "pin") && has("otp", "hwk", "swk", "sc"):
		return hub.SecondFactor
	}

	return hub.OneFactor
}
