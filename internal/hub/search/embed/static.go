package embed

import (
	"context"
	_ "embed" // The file model.bin is embedded.
	"math"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
)

// modelFile is the model created by tools/staticmodel. As a string, it stays in the read-only section of the
// binary, so unused parts are never read from disk.
//
//go:embed model.bin
var modelFile string

// Static is the built-in model. It is safe for concurrent use.
type Static struct {
	model   *model
	kinds   *model
	scratch sync.Pool
}

var _ core.Embedder = (*Static)(nil)

// New returns the built-in model. It only reads the header, so it is fast.
func New() (*Static, error) {
	m, err := openModel(modelFile)
	if err != nil {
		return nil, err
	}

	kinds, err := openModel(kindsFile)
	if err != nil {
		return nil, err
	}

	s := &Static{model: m, kinds: kinds}
	s.scratch.New = func() any { return &tokenizer{vocab: m} }

	return s, nil
}

// Model returns a name that depends on the content of the model file.
func (s *Static) Model() string { return s.model.name }

// Dimensions returns the length of the vectors.
func (s *Static) Dimensions() int { return s.model.dims }

// Embed returns a vector for each text. It only fails if ctx is done. It uses at most MaxBytes and MaxTokens of each
// text.
func (s *Static) Embed(ctx context.Context, texts []string) ([][]float32, error) {
	dims := s.model.dims
	all := make([]float32, len(texts)*dims)
	out := make([][]float32, len(texts))

	t := s.scratch.Get().(*tokenizer)
	defer s.scratch.Put(t)

	for i, text := range texts {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		out[i] = all[i*dims : (i+1)*dims : (i+1)*dims]
		for _, id := range t.tokens(text) {
			s.model.add(out[i], id)
		}

		normalize(out[i])
	}

	return out, nil
}

// normalize scales v to length 1. It does not change zero vectors.
func normalize(v []float32) {
	var sum float64
	for _, x := range v {
		sum += float64(x) * float64(x)
	}

	if sum == 0 {
		return
	}

	f := float32(1 / math.Sqrt(sum))
	for i := range v {
		v[i] *= f
	}
}
