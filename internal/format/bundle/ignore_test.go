package bundle_test

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/mcphub/mcphub/internal/format/bundle"
)

// utf16Text encodes text like echo in PowerShell.
func utf16Text(s string) string {
	var out []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + s)) {
		out = binary.LittleEndian.AppendUint16(out, u)
	}

	return string(out)
}

// TestIgnoreFilesAsPeopleSaveThem: ignore files in all encodings keep private.txt out of the bundle. If a pattern
// silently matched nothing, private files would be published.
func TestIgnoreFilesAsPeopleSaveThem(t *testing.T) {
	long := strings.Repeat("#", 100<<10) + "\n"
	for _, file := range []string{".mcpmignore", ".gitignore"} {
		for name, text := range map[string]string{
			"plain":                         "*.log\nprivate.txt\n",
			"UTF-8 with a mark":             "\ufeffprivate.txt\n",
			"UTF-16":                        utf16Text("private.txt\r\n"),
			"two files with marks, joined":  "\ufeff*.log\n\ufeffprivate.txt\n",
			"carriage returns":              "*.log\rprivate.txt\r",
			"a comment in Windows-1252":     "# B\xfcro\nprivate.txt\n",
			"spaces and tabs around":        "  private.txt \t\n",
			"a no-break space at the end":   "private.txt\u00a0\n",
			"./ in front":                   "./private.txt\n",
			"quoted, as cmd's echo does it": "\"private.txt\"\n",
			"a comment behind it":           "private.txt # my notes\n",
			"a very long line before it":    long + "private.txt\n",
			"letters in another case":       "Private.TXT\n",
			"a class of POSIX":              "[[:alpha:]]rivate.txt\n",
			"a bracket in brackets":         "[]p]rivate.txt\n",
		} {
			root := t.TempDir()
			write(t, root, map[string]string{file: text, "private.txt": "x", "server.js": "x"})

			files, err := bundle.Pack(root, bundle.Options{})
			if err != nil || slices.Contains(paths(files), "private.txt") || !slices.Contains(paths(files), "server.js") {
				t.Errorf("%s, %s: got %q, %v", file, name, paths(files), err)
			}
		}
	}
}

func TestIgnoreFilesFromWindows(t *testing.T) {
	root := t.TempDir()
	write(t, root, map[string]string{
		".mcpmignore":       "private\\notes.txt\r\ndrafts\\\r\n\\#hash\r\ncafe\u0301.txt\r\n",
		"private/notes.txt": "x", "private/other.txt": "x", "drafts/a": "x", "#hash": "x", "caf\u00e9.txt": "x",
	})

	files, err := bundle.Pack(root, bundle.Options{})
	if want := []string{".mcpmignore", "private/other.txt"}; err != nil || !slices.Equal(paths(files), want) {
		t.Errorf("got %q, %v, want %q", paths(files), err, want)
	}
}

// TestIgnoreFilesThatCannotBeRead: publishing stops if a pattern cannot be read.
func TestIgnoreFilesThatCannotBeRead(t *testing.T) {
	tests := []struct{ name, file, text, want string }{
		{"Windows-1252", ".mcpmignore", "B\xfcro.txt\n", `".mcpmignore" is not UTF-8: line 1 has the byte 0xfc, as in Windows-1252 or another encoding`},
		{"UTF-16 without a mark", ".gitignore", "a\x00\n\x00", `".gitignore" contains NUL bytes: it is UTF-16 without a byte-order mark, or not a text file`},
		{"an impossible range", "sub/.gitignore", "a\n[z-a].txt\n", `"sub/.gitignore" line 2: the pattern "[z-a].txt" has a range in [ ] that matches nothing`},
		{"saved by Notepad as text", ".mcpmignore.txt", "private.txt\n", `mcpm does not read ".mcpmignore.txt"`},
		{"too long", ".gitignore", strings.Repeat("a\n", 600<<10), `".gitignore" has 1228800 bytes; the limit is 1048576`},
		{"too many patterns", ".gitignore", strings.Repeat("a\n", 5001), `".gitignore" has more than 5000 patterns`},
	}
	for _, tt := range tests {
		root := t.TempDir()
		write(t, root, map[string]string{tt.file: tt.text, "a": "x"})

		if files, err := bundle.Pack(root, bundle.Options{}); err == nil || err.Error() != tt.want {
			t.Errorf("%s: got %q, %v", tt.name, paths(files), err)
		}
	}
}

// TestIncludedPackagesAreWhole: packages that .mcpmignore includes keep their built files, even if .gitignore excludes
// directories with this name. Otherwise they could not be imported.
func TestIncludedPackagesAreWhole(t *testing.T) {
	root := t.TempDir()
	write(t, root, map[string]string{
		".gitignore": "node_modules\ndist\n*.log\nnode_modules/.cache\n", ".mcpmignore": "!node_modules/\n!/dist/\nnode_modules/typescript/\n*.map\n",
		"dist/index.js": "", "debug.log": "", "sub/dist/x": "",
		"node_modules/zod/dist/index.js": "", "node_modules/zod/dist/index.js.map": "", "node_modules/zod/.gitignore": "dist", "node_modules/zod/a.log": "",
		"node_modules/typescript/lib/tsc.js": "", "node_modules/.cache/x": "",
	})
	files, err := bundle.Pack(root, bundle.Options{})

	want := []string{".gitignore", ".mcpmignore", "dist/index.js", "node_modules/zod/.gitignore", "node_modules/zod/a.log", "node_modules/zod/dist/index.js"}
	if err != nil || !slices.Equal(paths(files), want) {
		t.Errorf("got %q, %v, want %q", paths(files), err, want)
	}
}

// TestFindSecretsInUTF16: a token in a file from PowerShell is found, and the file does not count as binary.
func TestFindSecretsInUTF16(t *testing.T) {
	root := t.TempDir()
	write(t, root, map[string]string{"token.txt": utf16Text("my token\r\ngh" + "p_" + strings.Repeat("aB3d", 9) + "\r\n")})

	found, err := bundle.FindSecrets(root, []bundle.File{{Path: "token.txt"}})
	if err != nil || len(found) != 1 || found[0].Rule != "github-token" || found[0].Line != 2 {
		t.Errorf("got %+v, %v", found, err)
	}
}

// TestSampleKeysOfPackages: sample keys in bundled packages do not stop publishing, but those in the author's own files
// do.
func TestSampleKeysOfPackages(t *testing.T) {
	root := t.TempDir()
	key := "-----BEGIN PRIV" + "ATE KEY-----\n"
	write(t, root, map[string]string{"node_modules/jose/README.md": key, "server/node_modules/a/id_rsa": key, "my_node_modules/key": key})

	files, err := bundle.Pack(root, bundle.Options{})
	if err != nil {
		t.Fatal(err)
	}

	found, err := bundle.FindSecrets(root, files)
	if err != nil || len(found) != 1 || found[0].File != "my_node_modules/key" {
		t.Errorf("got %+v, %v", found, err)
	}
}

func FuzzIgnoreFile(f *testing.F) {
	for _, s := range []string{"a/**/b", "!*.log", "[[:alpha:]", `\`, "[!]]", "[a-", utf16Text("x"), "**", "a\\b"} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, text string) {
		root := t.TempDir()
		write(t, root, map[string]string{".mcpmignore": text, "a/b/c.txt": "x"})
		_, _ = bundle.Pack(root, bundle.Options{})
	})
}
