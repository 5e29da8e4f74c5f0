package auth

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
)

// Encrypt returns a text that only Decrypt can read, and only for the same purpose. It is safe in URLs and cookies.
func (s *Service) Encrypt(purpose, text string) string {
	return base64.RawURLEncoding.EncodeToString(s.cipherFor(purpose).Seal(nil, nil, []byte(text), nil))
}

// Decrypt reverses Encrypt. It returns false if the text was changed, or encrypted for another purpose.
func (s *Service) Decrypt(purpose, encrypted string) (string, bool) {
	data, err := base64.RawURLEncoding.DecodeString(encrypted)
	if err != nil {
		return "", false
	}

	text, err := s.cipherFor(purpose).Open(nil, nil, data, nil)

	return string(text), err == nil
}

// cipherFor derives its key from the signing key, which hubs on the same database share.
func (s *Service) cipherFor(purpose string) cipher.AEAD {
	mac := hmac.New(sha256.New, s.signer.key.Seed())
	mac.Write([]byte("encrypt " + purpose))

	block, _ := aes.NewCipher(mac.Sum(nil))        // This fails only for other key sizes.
	aead, _ := cipher.NewGCMWithRandomNonce(block) // This fails only for other ciphers.

	return aead
}

// HubID is the same for all hubs on one database, and no secret.
func (s *Service) HubID() string { return hashSecret("hub " + string(s.signer.key.Seed()))[:16] }
