package vec

import "golang.org/x/sys/cpu"

var hasAVX2 = cpu.X86.HasAVX2 && cpu.X86.HasFMA

//go:noescape
func dotEachAVX2(a, all *int8, n int, places, out *int32, count int)

//go:noescape
func dotAVX2(a, b *float32, n int) float32

//go:noescape
func addScaledAVX2(sum, v *float32, n int, factor float32)

// DotEach sets out[i] to the dot product of a and the vector at places[i] in all, which has vectors of the same length
// one after the other. No number may be -128.
func DotEach(a, all []int8, places, out []int32) {
	if !hasAVX2 || len(a) == 0 || len(a)%32 != 0 || len(places) == 0 {
		dotEach(a, all, places, out)
		return
	}

	out = out[:len(places)]
	for _, p := range places {
		_ = all[int(p)*len(a) : int(p+1)*len(a)] // This checks the bounds, as the code without AVX2 does.
	}

	dotEachAVX2(&a[0], &all[0], len(a), &places[0], &out[0], len(places))
}

// Dot returns the dot product of a and the first len(a) numbers of b.
func Dot(a, b []float32) float32 {
	whole := len(a) &^ 15
	if !hasAVX2 || whole == 0 {
		return dot(a, b)
	}

	b = b[:len(a)]

	return dotAVX2(&a[0], &b[0], whole) + dot(a[whole:], b[whole:])
}

// AddScaled adds factor times v to the first len(v) numbers of sum.
func AddScaled(sum, v []float32, factor float32) {
	whole := len(v) &^ 7
	if !hasAVX2 || whole == 0 {
		addScaled(sum, v, factor)
		return
	}

	sum = sum[:len(v)]
	addScaledAVX2(&sum[0], &v[0], whole, factor)
	addScaled(sum[whole:], v[whole:], factor)
}
