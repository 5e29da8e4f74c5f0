package core

import (
	"context"
	"time"
)

// Document has the facts of a server's latest version for the text index.
type Document struct {
	ID           string // server ID
	Name         Name
	Title        string
	Description  string
	Readme       string // Markdown
	Keywords     []string
	Capabilities []Capability
	Labels       Labels
	Installs     int64
	Score        int // completeness, 0 to 100
	UpdatedAt    time.Time
}

// Facet is a property by which servers are filtered and counted.
type Facet string

// The facets. Values are those of the manifest, in lower case except for licenses.
const (
	FacetCategory   Facet = "category"   // from the publisher
	FacetHost       Facet = "host"       // supported AI application, see hosts
	FacetIdentifier Facet = "identifier" // package or address, such as npm:@acme/postgres
	FacetLanguage   Facet = "lang"       // python, javascript, go ...
	FacetLicense    Facet = "license"    // SPDX expression
	FacetOrigin     Facet = "origin"     // "here" or "mirrored"
	FacetPackage    Facet = "package"    // npm, pypi, oci, mcpb, nuget, cargo, bundle, remote
	FacetPermission Facet = "permission" // network, files, environment, secrets, subprocess
	FacetPlatform   Facet = "platform"   // supported system: darwin, linux, windows
	FacetPrompt     Facet = "prompt"     // name of a prompt
	FacetProtocol   Facet = "protocol"   // from the publisher
	FacetPublisher  Facet = "publisher"  // namespace
	FacetResource   Facet = "resource"   // name of a resource
	FacetRuntime    Facet = "runtime"    // docker, node, python, go, binary, remote
	FacetSecurity   Facet = "security"   // lowest security score: 10, 20 ... 100
	FacetTool       Facet = "tool"       // name of a tool
	FacetTransport  Facet = "transport"  // stdio, streamable-http, sse
)

// Facets are all facets, in alphabetical order. CONTRIBUTING.md lists what a new one needs.
var Facets = []Facet{FacetCategory, FacetHost, FacetIdentifier, FacetLanguage, FacetLicense, FacetOrigin, FacetPackage, FacetPermission, FacetPlatform, FacetPrompt,
	FacetProtocol, FacetPublisher, FacetResource, FacetRuntime, FacetSecurity, FacetTool, FacetTransport}

// FacetAudience says who can see a server. Users cannot name it.
const FacetAudience Facet = "audience"

// IndexedFacets are the facets that engines know.
var IndexedFacets = append([]Facet{FacetAudience}, Facets...)

// Labels are values of facets.
type Labels map[Facet][]string

// SearchSort is the order of search results.
type SearchSort string

// The orders. Ties are sorted by ID.
const (
	ByRelevance SearchSort = ""         // best match first; without a text, by score and installs
	ByInstalls  SearchSort = "installs" // most installed first
	ByUpdated   SearchSort = "updated"  // last updated first
	ByScore     SearchSort = "score"    // highest score first
	ByName      SearchSort = "name"     // alphabetical
	ByID        SearchSort = "id"       // by ID only, which is the fastest
)

// MaxSearch is the maximum number of results that can be read of one search.
const MaxSearch = 1000

// SearchQuery asks for results by words.
type SearchQuery struct {
	Text   string
	Filter Labels   // any value of a facet, but all facets
	Among  []string // only these servers (at most 1000); nil for all
	Sort   SearchSort
	Limit  int  // 0 to 1000; 0 only counts
	Offset int  // Offset+Limit is at most MaxSearch
	Typing bool // the text is incomplete: match its words with the beginnings of words in name, title, and publisher
	Facets []Facet

	// Also returns the IDs of more servers (at most 1000) to count in Total and Facets, whatever the text; nil for
	// none. If hits are sorted by relevance, these servers are not among them. It is a function because the caller may
	// still be searching for them.
	Also func() []string
}

// Hit is a search result. A higher score is a better match. Scores of different searches cannot be compared.
type Hit struct {
	ID    string
	Score float64
	Tier  Tier // how its name matches the text
}

