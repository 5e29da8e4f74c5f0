package input

import (
	"bytes"
	"fmt"
)

// MaxNesting is the maximum nesting depth of a configuration file. Real files have about ten levels. Recursive parsers
// crash at about a million, and some need quadratic memory.
const MaxNesting = 500

// Nested returns an error for JSON, with or without comments, that is nested deeper than MaxNesting. The error
// completes a sentence that starts with the name of the text.
func Nested(text []byte) error {
	if i := TooDeep(text, MaxNesting); i >= 0 {
		return fmt.Errorf("is nested deeper than %d levels on line %d", MaxNesting, 1+bytes.Count(text[:i], []byte("\n")))
	}

	return nil
}

// MaxKeys is the maximum number of keys in a TOML or YAML file. Their parsers take quadratic time, which is seconds for
// 100 KB of keys. Real files have a few hundred.
const MaxKeys = 10000

// FewKeys returns an error for TOML with more than MaxKeys keys and tables, in the form of Nested.
func FewKeys(text []byte) error {
	if n := bytes.Count(text, []byte("=")) + bytes.Count(text, []byte("\n[")); n > MaxKeys {
		return fmt.Errorf("has %d keys; at most %d are allowed", n, MaxKeys)
	}

	return nil
}

// TooDeep returns the position where JSON, with or without comments, exceeds a nesting depth, or -1.
func TooDeep(text []byte, most int) int {
	depth := 0

	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{', '[':
			depth++

			if depth > most {
				return i
			}
		case '}', ']':
			depth--
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case '/':
			i = skipComment(text, i)
		}
	}

	return -1
}

// skipComment returns the position of the last byte of the comment at i, or i if there is none.
func skipComment(text []byte, i int) int {
	end := ""

	switch {
	case bytes.HasPrefix(text[i:], []byte("//")):
		end = "\n"
	case bytes.HasPrefix(text[i:], []byte("/*")):
		end = "*/"
	default:
		return i
	}

	j := bytes.Index(text[i+2:], []byte(end))
	if j < 0 {
		return len(text)
	}

	return i + 2 + j + len(end) - 1
}
