package search

import (
	"math"
	"slices"
)

// Some servers mention a little of everything and are therefore near to every query, which is known as the hubness
// problem. So a server's score is its similarity to the query, minus its average similarity to the concepts that are
// nearest to it: cross-domain similarity local scaling (Conneau et al., "Word Translation Without Parallel Data", 2018,
// section 2.3).
//
// Vector engines can only compare directions. To make them rank by this difference, each vector gets two more
// dimensions: adjustDocument stores the penalty in the first one, and adjustQuery selects it. The values were chosen
// with bench/search.
const (
	hubnessConcepts = 5   // hubnessConcepts is the number of nearest concepts that count.
	hubnessParts    = 8   // hubnessParts is the number of vectors of a server that are compared with the concepts.
	hubnessWeight   = 0.6 // hubnessWeight is the weight of their similarity.
)

// vectorFormat is part of the cursor's name. Change it whenever vectors are computed differently, so that the index is
// rebuilt.
const vectorFormat = ".10"

// documentLength and queryLength are the lengths of extended vectors before they are normalized.
var documentLength, queryLength = math.Sqrt(1 + hubnessWeight*hubnessWeight), math.Sqrt2

// hubness returns the average similarity of a server to the concepts that are nearest to it, from 0 to 1.
func hubness(parts [][]float32, all []concept) float64 {
	similarities := make([]float64, len(all))
	for i := range all {
		for _, p := range parts[:min(len(parts), hubnessParts)] {
			similarities[i] = max(similarities[i], cosine(p, all[i].centroid))
		}
	}

	slices.Sort(similarities)
	similarities = similarities[max(0, len(similarities)-hubnessConcepts):]

	sum := 0.0
	for _, n := range similarities {
		sum += n
	}

	return min(1, sum/float64(max(1, len(similarities))))
}

// adjustDocument extends a server's vector of length 1 by its hubness penalty, and by a second value that gives all
// vectors the same length.
func adjustDocument(v []float32, hubness float64) []float32 {
	penalty := hubnessWeight * hubness
	padding := math.Sqrt(hubnessWeight*hubnessWeight - penalty*penalty)

	return extend(v, documentLength, -penalty, padding)
}

// adjustQuery extends a query's vector of length 1 to the dimensions of the documents. The penalty counts only for
// queries of users.
func adjustQuery(query []float32, byUser bool) []float32 {
	if byUser {
		return extend(query, queryLength, 1, 0)
	}

	return extend(query, 1, 0, 0)
}

// similarity converts the cosine of two extended vectors to the similarity of the original ones, minus the penalty if
// it counts.
func similarity(cosine float64, byUser bool) float64 {
	if byUser {
		return cosine * documentLength * queryLength
	}

	return cosine * documentLength
}

func extend(v []float32, length float64, extra ...float64) []float32 {
	out := make([]float32, 0, len(v)+len(extra))
	for _, x := range v {
		out = append(out, x/float32(length))
	}

	for _, x := range extra {
		out = append(out, float32(x/length))
	}

	return out
}
