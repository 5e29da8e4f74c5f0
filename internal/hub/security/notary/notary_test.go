package notary_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/mirror"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/security/notary/witness"
)

type fixture struct {
	*notary.Service
	t     testing.TB
	ctx   context.Context
	store *sqlstore.Store
	acme  core.Actor
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}

	return value
}

func (f *fixture) ok(err error) {
	f.t.Helper()

	if err != nil {
		f.t.Fatal(err)
	}
}

func newFixture(t testing.TB) *fixture {
	log, now := slog.New(slog.DiscardHandler), func() time.Time { return time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC) }
	f := &fixture{
		t: t, ctx: t.Context(), store: storetest.Open(t, now),
	}

	reg := registry.New(registry.Config{Store: f.store, Log: log, Now: now})
	f.Service = must(notary.New(f.ctx, notary.Config{Store: f.store, Registry: reg, Log: log, Now: now, HTTP: http.DefaultClient}))
	reg.AddCondition(f.CheckUpload)

	account := &core.Account{ID: core.NewID(), Name: "acme", Email: "acme@example.com", Role: core.RoleUser}
	f.ok(f.store.CreateAccount(f.ctx, account, core.Event{}))
	f.acme = core.Actor{
		AccountID: account.ID, Name: "acme", Scopes: core.Scopes, Namespaces: []string{"acme"}, SessionID: "s", Login: core.Login{Factor: core.PasskeyFactor},
	}

	return f
}

func upload(name, version string, visibility core.Visibility) registry.Publish {
	return registry.Publish{Format: core.FormatMCP, Visibility: visibility, Manifest: fmt.Appendf(nil,
		`{"name": "@acme/%s", "version": %q, "description": "A server.", "servers": {"default": {"url": "https://%[1]s.example.com/mcp"}}}`, name, version)}
}

func (f *fixture) publish(name, version string) *core.Version {
	return must(f.Registry.Publishing.Publish(f.ctx, f.acme, upload(name, version, "")))
}

func (f *fixture) root() *proof.Root {
	root, _, err := f.Roots(f.ctx)
	f.ok(err)

	return root
}

// verify verifies a version like a client.
func (f *fixture) verify(s *notary.Service, v *core.Version, q wire.ProofQuery) *proof.Logged {
	p := must(s.Prove(f.ctx, v, q))
	root := must(proof.Follow(nil, p.Roots))
	proof := &proof.Proof{
		Index: p.Index, Salt: p.Salt, Statement: string(must(root.OpenBundle(p.Signature))), Hashes: p.Hashes, Checkpoint: p.Checkpoint, Checked: string(p.Checked),
	}
	logged := must(proof.Included())

	if err := root.VerifyProof(proof, logged); err != nil || logged.Matches(v.Version, v.ManifestDigest, "") != nil {
		f.t.Errorf("%s %s: %v, or another version", v.Name, v.Version, err)
	}

	return logged
}

// entries returns a whole log, one entry on each line.
func (f *fixture) entries(restricted bool) (all string) {
	f.ok(f.CatchUp(f.ctx))

	for {
		more := must(f.Entries(f.ctx, core.System(""), restricted, int64(strings.Count(all, "\n"))))
		if len(more) == 0 {
			return all
		}

		for _, e := range more {
			all += string(e) + "\n"
		}
	}
}

// tiles reads the log like a monitor.
type tiles struct{ *fixture }

func (tiles) Height() int                     { return 8 }
func (tiles) SaveTiles([]tlog.Tile, [][]byte) {}
func (f tiles) ReadTiles(list []tlog.Tile) (data [][]byte, _ error) {
	for _, t := range list {
		data = append(data, must(f.Tile(f.ctx, strings.TrimPrefix(t.Path(), "tile/8/"))))
	}

	return data, nil
}

