package bundle

import (
	"encoding/base64"
	"encoding/json"
	"strings"
)

var (
	// publicFormat matches the keys that PostHog, Stripe, Clerk, Mapbox, Supabase, and Datadog issue for browsers.
	publicFormat = lazyRegexp(`^(?:phc_|pk_(?:live|test)_|pk\.ey|sb_publishable_|pub[0-9a-f]{32}$)`)
	// publicGoogleKey matches the places in which a key of Google is meant for browsers: Maps, and the configuration of Firebase.
	publicGoogleKey = lazyRegexp(`maps\.googleapis\.com/|google\.com/maps/|\.firebaseapp\.com\b|\bauthDomain\b`)
	presigned       = lazyRegexp(`(?i)[?&;](?:X-Amz-Credential|AWSAccessKeyId)=`)
)

// IsPublicKey reports whether a key is public by design, so that it gives only the access that every visitor has. near is the
// text around it.
func IsPublicKey(key, near string) bool {
	switch {
	case strings.HasPrefix(key, "AIza"):
		return publicGoogleKey().MatchString(near)
	case strings.HasPrefix(key, "AKIA"), strings.HasPrefix(key, "ASIA"):
		return presigned().MatchString(near)
	}

	return publicFormat().MatchString(key) || claimsOf(key).Role == "anon"
}

// claims are those of a JSON Web Token. The public and the secret key of a Supabase project differ only in the role.
type claims struct {
	Role   string `json:"role"`
	Issuer string `json:"iss"`
}

// bypassesRules reports whether a token has full access to a database. The one for local development is the same for everyone.
func (c claims) bypassesRules() bool { return c.Role == "service_role" && c.Issuer != "supabase-demo" }

// claimsOf returns no claims for a text that is not a token.
func claimsOf(token string) claims {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")

	raw, err := base64.RawURLEncoding.DecodeString(payload)
	if err != nil {
		return claims{}
	}

	var c claims
	if json.Unmarshal(raw, &c) != nil {
		return claims{}
	}

	return c
}
