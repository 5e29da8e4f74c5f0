package fetch

// Need is a request for one package. Range is in the syntax of its registry, and is "" for the latest version.
type Need struct{ Name, Range string }

// Single is a package that was downloaded without its dependencies.
type Single struct {
	Name, Version string
	Needs         []Need
}
