package core

import (
	"errors"
	"fmt"
	"time"
)

// Kind is the category of an Error. internal/format/wire maps it to an HTTP status, and internal/mcpm/cli to an exit code. The zero
// Kind is an internal error, which is logged and never shown.
type Kind string

const (
	Invalid         Kind = "invalid"         // The input is invalid; do not retry.
	Malformed       Kind = "malformed"       // The request cannot be parsed.
	NotFound        Kind = "not_found"       // Something does not exist, or is hidden from the caller.
	Exists          Kind = "exists"          // The name or version number already exists.
	Conflict        Kind = "conflict"        // The current state does not allow the change.
	Unauthenticated Kind = "unauthenticated" // A valid credential is missing.
	Forbidden       Kind = "forbidden"       // The caller lacks permission.
	Gone            Kind = "gone"            // Something was removed.
	TooLarge        Kind = "too_large"       // A size limit was exceeded.
	RateLimited     Kind = "rate_limited"    // A rate limit was exceeded.
	Unavailable     Kind = "unavailable"     // A dependency does not respond; retry later.
	Integrity       Kind = "integrity"       // A digest does not match.
)

// Severity says how serious an Issue is.
type Severity string

const (
	SeverityError   Severity = "error"
	SeverityWarning Severity = "warning"
	SeverityInfo    Severity = "info"
)

// Issue is a problem in a document.
type Issue struct {
	Path     string   `json:"path"`           // Path locates the issue, as in "packages[0].version". It is empty for the whole document.
	Message  string   `json:"message"`        // Message is what is wrong, including the value.
	Severity Severity `json:"severity"`       // Only the severity Error makes a document invalid.
	Code     string   `json:"code,omitempty"` // Code is a stable identifier, such as "unknown-field".
	Line     int      `json:"line,omitempty"` // Line is the line in the source text, from 1. It is 0 if unknown.
}

// Error is an error for users. Message says what is wrong, including the value, and Hint says what to do. Err is the
// optional cause, which is only logged.
type Error struct {
	Kind    Kind
	Message string
	Hint    string
	Issues  []Issue
	Err     error

	Subject    string        // Subject is the server name that the error is about, as it was written. It is empty for other errors.
	RetryAfter time.Duration // RetryAfter says when to retry. It is 0 if unknown.
}

// Error returns the message, without hint or cause.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an Error of the given kind.
func Errorf(kind Kind, format string, args ...any) *Error {
	return &Error{Kind: kind, Message: fmt.Sprintf(format, args...)}
}

// WithHint sets the hint and returns e.
func (e *Error) WithHint(format string, args ...any) *Error {
	e.Hint = fmt.Sprintf(format, args...)
	return e
}

// About sets the server name that the error is about and returns e.
func (e *Error) About(name string) *Error {
	e.Subject = name
	return e
}

// WithCause sets the cause, which is only logged, and returns e.
func (e *Error) WithCause(err error) *Error {
	e.Err = err
	return e
}

// WithIssues sets the individual issues and returns e.
func (e *Error) WithIssues(issues []Issue) *Error {
	e.Issues = issues
	return e
}

// KindOf returns the kind of the first Error in err's chain, or "" for an internal error or nil.
func KindOf(err error) Kind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}

	return ""
}

// HasErrors reports whether any issue is an error.
func HasErrors(issues []Issue) bool {
	for _, i := range issues {
		if i.Severity == SeverityError {
			return true
		}
	}

	return false
}
