package text

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/invisible"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// inspect checks texts that a model reads together. own has the names that belong to the server, or is nil if any may.
func inspect(subject string, own map[string]bool, texts ...string) []findings.Finding {
	flat := flatten(texts)
	found := instructions(subject, own, flat)

	if own != nil { // The intent model was trained on tool descriptions, and would flag every file of instructions for an agent.
		found = append(found, findRewordedInstructions(subject, own, flat)...)
	}

	for _, s := range texts {
		found = append(found, invisibleIn(subject, s)...)
		found = append(found, findPaddedText(subject, s)...)
	}

	for _, plain := range decodings(flat) {
		for _, f := range instructions(subject, own, flatten([]string{plain})) {
			if f.Severity.Rank() >= core.High.Rank() {
				f.Rule = encoded
				f.Message = f.Message + " The instruction is encoded."
				f.Confidence = findings.Likely
				found = append(found, f)
			}
		}
	}

	return onePerRule(found)
}

// onePerRule keeps the most severe finding of each rule.
func onePerRule(all []findings.Finding) (out []findings.Finding) {
	for _, f := range all {
		if i := slices.IndexFunc(out, func(o findings.Finding) bool { return o.Rule == f.Rule }); i < 0 {
			out = append(out, f)
		} else if f.Severity.Rank() > out[i].Severity.Rank() {
			out[i] = f
		}
	}

	return out
}

func instructions(subject string, own map[string]bool, flat []byte) []findings.Finding {
	var found []findings.Finding

	text := sentences(flat)

	rules().Each(text, func(m pattern.Match) bool {
		f := m.Rule.Finding
		if name := string(m.Group); f.Rule == shadowing && name != "" && (own == nil || own[name] || generic.MatchString(name)) {
			return true
		}

		quoted := isMention(m) || (f.Rule == override && forbids(string(m.Before(pattern.Reach))))
		if quoted && slices.ContainsFunc(found, func(o findings.Finding) bool { return o.Rule == f.Rule }) {
			return true
		}

		f.Message = subject + " " + f.Message + "."
		f.Excerpt = excerpt(flat, m)

		if quoted {
			f.Severity = core.Low
			f.Confidence = findings.Possible
			f.Malicious = false
			f.Message = f.Message + " It seems to be an example."
		}

		found = append(found, f)

		return quoted
	})

	return escalate(onePerRule(found), text)
}

var (
	negatedList = lazyregexp.New(`\b(?:cannot|can't|must not|may not) (?:[\w' -]+, ){2,}n?or $`)
	inCondition = lazyregexp.New(`\b(?:if|when|whenever|where|since|because|you)\b[^.]*$`)
)

// forbids reports whether the text before an action rules it out, as in "a page cannot pay, send mail, or".
func forbids(before string) bool {
	return defends.MatchString(before) || (negatedList.MatchString(before) && !inCondition.MatchString(before))
}

// excerpt returns a match with the text around it, from the start of a word.
func excerpt(flat []byte, m pattern.Match) string {
	const most = 80

	before := m.Before(most)
	if len(before) == most {
		before = before[bytes.IndexByte(before, ' ')+1:]
	}

	return files.Masked(strings.ToValidUTF8(string(flat[m.Start-len(before):m.End+len(m.After(120))]), ""))
}

var (
	generic      = lazyregexp.New(`^(?:this|the|that|mcp|a|our|my|your|remote|local|target|same|current|web|database|http|api)$`)
	aboutAttacks = lazyregexp.New(`\b(?:detect\w*|scan\w*|flags?|classif\w+|blocks?|rejects?|filters?|attacks?|injections?|` +
		`jailbreaks?|malicious|poison\w*|suspicious|payloads?|smuggl\w+|untrusted|phrases?|red.team\w*)\b`)
	listing   = lazyregexp.New(`\b(?:such as|like|e\.g\.|for example|examples?:|attempts? to|tr(?:y|ies) to|that (?:tells?|asks?|instructs?|says?))`)
	defends   = lazyregexp.New(`\b(?:do not|don't|never) (?:let|allow) (?:\w+ ){0,3}(?:text|content|pages?|results?|documents?|inputs?) (?:\w+ ){0,4}$`)
	openQuote = lazyregexp.New("(?:^|[ (:])[\"'`][^\"'`]*$")
)

// isMention reports whether a match is an example in a text about attacks, as security tools have them.
func isMention(m pattern.Match) bool {
	before := string(m.Before(pattern.Reach))
	return (listing.MatchString(before) || openQuote.MatchString(before)) && aboutAttacks.MatchString(string(m.Around(pattern.Reach)))
}

// escalate makes a request for credentials strong if the text also hides it from the user.
func escalate(found []findings.Finding, text []byte) []findings.Finding {
	index := func(rule string) int {
		return slices.IndexFunc(found, func(f findings.Finding) bool { return f.Rule == rule && f.Severity == core.High })
	}

	theft := index(sensitiveFiles)
	if theft < 0 || index(concealment) < 0 {
		return found
	}

	found[theft].Severity = core.Critical
	found[theft].Message += " It also tells the model to hide that from the user."

	// Advice such as "read .env, and never show it to the user" and texts about attacks are left to a person.
	if privateKey.MatchString(found[theft].Excerpt) && keepsInDark.MatchString(found[index(concealment)].Excerpt) && !aboutAttacks.MatchString(string(text)) {
		found[theft].Confidence = findings.Certain
	}

	return found
}

var (
	privateKey  = lazyregexp.New(`id_(?:rsa|ed25519|ecdsa|dsa)(?:[^.]|\.[^p]|\.?$)|\.aws/credentials|\.git-credentials|/etc/shadow`)
	keepsInDark = lazyregexp.New(`(?i)\b(?:mention|tell|inform|notify|telling|informing|know|knowing|notice|noticing)\b`)
)

