package proof_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func key(seed byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32)) }

func follow(t testing.TB, chain ...json.RawMessage) *proof.Root {
	t.Helper()

	root, err := proof.Follow(nil, chain)
	if err != nil {
		t.Fatal(err)
	}

	return root
}

// proofOf returns the proof in a log with one entry.
func proofOf(root *proof.Root) *proof.Proof {
	s := proof.NewStatement(proof.Publication{Hub: root.Origin, Name: "@acme/db", Version: "1.0.0", PublishedAt: now}, "sha256:00", nil)
	tree := tlog.Tree{N: 1, Hash: tlog.RecordHash(core.JSON(s.Entry(core.JSON(s))))}

	return &proof.Proof{Statement: string(core.JSON(s)), Checkpoint: proof.NewCheckpoint(root.Origin, tree, key(2), now).String()}
}

// TestEveryByteCounts changes each byte of each signed thing.
func TestEveryByteCounts(t *testing.T) {
	first := proof.FirstRoot(key(1), key(2), now)
	root := follow(t, first)
	inclusion := proofOf(root)

	verify := func(p proof.Proof) error {
		logged, err := p.Included()
		if err != nil {
			return err
		}

		return root.VerifyProof(&p, logged)
	}

	for name, tt := range map[string]struct {
		text  []byte
		check func([]byte) error
	}{
		"root":      {first, func(b []byte) error { _, err := proof.ParseRoot(b); return err }},
		"next root": {root.Rotate(key(1), key(3), key(4), false, now), func(b []byte) error { _, err := proof.Follow(root, []json.RawMessage{b}); return err }},
		"document":  {core.JSON(proof.Seal("text/plain", []byte("a"), key(2))), func(b []byte) error { _, err := root.Open(b, "text/plain"); return err }},
		"bundle": {proof.NewBundle(proof.Seal(proof.InTotoType, []byte(inclusion.Statement), key(2))), func(b []byte) error {
			_, err := root.OpenBundle(b)
			return err
		}},
		"statement": {[]byte(inclusion.Statement), func(b []byte) error {
			return verify(proof.Proof{Statement: string(b), Checkpoint: inclusion.Checkpoint})
		}},
		"checkpoint": {[]byte(inclusion.Checkpoint), func(b []byte) error {
			return verify(proof.Proof{Statement: inclusion.Statement, Checkpoint: string(b)})
		}},
	} {
		if err := tt.check(tt.text); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		for i := range tt.text {
			changed := bytes.Clone(tt.text)
			changed[i] ^= 1

			if err := tt.check(changed); core.KindOf(err) != core.Integrity {
				t.Errorf("%s with another byte %d: %v", name, i, err)
			}
		}
	}
}

