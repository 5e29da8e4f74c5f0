package contentstore_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// pack stores files as an archive.
func pack(t *testing.T, s contentstore.Store, id string, files map[string]string) *contentstore.Pack {
	t.Helper()

	done, err := s.Unpack(id, func(to *contentstore.Packer) error {
		for name, text := range files {
			if strings.HasPrefix(text, "-> ") {
				continue
			}

			if err := to.File(name, strings.HasPrefix(text, "#!"), strings.NewReader(text)); err != nil {
				return err
			}
		}

		return nil
	})
	must(t, err)

	return done
}

// TestBuild: a tree from archives has all their files, and the same digest in every store.
func TestBuild(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}

	files := map[string]string{"long.txt": strings.Repeat("0123456789", 300_000)}
	for name, text := range sample {
		files[name] = text
	}

	other := contentstore.Store{Dir: t.TempDir()}

	first, err := other.NewBuilder()
	must(t, err)
	must(t, first.Place("", pack(t, other, "one", files)))

	early := first.Digest()

	must(t, first.Link(".bin/cli", "../a/bin/cli"))

	want, err := first.Finish("x", "")
	must(t, err)

	if want == early {
		t.Error("a link did not change the digest")
	}

	pack(t, s, "one", files)

	for range 2 {
		b, err := s.NewBuilder()
		must(t, err)
		must(t, b.Place("", s.Pack("one")))
		must(t, b.Link(".bin/cli", "../a/bin/cli"))

		got, err := b.Finish("x", "note of x")
		must(t, err)

		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}

		tree, err := s.Open("x", want, true)
		must(t, err)

		if len(tree.Added) > 0 {
			t.Errorf("files that are not listed: %q", tree.Added)
		}

		if text, err := os.ReadFile(filepath.Join(tree.Dir, "long.txt")); err != nil || string(text) != files["long.txt"] {
			t.Errorf("long.txt has %d bytes: %v", len(text), err)
		}
	}
}

// TestPackChecks: archives with a lost or changed file are unknown, so that they are downloaded again.
func TestPackChecks(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}

	change := map[string]func(path string) error{
		"lost":    os.Remove,
		"changed": func(path string) error { return os.WriteFile(path, []byte("other"), 0o644) },
		"longer":  func(path string) error { return os.WriteFile(path, []byte("not the same length"), 0o644) },
	}
	for name, do := range change {
		p := pack(t, s, name, map[string]string{"a/index.js": name, "b.txt": "second"})
		if got := p.Paths(); !slices.Equal(got, []string{"a/index.js", "b.txt"}) {
			t.Errorf("paths %q", got)
		}

		if s.Pack(name) == nil {
			t.Errorf("%s: the archive is not known", name)
		}

		path := filepath.Join(s.Dir, "packs", name, "a", "index.js")
		must(t, os.Chmod(path, 0o644))
		must(t, do(path))

		if s.Pack(name) != nil {
			t.Errorf("%s: the archive still counts as complete", name)
		}
	}

	must(t, os.WriteFile(filepath.Join(s.Dir, "packs", "lost.index"), []byte("mcpm tree 1\n2\n"), 0o600))

	if s.Pack("lost") != nil {
		t.Error("a list without its last lines counts as complete")
	}
}

func TestBadPaths(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}

	b, err := s.NewBuilder()
	must(t, err)

	for _, path := range []string{"", "/etc/x", "../x", "a/../../x", "a//b"} {
		_, err := s.Unpack("x", func(to *contentstore.Packer) error { return to.File(path, false, strings.NewReader("")) })
		if core.KindOf(err) != core.Invalid {
			t.Errorf("%q in an archive: %v", path, err)
		}

		if err := b.File(path, false, strings.NewReader("")); core.KindOf(err) != core.Invalid {
			t.Errorf("%q in a tree: %v", path, err)
		}
	}

	if err := b.Place("../..", pack(t, s, "x", map[string]string{"a": "b"})); core.KindOf(err) != core.Invalid {
		t.Errorf("an archive outside of the tree: %v", err)
	}

	if err := b.Link("a", "../../x"); core.KindOf(err) != core.Invalid {
		t.Errorf("a link out of the tree: %v", err)
	}

	must(t, b.Discard())
}

// TestGCKeepsPacks: archives that a tree uses stay, and the lists of others go with their files.
func TestGCKeepsPacks(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}
	used := pack(t, s, "used", map[string]string{"a": "one"})
	pack(t, s, "unused", map[string]string{"a": "two"})

	b, err := s.NewBuilder()
	must(t, err)
	must(t, b.Place("x", used))
	_, err = b.Finish("tree", "")
	must(t, err)

	freed, err := s.GC(func(string) bool { return true }, false)
	must(t, err)

	if freed.Files != 1 || s.Pack("used") == nil || s.Pack("unused") != nil {
		t.Errorf("%+v freed", freed)
	}

	if left, err := os.ReadDir(filepath.Join(s.Dir, "packs")); err != nil || len(left) != 2 {
		t.Errorf("%d files left, %v", len(left), err)
	}
}

