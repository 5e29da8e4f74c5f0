package contentstore

import (
	"errors"
	"strings"
	"testing"
)

// On Windows and macOS, the second file replaces the first.
func TestNamesThatDifferInLetterCase(t *testing.T) {
	s := Store{Dir: t.TempDir()}

	pack, err := s.UnpackNew("a", func(p *Packer) error {
		return errors.Join(p.File("README.md", false, strings.NewReader("first")), p.File("readme.md", false, strings.NewReader("the second")))
	})
	if err != nil {
		t.Fatal(err)
	}

	b, err := s.NewBuilder()
	if err != nil {
		t.Fatal(err)
	}

	if err := b.Place("a", pack); err != nil {
		t.Fatal(err)
	}

	digest, err := b.Finish("tree", "")
	if err != nil {
		t.Fatal(err)
	}

	if _, err := s.Open("tree", digest, true); err != nil {
		t.Error(err)
	}
}
