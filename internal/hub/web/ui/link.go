package ui

import (
	"net/url"
	"strings"

	"github.com/a-h/templ"
)

// SafeLink is an address of a publisher, when it is one for the web.
func SafeLink(s string) templ.SafeURL {
	u, err := url.Parse(s)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Host == "" || u.User != nil {
		return ""
	}

	return templ.SafeURL(u.String())
}

// WithoutScheme is an address as people read it.
func WithoutScheme(s string) string {
	_, rest, ok := strings.Cut(s, "://")
	if !ok {
		return s
	}

	return strings.TrimSuffix(strings.TrimSuffix(rest, "/"), ".git")
}
