package fetch

import (
	"context"
	"net/http"
	"sync"
)

// Login has credentials that are only looked up if a registry does not answer without them.
type Login struct {
	Registry string // Registry is a URL.
	Hidden   bool   // The registry may hide packages with the status 403 or 404 instead of 401.

	// Find returns the user name and password, or "" for both if there are none. It is called once, unless it fails.
	Find func(context.Context) (user, password string, err error)

	mu             sync.Mutex
	found          bool
	user, password string
}

func (l *Login) registry() string { return l.Registry }

// get returns the credentials. If look is false, it only returns known ones.
func (l *Login) get(ctx context.Context, look bool) (user, password string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.found && look {
		if l.user, l.password, err = l.Find(ctx); err != nil {
			return "", "", err
		}

		l.found = true
	}

	return l.user, l.password, nil
}

// send sends a request with the credentials, as soon as they are known to be necessary.
func (l *Login) send(r *http.Request, next func(*http.Request) (*http.Response, error)) (*http.Response, error) {
	user, password, err := l.get(r.Context(), false)
	if err != nil {
		return nil, err
	}

	if user+password != "" {
		r.SetBasicAuth(user, password)
		return next(r)
	}

	res, err := next(r)
	if err != nil {
		return nil, err
	}

	hidden := l.Hidden && (res.StatusCode == http.StatusForbidden || res.StatusCode == http.StatusNotFound)
	if res.StatusCode != http.StatusUnauthorized && !hidden {
		return res, nil
	}

	user, password, err = l.get(r.Context(), true)
	if err == nil && user+password == "" {
		return res, nil
	}

	discard(res)

	if err != nil {
		return nil, err
	}

	r = r.Clone(r.Context())
	r.SetBasicAuth(user, password)

	return next(r)
}
