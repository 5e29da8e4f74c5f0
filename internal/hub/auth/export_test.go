package auth

import "time"

// LooksWithin returns how many of n simultaneous failed sign-ins are compared a second time.
func LooksWithin(now time.Time, n int) (taken int) {
	var l checkCounter
	for range n {
		if l.take(now) {
			taken++
		}
	}

	return taken
}
