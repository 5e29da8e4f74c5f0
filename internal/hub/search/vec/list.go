package vec

import "math"

// List is a list of quantized vectors, with one byte per number, for comparing many of them with one. The zero List is
// ready to use.
type List struct {
	Bytes  []int8    // Bytes has all vectors, one after the other.
	Scales []float32 // Scales has the value of a byte of 1 in each vector.
}

// Quantize normalizes a vector to length 1 and converts it to bytes. It also returns the value of a byte of 1, or 0 if
// the vector has length 0.
func Quantize(v []float32) ([]int8, float32) {
	out := make([]int8, len(v))
	return out, QuantizeInto(out, v)
}

// QuantizeInto is like Quantize, but writes to out, which must be zero.
func QuantizeInto(out []int8, v []float32) float32 {
	var norm, most float64
	for _, x := range v {
		norm += float64(x) * float64(x)
		most = max(most, math.Abs(float64(x)))
	}

	if norm == 0 || math.IsNaN(norm) || math.IsInf(norm, 0) {
		return 0
	}

	for i, x := range v {
		out[i] = int8(math.Round(float64(x) / most * 127))
	}

	return float32(most / 127 / math.Sqrt(norm))
}

// Add adds a quantized vector.
func (l *List) Add(v []int8, scale float32) {
	l.Bytes = append(l.Bytes, v...)
	l.Scales = append(l.Scales, scale)
}

// BatchSize is how many vectors are compared at once.
const BatchSize = 512

// Sequence has the places 0 to BatchSize-1, for comparing all vectors of a batch.
var Sequence = func() (out [BatchSize]int32) {
	for i := range out {
		out[i] = int32(i)
	}

	return out
}()

// Similarities appends the similarity of v and each vector between two indexes. Multiplied by the scale of v, it is the
// cosine.
func (l *List) Similarities(near []float32, v []int8, from, to int) []float32 {
	var products [BatchSize]int32
	for ; from < to; from += BatchSize {
		scales := l.Scales[from:min(from+BatchSize, to)]
		DotEach(v, l.Bytes[from*len(v):], Sequence[:len(scales)], products[:])

		for i, scale := range scales {
			near = append(near, float32(products[i])*scale)
		}
	}

	return near
}
