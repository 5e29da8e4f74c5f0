package api

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

// The cache compresses the results of searches with Zstandard. It holds twice as many of them as with S2, and a miss
// costs a hundred times more than decompressing.
var (
	packer = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(false), // The options are valid.
			zstd.WithWindowSize(64<<10), zstd.WithLowerEncoderMem(true), zstd.WithEncoderConcurrency(2))

		return e
	})

	unpacker = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(0)) // The options are valid.
		return d
	})
)

// unpacked has buffers for decompressed responses.
var unpacked = sync.Pool{New: func() any { return new([]byte) }}