// TestHistory: imports from before the log are logged once, also if a client comes first, and the tiles lead to the checkpoint.
func TestHistory(t *testing.T) {
	f := newFixture(t)
	starter := must(catalogs.Starter())[:5]
	must(mirror.New(f.Registry).Import(f.ctx, core.System(""), starter))

	for i := range 520 {
		f.ok(f.store.WriteRecords(f.ctx, core.Event{Action: notary.ActionRotated, After: core.JSON(map[string]int{"version": i})}))
	}

	v := f.publish("db", "1.0.0")
	first := f.verify(f.Service, v, wire.ProofQuery{})
	lines := strings.Split(strings.TrimSpace(f.entries(false)), "\n")
	c := must(f.Checkpoint(f.ctx))

	if all := strings.Join(lines, "\n"); first.Index != 0 || strings.Count(all, `"manifest"`) != 6 ||
		strings.Count(all, "@acme/db") != 1 || c.Tree.N != int64(len(lines)) {
		t.Fatalf("index %d, size %d:\n%.3000s", first.Index, c.Tree.N, all)
	}

	for _, i := range []int64{0, 255, 256, 511, 512, c.Tree.N - 1} {
		if got := must(tlog.TileHashReader(c.Tree, tiles{f}).ReadHashes([]int64{tlog.StoredHashIndex(0, i)})); got[0] != tlog.RecordHash([]byte(lines[i])) {
			t.Errorf("entry %d has another hash", i)
		}
	}

	p := must(f.Prove(f.ctx, v, wire.ProofQuery{Since: []int64{1, -1, 1 << 60}}))
	f.ok(c.Extends(first.Checkpoint, must(proof.SplitHashes(p.Consistency[0].Hashes))))

	if got := must(f.Tile(f.ctx, "entries/001.p/1")); string(got[2:]) != lines[256] || int(got[0])<<8|int(got[1]) != len(lines[256]) {
		t.Errorf("the tile of entries: %q", got)
	}

	for _, path := range []string{"0/002", "0/002.p/255", "1/000.p/3", "9/000", "data/000", "entries/003", "0/0", "../x", "0/x999/x999/x999/x999/x999/x999/999"} {
		if _, err := f.Tile(f.ctx, path); core.KindOf(err) != core.NotFound {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestChangesAreLogged(t *testing.T) {
	f := newFixture(t)
	v := f.publish("db", "1.0.0")
	must(f.Registry.Lifecycle.ChangeState(f.ctx, f.acme, "acme/db", "1.0.0", registry.Change{To: core.Yanked, Message: "a private remark"}))
	must(f.Rotate(f.ctx, core.System(""), notary.Rotation{}))

	for _, action := range []string{"advisory.published", "moderation.quarantined", "moderation.reported", "publisher.added", "token.created", "session.started"} {
		f.ok(f.store.WriteRecords(f.ctx, core.Event{Action: action, Subject: v.ServerID, ActorName: "eve", After: []byte(`{"id": "MCP-1"}`)}))
	}

	must(ownership.New(f.Registry).MoveServer(f.ctx, f.acme, "acme/db", "@acme/sql"))

	public, restricted := f.entries(false), f.entries(true)

	for text, logs := range map[string][2]bool{
		"version.published": {true}, "version.yanked": {true}, "trust.rotated": {true}, `"id":"MCP-1"`: {true}, "moderation.quarantined": {true},
		"publisher.added": {true}, `"from":"@acme/db"`: {true}, "moderation.reported": {false, true}, "token.created": {false, true},
		"session.started": {}, "version.submitted": {}, "remark": {}, `"eve"`: {},
	} {
		if strings.Contains(public, text) != logs[0] || strings.Contains(restricted, text) != logs[1] {
			t.Errorf("%s should be in %v:\n%s\n%s", text, logs, public, restricted)
		}
	}

	f.verify(f.Service, must(f.Registry.Version(f.ctx, "acme/sql", "1.0.0")), wire.ProofQuery{})
}

func TestPrivateServersAreNotInThePublicLog(t *testing.T) {
	f := newFixture(t)
	f.publish("db", "1.0.0")
	before := f.entries(false)

	v := must(f.Registry.Publishing.Publish(f.ctx, f.acme, upload("zebra", "1.0.0", core.Private)))
	must(f.Registry.Lifecycle.ChangeState(f.ctx, f.acme, "acme/zebra", "1.0.0", registry.Change{To: core.Deprecated, Message: "old"}))
	f.ok(f.store.WriteRecords(f.ctx, core.Event{Action: "advisory.published", Subject: v.ServerID}))

	if !f.verify(f.Service, v, wire.ProofQuery{}).Checkpoint.Restricted() || f.entries(false) != before || !strings.Contains(f.entries(true), `"salt"`) {
		t.Errorf("the public log:\n%s", f.entries(false))
	}

	if _, err := f.Entries(f.ctx, f.acme, true, 0); core.KindOf(err) != core.Forbidden {
		t.Errorf("a user reads the restricted log: %v", err)
	}

	f.ok(f.Registry.Lifecycle.SetVisibility(f.ctx, f.acme, "acme/zebra", "public"))

	if f.verify(f.Service, v, wire.ProofQuery{}).Checkpoint.Restricted() {
		t.Error("a public server stays in the restricted log")
	}
}

func TestSeveralHubs(t *testing.T) {
	f := newFixture(t)

	var (
		versions []*core.Version
		wg       sync.WaitGroup
	)

	for i := range 6 {
		versions = append(versions, f.publish("db", fmt.Sprintf("1.%d.0", i)))
	}

	other := must(notary.New(f.ctx, f.Config))
	must(other.Rotate(f.ctx, core.System(""), notary.Rotation{Revoke: true}))

	for _, s := range []*notary.Service{f.Service, other} {
		wg.Go(func() { must(0, s.CatchUp(f.ctx)) })

		for _, v := range versions {
			wg.Go(func() { f.verify(s, v, wire.ProofQuery{}) })
		}
	}

	wg.Wait()

	if all := f.entries(false); strings.Count(all, `"manifest"`) != 6 || strings.Count(all, "trust.rotated") != 1 {
		t.Errorf("the log:\n%s", all)
	}

	must(f.root().Open(must(f.Sign(f.ctx, "text/plain", nil)), "text/plain"))
}

func TestWhoPublished(t *testing.T) {
	f := newFixture(t)
	job := func(issuer string) func(*core.Actor) {
		return func(a *core.Actor) {
			a.Build = &core.Build{Issuer: issuer, Repository: "acme/db", Workflow: "ci.yml", Ref: "refs/tags/v1"}
		}
	}

	for i, tt := range []struct {
		change func(*core.Actor)
		want   string
	}{
		{func(*core.Actor) {}, "@acme passkey "},
		{func(a *core.Actor) { a.Login.Factor = core.SecondFactor }, "@acme mfa "},
		{func(a *core.Actor) { a.Login.Factor = core.OneFactor }, "@acme session "},
		{func(a *core.Actor) { a.KeyID = "k" }, "@acme key "},
		{func(a *core.Actor) { a.Login.Application = "editor" }, "@acme key "},
		{job("https://token.actions.githubusercontent.com"), "https://github.com/acme/db ci https://github.com/acme/db/.github/workflows/ci.yml@refs/tags/v1"},
		{job("https://git.example.com"), "https://git.example.com/acme/db ci https://git.example.com/acme/db//ci.yml@refs/tags/v1"},
	} {
		actor := f.acme
		tt.change(&actor)
		v := must(f.Registry.Publishing.Publish(f.ctx, actor, upload("db", fmt.Sprint("1.0.", i), "")))
		early := must(f.Evidence(f.ctx, v))
		p := f.verify(f.Service, v, wire.ProofQuery{}).Statement.Predicate

		if got := p.Publisher + " " + p.Credential + " " + p.Builder; got != tt.want ||
			early.Builder != p.Builder || must(f.Evidence(f.ctx, v)).Log.Index != int64(i) {
			t.Errorf("%q, want %q", got, tt.want)
		}
	}
}

func TestHubPolicies(t *testing.T) {
	f := newFixture(t)
	must(f.SetPolicy(f.ctx, core.System(""), "", []byte(`{"servers": ["@acme/db", "@acme/zebra"], "minimumReleaseAge": "7d",
		"exceptions": [{"server": "@acme/zebra", "rule": "minimumReleaseAge", "reason": "stripes"}]}`)))
	must(f.SetPolicy(f.ctx, f.acme, "acme", []byte(`{"credentials": ["passkey"]}`)))

	if anonymous := string(core.JSON(must(f.PoliciesFor(f.ctx, core.Actor{}, "acme/db", nil)))); !strings.Contains(anonymous, "7d") ||
		strings.Contains(anonymous, "zebra") ||
		strings.Contains(anonymous, "stripes") || strings.Contains(anonymous, "passkey") || len(must(f.PoliciesFor(f.ctx, f.acme, "acme/db", nil))) != 2 {
		t.Errorf("for a visitor: %s", anonymous)
	}

	f.publish("db", "1.0.0")
	f.acme.KeyID = "k"

	if _, err := f.Registry.Publishing.Publish(f.ctx, f.acme, upload("db", "1.0.1", "")); core.KindOf(err) != core.Forbidden ||
		!strings.Contains(err.Error(), "rule credentials of @acme") {
		t.Errorf("an upload with a key: %v", err)
	}

	if log := f.entries(true); strings.Count(log, notary.ActionExcepted) != 1 || strings.Count(log, notary.ActionPolicyChanged) != 2 {
		t.Errorf("the log:\n%s", log)
	}
}

func TestFindingsAreSigned(t *testing.T) {
	f := newFixture(t)
	v := f.publish("db", "1.0.0")
	v.Bundle = &core.Bundle{Digest: "sha256:ab"}
	builds := ""

	f.Attester = func(context.Context, *core.Version) ([]wire.Attestation, [][]string, error) {
		return []wire.Attestation{{Digest: "sha256:ab", Repository: "r", Commit: "c"}}, [][]string{{"workflow"}}, nil
	}
	f.Rebuilder = func(_ context.Context, _ *core.Version, repository, commit string) (*wire.Rebuild, error) {
		builds += repository + commit
		return &wire.Rebuild{Status: wire.RebuildMatches}, nil
	}

	for range 2 {
		f.ok(f.Attest(f.ctx, v))
		f.ok(f.Rebuild(f.ctx, v))
	}

	checked := f.verify(f.Service, v, wire.ProofQuery{}).Checked
	if !checked.Reproducible || len(checked.Signers) != 1 || builds != "rc" ||
		!must(f.Evidence(f.ctx, v)).Attested || strings.Count(f.entries(false), "provenance.") != 2 {
		t.Errorf("%+v after the builds %q", checked, builds)
	}
}

// TestWitness: it follows a log through a rotation and its own restart.
func TestWitness(t *testing.T) {
	f := newFixture(t)
	roots := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, all, _ := f.Roots(f.ctx)
		_ = json.NewEncoder(w).Encode(wire.TrustRoots{Roots: all})
	}))
	t.Cleanup(roots.Close)

	config := witness.Config{Name: "w.example", Dir: t.TempDir(), Hubs: []string{roots.URL}, Log: f.Log, Now: f.Now}

	var w *witness.Witness

	for i := range 3 {
		w = must(witness.New(config))
		server := httptest.NewServer(w)
		t.Cleanup(server.Close)

		c := f.Config
		c.Witnesses = []notary.Witness{must(notary.ParseWitness(server.URL + "#" + w.Key().String()))}

		if _, ok := f.verify(must(notary.New(f.ctx, c)), f.publish("db", fmt.Sprint("1.0.", i)),
			wire.ProofQuery{Witnessed: true}).Checkpoint.CosignedBy(w.Key()); !ok {
			t.Fatalf("version %d has no cosignature", i)
		}

		must(f.Rotate(f.ctx, core.System(""), notary.Rotation{}))
	}

	forged := proof.NewCheckpoint(f.root().Origin, tlog.Tree{N: 1, Hash: tlog.RecordHash([]byte("a"))}, notary.NewKey(), f.Now())
	got := httptest.NewRecorder()
	w.ServeHTTP(got, httptest.NewRequest(http.MethodPost, "/add-checkpoint", strings.NewReader("old 0\n\n"+forged.String())))

	if got.Code != http.StatusForbidden {
		t.Errorf("a checkpoint of the hub with another key: status %d, want 403", got.Code)
	}
}

func TestRootKeyInAFile(t *testing.T) {
	f := newFixture(t)
	first := filepath.Join(t.TempDir(), "first.pem")
	second := filepath.Join(t.TempDir(), "second.pem")
	must(f.RotateSaving(f.ctx, core.System(""), notary.Rotation{}, first))

	withKey := notary.Rotation{RootKey: must(notary.ReadKey(first))}

	if _, err := f.RotateSaving(f.ctx, core.System(""), withKey, first); core.KindOf(err) != core.Invalid {
		t.Errorf("saving over the current key: got %v, want Invalid", err)
	}

	if _, err := f.RotateSaving(f.ctx, core.System(""), notary.Rotation{}, second); core.KindOf(err) != core.Invalid {
		t.Errorf("a rotation without the current key: got %v, want Invalid", err)
	}

	// The refused rotation has left no file.
	if root := must(f.RotateSaving(f.ctx, core.System(""), withKey, second)); root.Version != 3 {
		t.Errorf("the root has version %d, want 3", root.Version)
	}
}
