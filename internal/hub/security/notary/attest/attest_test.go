package attest_test

import (
	"bytes"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/security/notary/attest"
	"github.com/mcphub/mcphub/internal/hub/security/notary/sigstore"
)

var file = []byte("the file")

// cases are signatures of file, by what is special about them. Only the names that start with "valid" are.
func cases(a *authority) map[string]*signature {
	changed := func(by *authority, change func(*signature)) *signature {
		s := by.attest("sha256", sha(file), signedAt)
		change(s)

		return s
	}
	stamped := func(stamp func(*signature) []byte) *signature {
		return changed(a, func(s *signature) { delete(s.entry, "inclusionPromise"); s.timestamp = stamp(s) })
	}
	nothing, other := func(*signature) {}, newAuthority()

	return map[string]*signature{
		"valid statement":         changed(a, nothing),
		"valid file":              a.signFile(file),
		"valid timestamp":         stamped(func(s *signature) []byte { return a.tsa.stamp(s.bytes, signedAt) }),
		"no time":                 stamped(func(*signature) []byte { return nil }),
		"late timestamp":          stamped(func(s *signature) []byte { return a.tsa.stamp(s.bytes, signedAt.Add(time.Hour)) }),
		"timestamp of another":    stamped(func(*signature) []byte { return a.tsa.stamp(file, signedAt) }),
		"timestamp by the signer": stamped(func(s *signature) []byte { return s.by.stamp(s.bytes, signedAt) }),
		"another subject":         a.attest("sha256", sha(nil), signedAt),
		"another file":            a.signFile(nil),
		"expired":                 a.attest("sha256", sha(file), signedAt.Add(time.Hour)),
		"changed statement":       changed(a, func(s *signature) { s.statement = bytes.Replace(s.statement, []byte("file"), []byte("fila"), 1) }),
		"changed signature":       changed(a, func(s *signature) { s.bytes[20] ^= 1 }),
		"changed time":            changed(a, func(s *signature) { s.entry["integratedTime"] = fmt.Sprint(signedAt.Unix() + 1) }),
		"changed proof":           changed(a, func(s *signature) { s.entry["inclusionProof"].(object)["hashes"] = [][]byte{sha(file)} }),
		"entry of another":        changed(a, func(s *signature) { s.entry = changed(a, nothing).entry }),
		"unknown authority":       changed(other, nothing),
		"unknown log":             changed(&authority{a.ca, a.ct, other.rekor, a.tsa, workflow}, nothing),
		"unknown certificate log": changed(&authority{a.ca, other.ct, a.rekor, a.tsa, workflow}, nothing),
	}
}

func verify(roots sigstore.Roots, text []byte) (*sigstore.Identity, error) {
	b, err := sigstore.ParseBundle(text)
	if err != nil {
		return nil, err
	}

	return roots.Verify(b, sigstore.Digest{Algorithm: "sha256", Sum: sha(file)})
}

func TestBundles(t *testing.T) {
	a := newAuthority()
	roots := must(sigstore.ParseRoots(slices.Concat(newAuthority().root(), []byte("\n"), a.root())))

	for name, s := range cases(a) {
		id, err := verify(roots, core.JSON(s.bundle()))
		if (err == nil) != strings.HasPrefix(name, "valid") || (err == nil && id.Signer != workflow) ||
			(strings.HasPrefix(name, "unknown") && !errors.Is(err, sigstore.ErrUntrusted)) {
			t.Errorf("%s: %+v, %v", name, id, err)
		}
	}
}

// GitHub's root lists one issuer several times, with periods that overlap, and signs with certificates that outlast them.
func TestEveryAuthorityIsTriedAtTheTimeOfSigning(t *testing.T) {
	a := newAuthority()

	var root object

	must(0, json.Unmarshal(a.root(), &root))

	current := root["certificateAuthorities"].([]any)[0].(object)
	ended := maps.Clone(current)
	ended["validFor"] = object{"start": signedAt.AddDate(-1, 0, 0), "end": signedAt.Add(-time.Second)}

	for valid, authorities := range map[bool][]object{true: {ended, current}, false: {ended}} {
		root["certificateAuthorities"] = authorities

		_, err := verify(must(sigstore.ParseRoots(core.JSON(root))), core.JSON(a.attest("sha256", sha(file), signedAt).bundle()))
		if (err == nil) != valid {
			t.Errorf("%d authorities: %v", len(authorities), err)
		}
	}
}

