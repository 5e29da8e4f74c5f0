package cli_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"golang.org/x/mod/sumdb/tlog"
)

// loggingHub adds a transparency log to the stub hub. It has the keys, so it can lie as a dishonest operator could.
type loggingHub struct {
	*world
	mu           sync.Mutex
	rootKey, key ed25519.PrivateKey
	roots        []json.RawMessage
	leaves       []string
	statements   map[string][]byte // statements is indexed by name and version.
	signedAt     time.Time
	policy       string
	grows        bool
	forge        func(*wire.VersionDetail)
}

func keyOf(seed byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, 32))
}

func newLoggingHub(t *testing.T) *loggingHub {
	l := &loggingHub{world: newWorld(t)}
	l.now = epoch.Add(10 * 24 * time.Hour)
	l.signedAt = l.now

	for _, name := range []string{"one", "two", "three"} {
		for _, version := range []string{"1.0.0", "1.1.0"} {
			l.hub.add(t, fmt.Sprintf(
				`{"name": "@acme/%s", "version": %q, "description": "Remote", "servers": {"default": {"url": "https://mcp.acme.example/mcp"}}}`, name, version), nil)
		}
	}

	l.setUp(1)

	front := httptest.NewServer(l)
	t.Cleanup(front.Close)
	l.vars["MCPM_REGISTRY"] = front.URL

	return l
}

// setUp starts with new keys and a new log.
func (l *loggingHub) setUp(seed byte) {
	l.rootKey, l.key = keyOf(seed), keyOf(seed+100)
	l.roots, l.leaves, l.statements = []json.RawMessage{proof.FirstRoot(l.rootKey, l.key, epoch)}, nil, map[string][]byte{}

	for _, name := range []core.Name{"acme/one", "acme/two", "acme/three"} {
		for _, v := range l.hub.versions[name] {
			s := proof.NewStatement(proof.Publication{Hub: l.root().Origin, Name: v.Name, Version: v.Version.Version, PublishedAt: *v.PublishedAt,
				Uploader: proof.Uploader{Publisher: "@acme", Credential: proof.Passkey}}, v.ManifestDigest, nil)
			l.statements[v.Name+v.Version.Version] = core.JSON(s)
			l.leaves = append(l.leaves, string(core.JSON(s.Entry(core.JSON(s)))))
		}
	}

	l.leaves = append(l.leaves, "a yank", "an advisory")
}

func (l *loggingHub) root() *proof.Root {
	root, err := proof.ParseRoot(l.roots[len(l.roots)-1])
	if err != nil {
		panic(err)
	}

	return root
}

func (l *loggingHub) rotate(signer ed25519.PrivateKey, revoke bool) {
	seed := byte(10 + len(l.roots))
	l.roots = append(l.roots, l.root().Rotate(signer, keyOf(seed), keyOf(seed+100), revoke, l.now))
	l.rootKey, l.key = keyOf(seed), keyOf(seed+100)
}

func (l *loggingHub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()

	onlyProof := strings.HasSuffix(r.URL.Path, "/proof")
	r.URL.Path, r.URL.RawPath = strings.TrimSuffix(r.URL.Path, "/proof"), strings.TrimSuffix(r.URL.RawPath, "/proof")

	inner := httptest.NewRecorder()
	l.hub.Config.Handler.ServeHTTP(inner, r)

	var d wire.VersionDetail
	if !r.URL.Query().Has("root") || json.Unmarshal(inner.Body.Bytes(), &d) != nil {
		answer(w, inner.Code, json.RawMessage(inner.Body.Bytes()))
		return
	}

	if l.grows {
		l.leaves = append(l.leaves, fmt.Sprint("entry ", len(l.leaves)))
	}

	d.Proof = l.prove(&d, r)

	if l.policy != "" {
		d.Policies = []wire.HubPolicy{{Source: "@acme", Rules: json.RawMessage(l.policy)}}
	}

	if l.forge != nil {
		l.forge(&d)
	}

	if onlyProof {
		answer(w, http.StatusOK, d.Proof)
	} else {
		answer(w, http.StatusOK, d)
	}
}

