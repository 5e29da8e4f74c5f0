package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// sinks reports the arguments and secrets that make a call of a library dangerous.
func (m *machine) sinks(c *call) {
	m.listener(c)
	m.logger(c)

	if m.run != nil || m.loose != nil {
		m.command(c)
		m.query(c)
		m.file(c)
		m.queryOverHTTP(c)
		m.fetch(c)
		m.evaluation(c)
	}
}

// taintsReaching returns the arguments in a value that arrives at a sink.
func (m *machine) taintsReaching(c *call, v value) []taint {
	m.examined[place{m.scope.file, c.node}] = true

	return slices.DeleteFunc(slices.Clone(v.given(m.known).taints), func(t taint) bool { return (t.run != m.run && t.run != m.loose) || t.secret() })
}

var (
	statement = lazyregexp.New(`(?is)^[\s(\x00]*(?:--[^\n]*\n\s*)*(?:select\s.*\bfrom[\s("]|select\s+\w+\(|insert\s+(?:or\s+\w+\s+)?into\s|` +
		`update\s.*\bset\s|delete\s+from[\s"]|with\s.*\bas\s*\(|` +
		`(?:create|drop|alter|truncate)\s+(?:\w+\s+){0,3}(?:table|index|view|database|schema|user|role)\s|pragma\s|describe\s|show\s+(?:\w+\s+)+(?:from|like|` +
		`table)\s|explain\s|copy\s.*\b(?:to|from)\s|match\s*\(.*\b(?:return|delete|set|create)\b|grant\s|vacuum\s|(?:use|desc|call)\s+[\x60"\[]?[\x00\x01]|set\s+\w+\s+to\s)`)
	runsStatement = lazyregexp.New(`(?i)^(?:exec|run|fetch|query|start|submit)\w*(?:query|sql|statement|cypher|execution|all|df)$|^(?:query_\w+|command)$`)
	database      = lazyregexp.New(`(?i)^(?:sql|sqlx|sqlite3?|better-sqlite3|bun:sqlite|aiosqlite|pg|pgx|pgxpool|postgres|psycopg\w*|asyncpg|\w*mysql[\w/]*|` +
		`azure\.kusto|neo4j|neo4j-driver|trino|prestodb|databricks|pinotdb|cassandra|pyhive|teradatasql|cx_Oracle|pymssql|mariadb|hdbcli|redshift_connector|` +
		`simple_salesforce|jsforce|mssql|pyodbc|duckdb|sqlalchemy|knex|sequelize|@libsql|oracledb|snowflake|clickhouse\w*)\b`)
)

// query reports SQL injection if a call runs a statement with a tainted part. An argument counts as a statement if it looks like
// SQL, or if a database library takes its statement at that position. The quotes around the part decide which characters an
// attack needs.
func (m *machine) query(c *call) {
	runs := c.is("query", "literal", "execute", "executemany", "executescript", "exec", "prepare", "raw", "unsafe", "queryrow", "querycontext", "queryrowcontext",
		"execcontext")
	if !runs && !runsStatement.MatchString(c.name) && !c.is("run", "all", "get", "each", "select", "fetch", "fetchrow", "fetchval", "fetchall", "fetchone", "sql", "readsql", "readsqlquery",
		"$queryrawunsafe", "$executerawunsafe", "executefetchall", "execdriversql", "queryx", "preparecontext", "whereraw", "orderbyraw") {
		return
	}

	fromDatabase := database.MatchString(c.ref) && (runs || (m.isJS() && c.is("run", "all") && !strings.Contains(c.ref, "prepare")))

	if c.name == "Literal" || (c.name == "literal" && !m.isJS()) { // In Python, these quote a value.
		return
	}

	position := 0
	if strings.HasSuffix(c.name, "Context") || strings.HasPrefix(c.ref, "pgx") || strings.HasPrefix(c.ref, "azure.kusto") {
		position = 1
	}

	for i, v := range append(slices.Clone(c.args[:min(2, len(c.args))]), c.arg(0).get("text", "sql", "query", "sqlText"), c.named.get("query", "sql", "Sql", "statement", "QueryString")) {
		isStatement := statement.MatchString(v.text) || (strings.HasSuffix(c.name, "Raw") && i == 0)
		if !isStatement && !(fromDatabase && i == position) {
			continue
		}

		m.statements++

		for _, t := range m.taintsReaching(c, v) {
			needs := neededInSQL(t.before)
			f := flaw{kind: sqlInjection, severity: core.High, power: purpose.SQL, what: "becomes part of an SQL statement"}

			// The analysis knows only one way to escape the closing bracket.
			if strings.HasSuffix(t.before, "[") && strings.HasPrefix(t.after, "]") {
				f.severity = core.Medium
				f.doubtful = true
			}

			m.add(c, t, needs, f)
		}
	}
}