func TestGitHubReleasesNameNoBuilder(t *testing.T) {
	a := newAuthority()
	a.subject = "https://dotcom.releases.github.com"

	_, err := verify(must(sigstore.ParseRoots(a.root())), core.JSON(a.attest("sha256", sha(file), signedAt).bundle()))
	if !errors.Is(err, sigstore.ErrUntrusted) || !strings.Contains(err.Error(), "GitHub release") {
		t.Error(err)
	}
}

func FuzzBundle(f *testing.F) {
	a := newAuthority()
	roots := must(sigstore.ParseRoots(a.root()))

	for _, s := range cases(a) {
		f.Add([]byte(core.JSON(s.bundle())))
	}

	f.Add(a.tsa.cms(oid(1, 2, 3), file, true))
	f.Fuzz(func(t *testing.T, data []byte) {
		if id, err := verify(roots, data); err == nil && id.Signer != workflow {
			t.Errorf("signed by %+v", id)
		}

		if id, err := sigstore.VerifyDetached(data, sha(file), x509.NewCertPool(), signedAt); err == nil {
			t.Errorf("trusted without a root: %+v", id)
		}

		_, _ = sigstore.ParseRoots(data)
	})
}

// outside is GitHub, npm, PyPI, a container registry, and a download site.
type outside struct {
	*httptest.Server
	*authority
	files map[string][]byte
}

func (o *outside) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	data, ok := o.files[r.URL.Path]

	switch {
	case strings.Contains(r.URL.Path, "/down"):
		w.WriteHeader(http.StatusBadGateway)
		return
	case !ok:
		w.WriteHeader(http.StatusNotFound)
	case strings.Contains(r.URL.Path, "/referrers/"):
		w.Header().Set("Content-Type", "application/vnd.oci.image.index.v1+json")
	case strings.Contains(r.URL.Path, "/manifests/"):
		w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
	}

	_, _ = w.Write(data)
}

// stockImage signs an image in both ways of cosign.
func (o *outside) stockImage(image string) {
	manifest := func(media string, data []byte, annotations object) []byte {
		o.files["/v2/db/blobs/"+digest.SHA256(data)] = data

		return core.JSON(object{
			"schemaVersion": 2, "layers": []object{{"mediaType": media, "digest": digest.SHA256(data), "size": len(data), "annotations": annotations}},
		})
	}

	payload := core.JSON(object{"critical": object{"image": object{"docker-manifest-digest": image}}})
	s := o.signFile(payload)
	entry := object{"SignedEntryTimestamp": s.entry["inclusionPromise"].(object)["signedEntryTimestamp"],
		"Payload": object{"body": s.entry["canonicalizedBody"], "integratedTime": signedAt.Unix(), "logIndex": 1, "logID": hex.EncodeToString(sha(o.rekor.public()))}}

	o.files["/v2/"] = nil
	o.files["/v2/db/manifests/"+strings.Replace(image, ":", "-", 1)+".sig"] = manifest("application/vnd.dev.cosign.simplesigning.v1+json", payload,
		object{
			"dev.cosignproject.cosign/signature": s.bytes, "dev.sigstore.cosign/certificate": string(s.by.pem()), "dev.sigstore.cosign/bundle": string(core.JSON(entry)),
		})

	attached := manifest("application/vnd.dev.sigstore.bundle.v0.3+json", core.JSON(o.attest("sha256", sha(nil), signedAt).bundle()), nil)
	o.files["/v2/db/manifests/"+digest.SHA256(attached)] = attached
	o.files["/v2/db/referrers/"+image] = core.JSON(object{"schemaVersion": 2, "manifests": []object{{"digest": digest.SHA256(attached), "size": len(attached)}}})
}

