package trust

import "golang.org/x/mod/sumdb/note"

// LogKey returns a key as the verifier key of a log.
func LogKey(origin string, public []byte) string {
	key, _ := note.NewEd25519VerifierKey(origin, public) // fails only for keys of another size, which no root has
	return key
}
