package input

import (
	"bytes"

	"github.com/tailscale/hujson"
)

// JSON parses JSON with comments and trailing commas. Unlike hujson, it accepts a comment on the last line without a
// line break after it, which many editors leave. Packing the value returns the same text.
func JSON(text []byte) (hujson.Value, error) {
	v, err := hujson.Parse(text)
	if err == nil || !commentOnLastLine(text) {
		return v, err
	}

	v, again := hujson.Parse(append(bytes.Clone(text), '\n'))
	if again != nil {
		return v, err
	}

	v.AfterExtra = bytes.TrimSuffix(v.AfterExtra, []byte("\n"))

	return v, nil
}

// PlainJSON replaces the comments and trailing commas of JSON with spaces, so that positions stay the same.
func PlainJSON(text []byte) ([]byte, error) {
	plain, err := hujson.Standardize(text)
	if err == nil || !commentOnLastLine(text) {
		return plain, err
	}

	plain, again := hujson.Standardize(append(bytes.Clone(text), '\n'))
	if again != nil {
		return text, err
	}

	return plain[:len(text)], nil
}

func commentOnLastLine(text []byte) bool {
	return bytes.Contains(text[bytes.LastIndexByte(text, '\n')+1:], []byte("//"))
}
