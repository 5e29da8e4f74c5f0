package meter

import (
	"bytes"
	"encoding/json"
	"iter"
)

// This file finds values in JSON without decoding it, because encoding/json would take longer than most calls may be delayed. It
// does not validate, so nothing that enforces a rule may use it.

// span is the position of a value in a text.
type span struct{ from, to int }

func skipSpace(text []byte, i int) int {
	for i < len(text) && text[i] <= ' ' {
		i++
	}

	return i
}

// skipString returns the position after the string that starts at i.
func skipString(text []byte, i int) int {
	if n := bytes.IndexByte(text[i+1:], '"'); n >= 0 && text[i+n] != '\\' {
		return i + n + len(`""`)
	}

	// A text with one escaped quote usually has many, so searching for each would be slower.
	for i++; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}

	return len(text)
}

// skipValue returns the position of the comma, colon, or bracket that follows the value at i.
func skipValue(text []byte, i int) int {
	for depth := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i = skipString(text, i) - 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth == 0 {
				return i
			}

			depth--
		case ',', ':':
			if depth == 0 {
				return i
			}
		}
	}

	return len(text)
}

// children yields the items of an array, or the keys and values of an object in turn, if the text starts with open.
func children(text []byte, open byte) iter.Seq[span] {
	return func(yield func(span) bool) {
		i := skipSpace(text, 0)
		if i == len(text) || text[i] != open {
			return
		}

		for i < len(text) && text[i] != '}' && text[i] != ']' {
			from := skipSpace(text, i+1)
			i = skipValue(text, from)

			to := i
			for to > from && text[to-1] <= ' ' {
				to--
			}

			if to == from || !yield(span{from, to}) {
				return
			}
		}
	}
}

// members yields the keys of an object, without quotes, and the positions of their values.
func members(object []byte) iter.Seq2[[]byte, span] {
	return func(yield func([]byte, span) bool) {
		var key []byte

		for at := range children(object, '{') {
			switch {
			case key != nil:
				if !yield(key, at) {
					return
				}

				key = nil
			case at.to-at.from < len(`""`):
				return
			default:
				key = object[at.from+1 : at.to-1]
			}
		}
	}
}

func (s span) of(text []byte) []byte { return text[s.from:s.to] }

// field returns the value at a path of keys, or nil.
func field(object []byte, path ...string) []byte {
	for _, name := range path {
		at, found := find(object, name)
		if !found {
			return nil
		}

		object = at.of(object)
	}

	return object
}

func find(object []byte, name string) (span, bool) {
	for key, at := range members(object) {
		if string(key) == name {
			return at, true
		}
	}

	return span{}, false
}

// maxText limits the bytes of names and IDs. Longer ones count as missing.
const maxText = 512

// textOf returns the content of a string, or another value as it is written.
func textOf(value []byte) string {
	switch {
	case len(value) > maxText:
		return ""
	case len(value) < len(`""`) || value[0] != '"':
		return string(value)
	case bytes.IndexByte(value, '\\') < 0:
		return string(value[1 : len(value)-1])
	}

	var text string

	_ = json.Unmarshal(value, &text) // An invalid string counts as missing.

	return text
}

// withField returns a copy of an object in which a path of keys has a value, and all else is unchanged. It returns the object
// itself if something on the path is not an object.
func withField(object, value []byte, path ...string) []byte {
	if len(path) == 0 {
		return value
	}

	start := skipSpace(object, 0)
	if start == len(object) || object[start] != '{' {
		return object
	}

	if at, found := find(object, path[0]); found {
		return bytes.Join([][]byte{object[:at.from], withField(at.of(object), value, path[1:]...), object[at.to:]}, nil)
	}

	var comma []byte
	if next := skipSpace(object, start+1); next < len(object) && object[next] != '}' {
		comma = []byte(",")
	}

	added := withField([]byte("{}"), value, path[1:]...)

	return bytes.Join([][]byte{object[:start+1], []byte(`"` + path[0] + `":`), added, comma, object[start+1:]}, nil)
}