func (l *loggingHub) prove(d *wire.VersionDetail, r *http.Request) *wire.Proof {
	var stored []tlog.Hash

	hashes := tlog.HashReaderFunc(func(indexes []int64) (out []tlog.Hash, _ error) {
		for _, i := range indexes {
			out = append(out, stored[i])
		}

		return out, nil
	})
	known, _ := strconv.Atoi(r.URL.Query().Get("root"))
	statement := l.statements[d.Name+d.Version.Version]
	p := &wire.Proof{Signature: proof.NewBundle(proof.Seal(proof.InTotoType, statement, l.key)), Roots: l.roots[min(known, len(l.roots)):]}

	for i, leaf := range l.leaves {
		more, _ := tlog.StoredHashes(int64(i), []byte(leaf), hashes)
		stored = append(stored, more...)

		if strings.Contains(leaf, d.ManifestDigest) {
			p.Index = int64(i)
		}
	}

	size := int64(len(l.leaves))
	top, _ := tlog.TreeHash(size, hashes)
	inclusion, _ := tlog.ProveRecord(size, p.Index, hashes)
	p.Hashes, p.Checkpoint = proof.JoinHashes(inclusion), proof.NewCheckpoint(l.root().Origin, tlog.Tree{N: size, Hash: top}, l.key, l.signedAt).String()

	for text := range strings.SplitSeq(r.URL.Query().Get("since"), ",") {
		old, _ := strconv.ParseInt(text, 10, 64)
		if treeProof, err := tlog.ProveTree(size, old, hashes); err == nil {
			p.Consistency = append(p.Consistency, wire.Consistency{Size: old, Hashes: proof.JoinHashes(treeProof)})
		}
	}

	return p
}

// expect runs a command, and checks its exit code and what it says.
func (l *loggingHub) expect(code int, says, command string) {
	l.t.Helper()

	args := strings.Fields(command)
	if args[0] == "install" {
		args = append(args, "--yes", "--no-hosts", "--no-start")
	}

	if got, out, errs := l.mcpm(args...); got != code || !strings.Contains(out+errs, says) {
		l.t.Errorf("mcpm %s: exit %d, want %d and %q:\n%s%s", command, got, code, says, out, errs)
	}
}

func (l *loggingHub) keptFile(name string) string {
	l.t.Helper()

	files, _ := filepath.Glob(l.path("home", ".mcpm", "trust", "*", name))
	if len(files) != 1 {
		l.t.Fatalf("%s: %v", name, files)
	}

	return files[0]
}

// flip changes one byte after a mark.
func flip(text, mark string) string {
	at := strings.Index(text, mark) + len(mark) + 9

	other := "A"
	if text[at] == 'A' {
		other = "B"
	}

	return text[:at] + other + text[at+1:]
}

