package api

import (
	"hash/crc32"
	"sync/atomic"
)

// doorkeeper keeps searches that are sent only once out of the cache, where they would cost time and evict frequent ones. It
// remembers a hash of recent URLs. It also admits a URL whose slot is still free, so a hub that has had few searches caches nearly all.
type doorkeeper struct {
	slots [4096]atomic.Uint64 // A slot has the last four URLs with 16 bits each, so that frequent ones do not keep each other out.
}

// admits notes a URL, and reports whether to cache its response.
func (d *doorkeeper) admits(url string) bool {
	hash := crc32.ChecksumIEEE([]byte(url))
	mark := uint16(hash>>16) | 1
	slot := &d.slots[hash%uint32(len(d.slots))]
	before := slot.Load()

	for rest := before; rest != 0; rest >>= 16 {
		if uint16(rest) == mark {
			return true
		}
	}

	slot.Store(before<<16 | uint64(mark)) // If a concurrent call is lost, its search is only cached later.

	return before == 0
}
