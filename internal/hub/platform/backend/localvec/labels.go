package localvec

import (
	"slices"

	"github.com/mcphub/mcphub/internal/lib/strtable"
)

// labelIndex has the numbers of the servers with each label, including removed ones. Most labels, such as the name of a package, have
// one server, and need no list of their own.
type labelIndex struct {
	labels  strtable.Table
	first   []int32         // first has the first server of each label.
	several map[int][]int32 // several has all servers of the labels with more than one.
}

func (x *labelIndex) add(label string, server int32) {
	n, ok := x.labels.Find(label)
	if !ok {
		x.labels.Append(label)
		x.first = append(x.first, server)

		return
	}

	if x.several == nil {
		x.several = map[int][]int32{}
	}

	x.several[n] = append(x.serversAt(n), server)
}

func (x *labelIndex) servers(label string) []int32 {
	n, ok := x.labels.Find(label)
	if !ok {
		return nil
	}

	return x.serversAt(n)
}

func (x *labelIndex) serversAt(n int) []int32 {
	if list, ok := x.several[n]; ok {
		return list
	}

	return slices.Clip(x.first[n : n+1])
}

// byServer returns the labels of each of count servers.
func (x *labelIndex) byServer(count int) [][]string {
	out := make([][]string, count)

	for n := range x.labels.Len() {
		for _, server := range x.serversAt(n) {
			out[server] = append(out[server], x.labels.At(n))
		}
	}

	return out
}
