package jsonrpc

// StatelessVersion is the first version of MCP without initialize, in which each request says who sends it (SEP-2575).
const StatelessVersion = "2026-07-28"

// Keys of _meta that MCP reserves.
const (
	MetaVersion      = "io.modelcontextprotocol/protocolVersion"
	MetaClient       = "io.modelcontextprotocol/clientInfo"
	MetaCapabilities = "io.modelcontextprotocol/clientCapabilities"
	MetaLogLevel     = "io.modelcontextprotocol/logLevel"
	MetaServer       = "io.modelcontextprotocol/serverInfo"
	MetaSubscription = "io.modelcontextprotocol/subscriptionId"
	MetaRelatedTask  = "io.modelcontextprotocol/related-task"
)

// Error codes that StatelessVersion adds.
const (
	HeaderMismatch     = -32020
	MissingCapability  = -32021
	UnsupportedVersion = -32022
)

// SkillsExtension is the key in the capabilities of a server that offers skills.
const SkillsExtension = "io.modelcontextprotocol/skills"
