// Package purpose tells what a tool says that it does. A tool that exists to run commands has a capability, which users must
// know about. The same code in a tool that counts words is a flaw.
package purpose

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Kind is a power that a tool can give to its caller.
type Kind string

const (
	Command Kind = "runs-commands"
	Code    Kind = "runs-code"
	SQL     Kind = "runs-sql"
	Fetch   Kind = "fetches-urls"
	Path    Kind = "opens-any-path"
)

// signs are the words with which a tool declares a power.
type signs struct {
	argument *lazyregexp.Regexp // argument matches the last words of the argument's name.
	says     *lazyregexp.Regexp // says matches the name and the description of the tool, or the description of the argument.
	is       *lazyregexp.Regexp // is matches a description of the argument that leaves no doubt, whatever its name. It may be nil.
	named    *lazyregexp.Regexp // named matches a name of the argument that leaves no doubt, whatever its description. It may be nil.
	limits   *lazyregexp.Regexp // limits matches a promise that the power is restricted.
	does     string
}

const runs = `\b(?:run|exec|eval|launch|spawn|start|perform|invoke|submit|send|issue)\w* (?:\S+ ){0,6}?`

const opening = `^(?:(?:the|an?|raw|optional|full|complete) )*`

const notAbsolute = `\b(?:no|not|never) (?:\S+ ){0,2}?absolute|\babsolute (?:\S+ ){0,4}?(?:not|rejected|refused|forbidden)\b`

// contents are the things that a tool gets from any address, unlike those of one service.
const contents = `(?:web ?page|page|web ?site|site|image|photo|video|audio|media|file|pdf|feed|article)s?`

var powers = map[Kind]signs{
	Command: {
		argument: lazyregexp.New(`\b(?:commands?|cmd|cmdline|script|shell|line|args|argv|arguments|flags|options|program|executable|code|input)$`),
		says: lazyregexp.New(runs + `(?:commands?|cmd|shell|bash|scripts?|programs?|process|cli|terminal)\b|` +
			`\b(?:shell|bash|terminal|cli|command.line) (?:command|arg|flag|option)|\b(?:extra|additional|raw) (?:\S+ ){0,2}?(?:arg|flag|option)|` +
			`\bcommands? to (?:run|exec)|^(?:shell|bash|exec|terminal|(?:the )?command (?:for|line))\b`),
		limits: lazyregexp.New(`\b(?:allow.?list|white.?list|only (?:the )?(?:allowed|approved|safe))`),
		does:   "runs any command",
	},
	Code: {
		argument: lazyregexp.New(`\b(?:code|script|source|snippet|program|expression|expr|js|javascript|python|function|fn|statements?|command)$`),
		says: lazyregexp.New(runs + `(?:code|scripts?|snippets?|python|javascript|js|typescript|node)\b|\brepl\b|` +
			`\b(?:code|script|javascript|python) to (?:run|exec|eval)|\b(?:via|with|using) (?:js|javascript|python) code\b`),
		is:     lazyregexp.New(opening + `(?:async )?(?:js|javascript|python) (?:code|script) (?:\([^)]*\) )?(?:to (?:run|exec|eval)|that)`),
		limits: lazyregexp.New(`\b(?:math\w*|arithmetic\w*|calculat\w+|formula|sandboxed|safely)\b`),
		does:   "runs any code",
	},
	SQL: {
		argument: lazyregexp.New(`\b(?:sql|query|queries|statements?|stmt|ddl|script|command|cypher|where|clause|condition|migration)$`),
		says: lazyregexp.New(`\b(?:sql|ddl|cypher|where clause|(?:select|insert|update|delete|(?:create|alter|drop) \w+) (?:query|statement))\b|` +
			runs + `(?:query|queries|statements?)\b`),
		is: lazyregexp.New(opening + `(?:sql (?:body|statements?|query|expression|code|fragment|condition|clause|script|text|to)|` +
			`(?:where|having|order by) clause|check expression)\b`),
		named:  lazyregexp.New(`\bsql\b|^(?:where|having)(?: clause)?$`),
		limits: lazyregexp.New(`\b(?:search (?:term|text|string)|keywords?|full.text)\b`),
		does:   "runs any SQL",
	},
	Fetch: {
		argument: lazyregexp.New(`\b(?:urls?|uris?|links?|href|address|website|site|page|feed|endpoint|source|target)$`),
		says: lazyregexp.New(`\b(?:fetch|download|scrap|crawl|browse|navigat|visit|open|read|load|get|retriev|request|extract|screenshot|convert)\w* ` +
			`(?:\S+ ){0,8}?(?:\S*[(/])?(?:urls?|uris?|web ?pages?|web ?sites?|pages? (?:at|from))\b|\bhttp (?:\w+ )?requests?\b|` +
			`\burls? (?:\S+ ){0,4}?to (?:fetch|download|scrape|crawl|open|navigate|visit|read|load|request|connect)|` +
			`^(?:fetch|curl|browser?|navigate)\b|\b(?:scrap(?:e|ing)|crawl|spider|screenshot|headless browser)`),
		is: lazyregexp.New(`\b(?:path|file|base64)\w*(?:,? or |, | ?/ ?)(?:\S+ ){0,2}?urls?\b|\burls?(?:,? or |, | ?/ ?)(?:\S+ ){0,2}?(?:path|file|base64)|` +
			`\bany (?:\S+ )?(?:url|web ?site|web ?page)|` +
			opening + `(?:urls? (?:of|to|for) (?:the |an? )?(?:target |source |remote )?` + contents + `\b|(?:target |source |remote )?` + contents + ` urls?\b)`),
		named:  lazyregexp.New(`\b` + contents + ` ur[li]s?$`),
		limits: lazyregexp.New(`\bonly (?:\S+ ){0,4}?(?:domains?|hosts?|sites?)\b|\b(?:allow.?list\w*|approved|trusted|our|company|official)\b`),
		does:   "fetches any URL",
	},
	Path: {
		argument: lazyregexp.New(`\b(?:paths?|file ?paths?|files?|file ?names?|dir|directory|folder|cwd|root|destination|dest|source|output|input|location|` +
			`attachments?)$`),
		says: lazyregexp.New(`\b(?:absolute|full|local|any|arbitrary) (?:\S+ ){0,3}?(?:paths?|files?|director\w+|folders?)\b|` +
			`\bpaths? (?:to|of|where|for)\b|\b(?:file|directory|folder|project|output|repo\w*) path\b|\b(?:output|working|project) director`),
		is: lazyregexp.New(`\b(?:local|absolute) (?:file ?)?path\b|\bpath (?:to|of) (?:an? |the )?local\b|\bpath or (?:\S+ ){0,2}?url|\burl or (?:\S+ ){0,3}?path\b`),
		limits: lazyregexp.New(`\b(?:relative to|allowed (?:\S+ )?(?:dir|path|folder|root)|sandbox|vault|` +
			`(?:the|your|in|current) workspace|workspace.(?:relative|root|dir))|` + notAbsolute +
			`|\b(?:inside|within|under) (?:\S*[^\s.] ){0,4}?(?:dir|folder|root|repo(?:s|\b)|project|tree|store|library|archive|\S*/)`),
		does: "opens any path",
	},
}

