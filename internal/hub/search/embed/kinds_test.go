package embed

import (
	"crypto/sha256"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/search/vec"
)

// TestKinds: the file is complete, and was made with this model.
func TestKinds(t *testing.T) {
	end := len(kindsFile) - digestSize
	if sum := sha256.Sum256([]byte(kindsFile[:end])); string(sum[:]) != kindsFile[end:] {
		t.Error("the digest of kinds.bin is not that of its bytes")
	}

	s := open(t)

	known, err := s.Embed(t.Context(), []string{"calendar, schedule meetings, events and appointments"})
	if err != nil {
		t.Fatal(err)
	}

	count, best := 0, float32(0)
	for _, described := range s.Kinds() {
		count, best = count+1, max(best, vec.Dot(described, known[0]))
	}

	if count < 1000 || best < 0.995 {
		t.Errorf("%d kinds, of which the nearest to a known description has cosine %.3f", count, best)
	}
}