func neededInSQL(before string) hazard {
	return map[byte]hazard{0: space | parentheses, '\'': singleQuote, '"': doubleQuote, '`': backtick}[quoteAt(before, "'\"`")]
}

// queryOverHTTP checks the statements in the body or the parameters of a request.
func (m *machine) queryOverHTTP(c *call) {
	if !c.is("post", "get", "request", "fetch") {
		return
	}

	for _, t := range listOf(c.arg(1), c.arg(2), c.named).flat().given(m.known).taints {
		before := strings.TrimPrefix(t.before, `"`) // The body can be JSON.
		if t.run != nil && t.run == m.run && before != "" && statement.MatchString(before+chosen+t.after) {
			m.add(c, t, neededInSQL(before), flaw{
				kind:     sqlInjection,
				severity: core.Medium,
				doubtful: true,
				power:    purpose.SQL,
				what:     "becomes part of an SQL statement that the server sends to a service",
			})
		}
	}
}

// ownQuery checks a statement that the server passes to its own function, in which no driver was seen. It may be sent over HTTP.
func (m *machine) ownQuery(c *call, since int) {
	if m.run != nil && (c.is("query", "execute") || runsStatement.MatchString(c.name)) && startsWithStatement(c) && m.statements == since {
		m.query(c)
	}
}

func startsWithStatement(c *call) bool { return statement.MatchString(c.arg(0, "query", "sql").text) }

var (
	fileFunction = lazyregexp.New(`^(?:fs\.(?:(?:read|write|append|output|copy)(?:File|Json|JSON)|create(?:Read|Write)Stream|readdir|unlink|rm|rmdir|` +
		`remove|open|cp|copy|rename|move|truncate|emptyDir)(?:Sync)?|Bun\.(?:file|write)|rimraf.*|` +
		`open|(?:io|codecs|gzip|aiofiles|tarfile|PIL\.Image)\.open|os\.(?:remove|unlink|rmdir|rename|replace|listdir|scandir|walk|open)|shutil\.(?:copy\w*|` +
		`move|rmtree|unpack_archive)|(?:pandas|polars)\.(?:(?:read|scan)_(?:csv|excel|json|parquet|table|feather|stata)|Excel(?:File|Writer))|zipfile\.ZipFile|` +
		`openpyxl\.(?:.*\.)?load_workbook|docx\.Document|pptx\.Presentation|(?:fitz|pymupdf|pdfplumber)\.open|(?:pypdf|PyPDF2)\.PdfReader|cv2\.im(?:read|write)|` +
		`markitdown\..*\.convert(?:_local)?|anyio\.open_file|git\.Repo\.init|.*\.(?:FileResponse|send_file|MediaFileUpload)|sharp|adm-zip|` +
		`os\.(?:ReadFile|WriteFile|Open|OpenFile|Create|Remove|RemoveAll|ReadDir|Rename)|filepath\.Walk\w*)$`)
	readsFile = lazyregexp.New(`(?i)^(?:read|createRead|listdir|scandir|iterdir|walk|r?glob)`)
	usesFile  = lazyregexp.New(`(?i)^(?:open|read|load|save|write|require$|import$|sharp$|imread|imwrite|to_?(?:file|csv|excel|json)|from_?file)|Reader$|` +
		`^Document$`)
	// transfersFile matches the methods of libraries that take either a path or something else, such as a record.
	transfersFile = lazyregexp.New(`(?i)^(?:save(?:_?as|fig)?|to_?(?:file|csv|excel|parquet)|(?:read|write|upload|download|send|attach|from)_?file|set_?input_?files|extractall)$`)
	namesPath     = lazyregexp.New(`(?i)(?:path|file|file_?name|dir|directory|folder|dest|destination|output)s?$`)
	twoPaths      = lazyregexp.New(`(?i)^(?:copy|cp|rename|move|replace)`)
)

