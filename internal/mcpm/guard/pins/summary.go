package pins

import (
	"maps"
	"slices"
	"time"
)

// Summary sums up the file of a server, for a gateway that answers without starting the server.
type Summary struct {
	Tools    []string  // Tools holds the names of all tools, trusted or not.
	Waiting  []string  // Waiting holds the digests of what is held back.
	Accepted time.Time // Accepted is when the user last accepted a change.

	// These say the same of other texts than tools, such as instructions and skills.
	TextsWait     bool
	TextsAccepted time.Time
}

// Holds reports whether the guard holds something back.
func (v Summary) Holds() bool { return v.TextsWait || len(v.Waiting) > 0 }

// Summary reads the file. If it is damaged, everything waits.
func (s *Store) Summary() Summary {
	f, err := s.Read()
	if err != nil {
		return Summary{TextsWait: true}
	}

	var v Summary

	for name, pin := range f.Tools {
		v.Tools = append(v.Tools, name)

		if pin.From == FromPerson && pin.Time.After(v.Accepted) {
			v.Accepted = pin.Time
		}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Waiting)) {
		v.Tools = append(v.Tools, name)
		v.Waiting = append(v.Waiting, f.Waiting[name].Digest)
	}

	return v
}
