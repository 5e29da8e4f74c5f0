// Package analysis turns texts into search terms, in the same way for documents and queries and for every search
// engine.
//
// It splits texts into words, and names also at changes of case and at digits; it removes English endings (stemming)
// and ignores stopwords; and it knows synonyms of this domain and common words of other languages. The engine stores
// the fields of [Fields] and runs the queries of [NewQuery]. It needs no analyzer of its own and no query language,
// which hostile text could exploit, and the size of a query is bounded. The fields:
//
//	exact    the name without punctuation, with and without its scope: matches rank first
//	prefix   every prefix of the last part of the name: matches rank second
//	begin    every prefix of the words of name and title, for suggestions
//	owner    every prefix of the words of the publisher, for suggestions
//	name     words of the name, title, keywords and categories
//	tools    words of tools, resources, and prompts
//	input    words of the names of inputs
//	text     words of the description
//	readme   words of the readme
//	spell    words without stemming, except those of the readme, for corrections
//	f.*      labels, for filters and counts
package analysis