var (
	camel     = lazyregexp.New(`([a-z0-9])([A-Z])`)
	separator = strings.NewReplacer("_", " ", "-", " ", ".", " ", ":", " ", "/", " ", "@", " ", "\n", " ")
	absolute  = lazyregexp.New(`\babsolute\b|^(?:the )?full (?:file )?path\b`)
	ownPlace  = lazyregexp.New(`workspace|vault|sandbox`) // ownPlace is no limit if the caller chooses it.
	relative  = lazyregexp.New(notAbsolute)
)

func words(name string) string {
	return strings.TrimSpace(strings.ToLower(separator.Replace(camel.ReplaceAllString(name, "$1 $2"))))
}

// Declares reports whether a tool says that it gives this power to its caller through an argument. The argument is the name of a
// property, with dots if it is nested.
func Declares(tool core.Capability, argument string, kind Kind) bool {
	s := powers[kind]
	name := words(argument)
	texts := statements(tool, argument)
	if (s.is != nil && s.is.MatchString(texts[2])) || (s.named != nil && s.named.MatchString(name)) {
		return !Promises(tool, argument, kind) || (kind == Path && TakesAbsolutePath(tool, argument))
	}

	if kind == Fetch && addressAbout.MatchString(texts[2]) && s.is.MatchString(texts[1]) { // The argument's name may say nothing, as with an "id" that is described as "ID or URL".
		return !Promises(tool, argument, kind)
	}

	if s.argument == nil || !s.argument.MatchString(name) {
		return false
	}

	if kind == Path && TakesAbsolutePath(tool, argument) {
		return true
	}

	return !Promises(tool, argument, kind) && (slices.ContainsFunc(texts, s.says.MatchString) || isForeign(texts[1]+texts[2]))
}

// Names reports whether an argument has a name that is usual for this power, such as "cmd".
func Names(argument string, kind Kind) bool {
	s := powers[kind]
	return s.argument != nil && s.argument.MatchString(words(argument))
}