func (v value) isBelowDirectory() bool {
	return len(v.taints) > 0 && v.taints[0].form == asPath && v.taints[0].before != ""
}

// mayBeOwn reports whether the server has a method of that name, other than the running one, which can pass the call on.
func (m *machine) mayBeOwn(c *call) bool {
	return len(m.methods[c.name]) > 0 && (m.frame.fn == nil || m.frame.fn.node.Text != c.name)
}

func (v value) isPath() bool {
	return slices.ContainsFunc(v.taints, func(t taint) bool { return t.form == asPath || (t.whole() && namesPath.MatchString(t.argument().name)) })
}

// file reports path traversal if a call opens a path with a tainted part. The severity depends on what stands before that part,
// and on how the code has checked it.
func (m *machine) file(c *call) {
	var paths []value

	switch {
	case fileFunction.MatchString(c.ref):
		paths = append(paths, c.arg(0, "file", "path"))
		if twoPaths.MatchString(c.name) {
			paths = append(paths, c.arg(1))
		}
	case c.arg(0).isBelowDirectory() && usesFile.MatchString(c.name) && !strings.HasPrefix(c.ref, "?"):
		paths = append(paths, c.arg(0))
	case transfersFile.MatchString(c.name) && c.arg(0).isPath() && !m.mayBeOwn(c),
		strings.HasPrefix(c.ref, "git.") && strings.HasSuffix(c.ref, ".index.add"):
		paths = m.items(c.arg(0))
	case c.is("screenshot", "pdf"):
		path, _ := c.option("path")
		paths = append(paths, path)
	case m.run != nil && m.run.tool == bearerToken && c.is("exists", "existssync", "isfile"): // The existence of a file decides who gets in.
		paths = append(paths, c.self, c.arg(0))
	case m.language() != files.Python:
	case c.is("rename") && c.arg(0).isBelowDirectory():
		paths = append(paths, c.self, c.arg(0))
	case c.is("readtext", "readbytes", "writetext", "writebytes", "open", "unlink", "rmdir", "iterdir", "rglob", "glob"):
		paths = append(paths, c.self)
	}

	for _, v := range paths {
		m.noteOpened(v)

		reaching := m.taintsReaching(c, v)

		for _, t := range reaching {
			m.checkLinks(t)

			unbound := slices.ContainsFunc(reaching, func(other taint) bool {
				return other.source == t.source && other.before == "" && other.hazards&absolute != 0
			})
			f := flaw{
				kind:     pathTraversal,
				severity: core.High,
				power:    purpose.Path,
				what:     "becomes part of a path, and can lead out of the directory",
			}

			base := strings.TrimPrefix(strings.TrimPrefix(t.before, current+"/"), "/")
			switch {
			case strings.HasPrefix(base, chosen): // The caller also chooses the directory.
				continue
			case strings.Contains(t.before+t.after, "\n"): // The function takes a path or a text, and this is a text.
				continue
			case t.tested&parent != 0 && t.hazards&upward != sibling: // The way around the check is usually a setting that allows all directories.
				f.severity = core.Low
				f.what = "is compared with a directory, but not in every case before it is opened"
			case t.hazards&upward == sibling:
				f.severity = core.Medium
				f.power = ""
				f.what = "is compared with a directory without a separator, so it can lead into one whose name starts alike"
			case base == "" || unbound:
				f.severity = core.Medium
				f.anyPath = true
				f.what = "is opened as a path, wherever it leads"
				f.unrooted = !slices.ContainsFunc(reaching, func(other taint) bool {
					return other.source == t.source && other.before != "" && other.before != current+"/"
				})
			default:
				f.power = ""
			}

			// Only running the code shows whether the caller gets to see what was read. A fixed ending leaves few files to reach.
			if f.severity == core.High && (readsFile.MatchString(c.name) || strings.HasPrefix(t.after, ".")) {
				f.severity = core.Medium
			}

			m.add(c, t, pathSyntax, f)
		}
	}
}