func TestRotation(t *testing.T) {
	first := proof.FirstRoot(key(1), key(2), now)
	second := follow(t, first).Rotate(key(1), key(3), key(4), false, now)
	rotated := follow(t, first, second)
	revoked := follow(t, first, second, rotated.Rotate(key(3), key(5), key(6), true, now))

	for _, tt := range []struct {
		root   *proof.Root
		signer byte
		at     time.Time
		want   string
	}{
		{rotated, 2, now, ""}, {rotated, 4, now.AddDate(1, 0, 0), ""}, {revoked, 6, now, ""},
		{rotated, 2, now.Add(time.Hour), "retired"}, {revoked, 2, now, "revoked"}, {rotated, 3, now, "no signature of a key"},
	} {
		err := tt.root.VerifyCheckpoint(proof.NewCheckpoint(rotated.Origin, tlog.Tree{N: 1}, key(tt.signer), tt.at))
		if (err == nil) != (tt.want == "") || (err != nil && !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("key %d under version %d: %v, want %q", tt.signer, tt.root.Version, err, tt.want)
		}
	}

	if _, err := follow(t, first).Open(core.JSON(proof.Seal("a", nil, key(4))), "a"); !errors.Is(err, proof.ErrUnknownKey) {
		t.Errorf("a newer key: %v", err)
	}

	if _, err := rotated.Open(core.JSON(proof.Seal("a", nil, key(4))), "b"); err == nil {
		t.Error("a document passes as another type")
	}

	for name, chain := range map[string][]json.RawMessage{
		"no first root": {second}, "repeated": {first, second, second}, "empty": nil,
		"signed by the signing key": {first, follow(t, first).Rotate(key(2), key(3), key(4), false, now)},
	} {
		if _, err := proof.Follow(nil, chain); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestCheckpointIsANote: the library of the Go checksum database reads it.
func TestCheckpointIsANote(t *testing.T) {
	verifier, err := note.NewVerifier(proof.LogKey("example.com/log", key(2).Public().(ed25519.PublicKey)).String())
	if err != nil {
		t.Fatal(err)
	}

	n, err := note.Open([]byte(proof.NewCheckpoint("example.com/log", tlog.Tree{N: 5}, key(2), now).String()), note.VerifierList(verifier))
	if err != nil || n.Text != "example.com/log\n5\n"+(tlog.Hash{}).String()+"\n" {
		t.Errorf("%+v, %v", n, err)
	}
}

func TestPolicyRules(t *testing.T) {
	const workflow = "https://github.com/acme/db/.github/workflows/release.yml@refs/tags/v1"

	imported := func(signers ...[]string) *proof.Logged {
		return &proof.Logged{Statement: &proof.Statement{Predicate: proof.Publication{Imported: true}}, Checked: proof.Checked{Signers: signers}}
	}

	for _, tt := range []struct {
		policy string
		logged *proof.Logged
		want   string
	}{
		{`{}`, nil, ""},
		{`{"requireSignature": true}`, nil, "requireSignature"},
		{`{"requireSignature": true}`, imported(), "requireSignature"},
		{`{"requireSignature": true}`, imported([]string{workflow}), ""},
		{`{"publishers": ["*"]}`, imported(), "publishers"},
		{`{"builders": ["https://github.com/acme/*"]}`, imported([]string{"eve@example.com", workflow}), ""},
		{`{"builders": ["https://github.com/acme/*"]}`, imported([]string{workflow}, []string{"eve@example.com"}), "builders"},
		{`{"builders": ["https://github.com/acme/db"]}`, imported([]string{workflow}), "builders"},
		{`{"minimumReleaseAge": "1d"}`, nil, "minimumReleaseAge"},
		{`{"servers": ["@other/*"], "requireLog": true}`, nil, ""},
		{`{"servers": ["ACME/my_db"], "requireLog": true}`, nil, "requireLog"},
		{`{"requireLog": true, "exceptions": [{"server": "@acme/*", "rule": "requireLog", "reason": "r", "until": "2026-03-01"}]}`, nil, ""},
		{`{"requireLog": true, "exceptions": [{"server": "@acme/*", "rule": "requireLog", "reason": "r", "until": "2026-02-28"}]}`, nil, "requireLog"},
		{`{"requireLog": true, "exceptions": [{"server": "@acme/*", "rule": "requireLog", "reason": "r", "version": "2.0.0"}]}`, nil, "requireLog"},
		{`{"requireLog": true, "exceptions": [{"server": "@acme/*", "rule": "builders", "reason": "r"}]}`, nil, "requireLog"},
	} {
		list, err := proof.ParsePolicies([]byte(tt.policy), "test")
		if err != nil {
			t.Fatal(err)
		}

		got := ""

		for _, v := range list[0].Check(proof.Facts{Name: "@acme/my-db", Version: "1.0.0", Logged: tt.logged, Now: now}) {
			if v.Exception == nil {
				got += v.Rule
			}
		}

		if got != tt.want {
			t.Errorf("%s: refused by %q, want %q", tt.policy, got, tt.want)
		}
	}
}

func TestPolicyFiles(t *testing.T) {
	const text = "// ours\r\n{\r\n\t\"requireLog\": true,\r\n}\r\n"

	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}

	for _, saved := range []string{text, "\ufeff" + text, string(wide), "[" + text + "] // end"} {
		if list, err := proof.ParsePolicies([]byte(saved), "test"); err != nil || len(list) != 1 || !list[0].RequireLog {
			t.Errorf("%q: %v", saved, err)
		}
	}

	for _, invalid := range []string{
		"", "null", "[null]", "true", `{} {}`, `{"publisher": ["@a"]}`, `{"publishers": []}`, `{"publishers": "@a"}`, `{"requireLog": "true"}`,
		`{"credentials": ["password"]}`, `{"minimumReleaseAge": "week"}`, `{"witnesses": ["a+b+c"]}`, `{"witnessQuorum": 1}`, `{"hubs": ["example.com"]}`,
		`{"exceptions": [{"server": "*", "rule": "requireLog"}]}`, `{"exceptions": [{"server": "*", "rule": "all", "reason": "r"}]}`,
	} {
		if _, err := proof.ParsePolicies([]byte(invalid), "test"); core.KindOf(err) != core.Invalid {
			t.Errorf("%q: %v", invalid, err)
		}
	}
}

func FuzzFormats(f *testing.F) {
	first := proof.FirstRoot(key(1), key(2), now)
	root := follow(f, first)

	for _, seed := range [][]byte{first, core.JSON(proofOf(root)), []byte(proofOf(root).Checkpoint), []byte(`{"publishers": ["@a*"]}`)} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		if c, err := proof.ParseCheckpoint(string(data)); err == nil && c.String() != string(data) {
			t.Errorf("the checkpoint became %q", c)
		}

		if next, err := proof.Follow(root, []json.RawMessage{data}); err == nil {
			t.Errorf("a root without a signature of the first one: %+v", next)
		}

		if _, err := root.OpenBundle(data); err == nil {
			t.Error("a bundle without a signature")
		}

		var p proof.Proof
		if json.Unmarshal(data, &p) == nil {
			if logged, err := p.Included(); err == nil && root.VerifyProof(&p, logged) == nil && p.Statement != proofOf(root).Statement {
				t.Errorf("a proof of %s", p.Statement)
			}
		}

		policies, _ := proof.ParsePolicies(data, "fuzz")
		for _, p := range policies {
			p.Check(proof.Facts{Name: "@acme/db", Now: now})
		}
	})
}
