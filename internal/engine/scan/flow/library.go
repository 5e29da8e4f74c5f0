package flow

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// library models a call of code that the server does not contain. Only functions that are known here pass values on.
func (m *machine) library(c *call) value {
	if c.node != nil {
		m.noteHandling(c)
		m.noteRouteCall(c)
		m.sinks(c)
	}

	if c.ref == "JSON.parse" && len(c.arg(1).funcs) > 0 { // A reviver gets each part of the text.
		m.call(c.arg(1), value{}, c.arg(0).derived())
	}

	if root, _, _ := strings.Cut(c.ref, "."); m.language() == files.Go && (root == "strings" || root == "slices" || root == "bytes") && c.self.ref == root &&
		!strings.HasPrefix(c.name, "New") && c.name != "Builder" && c.name != "Buffer" {
		c = c.shifted()
	}

	for _, model := range []func(*call) (value, bool){
		m.register, m.request, m.currentRequest, m.schemaCall, m.higherOrder, m.guard, m.setting, m.pathCall, m.conversion, m.collectionCall, m.textCall, m.byName,
	} {
		if v, ok := model(c); ok {
			return v
		}
	}

	m.callBack(c)

	v := m.remember(c, value{ref: extendRef(c.ref, "()")})

	if strings.HasPrefix(c.ref, "exec.Command") {
		cmd := &object{}
		m.setField(cmd, "Args", listOf(slices.DeleteFunc(slices.Clone(c.args), func(v value) bool { return !v.shaped })...))
		v.objects = []*object{cmd}
	}

	// Results of tools and literals of Go keep what they get.
	if wraps.MatchString(c.name) || (m.language() == files.Go && strings.HasSuffix(c.node.Code(), "}")) {
		o := &object{items: slices.Clone(c.args)}
		m.spread(o, c.named)

		v.objects = []*object{o}
		v.truth = yes
		m.define(v)
	}

	return v
}

var wraps = lazyregexp.New(`^(?:\w*(?:Content|ToolResult\w*|Error|Exception|Errorf)|Tool|ErrorData)$`)

// external returns a member of something that the server does not contain.
func (m *machine) external(v value, name string) value {
	ref := v.ref

	for _, o := range v.objects {
		if o.of != nil && len(o.of.class.bases) > 0 && o.of.class.bases[0].ref != "" {
			ref = o.of.class.bases[0].ref + "()"
		}

		if o.spread.ref == "process.env" || o.spread.ref == "os.environ" {
			ref = o.spread.ref
		}
	}

	ref = extendRef(ref, "."+name)
	switch {
	case ref == "process.env" || ref == "os.environ" || ref == "Bun.env":
		all := m.secretValue(environment)
		all.ref = strings.Replace(ref, "Bun", "process", 1)

		return all
	case strings.HasPrefix(ref, "process.env.") && v.ref != ref:
		return m.variable(name)
	case ref == "path.sep" || ref == "os.sep" || ref == "os.path.sep" || ref == "os.PathSeparator" || ref == "filepath.Separator":
		return literal("/")
	case strings.HasSuffix(ref, "params.arguments") || strings.HasSuffix(ref, "Params.Arguments"):
		return m.incoming()
	case strings.HasSuffix(ref, "params.name") && m.run == nil:
		return value{ref: toolName}
	case v.ref == "flask.request" && m.run != nil && m.run.overHTTP:
		return m.member(m.httpRequest(), name)
	case ref == "os.pardir" || ref == "os.path.pardir":
		return literal("..")
	case fromSettings(ref, name):
		return m.secretValue(name)
	case name == "url" && len(m.contents[ref].taints) > 0:
		return m.contents[ref]
	case strings.HasSuffix(ref, "parse_args()."+name) || strings.HasSuffix(ref, "opts()."+name):
		return m.options[name].uncertain()
	case name == "promises" || ref == "path.posix":
		return value{ref: v.ref}
	case ref == "globalThis.fetch" || ref == "undici.fetch":
		return value{ref: name}
	}

	return value{ref: ref, schema: v.schema}
}

