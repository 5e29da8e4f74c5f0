package store_test

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
)

const manifestDigest = "sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"

const lockText = `{
  "lockfileVersion": 1,
  "note": "of a later version",
  "servers": {
    "@acme/db": {
      "artifacts": [
        {
          "type": "bundle",
          "integrity": "sha512-7iaw3Ur350mqGo7jwQrpkj9hiYB3Lkc/iBml1JQODbJ6wYX4oOHV+E+IvIh/1nsUNzLDBMxfqa2Ob1f1ACio/w==",
          "size": 12
        }
      ],
      "dependencies": {
        "@acme/core": ">=1 <2"
      },
      "manifest": "` + manifestDigest + `",
      "registry": "https://hub.example.com",
      "signer": {
        "key": "of a later version"
      },
      "tools": "` + manifestDigest + `",
      "version": "1.4.2"
    },
    "io.github.acme/core": {
      "manifest": "` + manifestDigest + `",
      "registry": "https://hub.example.com",
      "version": "1.0.0"
    }
  }
}
`

// TestLockfileRoundTrip: reading and writing a lockfile gives the same text, including unknown fields.
func TestLockfileRoundTrip(t *testing.T) {
	l, err := store.ParseLockfile([]byte(lockText))
	if err != nil {
		t.Fatal(err)
	}

	got, err := l.Bytes()
	if err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff(lockText, string(got)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	next := l.Derive()
	for _, name := range l.Names() {
		e := *l.Servers[name]
		fresh := store.Locked{Version: e.Version, Registry: e.Registry, Manifest: e.Manifest, Artifacts: e.Artifacts, Tools: e.Tools, Dependencies: e.Dependencies}
		fresh.Keep(&e)
		next.Servers[name] = &fresh
	}

	if got, _ := next.Bytes(); string(got) != lockText {
		t.Errorf("a rewritten entry lost something:\n%s", cmp.Diff(lockText, string(got)))
	}
}

func TestParseLockfileRefuses(t *testing.T) {
	entry := func(s string) string { return `{"lockfileVersion": 1, "servers": {"@acme/db": {` + s + `}}}` }
	for _, tt := range []struct {
		name, text, want string
		kind             core.Kind
	}{
		{"empty", ``, `it is empty`, core.Invalid},
		{"a merge", "{\n<<<<<<< HEAD\n", `line 2, column 1: it contains merge conflict markers (<<<<<<<)`, core.Conflict},
		{"no version", `{}`, `lockfileVersion is missing or not a number`, core.Invalid},
		{"version as text", `{"lockfileVersion": "1"}`, `lockfileVersion is missing or not a number`, core.Invalid},
		{"newer", `{"lockfileVersion": 2}`, `lockfileVersion is 2; this mcpm supports 1`, core.Conflict},
		{"list", `{"lockfileVersion": 1, "servers": []}`, `servers is not an object`, core.Invalid},
		{
			"bad name", `{"lockfileVersion": 1, "servers": {"../x": {}}}`,
			`line 1, column 44: servers: server name "../x": use namespace/name with letters, digits, '.', '_' and '-', up to 200 characters`, core.Invalid,
		},
		{
			"twice", `{"lockfileVersion": 1, "servers": {"@acme/db": {"version": "1.0.0", "manifest": "` + manifestDigest +
				`"}, "acme/db": {"version": "1.0.0", "manifest": "` + manifestDigest + `"}}}`, `servers: duplicate entry @acme/db`, core.Invalid,
		},
		{"no version of it", entry(``), `line 1, column 48: servers.@acme/db: version "" is not a version`, core.Invalid},
		{"path in version", entry(`"version": "../../etc"`), `line 1, column 48: servers.@acme/db: version "../../etc" is not a version`, core.Invalid},
		{
			"bad digest", entry(`"version": "1.0.0", "manifest": "sha256:../../x"`),
			`line 1, column 48: servers.@acme/db: manifest "sha256:../../x" is not sha256: and 64 hex digits`, core.Invalid,
		},
		{
			"weak integrity", entry(`"version": "1.0.0", "manifest": "` + manifestDigest + `", "artifacts": [{"type": "bundle", "integrity": "md5-x"}]`),
			`line 1, column 48: servers.@acme/db: artifacts[0].integrity "md5-x" is not sha512-...`, core.Invalid,
		},
		{
			"a member outside", entry(`"version": "1.0.0", "manifest": "` + manifestDigest + `", "members": ["../x"]`),
			`line 1, column 48: servers.@acme/db: members[0] "../x" is not a workspace directory`, core.Invalid,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := store.ParseLockfile([]byte(tt.text))
			if err == nil || err.Error() != tt.want || core.KindOf(err) != tt.kind {
				t.Errorf("got  %v (%s)\nwant %s (%s)", err, core.KindOf(err), tt.want, tt.kind)
			}
		})
	}
}

func FuzzLockfile(f *testing.F) {
	f.Add([]byte(lockText))
	f.Add([]byte(sharedLock))
	f.Add([]byte(`{"lockfileVersion":1,"servers":{"a/b":{"version":"1","manifest":"` + manifestDigest + `","x":[1,{"y":null}]}},"z":1e3}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		l, err := store.ParseLockfile(data)
		if err != nil {
			if core.KindOf(err) == "" {
				t.Errorf("an error without a kind: %v", err)
			}

			return
		}

		once, err := l.Bytes()
		if err != nil {
			t.Fatal(err)
		}

		again, err := store.ParseLockfile(once)
		if err != nil {
			t.Fatalf("what was written is refused: %v\n%s", err, once)
		}

		if twice, _ := again.Bytes(); !bytes.Equal(once, twice) {
			t.Errorf("not stable:\n%s\n%s", once, twice)
		}
	})
}