// TestDishonestHub: after an honest install, each lie is refused with its reason, by install and by ci.
func TestDishonestHub(t *testing.T) {
	t.Parallel()

	forging := func(forge func(*wire.VersionDetail)) func(*loggingHub) {
		return func(l *loggingHub) { l.forge = forge }
	}
	inBundle := func(mark string) func(*loggingHub) {
		return forging(func(d *wire.VersionDetail) { d.Proof.Signature = []byte(flip(string(d.Proof.Signature), mark)) })
	}

	for name, tt := range map[string]struct {
		lie    func(*loggingHub)
		reason string
	}{
		"rewritten":    {func(l *loggingHub) { l.leaves = append(l.leaves[:6], "no yank", "an advisory", "more") }, "the log was rewritten"},
		"forked":       {func(l *loggingHub) { l.leaves[7] = "no advisory" }, "the log was forked"},
		"truncated":    {func(l *loggingHub) { l.leaves = l.leaves[:7] }, "the log was truncated from 8 to 7 entries"},
		"stale":        {func(l *loggingHub) { l.signedAt = l.now.Add(-25 * time.Hour) }, "the log is stale"},
		"clock ahead":  {func(l *loggingHub) { l.now = l.now.AddDate(1, 0, 0) }, "a clock is wrong"},
		"clock behind": {func(l *loggingHub) { l.now = l.now.Add(-2 * time.Hour) }, "a clock is wrong"},
		"dropped":      {forging(func(d *wire.VersionDetail) { d.Proof = nil }), "had a transparency log, but sent no proof"},
		"another hub":  {func(l *loggingHub) { l.setUp(2) }, "mcpm trust reset"},
		"foreign root": {func(l *loggingHub) { l.rotate(keyOf(99), false) }, "is not signed by version 1"},
		"signature":    {inBundle(`"sig":"`), "the signature does not match"},
		"statement":    {inBundle(`"payload":"`), "the signature does not match"},
		"bundle":       {inBundle(`"mediaType":"`), "the Sigstore bundle is damaged"},
		"inclusion":    {forging(func(d *wire.VersionDetail) { d.Proof.Hashes = flip(d.Proof.Hashes, "") }), "is not in the log"},
		"checkpoint": {forging(func(d *wire.VersionDetail) {
			d.Proof.Checkpoint = flip(d.Proof.Checkpoint, "\n\n— "+d.Proof.Checkpoint[:39]+" ")
		}), "the signature of the checkpoint is invalid"},
		"archive": {forging(func(d *wire.VersionDetail) { d.Bundle = &wire.Bundle{Integrity: "sha512-AAAA"} }), "the bundle is not the one in the log"},
		"sent root": {func(l *loggingHub) {
			l.rotate(l.rootKey, false)
			l.forge = func(d *wire.VersionDetail) {
				d.Proof.Roots = []json.RawMessage{[]byte(flip(string(l.roots[1]), `"payload":"`))}
			}
		}, "trust root"},
		"kept root": {func(l *loggingHub) {
			text, _ := os.ReadFile(l.keptFile("root.json"))
			_ = os.WriteFile(l.keptFile("root.json"), []byte(flip(string(text), `"sig":"`)), 0o600)
		}, "the signature of the trust root is invalid"},
		"unlogged": {func(l *loggingHub) {
			for key, s := range l.statements {
				l.statements[key] = bytes.Replace(s, []byte("passkey"), []byte("session"), 1)
			}
		}, "is not in the log"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLoggingHub(t)
			l.expect(0, "Signed by the hub. Published by @acme with a passkey.", "install -v @acme/one")
			lock := l.read("shop/mcpm-lock.json")

			tt.lie(l)
			l.expect(6, tt.reason, "install @acme/two")
			l.expect(6, tt.reason, "ci")

			if l.read("shop/mcpm-lock.json") != lock {
				t.Error("the lockfile changed")
			}
		})
	}
}

// TestSplitView: a machine that has never seen the hub notices a fork through the lockfile.
func TestSplitView(t *testing.T) {
	t.Parallel()

	l := newLoggingHub(t)
	l.expect(0, "signed by the hub for", "install @acme/one")

	l.vars["MCPM_HOME"] = l.path("teammate")
	l.leaves = append(l.leaves[:7], "no advisory", "more")
	l.expect(6, "it shows another log than it showed the author of mcpm-lock.json", "ci")
	l.expect(6, "conflict.txt", "install")

	l.setUp(2)
	l.expect(6, "mcpm-lock.json is from the hub mcphub/", "ci")

	l.forge = func(d *wire.VersionDetail) { d.Proof = nil }
	l.expect(6, "sent no proof", "ci")
}

// TestLockedProof: the lockfile is verified offline, and changes only when its proof no longer suffices.
func TestLockedProof(t *testing.T) {
	t.Parallel()

	l := newLoggingHub(t)
	l.grows = true
	l.expect(0, "signed by the hub for", "install @acme/one @acme/two @acme/three")
	lock := l.read("shop/mcpm-lock.json")

	l.rotate(l.rootKey, false)

	for _, home := range []string{"", l.path("teammate")} {
		l.vars["MCPM_HOME"] = home

		for _, command := range []string{"install", "ci", "ci --offline", "update"} {
			if code, _, errs := l.mcpm(strings.Fields(strings.Replace(command, "install", "install --yes --no-hosts --no-start", 1))...); code != 0 ||
				strings.Contains(errs, "Not proven") || l.read("shop/mcpm-lock.json") != lock {
				t.Fatalf("%s: exit %d, or the lockfile changed: %s", command, code, errs)
			}
		}
	}

	for _, mark := range []string{`"hashes": "`, `\"publisher\":`, `\n\n— mcphub/`} {
		l.write("shop/mcpm-lock.json", flip(lock, mark))
		l.expect(6, "in mcpm-lock.json is invalid", "ci --offline")
	}

	l.write("shop/mcpm-lock.json", lock)
	l.rotate(l.rootKey, true)
	l.expect(0, "All files match", "ci")
	l.expect(0, "Not proven", "ci --offline")
	l.expect(0, "up to date", "install")

	if _, _, errs := l.mcpm("ci", "--offline"); strings.Contains(errs, "Not proven") {
		t.Errorf("the proofs of a revoked key stay: %s", errs)
	}
}

