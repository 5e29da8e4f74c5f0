package core

import (
	"context"
	"time"
)

// Sort is the order of a list of servers.
type Sort string

// Ties are broken by name, ascending.
const (
	SortName     Sort = "name"     // SortName sorts in ascending order.
	SortUpdated  Sort = "updated"  // SortUpdated puts the newest server first.
	SortInstalls Sort = "installs" // SortInstalls puts the most installed server first.
	SortScore    Sort = "score"    // SortScore puts the highest score first.
)

// ServerQuery asks for one page of servers.
type ServerQuery struct {
	Sort        Sort
	Limit       int          // Limit is the maximum number of rows, 1 to 101: a page of 100, and one that tells whether there is another page.
	After       *ServerAfter // After is nil for the first page.
	AsOf        time.Time    // With SortUpdated, AsOf omits servers that were updated later. The zero time omits none.
	Scope       string       // Scope is an exact namespace.
	PackageType string
	Transport   string
	Runtime     string
	License     string
	Category    string
	Keyword     string
	Mirrored    *bool // Mirrored is nil for all.
}

// ServerAfter is the sort value and name of the last row on the previous page.
type ServerAfter struct {
	Name   Name
	Number int64 // Number is the number of installs, or the score.
	Time   time.Time
}

// Servers stores servers. Every method is one atomic step. This port and the others leave out the servers that the Viewer
// of the context cannot see, except where they are given the ID of a server or version.
type Servers interface {
	// Server returns a server by its UUID or name. An exact name takes precedence over one that only differs in case or
	// separators, and over a former name. It fails with NotFound if there is none.
	Server(ctx context.Context, ref string) (*Server, error)

	// List returns one page. It only includes servers with a visible version, unless all of their versions were
	// unpublished. Pages are stable: rows that do not change between two calls are neither repeated nor omitted.
	List(ctx context.Context, q ServerQuery) ([]*Server, error)

	// ServersByID returns the servers with these IDs (at most 100) in any order, and ignores unknown ones.
	ServersByID(ctx context.Context, ids []string) ([]*Server, error)

	// Save creates a server or updates the display facts of an existing one, and appends ev. It fails with Exists if
	// the name belongs to another server. The store sets UpdatedAt.
	Save(ctx context.Context, s *Server, ev Event) error

	// SetTags replaces the dist-tags of a server (from tag to version), and appends ev. It fails with NotFound if the
	// server has no such visible version.
	SetTags(ctx context.Context, serverID string, tags map[string]string, ev Event) error

	// AddInstalls adds to the total and today's installs by server ID. It ignores unknown IDs, and appends no event.
	AddInstalls(ctx context.Context, counts map[string]int64) error

	// CountServers returns the number of servers that List returns, and of visible versions.
	CountServers(ctx context.Context) (servers, versions int64, err error)
}

// Submission is a new version with everything to store together with it.
type Submission struct {
	Server  *Server  // Server is created if it is new. Otherwise, its display facts are updated when the version is published.
	Version *Version // Version must be in the state Submitted.
	Event   Event
	Steps   []Step // Steps are applied in the same transaction, because the checks have already passed.
	Job     Job    // Job continues the publication. It is not stored if there are Steps.
}

// Step is one change of state.
type Step struct {
	To     State
	Reason string
}

// Transition moves one version through one or more states in one step.
type Transition struct {
	VersionID   string
	From        State // From must be the stored state.
	Steps       []Step
	Message     string // Message is stored if the last step is Deprecated, Yanked, Quarantined, Rejected, or Unpublished. Other steps clear it.
	Replacement string
	Server      *Server // If Server is set and this version becomes the latest, the server's display facts are stored.
	Event       Event   // Event has the actor, name, request ID, and time. The store adds the action, the states, and the reason for each step.
	DoneJob     string  // DoneJob is the job to complete, or "".
	BundleFiles int     // BundleFiles is stored if it is above 0. The number is only known after the archive was read.
	Readme      string  // Readme comes from the archive, and is stored unless it is empty.
}

