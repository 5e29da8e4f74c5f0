package core

import (
	"context"
	"time"
)

// Document has the facts of a server's latest version for the text index.
type Document struct {
	ID           string // ID is a server ID.
	Name         Name
	Title        string
	Description  string
	Readme       string // Readme is Markdown.
	Keywords     []string
	Capabilities []Capability
	Labels       Labels
	Installs     int64
	Score        int // Score is the completeness, 0 to 100.
	UpdatedAt    time.Time
	Ranks        map[SearchSort]int64 // Ranks has a value for each of IndexedRanks.
}

// Facet is a property by which servers are filtered and counted.
type Facet string

// The values of a facet are those of the manifest, in lower case except for licenses.
const (
	FacetCategory   Facet = "category"
	FacetHealth     Facet = "health" // FacetHealth is a Health.
	FacetHost       Facet = "host"
	FacetIdentifier Facet = "identifier" // FacetIdentifier is a package or an address, such as npm:@acme/postgres.
	FacetLanguage   Facet = "lang"       // FacetLanguage is a language such as python or go.
	FacetLicense    Facet = "license"
	FacetOrigin     Facet = "origin"     // FacetOrigin is "here" or "mirrored".
	FacetPackage    Facet = "package"    // FacetPackage is one of npm, pypi, oci, mcpb, nuget, cargo, bundle, remote.
	FacetPermission Facet = "permission" // FacetPermission is one of network, files, environment, secrets, subprocess.
	FacetPlatform   Facet = "platform"
	FacetPrompt     Facet = "prompt" // FacetPrompt is the name of a prompt.
	FacetProtocol   Facet = "protocol"
	FacetPublisher  Facet = "publisher"
	FacetResource   Facet = "resource"  // FacetResource is the name of a resource or a skill.
	FacetRuntime    Facet = "runtime"   // FacetRuntime is one of docker, node, python, go, binary, remote.
	FacetSecurity   Facet = "security"  // FacetSecurity is the lowest security score, in steps of 10.
	FacetTool       Facet = "tool"      // FacetTool is the name of a tool.
	FacetTransport  Facet = "transport" // FacetTransport is one of stdio, streamable-http, sse.
	FacetUse        Facet = "use"       // FacetUse is the slug of one of Categories.
)

// Facets are all facets, in alphabetical order. CONTRIBUTING.md lists what a new one needs.
var Facets = []Facet{FacetCategory, FacetHealth, FacetHost, FacetIdentifier, FacetLanguage,
	FacetLicense, FacetOrigin, FacetPackage, FacetPermission, FacetPlatform, FacetPrompt,
	FacetProtocol, FacetPublisher, FacetResource, FacetRuntime, FacetSecurity, FacetTool, FacetTransport, FacetUse}

// FacetAudience says who can see a server. Users cannot name it.
const FacetAudience Facet = "audience"

// IndexedFacets are the facets that engines know.
var IndexedFacets = append([]Facet{FacetAudience}, Facets...)

// Labels are values of facets.
type Labels map[Facet][]string

// SearchSort is the order of search results.
type SearchSort string

// Ties are sorted by ID.
const (
	ByRelevance SearchSort = "" // ByRelevance puts the best match first. Without a text, it sorts by score and installs.
	ByInstalls  SearchSort = "installs"
	ByUpdated   SearchSort = "updated"
	ByScore     SearchSort = "score"
	ByName      SearchSort = "name"
	ByID        SearchSort = "id" // ByID is the fastest order.
)

// These orders put the best server first, and then the most installed one.
const (
	BySecurity SearchSort = "security"
	ByHealth   SearchSort = "health"
	ByRating   SearchSort = "rating"
	ByStars    SearchSort = "stars"
	ByTokens   SearchSort = "tokens"
	ByReleased SearchSort = "released"
	ByVerified SearchSort = "verified"
)

// Users do not name these orders.
const (
	ByPopular SearchSort = "popular" // ByPopular is for a list without a text.
	ByTitle   SearchSort = "title"   // ByTitle is for a list that shows titles instead of names.
)

// IndexedRanks are the orders in Document.Ranks.
var IndexedRanks = append([]SearchSort{ByPopular}, RankedSorts...)

// RankedSorts are the orders by a fact that only a hub knows.
var RankedSorts = []SearchSort{BySecurity, ByHealth, ByRating, ByStars, ByTokens, ByReleased, ByVerified}

// MaxSearch is the maximum number of results that can be read of one search.
const MaxSearch = 1000

// SearchQuery asks for results by words.
type SearchQuery struct {
	Text   string
	Filter Labels   // A match needs one of the values of each facet in Filter.
	Among  []string // Among limits the result to at most 1000 servers, unless it is nil.
	Sort   SearchSort
	Limit  int  // Limit is between 0 and 1000. With 0, the search only counts.
	Offset int  // The sum of Offset and Limit is at most MaxSearch.
	Typing bool // The text is incomplete, so its words match the beginnings of words in the name, title, and publisher.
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
	Tier  Tier
}

// Tier tells how the name of a server matches the text. Hits with a higher tier come first, whatever their score.
type Tier int

const (
	TierWords  Tier = iota // Only words match.
	TierPrefix             // The text is the beginning of the last part of the name.
	TierExact              // The text is the name or its last part.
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
	Facets map[Facet][]FacetCount // Facets has at most MaxFacetValues for each facet, sorted by frequency and then by value.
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
	ID     string
	Labels Labels
	Parts  [][]float32
}

// VectorQuery asks for the servers that are nearest to a vector.
type VectorQuery struct {
	Vector []float32
	Filter Labels
	Limit  int // Limit is between 1 and 1000.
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