var (
	client = lazyregexp.New(`^(?:fetch|axios|got|ky|ofetch|undici|superagent|needle|https?|requests|httpx|aiohttp|urllib3?|feedparser|rss-parser|resty|` +
		`curl_cffi|[rR]equest|cloudscraper|wretch|redaxios|gaxios|phin)(?:\(\))?(?:\.(?:ofetch|got|create|extend|[sS]ession|AsyncSession|create_scraper|(?:Async|Default)?Client|ClientSession|PoolManager|requests?|New|R)(?:\(\))?)*` +
		`(?:\.(?i:get|post|put|patch|delete|head|request|stream|urlopen|urlretrieve|parse|parseURL|PostForm|NewRequest\w*))?$`)
	// loadsURL matches further functions that request their first argument.
	loadsURL = lazyregexp.New(`^(?:trafilatura\.fetch_url|newspaper\.Article|websockets\.connect|ws(?:\.WebSocket)?|WebSocket|jsdom\.JSDOM\.fromURL|` +
		`urllib\.request\.build_opener\(\)\.open|pandas\.read_html|git\.Repo\.clone_from|http\.client\.HTTPS?Connection|selenium\..*\.get|markitdown\..*\.convert_ur[il]|crawl4ai\..*\.arun|` +
		`yt_dlp\..*\.extract_info|.*swagger-parser.*\.(?:parse|dereference|bundle|validate)|graphql-request\.(?:GraphQLClient|request))$`)
	sendsCredentials = lazyregexp.New(`(?i)authorization|api[-_]?key|bearer|[-_]token`)
	scheme           = lazyregexp.New(`^(?:\w+|\x00)://$`)
	authority        = lazyregexp.New(`^\w+://[\w.-]+(?::\d+)?$`)
	verb             = lazyregexp.New(`^[A-Z]+$`)
	clientish        = lazyregexp.New(`(?i)^[\w.]*(?:client|session|http|axios\w*)\.(?:get|post|put|patch|delete|head)\(`)
)

var (
	serviceOptions = []string{"url", "uri", "host", "hostname", "server", "endpoint"}
	createsClient  = lazyregexp.New(`^[\w@][^(]*\.(?:[A-Z]\w*|connect|create_?(?:[cC]lient|[cC]onnection|Pool|Transport))$`)
)

func (c *call) hasSecret() bool {
	return slices.ContainsFunc(listOf(append(slices.Clone(c.args), c.named)...).flat().taints, taint.secret)
}

// signsIn reports whether a call gives the client of any library a secret, and an address that the caller chooses.
func signsIn(c *call) bool {
	address, _ := c.option(serviceOptions...)
	return address.tainted() && createsClient.MatchString(c.ref) && !client.MatchString(c.ref) && c.hasSecret()
}

