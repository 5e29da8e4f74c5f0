package ui

import "cmp"

// ProductName is the name of a hub whose operator has chosen none.
const ProductName = "mcphub"

// Brand has the operator's name and links. Each field may be empty.
type Brand struct {
	Name                          string
	Logo, Contact, Terms, Privacy string
}

// HubName returns what the hub is called.
func (s *Site) HubName() string { return cmp.Or(s.Brand.Name, ProductName) }

// lockedOut reports whether the visitor can only sign in, so that links to other pages are of no use.
func (f *Frame) lockedOut() bool { return f.RequiresSignIn && f.Account == "" }
