package core

import (
	"context"
	"iter"
	"math"
)

// NoLimit is the limit of a query whose caller needs every result to be right.
const NoLimit = math.MaxInt32

// serverPage is how many servers AllServers reads at once.
const serverPage = 100

// AllServers yields every server that matches q, by name, and keeps only one page in memory. It ends after an error.
func AllServers(ctx context.Context, store Servers, q ServerQuery) iter.Seq2[*Server, error] {
	return func(yield func(*Server, error) bool) {
		q := q
		q.Sort, q.Limit = SortName, serverPage

		for {
			page, err := store.List(ctx, q)
			if err != nil {
				yield(nil, err)
				return
			}

			for _, srv := range page {
				if !yield(srv, nil) {
					return
				}
			}

			if len(page) < q.Limit {
				return
			}

			q.After = &ServerAfter{Name: page[len(page)-1].Name}
		}
	}
}

// Collect returns all values of a sequence, or its first error.
func Collect[T any](all iter.Seq2[T, error]) ([]T, error) {
	out := []T{}

	for value, err := range all {
		if err != nil {
			return nil, err
		}

		out = append(out, value)
	}

	return out, nil
}

// First returns the first values of a list, and how many it leaves out. Who shows the first must say that there are more.
func First[T any](list []T, most int) (first []T, more int) {
	n := min(len(list), most)
	return list[:n:n], len(list) - n
}