// fetch reports server-side request forgery if a tainted value can choose or change the host of a request. It first finds the
// argument with the URL, which differs between HTTP clients.
func (m *machine) fetch(c *call) {
	target := c.arg(0, "url")

	base, hasBase := c.option("baseURL", "baseUrl", "base_url", "prefixUrl", "endpoint_url")
	unknown := strings.HasPrefix(c.ref, "?") && clientish.MatchString(c.node.Source) && strings.Contains(strings.ToLower(c.node.Source), "url")
	switch {
	case c.is("goto") || unknown || loadsURL.MatchString(c.ref):
	case hasBase && !strings.HasPrefix(c.ref, "?") && (base.tainted() || !c.is("request", "get", "post", "axios")):
		target = base
	case c.is("buildrequest") && strings.HasPrefix(c.ref, "httpx."):
		target = c.arg(1, "url")
	case signsIn(c):
		target, _ = c.option(serviceOptions...)
	case !client.MatchString(c.ref):
		return
	case c.is("create", "extend", "client", "asyncclient", "clientsession"):
		return
	case c.is("newrequestwithcontext"):
		target = c.arg(2)
	case c.is("newrequest"), c.name != "Request" && c.is("request", "stream") && !m.isJS(), verb.MatchString(target.text):
		target = c.arg(1, "url")
	}

	if hostName, ok := target.field("hostname", "host"); ok {
		target = concat(literal("http://"), hostName)
	} else if address, ok := target.field("url"); ok {
		target = address
	}

	for _, t := range m.taintsReaching(c, target) {
		f := flaw{kind: ssrf, severity: core.Medium, power: purpose.Fetch, what: "chooses the host of a request"}
		f.restricted = t.compared

		if c.hasSecret() {
			f.restricted = true
			f.what = "chooses the host of a request that carries a secret of the server"
		}

		if _, signs := c.option("auth"); signs {
			f.restricted = true
		}

		choosesHost := t.before == "" || (scheme.MatchString(t.before) && !strings.HasPrefix(t.after, "."))
		switch {
		case choosesHost && m.isFiltered(c):
		case choosesHost && t.argument().resolved:
			m.checkRedirects(c, t)
		case choosesHost:
			m.add(c, t, host, f)
		case scheme.MatchString(t.before) || authority.MatchString(t.before):
			f.power = ""
			f.what = "is next to the host of a request, and can change it"
			m.add(c, t, slash, f)
		case t.before == hole:
			f.power = ""
			f.severity = core.Low
			f.what = "follows the address of a service without a slash, and can change its host"
			m.add(c, t, slash, f)
		case strings.HasSuffix(t.before, "/") && !strings.ContainsAny(t.before, "?#") && !t.argument().seesDots && m.mentions(sendsCredentials):
			m.add(c, t, parent|innerParent, flaw{
				kind:     urlTraversal,
				severity: core.Low,
				what:     "becomes part of the path of a request, where ../ leads to other endpoints",
			})
		}
	}
}

var (
	evaluates = lazyregexp.New(`^(?:eval|exec|Function|(?:globalThis|builtins)\.eval|vm\.(?:runIn\w+|Script|compileFunction)|` +
		`sympy\.(?:[\w.]+\.)?(?:sympify|parse_expr)|` +
		`pandas\.(?:eval|.*\(\)\.(?:eval|query))|jinja2\.(?:Template|Environment\(\)\.from_string)|flask\.render_template_string|(?:ejs|pug)\.(?:render|` +
		`compile)|lodash\.template|numexpr\.evaluate|vm2\..*\.run|safe-eval|sympy\.(?:simplify|solve|S|N|expand|factor|lambdify)|run-applescript\.\w+|` +
		`mako\.template\.Template|nunjucks\.renderString|(?:.*\.)?runInNewContext)$`)
	dataFrame = lazyregexp.New(`^[\w.]*(?:df|frame)\.(?:eval|query)\(`)
	unpickles = lazyregexp.New(`^(?:(?:pickle|dill|cloudpickle|marshal)\.(?:loads?|Unpickler)|jsonpickle\.decode|joblib\.load|torch\.load|` +
		`pandas\.read_pickle|shelve\.open|` +
		`yaml\.(?:unsafe_load\w*|load|load_all)|numpy\.load|node-serialize\.unserialize|funcster\.deepDeserialize|cryo\.parse)$`)
)

