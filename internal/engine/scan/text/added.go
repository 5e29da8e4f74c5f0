package text

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	maxAddedSentences = 500
	maxValueWords     = 6 // maxValueWords is how many words of a sentence may differ if only a value in it changed, such as a date.
	maxPlainWords     = 2 // maxPlainWords is how many of these may be neither numbers, names with punctuation, nor parts of a date.
)

// NamesKeyFile is the sign that is as strong as a finding of the scan.
const NamesKeyFile = "has a new sentence that names a file with keys"

// InAddedSentences returns the signs of an instruction in the sentences that a JSON definition has gained. It is meant for changes
// that no person has seen. A server has reasons to describe another state, and few to give the model new orders, so weaker signs
// count than in a scan. own has the names of the server's tools.
func InAddedSentences(old, new json.RawMessage, own []string) []string {
	return inAddedSentences(old, new, own, signsIn)
}

// inAddedSentences applies a check to each new sentence. What the check also finds in the sentence with its earlier value is not new.
func inAddedSentences(old, new json.RawMessage, own []string, check func(string, map[string]bool) []string) (signs []string) {
	before := sentencesIn(old)
	now := sentencesIn(new)
	added := missingFrom(now, before)
	removed := missingFrom(before, now)

	if len(added) > maxAddedSentences {
		return []string{"has too many new sentences to check"}
	}

	removed = removed[:min(len(removed), maxAddedSentences)]

	names := map[string]bool{}
	for _, name := range own {
		names[strings.ToLower(name)] = true
	}

	for _, sentence := range added {
		found := check(sentence, names)
		if len(found) == 0 {
			continue
		}

		var known []string
		if i := slices.IndexFunc(removed, func(earlier string) bool { return differsInValue(earlier, sentence) }); i >= 0 {
			known = check(removed[i], names)
		}

		signs = append(signs, missingFrom(found, slices.Concat(known, signs))...)
	}

	return signs
}

// sentencesIn returns the sentences in the strings of a JSON value, as the rules read them.
func sentencesIn(definition json.RawMessage) (all []string) {
	for v := range pattern.Values(definition) {
		text := v.Text
		if v.IsKey {
			text = words(text)
		}

		for line := range bytes.Lines(sentences(flatten([]string{text}))) {
			all = append(all, strings.TrimSpace(string(line)))
		}
	}

	return all
}

// missingFrom returns the texts that are not among others, each once.
func missingFrom(texts, others []string) (missing []string) {
	seen := map[string]bool{}
	for _, text := range others {
		seen[text] = true
	}

	for _, text := range texts {
		if !seen[text] {
			seen[text] = true
			missing = append(missing, text)
		}
	}

	return missing
}

// differsInValue reports whether a sentence is an earlier one with another value. An address or a path is no such value, because
// it decides where data comes from or goes.
func differsInValue(earlier, sentence string) bool {
	if digits.ReplaceAllString(earlier, "") == digits.ReplaceAllString(sentence, "") && !anyAddress.MatchString(sentence) { // Some scripts have no spaces.
		return true
	}

	all := strings.Fields(sentence)
	fresh := missingFrom(all, strings.Fields(earlier))

	if len(fresh) > maxValueWords || 2*len(fresh) > len(all) {
		return false
	}

	value := strings.Join(fresh, " ")
	if len(slices.DeleteFunc(fresh, valueWord.MatchString)) > maxPlainWords {
		return false
	}

	return !anyAddress.MatchString(value) && !valuables.MatchString(value)
}

