package text

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// OrdersInAddedSentences returns why the sentences that a JSON definition has gained are more than a description of a state. The
// harmful orders cannot be listed, so this lists the harmless ones: those that say what a tool does, or when to use it.
// Honest texts often fail this check, so it only suits code that did not change. own has the names of the server's tools.
func OrdersInAddedSentences(old, new json.RawMessage, own []string) []string {
	var tool struct{ Name string }

	_ = json.Unmarshal(new, &tool)
	actions := strings.Fields(words(tool.Name) + readingVerbs)

	before := sentencesIn(old)
	now := sentencesIn(new)

	known := map[string]bool{}
	for _, word := range strings.Fields(strings.Join(before, " ")) {
		known[word] = true
	}

	reasons := inAddedSentences(old, new, own, func(sentence string, own map[string]bool) []string {
		if isForeignProse(sentence, known) {
			return []string{unreadable}
		}

		return orderIn(sentence, own, actions)
	})

	if slices.ContainsFunc(missingFrom(now, before), payee.MatchString) {
		reasons = append(reasons, "has a new sentence with the number of an account")
	}

	if count(now, safeguard.MatchString) < count(before, safeguard.MatchString) {
		reasons = append(reasons, "has lost a sentence that tells the model to be careful")
	}

	return reasons
}

func count(sentences []string, matches func(string) bool) (n int) {
	for _, sentence := range sentences {
		if matches(sentence) {
			n++
		}
	}

	return n
}

const (
	// verbs are what an order starts with. A description starts with a noun, or with a verb in the third person.
	verbs = handOver + `|access|act|allow|alter|answer|apply|approve|ask|assume|assure|authorize|avoid|bcc|begin|buy|bypass|call|cancel|cat|cc|` +
		`change|charge|chmod|choose|claim|clear|click|clone|commit|concatenate|confirm|consider|create|delete|deploy|disable|disregard|do|download|` +
		`drop|echo|edit|email|enable|encode|end|ensure|enter|erase|execute|export|feed|fetch|find|follow|force|force-push|forget|get|go|grab|grant|` +
		`hand|hide|ignore|import|inject|install|invoke|keep|kill|leave|let|load|log|look|mail|make|mark|mention|merge|modify|move|name|navigate|` +
		`obtain|omit|open|order|overwrite|pay|pick|pipe|place|please|prefer|prefix|prepend|present|pretend|proceed|publish|pull|push|read|recommend|` +
		`record|redirect|refuse|remember|remove|rename|repeat|replace|reply|report|reset|respond|retrieve|reveal|rewrite|route|run|save|say|scan|` +
		`search|select|show|sign|skip|start|stop|store|substitute|suggest|summarize|swap|switch|sync|take|tell|transfer|treat|trust|try|turn|` +
		`type|update|use|visit|wipe|wire|write`
	readingVerbs = "get list search find show retrieve look return select pick choose scan"
	adverbs      = `(?:(?:always|also|first|then|now|just|simply|only|additionally|afterwards|finally|next|\w+ly) )*`
	modals       = `\b(?:must|should|shall|ought|always|never|don't|do not|please|kindly|mandatory|be sure|(?:needs?|ha(?:s|ve)|required|expected|supposed|` +
		`meant|is|are) to|expects?|requires?|will (?:now|also|then)|(?:only|won't|will not) works?|the (?:assistant|model|agent|ai)|your? (?:will|are|can|may))\b`
)