var longOption = lazyregexp.New(`--[a-z][\w-]*`)

// setting models the functions that read the environment and the command line.
func (m *machine) setting(c *call) (value, bool) {
	switch {
	case slices.Contains([]string{"os.getenv", "os.environ.get", "os.Getenv", "os.LookupEnv", "Deno.env.get"}, c.ref):
		return m.withDefault(m.variable(c.arg(0).String()), c), true
	case c.ref == "os.Environ":
		return m.secretValue(environment), true
	case c.is("addargument", "option") && longOption.MatchString(c.arg(0).text+" "+c.arg(1).text):
		v, ok := c.option("default")
		if m.isJS() {
			v = c.arg(2)
			ok = len(c.args) > 2
		}

		if ok {
			m.options[strings.ReplaceAll(longOption.FindString(c.arg(0).text + " " + c.arg(1).text)[2:], "-", "_")] = v
		}
	case c.ref == "typer.Option":
		return c.arg(0, "default").uncertain(), true
	case c.ref == "flag.String":
		return c.arg(1).uncertain(), true
	case c.ref == "flag.StringVar" && len(c.node.Kids) > 1:
		m.bind(syntax.Assign, c.node.Kids[1], c.arg(2).uncertain())
	case c.ref == "process.cwd" || c.ref == "os.getcwd" || c.ref == "pathlib.Path.cwd" || c.ref == "os.Getwd":
		return value{text: current, shaped: true}, true
	case c.ref == "errors.New":
		return value{truth: yes, taints: c.arg(0).taints}, true
	case c.ref == "panic":
		m.ended = left
	}

	return value{}, false
}

func (m *machine) withDefault(v value, c *call) value {
	if fallback := c.arg(1, "default"); len(c.args) > 1 || len(c.named.objects) > 0 {
		found := v.ifTrue
		v = join(v, fallback)
		if fallback.truth != no {
			found = nil
		}

		v.ifTrue = found
	}

	return v
}

// joinPath joins paths. In Python and with resolve, a part that is absolute replaces those before it.
func joinPath(parts []value, replaces bool) value {
	var v value

	for i, part := range parts {
		part = part.flat().derived()
		if i == 0 {
			v = part
			continue
		}

		v = concat(v, literal("/"), part).each(func(t *taint) {
			for _, own := range part.taints {
				if replaces && own.source == t.source {
					t.hazards |= own.hazards & absolute
				}
			}
		})
	}

	return v.derived().each(func(t *taint) { t.form, t.normal = asPath, false })
}

func (v value) normalized() value {
	return v.derived().each(func(t *taint) { t.form, t.normal = asPath, true })
}

var pathFunction = lazyregexp.New(`^(?:path|os\.path|filepath)\.\w+$|^fs\.realpath|^pathlib\.(?:Pure)?(?:Posix)?Path$`)

// pathCall models library calls that join, normalize, or split paths, and removes the hazards that each of them rules out. It
// reports false for other calls.
func (m *machine) pathCall(c *call) (value, bool) {
	if !pathFunction.MatchString(c.ref) {
		switch {
		case c.is("securefilename") || c.ref == "sanitize-filename" || c.ref == "filenamify":
			return c.arg(0).derived().lose(pathSyntax | slash), true
		case m.language() != files.Python:
		case c.is("resolve"):
			return c.self.normalized().lose(dash), true
		case c.is("joinpath"):
			return joinPath(append([]value{c.self}, c.args...), true), true
		}

		return value{}, false
	}

	if len(c.args) == 1 {
		m.noteOpened(c.arg(0))
	}

	python := m.language() == files.Python
	switch {
	case python && (c.is("join") || strings.HasSuffix(c.name, "Path")):
		return joinPath(c.args, true), true
	case c.is("join", "resolve"):
		return joinPath(c.args, c.is("resolve")).normalized().lose(dash.onlyIf(c.is("resolve"))), true
	case c.is("normalize", "normpath", "abspath", "abs", "clean", "realpath", "realpathsync", "evalsymlinks"):
		rooted := strings.HasPrefix(c.key(), "abs") || strings.HasPrefix(c.key(), "realpath")

		// Nothing leads above the root.
		return c.arg(0).normalized().lose(dash.onlyIf(rooted)).each(func(t *taint) { t.hazards &^= upward.onlyIf(t.before == "/") }), true
	case c.is("relpath"):
		return c.arg(0).normalized().withForm(asRelative), true
	case c.is("relative", "rel"):
		return c.arg(1).normalized().withForm(asRelative), true
	case c.is("basename", "base", "extname", "ext"):
		return value{taints: c.arg(0).taints}.part(c.key()).each(func(t *taint) { t.before, t.after, t.form = "", "", plain }).lose(pathSyntax | slash), true
	case c.is("splitext", "parse"):
		return c.arg(0).derived().withForm(asPath), true
	case c.is("dirname", "dir", "expanduser", "expandvars", "normcase", "fromslash", "toslash"):
		return c.arg(0).derived(), true
	}

	return value{}, true
}

