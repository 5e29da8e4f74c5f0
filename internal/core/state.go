package core

import "slices"

// State is the state of a version in its lifecycle.
type State string

// A version goes through submitted, validating, scanning, in_review and published, or is rejected. Stages
// without checks are passed, not skipped: each transition is an event.
const (
	Submitted   State = "submitted"
	Validating  State = "validating"
	Scanning    State = "scanning"
	InReview    State = "in_review"
	Published   State = "published"
	Rejected    State = "rejected"
	Deprecated  State = "deprecated"  // Deprecated versions can still be installed. They have a message, and may name a replacement.
	Yanked      State = "yanked"      // Yanked versions still work in existing lockfiles, but new installs skip them.
	Quarantined State = "quarantined" // Quarantined versions can only be installed with an explicit override.
	Unpublished State = "unpublished" // Unpublished versions were removed by their owner within UnpublishWindow.
)

var transitions = map[State][]State{
	Submitted:   {Validating, Rejected},
	Validating:  {Scanning, Rejected},
	Scanning:    {InReview, Published, Rejected},
	InReview:    {Published, Rejected},
	Published:   {Deprecated, Yanked, Quarantined, Unpublished},
	Deprecated:  {Published, Deprecated, Yanked, Quarantined, Unpublished},
	Yanked:      {Published, Deprecated, Yanked, Quarantined, Unpublished}, // A version with a leaked secret is first yanked, and then unpublished.
	Quarantined: {Published, Yanked, Unpublished},
}

// CanBecome reports whether a version can change from s to next.
func (s State) CanBecome(next State) bool { return slices.Contains(transitions[s], next) }

// Pending reports whether the version is not yet published or rejected.
func (s State) Pending() bool {
	return s == Submitted || s == Validating || s == Scanning || s == InReview
}

// Checking reports whether the hub's own checks of the version are not finished. A version in review waits for a person.
func (s State) Checking() bool { return s.Pending() && s != InReview }

// Visible reports whether the version was ever published, so that its number is public.
func (s State) Visible() bool {
	switch s {
	case Published, Deprecated, Yanked, Quarantined, Unpublished:
		return true
	}

	return false
}

// Resolvable reports whether new installs can select the version.
func (s State) Resolvable() bool { return s == Published || s == Deprecated }

// Fetchable reports whether the version can be downloaded by its exact number.
func (s State) Fetchable() bool { return s.Resolvable() || s == Yanked }

// Status is a status in the official registry.
type Status string

const (
	StatusActive     Status = "active"
	StatusDeprecated Status = "deprecated"
	StatusDeleted    Status = "deleted"
)

// Status returns the official status. All withdrawn versions are "deleted".
func (s State) Status() Status {
	switch s {
	case Published:
		return StatusActive
	case Deprecated:
		return StatusDeprecated
	}

	return StatusDeleted
}

// StateOf returns the state for an official status set by an owner.
func (s Status) StateOf() (State, bool) {
	switch s {
	case StatusActive:
		return Published, true
	case StatusDeprecated:
		return Deprecated, true
	case StatusDeleted:
		return Yanked, true
	}

	return "", false
}
