package view

import (
	"bytes"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
)

// zippers are compressors at rest: one takes most of a megabyte to make.
var zippers = sync.Pool{New: func() any {
	w, err := gzip.NewWriterLevel(io.Discard, gzip.BestSpeed)
	if err != nil {
		panic("zip: " + err.Error()) // the level is a constant
	}

	return w
}}

// Pack compresses quickly rather than well.
func Pack(b []byte) []byte {
	var buf bytes.Buffer
	buf.Grow(len(b)/4 + 256)
	PackInto(&buf, b)

	return buf.Bytes()
}

// PackInto adds to buf what Pack returns.
func PackInto(buf *bytes.Buffer, b []byte) {
	w := zippers.Get().(*gzip.Writer)
	w.Reset(buf)
	_, _ = w.Write(b) // a buffer does not fail
	_ = w.Close()
	zippers.Put(w)
}

// unzippers are decompressors at rest.
var unzippers = sync.Pool{New: func() any { return new(gzip.Reader) }}

// Unpack undoes Pack.
func Unpack(b []byte) ([]byte, error) {
	r := unzippers.Get().(*gzip.Reader)
	defer unzippers.Put(r)

	if err := r.Reset(bytes.NewReader(b)); err != nil {
		return nil, err
	}

	var out bytes.Buffer
	out.Grow(5 * len(b)) // as pages are
	_, err := out.ReadFrom(r)

	return out.Bytes(), err
}