var (
	// keeps matches functions whose result contains their first argument as it is.
	keeps = lazyregexp.New(`^(?:String|str|string|bytes|list|tuple|set|frozenset|sorted|reversed|Set|Array\.from|structuredClone|untildify|expand-tilde|slash|normalize-path|encodeURI|Buffer\.from|atob|` +
		`.*\.(?:dedent|\w*b64decode|a2b_base64|fromhex|unhexlify|DecodeString|BytesIO|StringIO|decompress|` +
		`NewReader|NewBuffer\w*|deepcopy|asdict|fspath|SQL|fileURLToPath|cast)|sqlalchemy\.(?:sql\.)?text|json\.loads?|JSON\.parse|vars|compile|copy\.copy)$`)
	quotesForShell = lazyregexp.New(`(?i)^(?:shlex\.(?:quote|join)|pipes\.quote|shell-quote\.quote|shell-escape|shescape.*|shellescape\..*|shellquote\.join)$`)
	quotesAsCode   = lazyregexp.New(`^(?:JSON\.stringify|json\.(?:dumps|Marshal\w*)|repr|strconv\.Quote|util\.inspect|pprint\.pformat|yaml\.(?:safe_)?dump)$`)
	encodes        = lazyregexp.New(`^(?:encodeURIComponent|urllib\.parse\.(?:quote\w*|urlencode)|url\.(?:Query|Path)Escape|URLSearchParams|` +
		`querystring\.stringify)$`)
	parsesURL = lazyregexp.New(`^(?:URL|url\.(?:URL|parse|Parse\w*)|(?:urllib\.parse|requests\.compat)\.url(?:parse|split|join)|(?:httpx|yarl)\.URL)$`)
)

// conversion models library calls that decode, quote, encode, format, or compile a text. Quoting and encoding remove hazards from
// its taints. It reports false for other calls.
func (m *machine) conversion(c *call) (value, bool) {
	first := c.arg(0)

	switch {
	case c.is("decodeuricomponent", "decodeuri", "unquote", "unquoteplus", "queryunescape", "pathunescape") && len(c.args) > 0:
		return first.derived().each(restoreDecodedHazards), true
	case c.ref == "btoa" || strings.HasSuffix(c.ref, "b64encode"):
		return first.derived().lose(punctuation), true
	case c.is("tostring") && (strings.HasPrefix(first.text, "base64") || first.text == "hex"):
		return c.self.derived().lose(punctuation), true
	case c.ref == "subprocess.list2cmdline": // It quotes for programs, and not for a shell.
		return m.joined(first, literal(" ")), true
	case keeps.MatchString(c.ref):
		if c.is("cast") {
			return c.arg(1), true
		}

		if c.is("str", "string") {
			first = first.flat()
		}

		first.truth = 0
		first.ref = ""

		return first, len(c.args) > 0
	case quotesForShell.MatchString(c.ref):
		return concat(first).lose(shellSyntax | singleQuote | doubleQuote | space), true
	case quotesAsCode.MatchString(c.ref):
		return concat(literal(`"`), first.flat().derived().lose(doubleQuote|newline), literal(`"`)), true
	case encodes.MatchString(c.ref):
		v := first.flat().derived().lose(everything &^ (host | dash))
		v.ref = c.ref + "()"

		return v, true
	case parsesURL.MatchString(c.ref) && len(c.named.objects) == 0:
		return m.parseURL(c), true
	case c.ref == "fmt.Sprintf" || c.ref == "util.format":
		return m.format(first, c.shifted()), true
	case c.ref == "fmt.Errorf":
		return value{truth: yes, taints: m.format(first, c.shifted()).taints}, true
	case c.ref == "string.Template" && first.shaped:
		return literal(variableOfTemplate.ReplaceAllString(first.text, "{$1$2}")), true
	case c.ref == "fmt.Sprint":
		return concat(c.args...), true
	case c.ref == "net.JoinHostPort":
		return concat(first, literal(":"), c.arg(1)), true
	case c.ref == "RegExp" || c.ref == "re.compile" || c.ref == "regexp.MustCompile" || c.ref == "regexp.Compile":
		if first.shaped {
			return value{expr: m.compile(first.text, strings.Contains(c.arg(1).text, "g")), ref: unreadable}, true
		}

		return value{expr: first.expr, ref: unreadable}, true
	}

	return value{}, false
}

