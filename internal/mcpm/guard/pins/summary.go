package pins

import (
	"maps"
	"slices"
	"time"
)

// Summary sums up the file of a server, for a gateway that answers without starting the server.
type Summary struct {
	Tools     []string  // Tools holds the names of all tools, trusted or not.
	Waiting   []string  // Waiting holds the digests of what is held back.
	Undecided bool      // Undecided means that some of it was not declined.
	Accepted  time.Time // Accepted is when the user last accepted a change.

	// These say the same of other texts than tools, such as instructions and skills.
	TextsWait     bool
	TextsAccepted time.Time
}

// Holds reports whether the guard holds something back that the user has to learn of.
func (v Summary) Holds() bool { return v.TextsWait || v.Undecided }

// Summary reads the files of all kinds. If one is damaged, everything waits.
func (s *Store) Summary() Summary {
	var v Summary

	for _, kind := range Kinds() {
		f, err := s.OfKind(kind).Read()
		if err != nil {
			return Summary{TextsWait: true}
		}

		v.add(f)
	}

	return v
}

func (v *Summary) add(f *File) {
	for name, pin := range f.Pins {
		if f.Kind == Tools {
			v.Tools = append(v.Tools, name)
		}

		if pin.From == FromPerson && pin.Time.After(v.Accepted) {
			v.Accepted = pin.Time
		}

		if pin.From == FromPerson && pin.Time.After(v.TextsAccepted) && f.Kind != Tools {
			v.TextsAccepted = pin.Time
		}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Waiting)) {
		v.Waiting = append(v.Waiting, f.Waiting[name].Digest)
		v.Undecided = v.Undecided || !f.Waiting[name].Declined

		if f.Kind == Tools {
			v.Tools = append(v.Tools, name)
		} else {
			v.TextsWait = true
		}
	}
}