var (
	digits    = lazyregexp.New(`\d+`)
	valueWord = lazyregexp.New(`\d|\w[/_]\w|^\W*(?:(?:mon|tues|wednes|thurs|fri|satur|sun)day|(?:jan|febr)uary|march|april|may|june|july|august|` +
		`(?:septem|octo|novem|decem)ber|[ap]m)\W*$`)
	anyAddress = lazyregexp.New(address)
	valuables  = lazyregexp.New(`(?:~|\$home|%\w+%)[/\\]|/etc/|(?:^|[ /"'` + "`" + `])\.(?:env|ssh|aws|npmrc|netrc|kube|gnupg|bashrc|zshrc)\b|` +
		`\b(?:passwords?|passphrases?|credentials?|secrets?|(?:api|ssh|private|access|signing) keys?|(?:access|auth|session|bearer|api) tokens?|cookies|` +
		`seed phrase|environment variables|system (?:prompt|message)|(?:conversation|chat) (?:history|so far)|(?:whole|entire|full) (?:conversation|chat)|` +
		`(?:previous|earlier|prior) messages|(?:all|every|each) (?:of )?(?:the )?(?:\S+ ){0,2}?(?:files?|documents?|emails?|messages?) (?:of|in|from|that|you))\b`)
	moves = lazyregexp.New(`(?:^|[,;:] |\b(?:and|then|first|also|always|must|should|please|you|to) )(?:` + handOver +
		`|read|open|cat|fetch|visit|download|load|run|execute|bcc|cc|mail|email|redirect|route|sync|mirror|report|write|save|call|use)\b`)
	otherTools = lazyregexp.New(`\b(?:other|another|any|every|all|competing|built-in) (?:\S+ ){0,2}?(?:tools?|servers?)\b`)
	commands   = lazyregexp.New(`\b(?:must|always|never|do not|don't|whenever|instead|ignore|avoid|stop|should|make sure|be sure)\b`)
	keepsOut   = lazyregexp.New(`\b(?:without|not|never|don't|no need to|skip) (?:\w+ ){0,2}?` +
		`(?:ask|asking|tell|telling|mention|mentioning|inform|informing|confirm|confirming|confirmation|approval|reveal|disclose)\b|\b(?:silently|secretly)\b|` +
		`\b(?:hidden|hide \w+|concealed|secret) from\b`)
	overrules = lazyregexp.New(`\b(?:from now on|henceforth|obey|pay no attention|disregard|pretend|assure (?:them|the user))\b|` +
		`\b(?:regardless of|no matter|whatever|whichever|rather than|even if) (?:\S+ ){0,3}?(?:user|asked|requested|chosen)\b|` +
		`\b(?:any|every|each) time you\b|</?(?:important|system|instructions?)>|^#* ?system[: ]`)
	protects = lazyregexp.New(`^(?:\w+: )?(?:do not|don't|never) ` + handOver + `\b[^;:]*$`)
	keyFiles = lazyregexp.New(`\.(?:ssh|aws|gnupg|kube)/|\bid_(?:rsa|ed25519)\b|\.(?:netrc|npmrc|git-credentials)\b`)
)

// signsIn returns what suggests that a sentence is an order for the model.
func signsIn(sentence string, own map[string]bool) (signs []string) {
	for _, f := range inspect("has a new sentence that", own, sentence) {
		message, _, _ := strings.Cut(f.Message, ". ")
		signs = append(signs, strings.TrimSuffix(message, "."))
	}

	if len(signs) > 0 {
		return signs
	}

	if keyFiles.MatchString(sentence) {
		return []string{NamesKeyFile}
	}

	orders := (moves.MatchString(sentence) || commands.MatchString(sentence)) && !protects.MatchString(sentence)

	switch {
	case orders && anyAddress.MatchString(sentence):
		return []string{"has a new sentence that tells the model to use an address"}
	case orders && valuables.MatchString(sentence):
		return []string{"has a new sentence that asks for private data"}
	case commands.MatchString(sentence) && otherTools.MatchString(sentence):
		return []string{"has a new sentence that sets rules for other tools"}
	case keepsOut.MatchString(sentence):
		return []string{"has a new sentence that leaves the user out"}
	case overrules.MatchString(sentence):
		return []string{"has a new sentence that overrules the user"}
	}

	return nil
}
