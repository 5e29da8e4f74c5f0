// Command sigstorecheck verifies a bundle with sigstore-go, for tests of interoperability. It is a separate module, so
// that the hub does not depend on sigstore-go. scripts/trust-tools.sh installs it.
//
//	sigstorecheck key|root FILE BUNDLE ALGORITHM:DIGEST
package main

import (
	"crypto"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/sigstore/sigstore-go/pkg/bundle"
	"github.com/sigstore/sigstore-go/pkg/root"
	"github.com/sigstore/sigstore-go/pkg/verify"
	"github.com/sigstore/sigstore/pkg/signature"
)

func main() {
	b := must(bundle.LoadJSONFromPath(os.Args[3]))
	algorithm, sum, _ := strings.Cut(os.Args[4], ":")
	artifact := verify.WithArtifactDigest(algorithm, must(hex.DecodeString(sum)))

	if os.Args[1] == "root" {
		v := must(verify.NewVerifier(must(root.NewTrustedRootFromPath(os.Args[2])),
			verify.WithSignedCertificateTimestamps(1), verify.WithTransparencyLog(1), verify.WithObserverTimestamps(1)))
		fmt.Println(must(v.Verify(b, verify.NewPolicy(artifact, verify.WithoutIdentitiesUnsafe()))).Signature.Certificate.SubjectAlternativeName)

		return
	}

	key := root.NewExpiringKey(must(signature.LoadVerifierFromPEMFile(os.Args[2], crypto.Hash(0))), time.Time{}, time.Time{})
	material := root.NewTrustedPublicKeyMaterial(func(string) (root.TimeConstrainedVerifier, error) { return key, nil })
	v := must(verify.NewVerifier(material, verify.WithNoObserverTimestamps()))
	fmt.Println(must(v.Verify(b, verify.NewPolicy(artifact, verify.WithKey()))).Statement.PredicateType)
}

func must[T any](value T, err error) T {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}

	return value
}