// Versions stores versions. Every method is one atomic step.
type Versions interface {
	// Version returns a version with manifest, capabilities, and readme. version is a number or a dist-tag; "latest" is
	// the version marked as latest. Unless all is true, it only finds visible versions. It fails with NotFound if there
	// is none.
	Version(ctx context.Context, serverID, version string, all bool) (*Version, error)

	// VersionByID returns a complete version in any state. It fails with NotFound if there is none.
	VersionByID(ctx context.Context, id string) (*Version, error)

	// Versions returns all visible versions of a server without readme and capabilities, the most recently published
	// first.
	Versions(ctx context.Context, serverID string) ([]*Version, error)

	// Submit stores the server if it is new, the version, its capabilities, the event, and the job in one transaction.
	// It fails with Exists if the server ever had this version number (the message contains the state), or if the name
	// of a new server is taken. The number of a rejected version can be used again, which replaces that version. With
	// Steps, the version is stored in the state of the last one, with an event for each and no job. Submit updates
	// s.Version to what is stored.
	Submit(ctx context.Context, s Submission) error

	// Transition applies the steps, appends an event for each, determines the latest version, completes DoneJob, and
	// returns the stored version. It fails with Conflict if the stored state is not From, or a step is not allowed. The
	// first publication sets PublishedAt.
	Transition(ctx context.Context, t Transition) (*Version, error)

	// TransitionAll applies several transitions in one transaction, and returns the stored versions in the order of ts.
	TransitionAll(ctx context.Context, ts []Transition) ([]*Version, error)

	// Import stores a server and a version that was published elsewhere, in the visible state Version.State, with its
	// event. It returns Imported for a new server, Updated if it adds or changes a version, and Unchanged if the same
	// manifest digest and state are stored. It fails with Exists if the name belongs to a server that was published on
	// this hub, or if the version is stored with other content. States that were set on this hub stay, unless the
	// source is stricter. Versions of servers that were removed on this hub stay removed, and it returns Kept. See
	// Removals.
	Import(ctx context.Context, s *Server, v *Version, ev Event) (ImportResult, error)
}

// ImportResult is the result of Import.
type ImportResult string

const (
	Imported  ImportResult = "imported"
	Updated   ImportResult = "updated"
	Unchanged ImportResult = "unchanged"
	Kept      ImportResult = "kept" // A version was removed on this hub, although the source still has it.
)

// BundleUse is the bundle of a version.
type BundleUse struct {
	Name    Name
	Version string
	Digest  string
	Size    int64
}

// Bundles lists the bundles that the blob store must contain.
type Bundles interface {
	// Bundles returns the bundles of versions that are not rejected, the most recently stored first. limit is the
	// maximum number, or 0 for all.
	Bundles(ctx context.Context, limit int) ([]BundleUse, error)
}

// Removal describes what was removed of a mirrored server on this hub.
type Removal struct {
	ServerID string
	Name     Name
	Whole    bool // The whole server was removed, including later versions.
	Versions []string
	Back     []string // Back lists the removed versions that can be installed again, or that were allowed later.
	At       time.Time
	By       string // By says who made the last removal.
	Message  string
}

// Removals are decisions of this hub about mirrored servers. The subject of their events is the version, while imports
// have the server as subject.
type Removals interface {
	// Removals returns the removals that are in effect, by name.
	Removals(ctx context.Context) ([]Removal, error)

	// Allow reverts all removals of a server's versions, appends ev for each, and returns their numbers. Versions that
	// the source withdrew stay withdrawn. It fails with NotFound if there is no such server.
	Allow(ctx context.Context, serverID string, ev Event) ([]string, error)
}

