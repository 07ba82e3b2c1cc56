package paging

import "slices"

// First collects the first n items of an order from items that arrive in any order. It holds at most 2n of them.
type First[T any] struct {
	n       int
	compare func(a, b T) int
	items   []T
	full    bool // items begins with n sorted ones
}

// NewFirst returns an empty collection.
func NewFirst[T any](n int, compare func(a, b T) int) *First[T] {
	return &First[T]{n: n, compare: compare}
}

// Add offers an item.
func (f *First[T]) Add(item T) {
	if bound := f.Bound(); f.n <= 0 || bound != nil && f.compare(item, *bound) >= 0 {
		return
	}
	f.items = append(f.items, item)
	if len(f.items) >= 2*f.n {
		f.trim()
	}
}

// Bound returns an item such that no later one is among the first n; nil if there is none yet. With it a caller can
// skip an item that is expensive to build. It is valid until the next call of another method.
func (f *First[T]) Bound() *T {
	if !f.full {
		return nil
	}
	return &f.items[f.n-1]
}

// Sorted returns the first n items, or all if there are fewer.
func (f *First[T]) Sorted() []T {
	f.trim()
	return f.items
}

func (f *First[T]) trim() {
	slices.SortFunc(f.items, f.compare)
	if f.n > 0 && len(f.items) >= f.n {
		f.items, f.full = f.items[:f.n], true
	}
}
