package inflate_test

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/inflate"
)

func compress(t testing.TB, text []byte, level int) []byte {
	t.Helper()

	var b bytes.Buffer

	w, err := flate.NewWriter(&b, level)
	if err == nil {
		_, err = w.Write(text)
	}

	if err == nil {
		err = w.Close()
	}

	if err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}

// samples are texts of many kinds: none, short, random, with runs, and with codes of all lengths.
func samples() [][]byte {
	r := rand.New(rand.NewPCG(1, 2))

	all := [][]byte{nil, []byte("a"), []byte("abc"), bytes.Repeat([]byte("a"), 100_000), bytes.Repeat([]byte("abcdefg"), 50_000)}

	source, _ := os.ReadFile("inflate.go")
	all = append(all, source, bytes.Repeat(source, 40))

	for _, size := range []int{1, 7, 300, 70_000} {
		noise := make([]byte, size)
		for i := range noise {
			noise[i] = byte(r.Uint32())
		}

		skewed := make([]byte, size)
		for i := range skewed {
			skewed[i] = byte(r.ExpFloat64() * 12) // Rare bytes have long codes.
		}

		all = append(all, noise, skewed)
	}

	return all
}

func TestInflate(t *testing.T) {
	for i, text := range samples() {
		for _, level := range []int{flate.NoCompression, flate.BestSpeed, flate.DefaultCompression, flate.BestCompression, flate.HuffmanOnly} {
			raw := compress(t, text, level)
			out := make([]byte, len(text))

			n, err := inflate.Inflate(out, append(raw, "what follows the stream"...))
			if err != nil || n != len(raw) || !bytes.Equal(out, text) {
				t.Errorf("text %d, level %d: read %d of %d bytes, %v", i, level, n, len(raw), err)
			}

			if _, err := inflate.Inflate(make([]byte, len(text)+1), raw); err == nil {
				t.Errorf("text %d, level %d: shorter than expected, but accepted", i, level)
			}

			if len(text) > 0 {
				if _, err := inflate.Inflate(make([]byte, len(text)-1), raw); err == nil {
					t.Errorf("text %d, level %d: longer than expected, but accepted", i, level)
				}
			}

			if _, err := inflate.Inflate(out, raw[:len(raw)-1]); err == nil && level != flate.NoCompression {
				t.Errorf("text %d, level %d: accepted without its last byte", i, level)
			}
		}
	}
}

// FuzzInflate: the result is that of the standard library, and so are the rejected streams.
func FuzzInflate(f *testing.F) {
	for _, text := range samples() {
		f.Add(compress(f, text[:min(len(text), 2000)], flate.DefaultCompression))
	}

	f.Fuzz(func(t *testing.T, raw []byte) {
		in := bytes.NewReader(raw)
		want, err := io.ReadAll(io.LimitReader(flate.NewReader(in), 1<<20))

		if len(want) == 1<<20 {
			return
		}

		out := make([]byte, len(want))

		n, got := inflate.Inflate(out, raw)
		if (got == nil) != (err == nil) {
			t.Fatalf("got error %v, want %v", got, err)
		}

		if got == nil && (!bytes.Equal(out, want) || n != len(raw)-in.Len()) {
			t.Fatalf("another result: %d bytes read, want %d", n, len(raw)-in.Len())
		}
	})
}

func BenchmarkInflate(b *testing.B) {
	text, _ := os.ReadFile("inflate.go")
	text = bytes.Repeat(text, 10)
	raw, out := compress(b, text, flate.DefaultCompression), make([]byte, len(text))

	b.SetBytes(int64(len(text)))

	for b.Loop() {
		if _, err := inflate.Inflate(out, raw); err != nil {
			b.Fatal(err)
		}
	}
}

// TestStream: the text is the same, however the file is cut and whatever its ratio is.
func TestStream(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))

	for _, text := range append(samples(), bytes.Join(samples(), nil), make([]byte, 3<<20)) {
		for _, level := range []int{gzip.NoCompression, gzip.HuffmanOnly, gzip.BestSpeed, gzip.DefaultCompression} {
			var b bytes.Buffer

			w, _ := gzip.NewWriterLevel(&b, level)
			_, _ = w.Write(text)
			_ = w.Close()

			raw := b.Bytes()

			for _, end := range []int{len(raw), len(raw) - 1, len(raw) / 2} {
				s := inflate.NewStream(len(raw), 64<<20)

				for n := 0; n < end; n += random.IntN(100_000) {
					s.Arrived(raw[:n])
					runtime.Gosched()
				}

				s.Close(raw[:end])

				if got, ok := s.Text(math.MaxInt); ok != (end == len(raw)) || (ok && !bytes.Equal(got, text)) {
					t.Fatalf("level %d, %d of %d bytes: got %d of %d, %v", level, end, len(raw), len(got), len(text), ok)
				}

				s.Release() // The next stream gets this text as its memory.
			}
		}
	}
}

// TestStreamLimit: memory that is larger than the limit does not raise it.
func TestStreamLimit(t *testing.T) {
	const size = 1 << 20

	raw := append([]byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0}, compress(t, make([]byte, size), flate.BestSpeed)...)
	raw = binary.LittleEndian.AppendUint32(raw, crc32.ChecksumIEEE(make([]byte, size)))
	raw = binary.LittleEndian.AppendUint32(raw, size)

	for _, limit := range []int{size - 1, size} {
		inflate.Return(bytes.Repeat([]byte("old"), size))

		s := inflate.NewStream(len(raw), limit)
		s.Close(raw)

		if _, ok := s.Text(math.MaxInt); ok != (limit == size) {
			t.Errorf("limit %d: got %v", limit, ok)
		}
	}
}

func FuzzStream(f *testing.F) {
	f.Add(compress(f, []byte("abc abc abc"), flate.BestSpeed))

	f.Fuzz(func(t *testing.T, body []byte) {
		raw := append([]byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0}, body...)
		s := inflate.NewStream(len(raw), 1<<20)
		s.Close(raw)

		got, ok := s.Text(math.MaxInt)
		if want, valid := inflate.Gzip(inflate.New, raw, 1<<20); valid && (!ok || !bytes.Equal(got, want)) {
			t.Errorf("got %d bytes, want %d", len(got), len(want))
		}
	})
}