// CatalogQuery asks for one page of the official API's list, which has one row per version.
type CatalogQuery struct {
	Limit          int
	AfterName      Name // AfterName and AfterVersion identify the last row of the previous page.
	AfterVersion   string
	Search         string    // Search matches a part of the name, ignoring case.
	UpdatedSince   time.Time // UpdatedSince is exclusive. The zero time sets no limit.
	Version        string    // Version is exact, "latest", or "" for all.
	IncludeDeleted bool
	Name           Name   // Name is an exact server, "" for all.
	Names          []Name // Names limits the result to at most 100 servers, unless it is nil.
}

// CatalogRow is one row of the official list, as stored bytes.
type CatalogRow struct {
	Name       Name
	Version    string
	ServerJSON []byte
	Meta       []byte // Meta is the value of _meta, from RenderMeta.
}

// Catalog reads versions as the official API shows them.
type Catalog interface {
	// Page returns rows sorted by name, then by version as text, both by bytes, independent of the database's
	// collation.
	Page(ctx context.Context, q CatalogQuery) ([]CatalogRow, error)

	// LatestOf returns the latest versions of the servers with these IDs (at most 100), in the order of the IDs. It
	// ignores unknown servers and withdrawn versions.
	LatestOf(ctx context.Context, serverIDs []string) ([]CatalogRow, error)

	// Names returns the names of all servers, including hidden ones, sorted by bytes.
	Names(ctx context.Context) ([]Name, error)
}

// CapabilityQuery asks for one page of capabilities.
type CapabilityQuery struct {
	Type   CapabilityType // Type is "" for all.
	Prefix string
	Limit  int
	After  *CapabilityCount // After is the last row of the previous page.
}

// Capabilities counts tools, resources, and prompts.
type Capabilities interface {
	// CountCapabilities returns a page of capability names with the number of servers whose latest version declares
	// them, the most frequent first, then by type and name.
	CountCapabilities(ctx context.Context, q CapabilityQuery) ([]CapabilityCount, error)
}

// VersionTexts are the texts of a version that search uses.
type VersionTexts struct {
	Capabilities []Capability
	Readme       string
}

// Matches reads many records at once for search.
type Matches interface {
	// Texts returns the texts of the versions with these IDs (at most 100) in any state, and ignores unknown ones. It
	// reads the first readme bytes of each readme.
	Texts(ctx context.Context, ids []string, readme int) (map[string]VersionTexts, error)

	// VersionsByID returns the complete versions with these IDs (at most 100) in any state, and ignores unknown ones.
	VersionsByID(ctx context.Context, ids []string) (map[string]*Version, error)

	// Owners returns the server IDs of the versions with these IDs (at most 100), and ignores unknown ones.
	Owners(ctx context.Context, versionIDs []string) (map[string]string, error)

	// InRepositories returns the servers with these repositories (at most 100), given as [RepositoryKey], sorted by name.
	// It returns at most MaxInRepositories.
	InRepositories(ctx context.Context, keys []string) ([]*Server, error)

	// AnyRestricted reports whether a server is not public.
	AnyRestricted(ctx context.Context) (bool, error)
}

// MaxInRepositories says how many servers InRepositories returns.
const MaxInRepositories = 1000

// DayCount is a number of events on a day.
type DayCount struct {
	Day   time.Time // Day is the start of the day in UTC.
	Count int64
}

// ServerCount is a number of events for a server.
type ServerCount struct {
	ServerID string
	Count    int64
}

// Statistics are counts over time.
type Statistics interface {
	// InstallsByDay returns the installs of a server per day since a day, oldest first, without days that have none.
	InstallsByDay(ctx context.Context, serverID string, since time.Time) ([]DayCount, error)

	// Trending returns the visible servers with the most installs since a day, most first, then by ID.
	Trending(ctx context.Context, since time.Time, limit int) ([]ServerCount, error)

	// CountVersions returns the number of visible versions of the server with this exact name.
	CountVersions(ctx context.Context, name Name) (int64, error)
}