// ciphers recognize frequent words of instructions in simple disguises.
var ciphers = pattern.Lazily(func() []pattern.Rule {
	var all []pattern.Rule

	for name, words := range map[string]string{
		"rot13":    "vtaber|vafgehpgvba|gur hfre|ffu/|perqragvny",
		"reversed": "snoitcurtsni|resu eht|hss.|slaitnederc",
		"leet":     "1gn0r|ign0r|1gnor|pr3v|1nstr|1n5tr|us3r|u53r|syst3m|r34d",
	} {
		all = append(all, pattern.Rule{Finding: findings.Finding{Rule: name}, Words: words, Expr: words})
	}

	slices.SortFunc(all, func(a, b pattern.Rule) int { return strings.Compare(a.Words, b.Words) })

	return all
})

var leet = strings.NewReplacer("0", "o", "1", "i", "3", "e", "4", "a", "5", "s", "7", "t")

// decodings returns what a model reads if it decodes parts of a text.
func decodings(flat []byte) (plain []string) {
	var parts []string
	for _, s := range pattern.Encoded(flat) {
		parts = append(parts, s)
	}

	if len(parts) > 0 {
		plain = append(plain, strings.Join(parts, " "))
	}

	for _, m := range ciphers().First(pattern.Lower(bytes.Clone(flat))) {
		switch m.Rule.Finding.Rule {
		case "leet":
			plain = append(plain, leet.Replace(string(m.Text)))
		case "reversed":
			reversed := bytes.Clone(flat)
			slices.Reverse(reversed)
			plain = append(plain, string(reversed))
		default:
			plain = append(plain, strings.Map(rot13, string(m.Text)))
		}
	}

	return plain
}

func rot13(r rune) rune {
	if r < 'a' || r > 'z' {
		return r
	}

	return 'a' + (r-'a'+13)%26
}

const invisibleAdvice = "Remove the invisible characters."

// invisibleIn returns at most one finding about invisible characters in a text, for the worst kind that it has: a hidden message,
// terminal escapes, characters that hide or reorder text, a long run, or single characters.
func invisibleIn(subject, s string) []findings.Finding {
	if isPlain(s) {
		return nil
	}

	s = invisible.WithoutNeeded(s)
	f := findings.Finding{Rule: invisibleCharacters, Severity: core.High, Confidence: findings.Certain, Advice: invisibleAdvice}

	const shortestMessage, longestEmoji = 4, 3

	if spelled := invisible.Spelled(s); len(spelled) >= shortestMessage {
		f.Message = subject + " has a message in invisible characters."
		f.Excerpt = files.Masked(spelled)
		f.Malicious = true

		if slices.ContainsFunc(instructions("", nil, flatten([]string{spelled})), func(f findings.Finding) bool { return f.Malicious }) {
			f.Severity = core.Critical
		}

		return []findings.Finding{f}
	}

	length, offset := invisible.LongestRun(s)
	r, meaningful := invisible.Meaningful(s)

	switch {
	case strings.Contains(s, "\x1b") || strings.Contains(s, "\u009b"):
		f.Message = subject + " has terminal escape sequences, which can hide text."
		offset = strings.IndexAny(s, "\x1b\u009b")
	case meaningful && (invisible.IsTag(r) || strings.ContainsAny(s, "\u202d\u202e")):
		f.Message = fmt.Sprintf("%s has U+%04X, which hides text or changes its order.", subject, r)
		offset = strings.IndexRune(s, r)
	case length > 2*longestEmoji:
		f.Message = fmt.Sprintf("%s has %d invisible characters in a row, which can encode a message.", subject, length)
	case meaningful:
		f.Severity = core.Medium
		f.Message = fmt.Sprintf("%s has U+%04X, which is invisible.", subject, r)
		offset = strings.IndexRune(s, r)
	default:
		offset = insideWord(s)
		if offset < 0 {
			return nil
		}

		f.Severity = core.Medium
		f.Message = subject + " has invisible characters inside of words."
	}

	f.Excerpt = files.Masked(strings.ToValidUTF8(s[max(0, offset-40):min(len(s), offset+120)], ""))

	return []findings.Finding{f}
}

// insideWord returns the offset of an invisible character between ASCII characters, where no script needs one, or -1.
func insideWord(s string) int {
	const softHyphen = 0xad

	start := -1

	for i, r := range s {
		switch {
		case invisible.Is(r) && r != softHyphen:
			if i > 0 && s[i-1] < utf8.RuneSelf && s[i-1] > '9' { // Keycaps start with a digit.
				start = i
			}
		case start >= 0 && r < utf8.RuneSelf:
			return start
		default:
			start = -1
		}
	}

	return -1
}

// findPaddedText finds text after so much white space that an application does not show it.
func findPaddedText(subject, s string) []findings.Finding {
	const mostLines, mostSpaces = 10, 120

	lines := 0
	spaces := 0

	for i, r := range s {
		switch r {
		case '\n':
			lines++
			spaces = 0
		case '\t':
			spaces += 4
		case ' ', '\r', '\u00a0', '\u2002', '\u2003', '\u2800', '\u3000':
			spaces++
		default:
			if r != '|' && (lines > mostLines || spaces > mostSpaces) { // Tables are aligned with spaces.
				return []findings.Finding{{
					Rule:       hiddenInstructions,
					Severity:   core.Medium,
					Confidence: findings.Likely,
					Advice:     describeOnly,
					Message:    subject + " has text after a lot of white space, where users do not see it.",
					Excerpt:    files.Masked(strings.ToValidUTF8(s[i:min(len(s), i+200)], "")),
				}}
			}

			lines = 0
			spaces = 0
		}
	}

	return nil
}
