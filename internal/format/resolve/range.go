package resolve

import (
	"math"
	"slices"
	"strings"

	library "github.com/Masterminds/semver/v3"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Range is a parsed version range: npm's syntax, an exact version string, or a dist-tag.
type Range struct {
	text string
	tag  string   // set for dist-tags, in which case sets is empty
	sets [][]test // alternatives, each a list of tests that must all match
}

// test is a comparison: "<", "<=", ">", ">=", "=" or "!=".
type test struct {
	op string
	v  semver
}

// MaxRange is the maximum length of a range.
const MaxRange = 256

// tagRE matches dist-tags, except vVersion and x. otherRE matches versions that are not SemVer, such as 2025.06.18; as
// a range, they only match themselves.
var (
	otherRE  = lazyregexp.New(`^[vV]?\d+([._+-]?[0-9A-Za-z]+)*$`)
	tagRE    = lazyregexp.New(`^[A-Za-z][A-Za-z0-9._-]*$`)
	vVersion = lazyregexp.New(`^[vV]\d`)
)

// ParseRange parses a range. "" is the dist-tag latest, and "*" any stable version. It fails with Invalid if s is not a
// range, version or tag.
//
// It follows npm's rules instead of those of the semver library, which rejects a prerelease for ">=2.0.0-beta <3"
// because one of the comparisons has none.
func ParseRange(s string) (Range, error) {
	r := Range{text: strings.TrimSpace(s)}
	if len(r.text) > MaxRange {
		return r, core.Errorf(core.Invalid, "the range has %d characters; the limit is %d", len(r.text), MaxRange)
	}

	if r.text == "" {
		r.text = "latest"
	}

	if corrected, changed := core.WithPoints(r.text); changed {
		return r, core.Errorf(core.Invalid, "%q is not a version range", clip(s)).WithHint("use points in versions: %s", clip(corrected))
	}

	if tagRE.MatchString(r.text) && !isX(r.text) && !vVersion.MatchString(r.text) {
		r.tag = r.text
		return r, nil
	}

	for part := range strings.SplitSeq(r.text, "||") {
		set, ok := parseSet(part)
		if !ok && otherRE.MatchString(r.text) {
			r.sets = nil
			return r, nil
		}

		if !ok {
			return Range{text: r.text}, core.Errorf(core.Invalid, "%q is not a version range", clip(s)).
				WithHint("use 1.4.2, ^1.4.0, ~1.4, \">=1.2 <2\", 1.x, or a tag such as latest; see mcpm help ranges")
		}

		r.sets = append(r.sets, set)
	}

	return r, nil
}

func isX(s string) bool { return s == "x" || s == "X" || s == "*" }

var (
	hyphenRE = lazyregexp.New(`^\s*(\S+)\s+-\s+(\S+)\s*$`)
	// A comparison. Spaces may follow the operator; "~>" is "~", and "=>" is ">=".
	partRE = lazyregexp.New(`^(\^|~>?|[<>!]=|=[<>]|[<>=])?\s*([vV]?[0-9xX*][^\s,^~<>=!]*)[\s,]*`)
	// A version whose parts may be missing or x.
	partialRE = lazyregexp.New(`^[vV]?(\d+|[xX*])(?:\.(\d+|[xX*]))?(?:\.(\d+|[xX*]))?(?:-([0-9A-Za-z.-]+))?(?:\+([0-9A-Za-z.-]+))?$`)
)

// parseSet parses one alternative of a range.
func parseSet(s string) ([]test, bool) {
	if m := hyphenRE.FindStringSubmatch(s); m != nil {
		from, ok1 := parsePartial(m[1])

		to, ok2 := parsePartial(m[2])
		if !ok1 || !ok2 {
			return nil, false
		}

		return append(from.tests(">="), to.tests("<=")...), true
	}

	set := []test{} // empty: any version

	for s = strings.TrimLeft(s, " \t\r\n"); s != ""; {
		m := partRE.FindStringSubmatch(s)
		if m == nil {
			return nil, false
		}

		p, ok := parsePartial(m[2])
		if !ok {
			return nil, false
		}

		set = append(set, p.tests(m[1])...)
		s = s[len(m[0]):]
	}

	return set, true
}

// partial is a version that may lack parts.
type partial struct {
	semver
	parts int // number of given parts: major, minor and patch
}

func parsePartial(s string) (partial, bool) {
	var p partial

	m := partialRE.FindStringSubmatch(s)
	if m == nil {
		return p, false
	}

	for i, to := range []*uint64{&p.major, &p.minor, &p.patch} {
		text := m[i+1]
		if text == "" || isX(text) {
			return p, m[4] == "" || i == 0 // a prerelease requires all three
		}

		var ok bool
		if *to, ok = number(text); !ok || *to > math.MaxUint64/20 {
			return p, false
		}

		p.parts++
	}

	p.pre = m[4]

	return p, (m[4] == "" || identifiers(m[4], true)) && (m[5] == "" || identifiers(m[5], false))
}

// next returns the first version after all versions that start with the first n parts. It has the lowest possible
// prerelease, so that its prereleases are also excluded.
func (p partial) next(n int) semver {
	switch n {
	case 1:
		return semver{p.major + 1, 0, 0, "0"}
	case 2:
		return semver{p.major, p.minor + 1, 0, "0"}
	}

	return semver{p.major, p.minor, p.patch + 1, "0"}
}

// nothing matches no version.
var nothing = test{"<", semver{0, 0, 0, "0"}}

// tests converts an operator and a partial version to comparisons.
func (p partial) tests(op string) []test {
	v := p.semver
	if p.parts == 0 {
		if op == "<" || op == ">" || op == "!=" {
			return []test{nothing}
		}

		return nil
	}

	between := func(n int) []test { return []test{{">=", v}, {"<", p.next(n)}} }

	switch op {
	case "^":
		switch {
		case v.major > 0 || p.parts == 1:
			return between(1)
		case v.minor > 0 || p.parts == 2:
			return between(2)
		}

		return between(3)
	case "~", "~>":
		return between(min(p.parts, 2))
	case ">":
		if p.parts < 3 {
			next := p.next(p.parts)
			next.pre = ""

			return []test{{">=", next}}
		}
	case "<=", "=<":
		if p.parts < 3 {
			return []test{{"<", p.next(p.parts)}}
		}

		op = "<="
	case "<":
		if p.parts < 3 {
			v.pre = "0"
		}
	case "=>":
		op = ">="
	case "", "=":
		if p.parts < 3 {
			return between(p.parts)
		}

		op = "="
	case "!=":
		if p.parts < 3 {
			return []test{nothing}
		}
	}

	return []test{{op, v}}
}

// fits reports whether a version is in the range. Prereleases only match if a comparison in the same alternative has a
// prerelease of the same major.minor.patch.
func (r Range) fits(v semver) bool {
	for _, set := range r.sets {
		ok, named := true, v.pre == ""
		for _, t := range set {
			c := v.compare(t.v)
			switch t.op {
			case "<":
				ok = ok && c < 0
			case "<=":
				ok = ok && c <= 0
			case ">":
				ok = ok && c > 0
			case ">=":
				ok = ok && c >= 0
			case "=":
				ok = ok && c == 0
			case "!=":
				ok = ok && c != 0
			}
			// Limits such as <3.0.0-0 are generated, so they do not allow prereleases.
			named = named || t.v.pre != "" && t.v.sameTriple(v)
		}

		if ok && named {
			return true
		}
	}

	return false
}

// Overlaps reports whether a version can be in both ranges. Prereleases count like other versions, and tags overlap nothing.
func (r Range) Overlaps(other Range) bool {
	for _, a := range r.sets {
		for _, b := range other.sets {
			if possible(slices.Concat(a, b)) {
				return true
			}
		}
	}

	return false
}

// possible reports whether no lower limit is above an upper one.
func possible(set []test) bool {
	for _, low := range set {
		for _, high := range set {
			if low.op[0] != '>' && low.op != "=" || high.op[0] != '<' && high.op != "=" {
				continue
			}

			if c := low.v.compare(high.v); c > 0 || c == 0 && (low.op == ">" || high.op == "<") {
				return false
			}
		}
	}

	return true
}

// String returns the range as written.
func (r Range) String() string { return r.text }

// Tag returns the dist-tag, or "" if it is a range.
func (r Range) Tag() string { return r.tag }

// Fits reports whether a version is in the range, given the server's dist-tags. A version always matches itself, even
// if it is not SemVer. Prereleases only match ranges with a prerelease of the same major.minor.patch.
func (r Range) Fits(version string, tags map[string]string) bool {
	if r.text == version {
		return true
	}

	if r.tag != "" {
		return tags[r.tag] == version
	}

	v, ok := parseSemver(version)

	return ok && r.fits(v)
}

// Save returns the range to write to mcp.json for a version that was requested as r: the user's range, or "^version" if
// there was none or it was a tag. Versions that are not SemVer are pinned. If they are not even valid ranges, the tag
// is kept; the lockfile has the exact version.
func (r Range) Save(version string) string {
	if r.tag == "" {
		return r.text
	}

	if _, err := core.ParseVersion(version); err == nil {
		return "^" + version
	}

	if _, err := library.NewConstraint(version); err == nil { // used to validate mcp.json
		return version
	}

	return r.tag
}

func clip(s string) string {
	if len(s) > 80 {
		return strings.ToValidUTF8(s[:80], "") + "..."
	}

	return s
}
