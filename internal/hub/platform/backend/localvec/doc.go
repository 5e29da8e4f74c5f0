// Package localvec is the embedded vector index. It finds the servers whose vectors are most similar to that of a
// query.
//
// Vectors are stored with one byte per dimension. Once there are thousands, they are divided into clusters of similar
// vectors, and a query is compared only with the clusters that are nearest to it: an inverted file index (Sivic and
// Zisserman, "Video Google", 2003). The clusters are recomputed whenever the number of vectors has doubled, so a change
// is cheap. A million servers with two vectors each take 600 MB and a few milliseconds per query.
//
// Changes are appended to a file, which is synced before a change returns, and rewritten when a fifth of it is outdated.
// An incomplete record at the end, after a crash, is removed.
package localvec
