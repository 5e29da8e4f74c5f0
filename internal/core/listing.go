package core

import (
	"cmp"
	"slices"
	"strings"
)

// curated are the catalogs that list servers of other publishers, under names that the catalog chose.
var curated = map[string]bool{"docker/mcp-registry": true, "mcpm.sh": true, "toolhive": true, "official-preview": true}

// OfficialHost is the origin of servers that a hub has mirrored from the official registry itself. On a hub, the origin "official"
// only means that a file had that registry's format.
const OfficialHost = "registry.modelcontextprotocol.io"

// namesVerified are the sources that give a namespace only to its owner: this hub, the official registry, and the
// starter catalog, which is part of the hub.
var namesVerified = map[string]bool{"": true, "official": true, OfficialHost: true, "starter": true}

// ByMaker reports whether this is known to be the maker's own entry: the publisher owns the source repository, as that of
// io.github.acme/db does with github.com/acme/db. The starter catalog names servers after their makers.
func (s *Server) ByMaker() bool {
	if s.Origin == "starter" {
		return true
	}

	owner, ok := strings.CutPrefix(strings.ToLower(s.Name.Scope()), "io.github.")

	return ok && namesVerified[s.Origin] && strings.HasPrefix(RepositoryKey(s.Repository), "https://github.com/"+owner+"/")
}

// Verified reports whether the publisher has proved to this hub or to the official registry that they own the domain or the GitHub
// account in the server's name. An archived server has lost its publisher. An imported entry without a package or an address is only
// a name, which says nothing about who made a server.
func (s *Server) Verified() bool {
	scope := s.Name.Scope()
	checksOwners := s.Origin == "" || (s.Origin == OfficialHost && len(s.Latest.PackageTypes) > 0)
	needsProof := strings.Contains(scope, ".") && !strings.HasPrefix(scope, "io.modelcontextprotocol.anonymous")

	return checksOwners && needsProof && !s.Archived
}

// Maker returns who makes a server: "@acme", "acme.com", or an account at GitHub. It is "" for the entry of a catalog that does not say.
func (s *Server) Maker() string {
	scope := s.Name.Scope()

	if curated[s.Origin] {
		rest, ok := strings.CutPrefix(s.Repository, "https://github.com/")
		if owner, _, _ := strings.Cut(rest, "/"); ok {
			return owner
		}

		return ""
	}

	if account, ok := strings.CutPrefix(scope, "io.github."); ok {
		return account
	}

	labels := strings.Split(scope, ".")
	if len(labels) == 1 {
		return "@" + scope
	}

	slices.Reverse(labels)

	return strings.Join(labels, ".")
}

// RepositoryKey is the address of a repository as it is compared with others.
func RepositoryKey(url string) string { return strings.ToLower(url) }

// Listable reports whether a server can be another entry for the package of another publisher: it is the maker's own, or
// comes from a catalog that lists other people's servers. A publisher who only names a foreign repository stays apart.
func (s *Server) Listable() bool {
	if s.Restriction != "" || s.Latest.State != Published {
		return false
	}

	fromCatalog := curated[s.Origin] && s.Repository != ""

	return fromCatalog || s.ByMaker()
}

// SamePackage returns the listings of the package that a server describes, including the server, in the order of
// CompareListings. inRepository are the listable servers with the same repository. A repository with
// several servers in one catalog has several packages, which have different names.
func SamePackage(s *Server, inRepository []*Server) []*Server {
	if !s.Listable() {
		return []*Server{s}
	}

	perOrigin := map[string]int{}
	several := false
	for _, other := range inRepository {
		perOrigin[other.Origin]++
		several = several || perOrigin[other.Origin] > 1
	}

	out := []*Server{s}

	for _, other := range inRepository {
		if other.ID != s.ID && (!several || other.Name.Stem() == s.Name.Stem()) {
			out = append(out, other)
		}
	}

	slices.SortFunc(out, CompareListings)

	return out
}

// CompareListings orders the entries for one package: what can be installed first, then the maker's own, then the best described.
func CompareListings(a, b *Server) int {
	return cmp.Or(
		TrueFirst(a.Latest.Installable(), b.Latest.Installable()),
		TrueFirst(a.ByMaker(), b.ByMaker()),
		cmp.Compare(b.Described(), a.Described()),
		cmp.Compare(b.Installs, a.Installs),
		cmp.Compare(a.Name, b.Name),
	)
}

// TrueFirst sorts true before false.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}

	return 1
}

// Organization is the last part of a namespace, without separators: "acme" of com.acme and io.github.acme.
func (n Name) Organization() string {
	scope := n.Scope()
	return strings.ReplaceAll(strings.ToLower(scope[strings.LastIndexByte(scope, '.')+1:]), "-", "")
}

// Stem is the last part of a name without separators and the words that every server's name may have.
func (n Name) Stem() string {
	words := strings.FieldsFunc(strings.ToLower(n.Base()), func(r rune) bool { return r == '-' || r == '_' || r == '.' })
	telling := slices.DeleteFunc(slices.Clone(words), func(w string) bool { return w == "mcp" || w == "server" || w == "servers" })

	if len(telling) == 0 {
		telling = words
	}

	return strings.Join(telling, "")
}