// TestHubWithoutLog: it works and is labeled, and its lockfile keeps working when it gets a log.
func TestHubWithoutLog(t *testing.T) {
	t.Parallel()

	l := newLoggingHub(t)
	l.forge = func(d *wire.VersionDetail) { d.Proof = nil }
	l.expect(0, "not signed by the hub", "install @acme/one")
	l.expect(0, "Not proven in a transparency log: @acme/one.", "ci")
	lock := l.read("shop/mcpm-lock.json")

	l.write("home/.mcpmrc", `{"policy": {"requireLog": true}}`)
	l.expect(8, "rule requireLog", "ci")

	l.forge = nil
	l.expect(0, "All files match", "ci")
	l.expect(8, "rule requireLog", "ci --offline")

	if l.read("shop/mcpm-lock.json") != lock {
		t.Error("ci changed the lockfile")
	}

	l.expect(0, "up to date", "install")
	l.expect(0, "All files match", "ci --offline")
}

func TestPolicies(t *testing.T) {
	t.Parallel()

	l := newLoggingHub(t)

	for rule, value := range map[string]string{
		"publishers": `["@other"]`, "builders": `["https://github.com/acme/*"]`, "credentials": `["ci"]`, "requireReproducible": "true",
		"minimumReleaseAge": `"30d"`, "hubs": `["mcphub/` + strings.Repeat("0", 32) + `"]`,
		"witnesses": `["` + proof.WitnessKey("w", keyOf(7).Public().(ed25519.PublicKey)).String() + `"]`,
	} {
		l.write("home/.mcpmrc", `{"policy": {"`+rule+`": `+value+`}}`)

		if code, _, errs := l.mcpm("install", "@acme/one", "--yes"); code == 0 || !strings.Contains(errs, "rule "+rule+" of ") {
			t.Errorf("%s: exit %d: %s", rule, code, errs)
		}
	}

	l.write("home/.mcpmrc", `{"policy": {"requireSignatures": true}}`)
	l.expect(2, `unknown field "requireSignatures"`, "install @acme/one")

	// Version 1.1.0 is nine days old.
	l.write("home/.mcpmrc", `{"policy": {"minimumReleaseAge": "228h", "requireSignature": true, "publishers": ["@acme"], "credentials": ["passkey"],
		"exceptions": [{"server": "@acme/two", "version": "1.1.0", "rule": "minimumReleaseAge", "reason": "fixes a leak"}]}}`)
	l.write("shop/.mcpmrc", `{"policy": {"minimumReleaseAge": "0", "exceptions": [{"server": "*", "rule": "minimumReleaseAge", "reason": "a project cannot"}]}}`)
	l.expect(0, "+ @acme/one 1.0.0", "install @acme/one")
	l.expect(0, "@acme/two 1.1.0 passes the rule minimumReleaseAge by an exception: fixes a leak", "install @acme/two")

	if log := l.read("home/.mcpm/trust/exceptions.jsonl"); !strings.Contains(log, `"reason":"fixes a leak"`) {
		t.Errorf("the log of exceptions: %s", log)
	}

	l.policy = `[{"credentials": ["ci"]}]`
	l.expect(8, "rule credentials of @acme", "ci")

	l.policy = `[{"ruleOfTomorrow": true}]`
	l.expect(8, "newer mcpm", "ci")

	l.policy, l.vars["MCPM_POLICY"] = "", l.path("company.json")
	l.expect(2, "MCPM_POLICY", "ci")

	l.write("company.json", `{"servers": ["@acme/*"], "publishers": ["@other"]} // the company's`)
	l.expect(8, "rule publishers", "install")
	l.expect(0, "- @acme/one", "uninstall @acme/one --yes")
}

// TestResetRepairsLockfiles: after a restore, one command makes the lockfile work on other machines, too.
func TestResetRepairsLockfiles(t *testing.T) {
	t.Parallel()

	l := newLoggingHub(t)
	l.expect(0, "signed by the hub for", "install @acme/one")

	l.leaves = l.leaves[:7]
	l.expect(6, "mcpm trust reset", "ci")
	l.says(0, "Replaced 1 proof", "trust reset")

	l.vars["MCPM_HOME"] = l.path("other")
	l.expect(0, "All files match", "ci")
}
