package input_test

import (
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/mcphub/mcphub/internal/lib/input"
)

// in encodes a text like Windows editors, with a byte-order mark.
func in(encoding, s string) string {
	switch encoding {
	case "UTF-8":
		return "\xef\xbb\xbf" + s
	case "UTF-16LE", "UTF-16BE":
		order := binary.AppendByteOrder(binary.LittleEndian)
		if encoding == "UTF-16BE" {
			order = binary.BigEndian
		}

		var out []byte
		for _, u := range utf16.Encode([]rune("\ufeff" + s)) {
			out = order.AppendUint16(out, u)
		}

		return string(out)
	case "UTF-32LE":
		var out []byte
		for _, r := range "\ufeff" + s {
			out = binary.LittleEndian.AppendUint32(out, uint32(r))
		}

		return string(out)
	case "UTF-32BE":
		var out []byte
		for _, r := range "\ufeff" + s {
			out = binary.BigEndian.AppendUint32(out, uint32(r))
		}

		return string(out)
	}

	return s
}

var encodings = []string{"", "UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"}

func TestTextDecodesWhatItsMarkDeclares(t *testing.T) {
	for _, encoding := range encodings {
		for _, s := range []string{"", "a", "Büro 東京 😀\r\nb\n"} {
			got, err := input.Text([]byte(in(encoding, s)))
			if err != nil || string(got) != s {
				t.Errorf("%s: got %q, %v, want %q", encoding, got, err, s)
			}
		}
	}
}

func TestTextRefuses(t *testing.T) {
	tests := []struct{ name, data, want string }{
		{"Windows-1252", "a\nB\xfcro", "is not UTF-8: line 2 has the byte 0xfc, as in Windows-1252 or another encoding"},
		{"UTF-16 without a mark", "a\x00b\x00", "contains NUL bytes: it is UTF-16 without a byte-order mark, or not a text file"},
		{"half a unit", "\xff\xfea", "is truncated UTF-16 text"},
		{"half a surrogate pair", "\xff\xfe\x00\xd8a\x00", "is not valid UTF-16, despite its byte-order mark: line 1 has an incomplete character"},
	}
	for _, tt := range tests {
		if got, err := input.Text([]byte(tt.data)); err == nil || err.Error() != tt.want {
			t.Errorf("%s: got %q, %v", tt.name, got, err)
		}
	}
}

func TestSecretKeepsItsValue(t *testing.T) {
	for _, encoding := range encodings {
		for _, tt := range []struct{ text, want string }{
			{"abc", "abc"}, {"abc\n", "abc"}, {"abc\r\n", "abc"}, {"abc\r", "abc"}, {"abc\n\n", "abc\n"},
			{" \tabc \n", " \tabc "}, {"", ""}, {"\n", ""}, {"-----\nkey\n-----\n", "-----\nkey\n-----"},
		} {
			got, err := input.Secret(strings.NewReader(in(encoding, tt.text)), 100)
			if err != nil || got != tt.want {
				t.Errorf("%s %q: got %q, %v", encoding, tt.text, got, err)
			}
		}
	}
}

func TestSecretIsNeverCut(t *testing.T) {
	for _, encoding := range encodings {
		fits := strings.Repeat("a", 10)
		if got, err := input.Secret(strings.NewReader(in(encoding, fits+"\r\n")), 10); err != nil || got != fits {
			t.Errorf("%s: got %q, %v", encoding, got, err)
		}

		for _, n := range []int{11, 1000} {
			if got, err := input.Secret(strings.NewReader(in(encoding, strings.Repeat("a", n))), 10); err == nil || err.Error() != "has more than 10 bytes" {
				t.Errorf("%s, %d bytes: got %q, %v", encoding, n, got, err)
			}
		}
	}
}

// TestLineLeavesTheRest: a program can write a password and keep the pipe open.
func TestLineLeavesTheRest(t *testing.T) {
	for _, encoding := range encodings {
		rest := strings.NewReader("rest")

		got, err := input.Line(io.MultiReader(strings.NewReader(in(encoding, "äbc\r\n")), rest), 100)
		if err != nil || got != "äbc" || rest.Len() != 4 {
			t.Errorf("%s: got %q, %v, and %d bytes are left", encoding, got, err, rest.Len())
		}
	}
}

func FuzzText(f *testing.F) {
	for _, encoding := range encodings {
		f.Add(in(encoding, "Büro 😀\r\n"))
	}

	f.Add("B\xfcro")
	f.Fuzz(func(t *testing.T, s string) {
		text, err := input.Text([]byte(s))
		if err != nil {
			return
		}

		if again, err := input.Text([]byte(in("UTF-16BE", string(text)))); err != nil || string(again) != string(text) {
			t.Errorf("%q became %q, %v", text, again, err)
		}
	})
}
