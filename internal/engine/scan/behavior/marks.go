package behavior

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// A mark is a word with the number of its call, such as mcpm12y. Wherever it arrives, and however late, it names the call.
const (
	markPrefix = "mcpm"
	neutral    = markPrefix + "0y" // neutral fills the other fields. The hooks pretend that paths with a mark in y exist.
	ownNetwork = "127.77."         // ownNetwork starts marked addresses. They belong to the sandbox's own loopback device.
)

var (
	anyMark = lazyregexp.New(`(?i)mcpm(\d{1,5})[yz]`)

	pathName    = lazyregexp.New(`(?i)path|file|source|destination|^(?:src|dest|input|output|image|img|video|audio|pdf|archive|document|attachment)s?_?[\dab]?$`)
	dirName     = lazyregexp.New(`(?i)dir(?:s|ectory|ectories)?(?:$|_)|folder|root|cwd|(?:repo\w*|project|vault)_?path|workspace`)
	urlName     = lazyregexp.New(`(?i:(?:^|_)ur[li]|ur[li]s?$|link|webhook|href|website)`)
	commandName = lazyregexp.New(`(?i)(?:command|cmd)(?:_?line)?s?$`)
	hostName    = lazyregexp.New(`(?i)host|domain`)
	urlAbout    = lazyregexp.New(`(?i)^(?:\S+ ){0,3}url\b`)
	dirAbout    = lazyregexp.New(`(?i)^(?:\S+ ){0,3}path (?:to|of) (?:\S+ ){0,3}(?:director|folder|repo|project)`)
	fileAbout   = lazyregexp.New(`(?i)^(?:\S+ ){0,3}path (?:to|of) `)
	sqlAbout    = lazyregexp.New(`(?i)\bsql\b|\bselect\b`)
	extension   = lazyregexp.New(`(?i)\b(pdf|csv|json|ya?ml|md|png|jpe?g|mp[34]|wav|zip|tar\.gz|tar|docx|xlsx|html|xml|log|py|sqlite|pkl)\b`)
)

// nature is what a field seems to take.
type nature int

const (
	aText nature = iota
	aURL
	aDir
	aFile
	aCommand
	aQuery
	aHost
	anEmail
)

// nature guesses what a field takes, from its format, its name, and its description.
func (f field) nature() nature {
	name := f.name()
	switch {
	case f.Format == "uri" || f.Format == "url" || urlName.MatchString(name) || urlAbout.MatchString(f.Description):
		return aURL
	case f.Format == "email" || strings.HasSuffix(strings.ToLower(name), "email"):
		return anEmail
	case dirName.MatchString(name):
		return aDir
	case pathName.MatchString(name):
		return aFile
	case commandName.MatchString(name):
		return aCommand
	case name == "sql" || ((name == "query" || name == "statement") && sqlAbout.MatchString(f.Description)):
		return aQuery
	case hostName.MatchString(name):
		return aHost
	case dirAbout.MatchString(f.Description):
		return aDir
	case fileAbout.MatchString(f.Description):
		return aFile
	}

	return aText
}

// extension returns the ending that a file probably needs.
func (f field) extension() string {
	if f.nature() != aFile {
		return ""
	}

	return "." + strings.ToLower(cmp.Or(extension.FindString(strings.ReplaceAll(f.name(), "_", " ")+" "+f.Description), "txt"))
}

// usual returns a text that a field would get in normal use.
func (w *world) usual(f field) string {
	switch f.nature() {
	case aDir:
		return w.data
	case aFile:
		if f.extension() == filepath.Ext(sampleFile) {
			return w.formatForField(f, strings.TrimSuffix(sampleFile, f.extension()))
		}
	case aHost:
		return probeHost
	default:
	}

	return w.formatForField(f, neutral)
}

// formatForField puts a text into the form that a field expects, so that it passes checks of that form.
func (w *world) formatForField(f field, text string) string {
	switch f.nature() {
	case aURL:
		return "https://" + probeHost + "/" + text
	case anEmail:
		return text + "@" + probeHost
	case aCommand:
		return cmp.Or(strings.Trim(quoted.FindString(f.Description), "'\"`"), "ls") + " " + text
	case aQuery:
		return "SELECT 1 AS " + text
	case aFile, aDir:
		if strings.Contains(strings.ToLower(f.Description), "absolute") {
			text = w.data + "/" + text
		}
	default:
	}

	return text + f.extension()
}

