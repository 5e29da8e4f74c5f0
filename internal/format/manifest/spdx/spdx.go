// Package spdx parses SPDX license expressions, such as "Apache-2.0 OR (MIT AND BSD-3-Clause)". It supports the grammar
// of SPDX 2.3, annex D, and the identifiers that published packages use.
package spdx

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

//go:embed ids.txt
var ids string

var known = sync.OnceValue(func() map[string]string {
	m := map[string]string{}
	for _, id := range strings.Fields(ids) {
		m[strings.ToLower(id)] = id
	}

	return m
})

var (
	tokenRE = lazyregexp.New(`\(|\)|[A-Za-z0-9.:+-]+`)
	idRE    = lazyregexp.New(`^[A-Za-z0-9.-]+\+?$`)
	refRE   = lazyregexp.New(`^(DocumentRef-[A-Za-z0-9.-]+:)?LicenseRef-[A-Za-z0-9.-]+$`)
)

// Check parses an expression and returns its unknown identifiers. It returns an error for invalid syntax.
func Check(expr string) (unknown []string, err error) {
	if rest := strings.TrimSpace(tokenRE.ReplaceAllString(expr, "")); rest != "" {
		return nil, fmt.Errorf("unexpected %q in a license expression", rest)
	}

	p := &parser{tokens: tokenRE.FindAllString(expr, -1)}
	if err := p.or(0); err != nil {
		return nil, err
	}

	if p.at < len(p.tokens) {
		return nil, fmt.Errorf("unexpected %q after %q; join licenses with AND or OR", p.tokens[p.at], p.tokens[p.at-1])
	}

	return p.unknown, nil
}

// Canonical returns an expression as SPDX spells it: "mit or apache-2.0" becomes "MIT OR Apache-2.0", and "Apache License
// 2.0" becomes "Apache-2.0". What it does not recognize stays as it is.
func Canonical(expr string) string {
	words := slices.DeleteFunc(strings.Fields(strings.ToLower(strings.ReplaceAll(expr, ",", " "))), func(w string) bool {
		return slices.Contains([]string{"the", "license", "licence", "version"}, w)
	})
	if id := known()[strings.Join(words, "-")]; id != "" {
		return id
	}

	spelled := tokenRE.ReplaceAllStringFunc(strings.Join(strings.Fields(expr), " "), func(token string) string {
		if upper := strings.ToUpper(token); upper == "AND" || upper == "OR" || upper == "WITH" {
			return upper
		}

		return cmp.Or(known()[strings.ToLower(token)], token)
	})
	if _, err := Check(spelled); err != nil {
		return strings.TrimSpace(expr)
	}

	return spelled
}

type parser struct {
	tokens  []string
	at      int
	unknown []string
}

func (p *parser) next() string {
	if p.at == len(p.tokens) {
		return ""
	}

	p.at++

	return p.tokens[p.at-1]
}

func (p *parser) accept(word string) bool {
	if p.at < len(p.tokens) && p.tokens[p.at] == word {
		p.at++
		return true
	}

	return false
}

func (p *parser) or(depth int) error {
	for {
		if err := p.and(depth); err != nil {
			return err
		}

		if !p.accept("OR") {
			return nil
		}
	}
}

func (p *parser) and(depth int) error {
	for {
		if err := p.simple(depth); err != nil {
			return err
		}

		if !p.accept("AND") {
			return nil
		}
	}
}

func (p *parser) simple(depth int) error {
	if depth > 16 {
		return fmt.Errorf("parentheses nest deeper than 16")
	}

	if p.accept("(") {
		if err := p.or(depth + 1); err != nil {
			return err
		}

		if !p.accept(")") {
			return fmt.Errorf("a closing ) is missing")
		}

		return nil
	}

	id := p.next()
	switch {
	case id == "":
		return fmt.Errorf("a license is missing at the end")
	case refRE.MatchString(id):
		return nil
	case !idRE.MatchString(id) || id == "AND" || id == "OR" || id == "WITH":
		return fmt.Errorf("%q is not a license identifier", id)
	}

	if known()[strings.ToLower(strings.TrimSuffix(id, "+"))] == "" {
		p.unknown = append(p.unknown, id)
	}

	if p.accept("WITH") {
		if ex := p.next(); !idRE.MatchString(ex) {
			return fmt.Errorf("an exception is missing after WITH")
		}
	}

	return nil
}
