// Package embed converts texts to vectors whose cosine measures their similarity. Static is the built-in model: a table
// with a vector for each word piece, whose mean is the vector of a text. It needs no network or key, and takes a few
// microseconds per text. tools/staticmodel creates it. Remote uses any endpoint compatible with OpenAI's
// /v1/embeddings, for larger models.
package embed
