// Package topk keeps the k smallest of many items without sorting all of them: a heap holds the k best items so far,
// with the worst of them on top, where the next better item replaces it.
package topk

import "slices"

// Heap keeps the k items that come first in its order.
type Heap[T any] struct {
	k       int
	compare func(a, b T) int
	items   []T // With k items, this is a heap with the worst item on top.
}

// New returns a heap for k items, at least 1. compare is as for slices.SortFunc.
func New[T any](k int, compare func(a, b T) int) *Heap[T] {
	return NewIn(make([]T, 0, min(k, 128)), k, compare)
}

// NewIn is like New, but uses the memory of buffer.
func NewIn[T any](buffer []T, k int, compare func(a, b T) int) *Heap[T] {
	return &Heap[T]{k: k, compare: compare, items: buffer[:0]}
}

// Full reports whether the heap holds k items, so that a new item has to replace one.
func (h *Heap[T]) Full() bool { return len(h.items) == h.k }

// Worst returns the item that the next better one replaces. The heap must be full.
func (h *Heap[T]) Worst() T { return h.items[0] }

// Add keeps item if it is among the first k.
func (h *Heap[T]) Add(item T) {
	if len(h.items) < h.k {
		h.items = append(h.items, item)

		if h.Full() {
			for at := h.k/2 - 1; at >= 0; at-- {
				h.sink(at, h.items[at])
			}
		}

		return
	}

	if h.compare(item, h.items[0]) >= 0 {
		return
	}

	h.sink(0, item)
}

// sink replaces the item at an index, and moves the new one below all that are worse.
func (h *Heap[T]) sink(at int, item T) {
	for next := 2*at + 1; next < len(h.items); next = 2*at + 1 {
		if next+1 < len(h.items) && h.compare(h.items[next], h.items[next+1]) < 0 {
			next++
		}

		if h.compare(item, h.items[next]) >= 0 {
			break
		}

		h.items[at] = h.items[next]
		at = next
	}

	h.items[at] = item
}

// Sorted returns the items in order. The heap must not be used afterwards.
func (h *Heap[T]) Sorted() []T {
	slices.SortFunc(h.items, h.compare)
	return h.items
}