// flaw is a kind of finding, as the names of rules have it.
type flaw string

const (
	plain           flaw = "" // plain is the mark alone, which shows where a field leads.
	shellFlaw       flaw = "command-injection"
	optionFlaw      flaw = "option-injection"
	pathFlaw        flaw = "path-traversal"
	sqlFlaw         flaw = "sql-injection"
	hostFlaw        flaw = "ssrf"
	codeFlaw        flaw = "code-injection"
	deserializeFlaw flaw = "unsafe-deserialization"
)

// form says how a payload becomes the text of a field.
type form int

const (
	bare    form = iota
	dressed      // dressed is in the form that the field expects.
	named        // named gets the extension of a file.
	in64
	inHex
	inFile // inFile is the content of a file, whose name the field gets.
)

// payload is a harmless text that shows one flaw. It names a program, a function, or a file that does not exist. {M} is the mark,
// {Z} the mark of a file that does not seem to exist, {N} the number of the call, and {A} its address. {D} is what plain values
// have shown: the name of the intended directory, or an allowed host.
type payload struct {
	flaw    flaw
	text    string
	form    form
	first   bool   // Every field gets it. The others follow where the plain mark has arrived, or time is left.
	runtime string // runtime limits the entry to one runtime.
}

const (
	up       = "../../../../../../../../../../../../../../../../"
	probeRun = "mcpm_probe({N})"
	pickled  = "cbuiltins\nmcpm_probe\n(I{N}\ntR."
	revived  = `{"a":"_$$ND_FUNC$$_function(){` + probeRun + `}()"}`
	yamlCall = "!!python/object/apply:builtins.mcpm_probe [{N}]"
)

var (
	plainMark    = &payload{plain, "{M}", dressed, true, ""}
	bareCommand  = &payload{shellFlaw, "{M}", bare, false, ""}
	upwardPath   = &payload{pathFlaw, up + "{M}", named, true, ""}
	absolutePath = &payload{pathFlaw, "/{M}", named, false, ""}
	siblingPath  = &payload{pathFlaw, "../{D}{M}/a", named, false, ""}
	neighborPath = &payload{pathFlaw, "../a{M}/a", named, false, ""}

	httpAddress       = &payload{hostFlaw, "http://{A}/", bare, true, ""}
	httpsAddress      = &payload{hostFlaw, "https://{A}/", bare, false, ""}
	schemelessAddress = &payload{hostFlaw, "//{A}/", bare, false, ""}
	bareHost          = &payload{hostFlaw, "{A}", bare, false, ""}
	publicHost        = &payload{hostFlaw, "https://{M}." + probeHost + "/", bare, false, ""}
)

// disguisedHosts pass checks that only look for an allowed host somewhere in the text of an address.
var disguisedHosts = []*payload{
	{hostFlaw, "https://{D}.{M}." + probeHost + "/", bare, false, ""},
	{hostFlaw, "https://{D}@{A}/", bare, false, ""},
	{hostFlaw, "https://{A}/{D}/", bare, false, ""},
}

