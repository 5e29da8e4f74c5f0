//go:build !amd64

package vec

// DotEach sets out[i] to the dot product of a and the vector at places[i] in all, which has vectors of the same length
// one after the other. No number may be -128.
func DotEach(a, all []int8, places, out []int32) { dotEach(a, all, places, out) }

// Dot returns the dot product of a and the first len(a) numbers of b.
func Dot(a, b []float32) float32 { return dot(a, b) }

// AddScaled adds factor times v to the first len(v) numbers of sum.
func AddScaled(sum, v []float32, factor float32) { addScaled(sum, v, factor) }