// fresh unpacks an archive that only this process knows.
func fresh(t *testing.T, s contentstore.Store, id string, names ...string) *contentstore.Pack {
	t.Helper()

	p, err := s.UnpackNew(id, func(to *contentstore.Packer) error {
		for _, name := range names {
			if err := to.File(name, false, strings.NewReader(id+" "+name)); err != nil {
				return err
			}
		}

		return nil
	})
	must(t, err)

	return p
}

// TestAdopt: a new archive becomes a part of a tree, and later processes find it there, but not if one of its files was
// replaced or the tree is gone.
func TestAdopt(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}
	outer, inner, other := fresh(t, s, "outer", "a.js", "z/b.js"), fresh(t, s, "inner", "package.json"), fresh(t, s, "other", "x.js", "y.js")

	b, err := s.NewBuilder()
	must(t, err)

	for _, c := range []struct {
		at   string
		pack *contentstore.Pack
		want bool
	}{{"m/outer", outer, true}, {"m/outer/m/inner", inner, true}, {"m/again", outer, false}, {"m/outer", other, false}, {"m/other", other, true}} {
		got, err := b.Adopt(c.at, c.pack)
		must(t, err)

		if got != c.want {
			t.Errorf("%s: adopted: %v", c.at, got)
		}
	}

	must(t, b.Place("m/again", outer))
	must(t, b.File("m/other/x.js", false, strings.NewReader("another")))

	digest, err := b.Finish("tree", "")
	must(t, err)

	tree, err := s.Open("tree", digest, true)
	must(t, err)

	if len(tree.Added) > 0 {
		t.Errorf("files that are not listed: %q", tree.Added)
	}

	for id, want := range map[string][]string{"outer": {"a.js", "z/b.js"}, "inner": {"package.json"}, "other": nil, "none": nil} {
		p := s.Pack(id)
		if (p != nil) != (want != nil) || (p != nil && !slices.Equal(p.Paths(), want)) {
			t.Errorf("%s: %+v", id, p)
		}
	}

	found := s.Pack("outer")
	if text, err := found.Read("z/b.js"); err != nil || string(text) != "outer z/b.js" {
		t.Errorf("%q, %v", text, err)
	}

	must(t, s.Remove("tree"))

	b, err = s.NewBuilder()
	must(t, err)

	if err := b.Place("x", found); !errors.Is(err, contentstore.ErrGone) || !found.Gone() {
		t.Errorf("an archive of a removed tree: %v", err)
	}

	if s.Pack("outer") != nil {
		t.Error("an archive of a removed tree is still known")
	}

	must(t, b.Discard())
}

// TestKeep: an archive that no tree has is only known to later processes after Keep, and gone with a discarded tree.
func TestKeep(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}

	kept := fresh(t, s, "kept", "a")
	if s.Pack("kept") != nil {
		t.Error("it is known before it is kept")
	}

	must(t, kept.Keep())

	if p := s.Pack("kept"); p == nil || p.Gone() {
		t.Error("it is unknown after it was kept")
	}

	lost := fresh(t, s, "lost", "a")

	b, err := s.NewBuilder()
	must(t, err)

	if ok, err := b.Adopt("x", lost); err != nil || !ok {
		t.Errorf("%v, %v", ok, err)
	}

	must(t, b.Discard())

	if !lost.Gone() {
		t.Error("its files were removed, but it does not know it")
	}

	must(t, lost.Keep())
}

// TestTreesAtOnce: trees that share new archives are complete when they are built at the same time.
func TestTreesAtOnce(t *testing.T) {
	s := contentstore.Store{Dir: t.TempDir()}

	for round := range 20 {
		packs := make([]*contentstore.Pack, 10)
		for i := range packs {
			packs[i] = fresh(t, s, fmt.Sprint(round, "-", i), "a", "b/c")
		}

		var group sync.WaitGroup

		for n := range 6 {
			group.Go(func() {
				if err := build(s, fmt.Sprint(round, "-", n), packs); err != nil {
					t.Error(err)
				}
			})
		}

		group.Wait()
	}
}

// build builds a tree and reads all of its files.
func build(s contentstore.Store, id string, packs []*contentstore.Pack) error {
	b, err := s.NewBuilder()
	if err != nil {
		return err
	}

	for i, p := range packs {
		at := fmt.Sprint("m/", i)

		adopted, err := b.Adopt(at, p)
		if err == nil && !adopted {
			err = b.Place(at, p)
		}

		if err != nil {
			return err
		}
	}

	digest, err := b.Finish(id, "")
	if err != nil {
		return err
	}

	_, err = s.Open(id, digest, true)

	return err
}