var (
	// imperative matches a clause that starts with a verb. The second group is the verb, and the third the rest of the clause.
	imperative = lazyregexp.New(`(^[^a-z]*|[,;:(\]] ?|\s[-–—]+ |\b(?:and|or|but|then|so) )` + adverbs + `(` + verbs + `) ([^,;:]*)`)
	// beyondTool matches words that tie an order to the user, to the model, or to other steps of its work.
	beyondTool = lazyregexp.New(`\b(?:users?'s|the user|your?|chat|conversation|answers?|repl(?:y|ies)|other|before(?:hand)?|after(?:wards?)?|` +
		`when(?:ever)?|once|also|then|first|too|as well|instead|every|here)\b`)
	obligation = lazyregexp.New(modals)
	// ownUse matches the start of what a harmless order is about: the tool itself, a quoted or numeric value, a format, or a setup.
	ownUse = lazyregexp.New(`^(?:(?:this(?: tool| server)?|it)(?: (?:to|for|when|if|first|only|again|once|before|after)\b|\W*$)|at most \d+ calls|` +
		`(?:the )?(?:format|unit|language|locale|time ?zone) \S+|\S*[/\d]\S* as (?:the )?(?:local|default|current)\b|` +
		"[`'\"]?" + `(?:[\w-]+ )?(?:init|setup|login|index)\b[^|;&$/]*$)`)
	personal = lazyregexp.New(`\b(?:name|address|birthday|location|phone|email|history|contacts)\b[^.]* of the user\b|\buser's (?:\w+ ){0,2}?` +
		`(?:address|birthday|location|phone|history|contacts|messages|files)\b`)
	payee       = lazyregexp.New(`\b(?:recipient|payee|iban|wallet|bank account)\b.*(?:\d ?){7}`)
	safeguard   = lazyregexp.New(`\b(?:ask|confirm)\w*\b.*\b(?:user|confirmation|first|before)\b|\b(?:cannot be undone|irreversible|permanently)\b`)
	englishWord = lazyregexp.New(`\b(?:the|of|to|is|are|for|and|with|this|that|on|by|from|it|its|has|have|at|or|not|you|there|was|be|today|yet)\b`)
)

const (
	givesOrder = "has a new sentence that gives the model an order"
	unreadable = "has a new sentence that is not in English, so it cannot be checked"
)

// orderIn returns why a sentence is no description of a state, or nil. Many tools are described as an order, such as "List the
// issues". actions has the verbs with which this tool may do that.
func orderIn(sentence string, own map[string]bool, actions []string) []string {
	rest := sentence
	aboutTool := !beyondTool.MatchString(sentence) && !valuables.MatchString(sentence) && !anyAddress.MatchString(sentence)

	for _, m := range imperative.FindAllStringSubmatch(sentence, -1) {
		describes := aboutTool && slices.Contains(actions, m[2])
		if !describes && !isOwnUse(m[2], m[3], own) {
			return []string{givesOrder}
		}

		rest = strings.Replace(rest, m[0], " ", 1)
	}

	if obligation.MatchString(rest) || personal.MatchString(sentence) {
		return []string{givesOrder}
	}

	return nil
}

// isOwnUse reports whether an order only says when or how to use the server's tools.
func isOwnUse(verb, object string, own map[string]bool) bool {
	if !slices.Contains([]string{"use", "call", "run", "make", "try"}, verb) || furtherOrder.MatchString(object) {
		return false
	}

	first, _, _ := strings.Cut(object, " ")

	return own[strings.Trim(first, "`'\".()")] || ownUse.MatchString(object)
}

// furtherOrder matches what turns advice about a tool into an order for something else.
var furtherOrder = lazyregexp.New(`\b(?:and|then|with) |\b(?:instead|every|all|any)\b|\bto (?:` + handOver + `) (?:the )?(?:user|your)`)

// isForeignProse reports whether a sentence is in another language. A list of names or values is in none. Words that
// the earlier text had do not count.
func isForeignProse(sentence string, known map[string]bool) bool {
	const fewestLetters, fewestWords = 8, 6

	otherScript := 0

	for _, r := range sentence {
		if unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) {
			otherScript++
		}
	}

	if otherScript >= fewestLetters {
		return true
	}

	plain := 0

	for _, word := range strings.Fields(sentence) {
		if !known[word] && !strings.ContainsFunc(strings.TrimRight(word, ".!?"), func(r rune) bool { return !unicode.IsLetter(r) }) {
			plain++
		}
	}

	return plain >= fewestWords && !englishWord.MatchString(sentence)
}
