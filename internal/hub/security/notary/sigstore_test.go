package notary_test

import (
	"crypto"
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/sigstore/sigstore-go/pkg/bundle"
	"github.com/sigstore/sigstore-go/pkg/root"
	"github.com/sigstore/sigstore-go/pkg/verify"
	"github.com/sigstore/sigstore/pkg/cryptoutils"
	"github.com/sigstore/sigstore/pkg/signature"
)

func TestSigstoreGoVerifiesTheHubsBundle(t *testing.T) {
	f := newFixture(t)
	v := f.publish("db", "1.0.0")

	var signed bundle.Bundle

	f.ok(signed.UnmarshalJSON(must(f.Signature(f.ctx, v))))

	public := must(cryptoutils.UnmarshalPEMToPublicKey([]byte(f.root().Current().PEM())))
	key := root.NewExpiringKey(must(signature.LoadVerifier(public, crypto.Hash(0))), time.Time{}, time.Time{})
	material := root.NewTrustedPublicKeyMaterial(func(string) (root.TimeConstrainedVerifier, error) { return key, nil })
	verifier := must(verify.NewVerifier(material, verify.WithNoObserverTimestamps()))

	for sum, valid := range map[string]bool{strings.TrimPrefix(v.ManifestDigest, "sha256:"): true, strings.Repeat("0", 64): false} {
		result, err := verifier.Verify(&signed, verify.NewPolicy(verify.WithArtifactDigest("sha256", must(hex.DecodeString(sum))), verify.WithKey()))
		if (err == nil) != valid {
			t.Errorf("%s: %v", sum, err)
		}

		if err == nil && result.Statement.PredicateType != proof.PublicationType {
			t.Errorf("the statement has the type %s", result.Statement.PredicateType)
		}
	}
}