func (o *outside) stockPackages() {
	sum := sha512.Sum512(file)
	o.files["/@acme/db/1.0.0"] = core.JSON(object{"dist": object{"integrity": "sha512-" + base64.StdEncoding.EncodeToString(sum[:])}})
	o.files["/-/npm/v1/attestations/@acme/db@1.0.0"] = core.JSON(object{"attestations": []object{
		{"bundle": object{"verificationMaterial": object{"publicKey": object{"hint": "npm"}}}}, {"bundle": o.attest("sha512", sum[:], signedAt).bundle()}}})

	s := o.attest("sha256", sha(file), signedAt)
	wheel := object{"filename": "db.whl", "digests": object{"sha256": hex.EncodeToString(sha(file))}}
	o.files["/repos/acme/db/attestations/"+digest.SHA256(file)] = core.JSON(object{"attestations": []object{{"bundle": s.bundle()}}})
	o.files["/pypi/db/1.0.0/json"] = core.JSON(object{"urls": []object{wheel}})
	o.files["/pypi/half/1.0.0/json"] = core.JSON(object{"urls": []object{wheel, {"filename": "db.tar.gz"}}})

	for _, name := range []string{"db", "half"} {
		o.files["/integrity/"+name+"/1.0.0/db.whl/provenance"] = core.JSON(object{"attestation_bundles": []object{{"attestations": []object{{
			"envelope":              object{"statement": s.statement, "signature": s.bytes},
			"verification_material": object{"certificate": s.by.cert.Raw, "transparency_entries": []object{s.entry}}}}}}})
	}
}

// archive serves content with the signature of signed appended, and returns its entry for a manifest.
func (o *outside) archive(name string, content, signed []byte) string {
	by := o.ca.issue(newHolder(), x509.Certificate{Subject: pkix.Name{CommonName: "Acme"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}})
	signature := by.cms(oid(1, 2, 840, 113549, 1, 7, 1), signed, true)
	data := slices.Concat(content, []byte("MCPB_SIG_V1"), binary.LittleEndian.AppendUint32(nil, uint32(len(signature))), signature, []byte("MCPB_SIG_END"))
	o.files["/"+name], o.files["/"+name+".sigstore.json"] = data, core.JSON(o.signFile(data).bundle())

	return fmt.Sprintf(`{"package": {"registryType": "mcpb", "identifier": "%s/%s", "fileSha256": "%x", "transport": {"type": "stdio"}}}`, o.URL, name, sha(data))
}

func TestSources(t *testing.T) {
	o := &outside{authority: newAuthority(), files: map[string][]byte{}}
	o.Server = httptest.NewServer(o)
	t.Cleanup(o.Close)

	image, large := digest.SHA256([]byte("image")), bytes.Repeat(file, 40_000)
	o.stockImage(image)
	o.stockPackages()

	finder := &attest.Finder{Roots: must(sigstore.ParseRoots(o.root())), CodeSigning: x509.NewCertPool(), NPM: o.URL, PyPI: o.URL, GitHubAPI: o.URL,
		OperatorHTTP: o.Client(), UserHTTP: o.Client(), Now: func() time.Time { return signedAt }}
	finder.CodeSigning.AddCert(o.ca.cert)

	pkg := func(kind, name string) string {
		return fmt.Sprintf(`{"package": {"registryType": %q, "identifier": %q, "version": "1.0.0", "transport": {"type": "stdio"}}}`, kind, name)
	}

	for _, tt := range []struct{ server, want string }{
		{`{"command": "node", "args": ["${bundle}/index.js"]}`, "github verified, covered"},
		{pkg("npm", "@acme/db"), "npm verified, covered"},
		{pkg("npm", "unsigned"), ""},
		{pkg("npm", "down"), "unavailable"},
		{pkg("npm", "@acme/db") + `, "remote": {"url": "https://mcp.example.com"}`, "npm verified, "},
		{pkg("pypi", "db"), "pypi verified, covered"},
		{pkg("pypi", "half"), "pypi verified, "},
		{`{"command": "docker", "args": ["run", "-i", "` + o.Listener.Addr().String() + "/db@" + image + `"]}`, "cosign verified, cosign invalid, covered"},
		{o.archive("good.mcpb", large, large), "mcpb verified, mcpb verified, covered"},
		{o.archive("changed.mcpb", file, large), "mcpb verified, mcpb invalid, covered"},
	} {
		v := &core.Version{
			Manifest: []byte(`{"name": "@acme/db", "version": "1.0.0", "repository": "https://github.com/acme/db", "servers": {"default": ` + tt.server + `}}`),
		}
		if strings.Contains(tt.server, "${bundle}") {
			v.Bundle = &core.Bundle{Digest: digest.SHA256(file)}
		}

		found, signers, err := finder.Find(t.Context(), v)
		got := string(core.KindOf(err))

		for _, a := range found {
			got += a.Source + " " + a.Status + ", "
		}

		if signers != nil && signers[0][0] == workflow && found[0].Commit != "" && !found[0].Elsewhere {
			got += "covered"
		}

		if got != tt.want {
			t.Errorf("%s: %q, want %q: %+v, %v", tt.server, got, tt.want, found, err)
		}
	}
}
