package gateway

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const skillScheme = "skill://"

// skillURI returns the address of a file of a skill among several servers: skill://SERVER/PATH. The last folder stays the name
// of the skill, and no server can take the address of another's skill. Another scheme becomes the first folder, as in
// skill://SERVER/git:/PATH.
func (b *backend) skillURI(own string) string {
	scheme, path, hasPath := strings.Cut(own, "://")
	if !hasPath || strings.Contains(scheme, "/") {
		return b.renamedURI(own)
	}

	if scheme != "skill" {
		path = scheme + ":/" + path
	}

	return skillScheme + b.member.Prefix + "/" + path
}

// splitSkillURI reverses skillURI. The prefix is "" if the address does not have that form.
func splitSkillURI(uri string) (prefix, own string) {
	rest, isSkill := strings.CutPrefix(uri, skillScheme)
	prefix, path, hasPath := strings.Cut(rest, "/")
	if !isSkill || !hasPath {
		return "", ""
	}

	scheme, below, hasScheme := strings.Cut(path, ":/")
	if hasScheme && !strings.Contains(scheme, "/") {
		return prefix, scheme + "://" + below
	}

	return prefix, skillScheme + path
}

// ownSkillURI leaves an address as the server wrote it, unless it would lead to another server.
func (b *backend) ownSkillURI(own string) string {
	named := b.sess.backendWithPrefix(prefixInURI(own))
	if named != nil && named != b {
		return b.skillURI(own)
	}

	return own
}

// resolveSkill returns the server for the address of a skill, or of a file or directory in it. Instructions and the texts of
// skills have the server's own addresses, so those work, too, if only one server has them.
func (s *session) resolveSkill(ctx context.Context, uri string) (destination, error) {
	if t := s.parseRenamedURI(uri); t.backend != nil {
		return t, nil
	}

	prefix, own := splitSkillURI(uri)
	named := s.backendWithPrefix(prefix)
	only := s.onlyBackend()

	if only != nil && (named != nil || !s.g.isAbsent(prefix)) {
		return destination{only, uri}, nil
	}

	if named != nil {
		return named.chooseSkillURI(ctx, own, uri), nil
	}

	if s.g.isAbsent(prefixInURI(uri)) {
		return destination{}, s.g.missing(jsonrpc.InvalidParams, prefixInURI(uri), "no server has %q", uri)
	}

	owners := s.skillOwners(ctx, uri)

	switch len(owners) {
	case 0:
		return destination{}, s.g.missing(jsonrpc.InvalidParams, "", "no server has %q; skills have addresses such as skill://SERVER/NAME/SKILL.md", uri)
	case 1:
		return destination{owners[0], uri}, nil
	}

	return destination{}, rpcErrorf(jsonrpc.InvalidParams, "%d servers may have %q; add the name of the server, as in %q",
		len(owners), uri, owners[0].skillURI(uri))
}

// chooseSkillURI decides whether an address that begins with the server's prefix is already the server's own, as when a skill
// has the name of its server.
func (b *backend) chooseSkillURI(ctx context.Context, withoutPrefix, whole string) destination {
	files := b.knownFiles(ctx)
	if !covers(files, withoutPrefix) && covers(files, whole) {
		return destination{b, whole}
	}

	return destination{b, withoutPrefix}
}

// skillOwners returns the servers that may have an address without a prefix.
func (s *session) skillOwners(ctx context.Context, uri string) []*backend {
	all := s.allBackends()
	s.lists(ctx, listKinds[skillsList], all) // Servers whose lists are unknown start together.

	owners := slices.DeleteFunc(slices.Clone(all), func(b *backend) bool { return !covers(b.knownFiles(ctx), uri) })
	if len(owners) > 0 {
		return owners
	}

	if b := s.linkOwner(uri); b != nil {
		return []*backend{b}
	}

	if b := s.templateOwner(ctx, uri); b != nil {
		return []*backend{b}
	}

	return slices.DeleteFunc(all, func(b *backend) bool { return b.skillSettings() == nil }) // Servers need not list their skills.
}

// covers reports whether an address is one of the files, a directory above one, or inside of a skill among them.
func covers(files []string, uri string) bool {
	return slices.ContainsFunc(files, func(file string) bool {
		root, isSkill := strings.CutSuffix(file, "/SKILL.md")
		return file == uri || strings.HasPrefix(file, uri+"/") || (isSkill && strings.HasPrefix(uri, root+"/"))
	})
}
