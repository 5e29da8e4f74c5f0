package pep508

import (
	"strconv"
	"strings"
)

// scanner reads a text from left to right.
type scanner struct {
	text string
	at   int
}

func (p *scanner) rest() string { return p.text[p.at:] }

// skip skips the first of the words that comes next, and reports whether there was one.
func (p *scanner) skip(words ...string) bool {
	for _, word := range words {
		if strings.HasPrefix(p.rest(), word) {
			p.at += len(word)
			return true
		}
	}

	return false
}

// while reads the characters that belong to a set.
func (p *scanner) while(in func(byte) bool) string {
	start := p.at
	for p.at < len(p.text) && in(p.text[p.at]) {
		p.at++
	}

	return p.text[start:p.at]
}

// space skips blanks.
func (p *scanner) space() { p.while(func(c byte) bool { return c == ' ' || c == '\t' }) }

// number reads digits.
func (p *scanner) number() (uint64, bool) {
	start := p.at

	digits := p.while(isDigit)

	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || len(digits) > maxDigits {
		p.at = start
		return 0, false
	}

	return n, true
}

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') }