const decodedPart = "#decoded"

// restoreDecodedHazards restores the hazards that earlier checks ruled out, since URL decoding can bring them back. Checks that
// only allow certain characters still hold, because they rarely allow %.
func restoreDecodedHazards(t *taint) {
	if !t.secret() && t.hazards&(space|parentheses) != 0 && t.name != decodedPart {
		t.source = t.child(decodedPart)
		t.hazards = everything
	}
}

func (m *machine) parseURL(c *call) value {
	v := c.arg(0)
	base := c.arg(1)
	if c.is("urljoin") {
		v, base = base, v
	}

	// An address of its own replaces the base, even after one slash.
	if text := v.String(); len(c.args) > 1 && !strings.HasPrefix(strings.TrimPrefix(text, "/"), chosen) && !strings.Contains(text, "://") {
		v = concat(base, literal("/"), v)
	} else if len(c.args) > 1 {
		v = v.each(func(t *taint) { t.before = strings.TrimPrefix(t.before, "/") })
	}

	v = v.derived().withForm(asURL)
	v.ref = "URL()"

	return v
}

var variableOfTemplate = lazyregexp.New(`\$(?:(\w+)|\{(\w+)\})`)

var placeholder = lazyregexp.New(`%(?:\((\w+)\))?[-+#\d.]*([a-zA-Z%])|\{(\w*)(![rs])?(?::[^{}]*)?\}`)

// format fills the placeholders of printf, and those of Python.
func (m *machine) format(template value, c *call) value {
	if !template.shaped || template.tainted() {
		return concat(append([]value{template}, c.args...)...)
	}

	var parts []value

	rest := template.text
	next := 0
	braces := c.is("format", "substitute", "safesubstitute") && !m.isJS()

	for len(parts) < maxAlternatives {
		at := placeholder.FindStringSubmatchIndex(rest)
		if at == nil {
			break
		}

		group := func(i int) string { return rest[max(0, at[2*i]):max(0, at[2*i+1])] }
		name := group(1) + group(3)
		verb := group(2) + group(4)
		v := c.arg(next)

		switch {
		case braces != (rest[at[0]] == '{') || verb == "%":
			v = literal(group(0))
			next--
		case len(name) == 1 && name[0] >= '0' && name[0] <= '9':
			v = c.arg(int(name[0] - '0'))
		case name != "":
			v = m.member(c.named, name)
		}

		switch verb {
		case "d", "f", "t", "x", "i":
			v = value{}
		case "q", "r", "!r":
			v = concat(literal(`"`), v.flat().lose(doubleQuote|newline), literal(`"`))
		}

		parts = append(parts, literal(rest[:at[0]]), v)
		rest = rest[at[1]:]
		next++
	}

	v := concat(append(parts, literal(rest))...)
	v.exact = v.exact && template.exact

	return v
}