// Tier tells how the name of a server matches the text. Hits with a higher tier come first, whatever their score.
type Tier int

// The tiers.
const (
	TierWords  Tier = iota // only words match
	TierPrefix             // the text is the beginning of the last part of the name
	TierExact              // the text is the name or its last part
)

// FacetCount is a value of a facet with its number of matches.
type FacetCount struct {
	Value string
	Count int
}

// MaxFacetValues is the maximum number of counted values per facet. It is higher than the number of AI applications,
// because nearly every server supports nearly all of them, and none should be missing.
const MaxFacetValues = 60

// SearchResult is one page of hits, best first, and the total.
type SearchResult struct {
	Hits   []Hit
	Total  int64
	Facets map[Facet][]FacetCount // most frequent first, ties by value; at most MaxFacetValues
}

// Index finds servers by words. It can be rebuilt from the store at any time.
type Index interface {
	// Put adds or replaces documents. When it returns, searches find them.
	Put(ctx context.Context, docs []Document) error

	// Delete removes documents by server ID, and ignores unknown IDs.
	Delete(ctx context.Context, ids []string) error

	// Search returns the best matches: first the exact name, then names that start with the text, then matching words
	// in name, title, keywords, capabilities and their inputs, description, and readme, including synonyms (see package
	// analysis). An empty text matches everything. Ties are sorted by ID, so that pages do not overlap. It fails with
	// Invalid for an unknown facet or sort order, and beyond MaxSearch.
	Search(ctx context.Context, q SearchQuery) (SearchResult, error)

	// Correct returns corrections for words that are in no document: the most similar word, or of several the most
	// frequent one. It omits known words, words without a similar one, and words with fewer than four letters.
	Correct(ctx context.Context, words []string) (map[string]string, error)

	// Rebuild fills a new index by calling fill, and switches to it if fill succeeds. Until then, and if fill fails,
	// searches use the old index. It does not run at the same time as Put or Delete.
	Rebuild(ctx context.Context, fill func(put func(context.Context, []Document) error) error) error

	// Count returns the number of documents. It fails with Unavailable if the engine does not respond.
	Count(ctx context.Context) (int64, error)
}

// VectorDoc has the vectors of a server, one for each part of its texts.
type VectorDoc struct {
	ID     string // server ID
	Labels Labels // as in Document, for filters
	Parts  [][]float32
}

// VectorQuery asks for the servers that are nearest to a vector.
type VectorQuery struct {
	Vector []float32
	Filter Labels // as in SearchQuery
	Limit  int    // 1 to 1000
}

// Vectors finds servers by meaning. It can be rebuilt from the store at any time.
type Vectors interface {
	// Put adds or replaces servers. When it returns, searches find them. All vectors of an index must have the length
	// of the first; it refuses others with Invalid.
	Put(ctx context.Context, docs []VectorDoc) error

	// Delete removes servers, and ignores unknown IDs.
	Delete(ctx context.Context, ids []string) error

	// Nearest returns the servers with the highest cosine similarity of their best part, which is the score (-1 to 1),
	// then by ID. An engine may miss a few, but at most one in twenty of the first ten.
	Nearest(ctx context.Context, q VectorQuery) ([]Hit, error)

	// Rebuild is like Index.Rebuild. The new vectors may have another length.
	Rebuild(ctx context.Context, fill func(put func(context.Context, []VectorDoc) error) error) error

	// Count returns the number of servers. It fails with Unavailable if the engine does not respond.
	Count(ctx context.Context) (int64, error)
}

// Embedder turns texts into vectors. The cosine of two vectors tells how similar the meanings are.
type Embedder interface {
	// Model returns the name and version of the model. Vectors of different models cannot be compared.
	Model() string

	// Embed returns a vector of length 1 for each text, in the same order and all with the same number of dimensions. A
	// text without known words gives a zero vector. Long texts are truncated. It fails with Unavailable if the model
	// does not respond.
	Embed(ctx context.Context, texts []string) ([][]float32, error)
}