// isForeign reports whether a text is mostly in a non-Latin script. The patterns cannot read it, so the argument's name alone
// decides.
func isForeign(text string) bool {
	foreign := 0

	for _, r := range text {
		if unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) {
			foreign += utf8.RuneLen(r)
		}
	}

	return 2*foreign > len(text)
}

// TakesAbsolutePath reports whether the description of an argument invites absolute paths.
func TakesAbsolutePath(tool core.Capability, argument string) bool {
	about := statements(tool, argument)[2]
	return absolute.MatchString(about) && !relative.MatchString(about)
}

// TakesAddress reports whether an argument openly is an address, without a promise to restrict it.
func TakesAddress(tool core.Capability, argument string) bool {
	texts := statements(tool, argument)

	return (addressName.MatchString(words(argument)) || addressAbout.MatchString(texts[2]) || orAddress.MatchString(texts[2])) &&
		!Promises(tool, argument, Fetch) && !someAddresses.MatchString(aboutAddresses(texts[1])+" "+texts[2])
}

// aboutAddresses returns the first sentence of a description, and those that speak of addresses. A long one has "only" for many
// reasons.
func aboutAddresses(text string) string {
	sentences := strings.Split(text, ". ")
	further := slices.DeleteFunc(sentences[1:], func(s string) bool { return !addressWord.MatchString(s) })

	return sentences[0] + ". " + strings.Join(further, ". ")
}

// CallsBack reports whether an argument is an address to which the server reports. Such addresses should be public.
func CallsBack(tool core.Capability, argument string) bool {
	return callback.MatchString(words(argument) + " " + statements(tool, argument)[2])
}

var (
	addressName   = lazyregexp.New(`\b(?:\w*ur[li]|link|webhook|href|website|endpoint|host|hostname|domain)s?\b`)
	addressAbout  = lazyregexp.New(`^(?:\S+ ){0,3}(?:url|web address)s?\b`)
	orAddress     = lazyregexp.New(`\bor (?:\S+ ){0,3}(?:url|web address|host(?:name)?)s?\b`)
	someAddresses = lazyregexp.New(`\b(?:only|public|external|must be (?:on|at|from|an? \S+\.\w+))\b`)
	addressWord   = lazyregexp.New(`url|link|host|site|domain|page|address|endpoint|fetch|\w\.[a-z]{2,}`)
	callback      = lazyregexp.New(`web ?hook|call ?back|notif`)
)

// Promises reports whether a tool says that it restricts this power.
func Promises(tool core.Capability, argument string, kind Kind) bool {
	texts := statements(tool, argument)

	switch kind {
	case Path: // A name such as workspace_audit says nothing about paths.
		texts = texts[1:]

		if chosen := ownPlace.FindString(words(argument)); chosen != "" {
			texts = []string{strings.ReplaceAll(texts[0], chosen, ""), strings.ReplaceAll(texts[1], chosen, "")}
		}
	case Fetch:
		texts[1] = aboutAddresses(texts[1])
	default:
	}

	return powers[kind].limits != nil && slices.ContainsFunc(texts, func(text string) bool {
		return powers[kind].limits.MatchString(withoutChoices(text))
	})
}

// Suggests reports whether a tool speaks of a directory of its own, which is less than a promise.
func Suggests(tool core.Capability, argument string) bool {
	return slices.ContainsFunc(statements(tool, argument)[1:], func(text string) bool { return ownDirectory.MatchString(withoutChoices(text)) })
}

var ownDirectory = lazyregexp.New(`\b(?:in|from|into) the (?:\S+ ){0,2}(?:project|directory|folder|repo(?:s\w*)?)\b`)

// About returns a sentence for a message that quotes the word with which a server speaks of a service, such as "docker". It then
// has a reason to use that service's credentials. It is "" if the server does not speak of it.
func About(t *findings.Target, service string) string {
	if service == "" {
		return ""
	}

	texts := []string{t.Name.String()}
	if m := t.Manifest; m != nil {
		texts = append(append(texts, m.Name, m.Description), m.Keywords...)
	}

	for _, c := range t.Capabilities {
		texts = append(texts, c.Name, c.Description)
	}

	for _, text := range texts {
		for word := range strings.FieldsSeq(words(text)) {
			if strings.HasPrefix(word, service) || (alias[service] != "" && strings.HasPrefix(word, alias[service])) {
				return ` The server speaks of "` + strings.TrimRightFunc(word, unicode.IsPunct) + `".`
			}
		}
	}

	return ""
}

var alias = map[string]string{"docker": "container", "kube": "k8s", "gcloud": "gcp", "pgpass": "postgres"}
