// Package strtable keeps many strings in a few blocks of memory. The garbage collector visits each string of a slice or a map in
// every cycle, which makes a large catalog slow down all requests.
package strtable

import (
	"hash/maphash"
	"strings"
)

// List is a list of strings, numbered from 0. The zero List is empty. A copy can be read while the original grows.
type List struct {
	builder *strings.Builder
	text    string
	ends    []int
}

// Len returns the number of strings.
func (l *List) Len() int { return len(l.ends) }

// At returns the string with a number.
func (l *List) At(n int) string {
	if n == 0 {
		return l.text[:l.ends[0]]
	}

	return l.text[l.ends[n-1]:l.ends[n]]
}

// Append adds a string at the end.
func (l *List) Append(s string) {
	if l.builder == nil {
		l.builder = new(strings.Builder)
	}

	l.builder.WriteString(s)
	l.text = l.builder.String()
	l.ends = append(l.ends, len(l.text))
}

// Table is a list that also finds the number of a string. The zero Table is empty.
type Table struct {
	list  List
	slots []slot // slots is a hash table with linear probing. Its length is a power of two.
}

type slot struct {
	hash   uint32
	number uint32 // number counts from 1, and is 0 in a free slot.
}

const minSlots = 16

// A random seed prevents hash flooding.
var seed = maphash.MakeSeed()

// Len returns the number of strings.
func (t *Table) Len() int { return t.list.Len() }

// At returns the string with a number.
func (t *Table) At(n int) string { return t.list.At(n) }

// Snapshot returns the strings so far. They can be read while the table grows.
func (t *Table) Snapshot() List { return t.list }

// Find returns the number of a string. If it was added several times, that is the last one.
func (t *Table) Find(s string) (int, bool) {
	if len(t.slots) == 0 {
		return 0, false
	}

	found := t.slotOf(s, hashOf(s))

	return int(found.number) - 1, found.number != 0
}

// Append adds a string at the end, and returns its number.
func (t *Table) Append(s string) int {
	if 3*t.Len() >= 2*len(t.slots) {
		t.grow()
	}

	t.list.Append(s)

	hash := hashOf(s)
	*t.slotOf(s, hash) = slot{hash: hash, number: uint32(t.Len())}

	return t.Len() - 1
}

func hashOf(s string) uint32 { return uint32(maphash.String(seed, s)) }

// slotOf returns the slot of a string, or the free one that it would get.
func (t *Table) slotOf(s string, hash uint32) *slot {
	mask := uint32(len(t.slots) - 1)

	for at := hash; ; at++ {
		found := &t.slots[at&mask]
		if found.number == 0 || (found.hash == hash && t.At(int(found.number)-1) == s) {
			return found
		}
	}
}

func (t *Table) grow() {
	old := t.slots
	t.slots = make([]slot, max(minSlots, 2*len(old)))

	for _, used := range old {
		if used.number != 0 {
			*t.slotOf(t.At(int(used.number)-1), used.hash) = used
		}
	}
}

// Pack moves strings into one block of memory, without changing their values.
func Pack(texts ...*string) {
	size := 0
	for _, text := range texts {
		size += len(*text)
	}

	var block strings.Builder

	block.Grow(size)

	for _, text := range texts {
		if *text == "" { // An empty part of the block would still be a pointer to follow.
			continue
		}

		start := block.Len()
		block.WriteString(*text)
		*text = block.String()[start:]
	}
}
