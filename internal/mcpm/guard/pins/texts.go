package pins

import (
	"maps"
	"unicode/utf8"
)

const (
	maxText  = 256 << 10 // maxText limits one file of a skill that is kept, in bytes.
	maxTexts = 8 << 20   // maxTexts limits all of them.
)

// DigestOf returns the digest of a skill's file, in the form in which servers list it.
func DigestOf(content []byte) string { return digest(content) }

// KeepText stores a file of a skill, so that a change of it can be shown. It leaves out binary and large files.
func (s *Store) KeepText(content []byte) error {
	if len(content) > maxText || !utf8.Valid(content) {
		return nil
	}

	sum := digest(content)

	return s.update(func(f *File) error {
		if _, kept := f.Texts[sum]; kept {
			return nil
		}

		size := f.dropUnusedTexts()
		if size+len(content) > maxTexts {
			return nil
		}

		f.Texts[sum] = string(content)
		f.changed = true

		return nil
	})
}

// dropUnusedTexts removes the files that belong to no trusted or waiting skill, and returns the size of the others.
func (f *File) dropUnusedTexts() (size int) {
	used := map[string]bool{}

	for _, p := range f.Pins {
		for _, sum := range SkillOf(p.Definition).Files {
			used[sum] = true
		}
	}

	for _, w := range f.Waiting {
		for _, sum := range SkillOf(w.Definition).Files {
			used[sum] = true
		}
	}

	maps.DeleteFunc(f.Texts, func(sum, _ string) bool { return !used[sum] })

	for _, text := range f.Texts {
		size += len(text)
	}

	return size
}
