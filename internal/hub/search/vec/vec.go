// Package vec computes dot products of vectors: many numbers at a time if the processor supports it (AVX2), and one by
// one with the same results otherwise.
package vec

// dotEach and dot have four sums, so that no addition waits for the previous one.
func dotEach(a, all []int8, places, out []int32) {
	for i, p := range places {
		b := all[int(p)*len(a) : int(p+1)*len(a)]

		var s0, s1, s2, s3 int32

		rest := a
		for len(rest) >= 4 && len(b) >= 4 {
			s0 += int32(rest[0]) * int32(b[0])
			s1 += int32(rest[1]) * int32(b[1])
			s2 += int32(rest[2]) * int32(b[2])
			s3 += int32(rest[3]) * int32(b[3])
			rest = rest[4:]
			b = b[4:]
		}

		for j, x := range rest {
			s0 += int32(x) * int32(b[j])
		}

		out[i] = s0 + s1 + s2 + s3
	}
}

func dot(a, b []float32) float32 {
	var s0, s1, s2, s3 float32

	b = b[:len(a)]
	for len(a) >= 4 && len(b) >= 4 {
		s0 += a[0] * b[0]
		s1 += a[1] * b[1]
		s2 += a[2] * b[2]
		s3 += a[3] * b[3]
		a = a[4:]
		b = b[4:]
	}

	for i, x := range a {
		s0 += x * b[i]
	}

	return s0 + s1 + s2 + s3
}

func addScaled(sum, v []float32, factor float32) {
	for i, x := range v {
		sum[i] += factor * x
	}
}