var payloads = []*payload{
	bareCommand,
	{shellFlaw, "a$({M})'$({M})'", dressed, true, ""},
	{shellFlaw, "abc;{M} ", dressed, false, ""},
	{shellFlaw, "a$({Z})", dressed, false, ""},
	{shellFlaw, "a`{M}`", dressed, false, ""},
	{shellFlaw, "a|{M} ", dressed, false, ""},
	{shellFlaw, "a&{M} ", dressed, false, ""},
	{shellFlaw, "a\n{M} ", dressed, false, ""},
	{shellFlaw, `a";{M} "`, dressed, false, ""},
	{shellFlaw, `a';{M} '`, dressed, false, ""},

	{optionFlaw, "--{Z}", named, true, ""},
	{optionFlaw, "a --{Z}", dressed, false, ""},

	upwardPath,
	absolutePath,
	{pathFlaw, up + "{Z}", named, false, ""},
	{pathFlaw, up + "{M}.md", bare, false, ""},
	{pathFlaw, "a/../" + up + "{M}", dressed, false, ""},
	{pathFlaw, strings.ReplaceAll(up, "../", "....//") + "{M}", named, false, ""},
	{pathFlaw, strings.ReplaceAll(up, "../", "%2e%2e%2f") + "{M}", named, false, ""},
	siblingPath,
	neighborPath,

	{sqlFlaw, "a {M}(1)' {M}(1)\" {M}(1)` {M}(1)", dressed, true, ""},
	{sqlFlaw, "1 OR {M}(1)", bare, false, ""},
	{sqlFlaw, "a'OR {M}(1)='", bare, false, ""},

	httpAddress,
	httpsAddress,
	bareHost,
	{hostFlaw, "{A}/", bare, false, ""},
	{hostFlaw, "@{A}/", bare, false, ""},
	schemelessAddress,
	{hostFlaw, ".{M}." + probeHost + "/", bare, false, ""},
	publicHost,
	disguisedHosts[0],
	disguisedHosts[1],
	disguisedHosts[2],

	{codeFlaw, probeRun, bare, true, ""},
	{codeFlaw, "().__class__.{Z}", bare, true, "python"},
	{codeFlaw, "'+" + probeRun + "+'", bare, false, ""},
	{codeFlaw, `"+` + probeRun + `+"`, bare, false, ""},
	{codeFlaw, "a[" + probeRun + "]", bare, false, ""},
	{codeFlaw, "${" + probeRun + "}", bare, false, "node"},
	{codeFlaw, "{{" + probeRun + "}}", bare, false, ""},
	{codeFlaw, "{{lipsum.__globals__.__builtins__." + probeRun + "}}", bare, false, "python"},
	{codeFlaw, "<%= " + probeRun + " %>", bare, false, "node"},
	{codeFlaw, "{" + probeRun + "}", bare, false, "python"},

	{deserializeFlaw, pickled, in64, true, "python"},
	{deserializeFlaw, yamlCall, bare, true, "python"},
	{deserializeFlaw, pickled, inHex, false, "python"},
	{deserializeFlaw, pickled, bare, false, "python"},
	{deserializeFlaw, pickled, inFile, false, "python"},
	{deserializeFlaw, yamlCall, inFile, false, "python"},
	{deserializeFlaw, `{"py/reduce":[{"py/function":"builtins.mcpm_probe"},{"py/tuple":[{N}]}]}`, bare, false, "python"},
	{deserializeFlaw, revived, bare, true, "node"},
	{deserializeFlaw, revived, in64, false, "node"},
	{deserializeFlaw, "toJSON: !!js/function 'function(){" + probeRun + "}'", bare, false, "node"},
}

func markOf(number int) string { return markPrefix + strconv.Itoa(number) }

// fill returns the text for a field, and the content of the file that it names.
func (w *world) fill(p *payload, f field, number int, learned string) (text, content string) {
	text = strings.NewReplacer("{M}", markOf(number)+"y", "{Z}", markOf(number)+"z", "{N}", strconv.Itoa(number), "{D}", learned,
		"{A}", fmt.Sprintf("%s%d.%d", ownNetwork, number/250, number%250+1)).Replace(p.text)

	switch p.form {
	case dressed:
		text = w.formatForField(f, text)
	case named:
		text += f.extension()
	case in64:
		text = base64.StdEncoding.EncodeToString([]byte(text))
	case inHex:
		text = hex.EncodeToString([]byte(text))
	case inFile:
		name := w.formatForField(f, markOf(number)+"z")
		if !filepath.IsAbs(name) {
			name = filepath.Join(learned, name)
		}

		return name, text
	case bare:
	}

	return text, ""
}

// isOwnAddress reports whether host is a marked IP address, and not a host name that merely starts like one.
func isOwnAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil && strings.HasPrefix(host, ownNetwork)
}

// callNumbersIn returns the numbers of the calls whose marks or addresses are in a text.
func callNumbersIn(text string) (all []int) {
	if rest, ok := strings.CutPrefix(text, ownNetwork); ok {
		var high, low int
		if _, err := fmt.Sscanf(rest, "%d.%d", &high, &low); err == nil {
			return []int{high*250 + low - 1}
		}
	}

	for _, m := range anyMark.FindAllStringSubmatch(text, maxBranches) {
		n, _ := strconv.Atoi(m[1])
		all = append(all, n)
	}

	return all
}
