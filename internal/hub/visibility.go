package hub

// Visibility says who can see a server.
type Visibility string

// Visibilities.
const (
	Public   Visibility = "public"
	Internal Visibility = "internal" // everyone with an account
	Private  Visibility = "private"  // those with a role for it
)

// Visibilities lists all visibilities.
var Visibilities = []Visibility{Public, Internal, Private}
