package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
)

// Unmarshal is json.Unmarshal for a file that a person may have saved, in any encoding that Text supports. Errors have
// the form of those of Text, with the position of the mistake.
func Unmarshal(data []byte, v any) error {
	text, err := Text(data)
	if err != nil {
		return err
	}

	return Explain(text, json.Unmarshal(text, v))
}

// Explain adds the line and column to an error of encoding/json about a text, and replaces the names of Go types. The
// result completes a sentence that starts with the name of the text. It is nil if err is.
func Explain(text []byte, err error) error {
	var (
		syntax   *json.SyntaxError
		mismatch *json.UnmarshalTypeError
	)

	switch {
	case err == nil:
		return nil
	case len(bytes.TrimSpace(text)) == 0:
		return errors.New("is empty")
	case errors.As(err, &syntax):
		return fmt.Errorf("is not valid JSON: %s: %w", Position(text, int(syntax.Offset)-1), err)
	case errors.As(err, &mismatch):
		field := "the value"
		if mismatch.Field != "" {
			field = fmt.Sprintf("%q", mismatch.Field)
		}

		return fmt.Errorf("has a wrong value: %s: %s must be %s", Position(text, int(mismatch.Offset)-1), field, expected(mismatch.Type))
	}

	return fmt.Errorf("is not valid: %s", strings.TrimPrefix(err.Error(), "json: "))
}

// Position returns the place of a byte as editors show it: "line 3, column 5".
func Position(text []byte, offset int) string {
	before := text[:min(max(offset, 0), len(text))]
	line := before[bytes.LastIndexByte(before, '\n')+1:]

	return fmt.Sprintf("line %d, column %d", 1+bytes.Count(before, []byte("\n")), 1+utf8.RuneCount(line))
}

func expected(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Pointer:
		return expected(t.Elem())
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Slice, reflect.Array:
		return "a list"
	case reflect.Map, reflect.Struct:
		return "an object"
	case reflect.Float32, reflect.Float64:
		return "a number"
	}

	return "a whole number"
}
