package trust

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
)

// PEM returns the key in the form that Sigstore tools read.
func (k Key) PEM() string {
	der, _ := x509.MarshalPKIXPublicKey(ed25519.PublicKey(k.Public)) // fails only for unknown types of keys
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}