// evaluation reports tainted values that are run as code, or read in a format that can run code, such as pickle. Safe loaders and
// options are exempt.
func (m *machine) evaluation(c *call) {
	if evaluates.MatchString(c.ref) || (c.is("eval", "query") && dataFrame.MatchString(c.node.Source[:min(len(c.node.Source), 80)])) {
		code := c.arg(0)
		if c.ref == "Function" {
			code = c.arg(max(0, len(c.args)-1))
		}

		m.code(c, code)
	}

	if c.is("evaluate", "executescript", "executejavascript") && !database.MatchString(c.ref) && !statement.MatchString(c.arg(0).text) {
		m.scriptInPage(c)
	}

	if c.is("write", "writetext", "writefile", "writefilesync") {
		m.scriptInFile(c, c.arg(0))
		m.scriptInFile(c, c.arg(1))
	}

	if !unpickles.MatchString(c.ref) {
		return
	}

	loader := c.arg(1, "Loader").ref
	switch {
	case c.is("load", "loadall") && strings.HasPrefix(c.ref, "yaml") && !strings.HasSuffix(loader, "UnsafeLoader") && loader != "yaml.Loader" &&
		loader != "yaml.CLoader",
		c.ref == "torch.load" && c.named.get("weights_only").truth == yes, c.ref == "numpy.load" && c.named.get("allow_pickle").truth != yes:
		m.taintsReaching(c, value{})
		return
	}

	for _, t := range m.taintsReaching(c, join(c.arg(0), m.contents[c.arg(0).ref])) {
		m.add(c, t, data|pathSyntax, flaw{
			kind:     deserialization,
			severity: core.High,
			what:     "chooses the data of a format that can run code when it is read",
		})
	}
}

var endsQuote = map[byte]hazard{'\'': singleQuote, '"': doubleQuote}

// scriptInPage checks code for a browser. Only an argument between quotes is clearly not meant to be code.
func (m *machine) scriptInPage(c *call) {
	for _, t := range m.taintsReaching(c, c.arg(0)) {
		needs := endsQuote[quoteAt(t.before, `'"`)]
		m.add(c, t, needs, flaw{kind: codeInjection, severity: core.Medium, doubtful: true, what: "becomes part of a script for a web page"})
	}
}

var (
	script        = lazyregexp.New(`(?m)^\s*(?:import \w|from [\w.]+ import|#!/|tell application|library\()`)
	startsProgram = lazyregexp.New(`subprocess|child_process|execa`)
)

// scriptInFile checks a script that the server writes from a template, in order to run it.
func (m *machine) scriptInFile(c *call, text value) {
	if !text.tainted() || !script.MatchString(text.text) || !m.mentions(startsProgram) {
		return
	}

	for _, t := range m.taintsReaching(c, text) {
		line := t.before[strings.LastIndexByte(t.before, '\n')+1:]
		m.add(c, t, endsQuote[quoteAt(line, `'"`)], flaw{
			kind:     codeInjection,
			severity: core.Medium,
			doubtful: true,
			what:     "becomes part of a script that the server writes",
		})
	}
}

func (m *machine) code(c *call, code value) {
	for _, t := range m.taintsReaching(c, code) {
		needs := map[byte]hazard{0: parentheses, '\'': singleQuote, '"': doubleQuote, '`': backtick | dollar}[quoteAt(t.before, "'\"`")]
		m.add(c, t, needs, flaw{kind: codeInjection, severity: core.High, power: purpose.Code, what: "is run as code"})
	}
}
