package pubgrub

import "math/bits"

// Set is a set of choices for a package as a bitmap. Bit 0 means "not installed"; the others are versions, the
// preferred one first. So "requires one of these", "must not be one of these" and "if installed, one of these" are all
// sets. Sets of the same package have the same length.
type Set []uint64

// NewSet returns the empty set for a package with n versions.
func NewSet(n int) Set { return make(Set, (n+64)/64) }

// Put adds version i, counted from 1; 0 means "not installed".
func (s Set) Put(i int) { s[i>>6] |= 1 << (i & 63) }

// Drop removes version i.
func (s Set) Drop(i int) { s[i>>6] &^= 1 << (i & 63) }

// Has reports whether version i is in the set.
func (s Set) Has(i int) bool { return s[i>>6]&(1<<(i&63)) != 0 }

// Empty reports whether the set is empty.
func (s Set) Empty() bool {
	for _, w := range s {
		if w != 0 {
			return false
		}
	}

	return true
}

// First returns the lowest member, or -1.
func (s Set) First() int {
	for i, w := range s {
		if w != 0 {
			return i<<6 + bits.TrailingZeros64(w)
		}
	}

	return -1
}

// Count returns the number of members.
func (s Set) Count() int {
	n := 0
	for _, w := range s {
		n += bits.OnesCount64(w)
	}

	return n
}

// Within reports whether s is a subset of t.
func (s Set) Within(t Set) bool {
	for i, w := range s {
		if w&^t[i] != 0 {
			return false
		}
	}

	return true
}

// Meets reports whether s and t intersect.
func (s Set) Meets(t Set) bool {
	for i, w := range s {
		if w&t[i] != 0 {
			return true
		}
	}

	return false
}

// And returns the intersection.
func (s Set) And(t Set) Set {
	out := make(Set, len(s))
	for i, w := range s {
		out[i] = w & t[i]
	}

	return out
}

// Or returns the union.
func (s Set) Or(t Set) Set {
	out := make(Set, len(s))
	for i, w := range s {
		out[i] = w | t[i]
	}

	return out
}

// Minus returns the difference.
func (s Set) Minus(t Set) Set {
	out := make(Set, len(s))
	for i, w := range s {
		out[i] = w &^ t[i]
	}

	return out
}

// Not returns the complement for a package with n versions.
func (s Set) Not(n int) Set {
	out := All(n)
	for i, w := range s {
		out[i] &^= w
	}

	return out
}

// All returns the set of all choices for a package with n versions.
func All(n int) Set {
	out := NewSet(n)
	for i := range out {
		out[i] = ^uint64(0)
	}

	if used := (n + 1) & 63; used != 0 {
		out[len(out)-1] = 1<<used - 1
	}

	return out
}
