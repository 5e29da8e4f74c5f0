package imports

import (
	"maps"
	"testing"
)

func TestCertainty(t *testing.T) {
	for _, c := range []struct {
		scan     func(string, func(Import)) bool
		text     string
		want     map[string]Certainty
		complete bool
	}{
		{Node, "import {x} from 'a'\nrequire('b/c'); try { require('d') } catch {}\n// import 'e'\nimport('f')",
			map[string]Certainty{"a": Static, "b/c": Required, "d": Uncertain, "e": Uncertain, "f": Uncertain}, true},
		{Node, "require(name)", map[string]Certainty{}, false},
		{Python, "import a.b as x, c\nfrom . import y\ntry:\n  import d\n\"\"\"\nimport e\n\"\"\"\n",
			map[string]Certainty{"a.b": Static, "c": Static, ".": Static, "d": Uncertain, "e": Uncertain}, true},
		{Python, "__import__(name)", map[string]Certainty{}, false},
	} {
		got := map[string]Certainty{}
		if complete := c.scan(c.text, func(i Import) { got[i.Name] = i.Certainty() }); complete != c.complete || !maps.Equal(got, c.want) {
			t.Errorf("%q: got %v and %v", c.text, got, complete)
		}
	}
}

func FuzzImports(f *testing.F) {
	f.Add("from a import b; import c as d\nrequire(/**/'x')")
	f.Fuzz(func(t *testing.T, text string) {
		check := func(i Import) {
			if i.Certainty() > Static || i.Offset > len(text) {
				t.Error(i.Name, i.Offset)
			}
		}

		Node(text, check)
		Python(text, check)
	})
}
