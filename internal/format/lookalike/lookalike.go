// Package lookalike compares names the way people misread and mistype them.
package lookalike

import (
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
)

// Imitates reports whether a name in another namespace looks like a popular one: its namespace or its whole name reads the
// same, or both parts are close.
func Imitates(name, popular core.Name) bool {
	if Skeleton(name.Scope()) == Skeleton(popular.Scope()) || Skeleton(string(name)) == Skeleton(string(popular)) {
		return true
	}

	return near(Brand(name.Scope()), Brand(popular.Scope())) && near(name.Base(), popular.Base())
}

// Misspells reports whether the part after the slash is a typo of a popular one. The same word is no typo, since many publishers
// name a server postgres. Neither is the word with a plural or a number at its end.
func Misspells(base, popular string) bool {
	const shortest = 8

	a := Bare(base)
	b := Bare(popular)
	if Stem(a) == Stem(b) {
		return false
	}

	return Skeleton(a) == Skeleton(b) || (len(b) >= shortest && OneEdit(a, b))
}

func near(a, b string) bool {
	const shortest = 4

	a = Skeleton(a)
	b = Skeleton(b)

	return a == b || (len(b) >= shortest && OneEdit(a, b))
}

// OneEdit reports whether one added, removed, or changed letter or one swap turns a into b.
func OneEdit(a, b string) bool {
	if max(len(a)-len(b), len(b)-len(a)) > 1 {
		return false
	}

	// Without the common start and end, at most two letters are left.
	for a != "" && b != "" && a[0] == b[0] {
		a = a[1:]
		b = b[1:]
	}

	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a = a[:len(a)-1]
		b = b[:len(b)-1]
	}

	return max(len(a), len(b)) <= 2 && core.EditDistance(a, b) == 1
}

// Brand returns the part of a namespace that people recognize: "acme" for io.github.acme and com.acme.
func Brand(namespace string) string {
	namespace = strings.ToLower(namespace)
	if login, ok := strings.CutPrefix(namespace, "io.github."); ok {
		return login
	}

	if _, rest, ok := strings.Cut(namespace, "."); ok {
		return rest
	}

	return namespace
}

// Bare returns a word in lower case without separators.
func Bare(s string) string {
	return strings.Map(func(r rune) rune {
		switch r {
		case '-', '_', '.', '/', '@':
			return -1
		}

		return unicode.ToLower(r)
	}, s)
}

// Stem returns a word without a plural or a number at its end.
func Stem(s string) string { return strings.TrimRight(s, "s0123456789") }

// Skeleton returns a form of a word that is the same for ASCII words that look alike.
func Skeleton(s string) string {
	s = strings.Map(commonShape, Bare(s))
	s = strings.ReplaceAll(s, "rn", "m")

	return strings.ReplaceAll(s, "vv", "w")
}

// commonShape returns the same letter for characters that look alike.
func commonShape(r rune) rune {
	switch r {
	case '0':
		return 'o'
	case '1', 'i':
		return 'l'
	case '5':
		return 's'
	}

	return r
}

// Latin returns the Latin letter that a lowercase Cyrillic or Greek letter looks like, or the letter itself.
func Latin(r rune) rune {
	const (
		foreign = "асԁеһіјкӏморԛѕтухԝнвαεικνορτυχɡı"
		latin   = "acdehijklmopqstyxwhbaeikvoptuxgi"
	)

	if r < 0x100 || r > 0x52f {
		return r
	}

	if i := strings.IndexRune(foreign, r); i >= 0 {
		return rune(latin[i/2])
	}

	return r
}
