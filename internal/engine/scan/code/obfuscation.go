package code

import (
	"bytes"
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/invisible"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

func obfuscationFinding(rule string, severity core.Risk, message string) findings.Finding {
	return findings.Finding{
		Rule:       "obfuscation/" + rule,
		Severity:   severity,
		Confidence: findings.Likely,
		Message:    message,
		Advice:     "Publish code that people can read. Minifying is fine.",
	}
}

func obfuscation(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	return files.Inspect(ctx, t, func(f files.File) ([]findings.Finding, error) {
		if f.Own && f.Ext() == ".pyc" && path.Base(path.Dir(f.Path)) != "__pycache__" {
			if _, ok := f.Find(strings.TrimSuffix(f.Path, "c")); !ok {
				return []findings.Finding{f.Place(obfuscationFinding("no-source", core.Medium, "The file is compiled Python code without its source."), 0, "")}, nil
			}
		}

		if f.Language() == "" {
			return nil, nil
		}

		return f.Search(ctx, obfuscationIn)
	})
}

func obfuscationIn(t files.Text) (found []findings.Finding) {
	for _, m := range obfuscationRules().First(t.Bytes) {
		found = append(found, t.At(m.Rule.Finding, m.Start))
	}

	if !t.Own {
		return found
	}

	for offset, plain := range pattern.Encoded(t.Bytes) {
		if f, ok := hiddenText(plain); ok {
			found = append(found, t.Place(f, t.Line(offset), plain[:min(len(plain), 400)]))
			break
		}
	}

	if offset := offScreen(t.Bytes); offset >= 0 {
		found = append(found, t.At(obfuscationFinding("off-screen", core.Medium, "Code follows so many spaces that editors do not show it."), offset))
	}

	return found
}

const (
	// decodes matches the start of an expression that turns data into text.
	decodes = `(?:\batob\(|Buffer\.from\([^;\n]*?,\s*["'` + "`" + `](?:base64(?:url)?|hex)["'` + "`" +
		`]|\b(?:urlsafe_|standard_)?[ab](?:16|32|64|85)decode\(|\bunhexlify\(|\bfromhex\(|\ba2b_\w+\(|marshal["')]*\.loads\(|` +
		`\bdecompress\(|(?:inflate|gunzip|unzip|brotliDecompress)(?:Raw)?Sync\(|codecs["')]*\.decode\(|` +
		`String\.fromCharCode|\bunescape\(|\.decrypt\(|[dD]ecipher\w*\.(?:update|final)\(|` +
		`\.reverse\(\)\.join\(|\[::-1\]|\bchr\(\w+[^)\n]*\) for |map\(chr,|\bbytes\(\[\d)`
	decodeWords = "atob(|base64|'hex'|\"hex\"|decode(|unhexlify|fromhex|a2b_|marshal|decompress|inflate|gunzip|" +
		"unzipsync|fromcharcode|unescape(|.decrypt(|decipher|.reverse().join|[::-1]|chr(|map(chr"

	// executes matches the start of a call that runs its argument. A method named exec usually belongs to a regular expression.
	executes = `(?:(?:^|[^\w.$])(?:eval|exec|Function)|\(0,\s*eval\)|\b(?:global(?:This)?|window|builtins)\.(?:eval|exec)|` +
		`\bexecSync|(?:child_process["')]*|\bcp)\.(?:exec|spawn)\w*|\brunIn(?:This|New)?Context|vm\.Script|\._compile|` +
		`\bos["')]*\.(?:system|popen)|subprocess\.\w+)\(\s*(?:compile\(\s*)?`
	executeWords = "eval(|eval)(|exec(|new function(|execsync(|context(|vm.script(|_compile(|.system(|popen(|subprocess.|spawn(|spawnsync("
)

var (
	assignment = lazyregexp.New(`([\w$]{1,60})\s*\+?=\s*[^=;\n][^;\n]*$`)
	executed   = lazyregexp.New(executes + `(?:["'][\w, ]*["'],\s*)*([\w$]+)\s*[,).]`)
	sensitive  = lazyregexp.New(`^(?:(?:node:)?child_process|eval|exec(?:Sync)?|Function|subprocess|system|popen|__import__|b64decode|require|process|spawn)$`)
	joints     = lazyregexp.New(`["']\s*[+,]\s*["']`)
	number     = lazyregexp.New(`0x[0-9a-fA-F]+|\d+`)
	escape     = lazyregexp.New(`\\(?:x|u00)[0-9a-fA-F]{2}`)
)

var obfuscationRules = pattern.Lazily(func() []pattern.Rule {
	encoded := obfuscationFinding("encoded-code", core.High, "The code decodes text and runs it.")
	tool := obfuscationFinding("obfuscator", core.High, "The file was processed with an obfuscator.")
	name := obfuscationFinding("hidden-name", core.High, "The code disguises the name of a function or module that runs code.")
	code := func(m pattern.Match) bool { return !m.InComment() }

	direct := pattern.Rule{
		Finding: encoded,
		Words:   executeWords + "|function(atob|function(buffer",
		Also:    "atob(|Buffer.from|decode(|hex|a2b_|marshal|ecompress|Sync(|fromCharCode|unescape(|ecrypt(|ecipher|.reverse()|[::-1]|chr|bytes([",
		Accept:  func(m pattern.Match) bool { return code(m) && !encodesItself(m) },
		Expr: executes + `(?:["'][\w, ]*["'],\s*)*(?:[\w$.]+\(\s*|["']{2}\.join\(\[?|__import__\(["']\w*|` +
			`require\(["'][\w:]+["']\)|\)|["'][^"'\n]*["'](?:\.split\(["']{2}\))?)*[\w$.]*?` + decodes,
	}

	template := direct
	template.Finding = obfuscationFinding("encoded-script", core.Low, "The code encodes a script, which another interpreter decodes and runs.")
	template.Accept = encodesItself

	return []pattern.Rule{
		direct, template,
		{Finding: encoded, Words: decodeWords, Expr: decodes, Accept: decodedThenRun},
		{
			Finding: encoded,
			Words:   "eval(|exec(",
			Accept:  code,
			Expr:    executes + `(?:b?["'](?:\\x[0-9a-fA-F]{2}|\\u00[0-9a-fA-F]{2}|\\[0-7]{3}){8}|Buffer\.from\(\s*["'][\w+/]{100}|\[(?:\d+,\s*){8})`,
		},
		{
			Finding: tool,
			Words:   "_0x",
			Expr:    `\b_0x[0-9a-f]{4,6}\b`,
			Accept:  func(m pattern.Match) bool { return bytes.Count(m.Around(300), []byte("_0x")) >= 8 },
		},
		{
			Finding: tool,
			Words:   "(p,a,c,k,e|__pyarmor__|pyarmor_runtime|+[]]|!![]+",
			Expr:    `eval\(function\(p,a,c,k,e,[dr]\)|__pyarmor__\(|from \S*pyarmor_runtime\w* import|[\[\]()!+]{100}`,
		},
		{
			Finding: name,
			Words:   "require(|import(|import__(|import_module(|getattr(|global[|globalthis[|window[|this[|process[|__dict__[|builtins__[",
			Also:    "+|\\x|\\u00|.join|atob|Buffer.from|decode|fromCharCode|::-1|fromhex",
			Accept:  isDisguised,
			Expr: `(?:\b(?:require|import|__import__|import_module)\(|\bgetattr\([\w.]+(?:\([^()]*\))?,|(?:\b(?:global|globalThis|` +
				`window|this|process|__dict__|__builtins__)|\))\[)\s*(\[?["'][^\n;]{3,150}|(?:atob|Buffer\.from|` +
				`String\.fromCharCode|(?:base64\.)?b64decode|bytes\.fromhex)\(\s*b?["'\d])`,
		},
		{
			Finding: obfuscationFinding("encoded-text", core.Medium, "The code spells an address or a command in character codes."),
			Words:   "fromcharcode|chr(|map(chr",
			Accept:  spellsSomething,
			Expr:    `(?:(?:0x[0-9a-fA-F]{2}|\b\d{2,3})(?:,\s*|\)\s*\+\s*chr\()){7,}(?:0x[0-9a-fA-F]{2}|\d{2,3})`,
		},
		{Finding: obfuscationFinding("invisible-code", core.High, "The file has data in invisible characters."),
			Words:  "\xf3\xa0\x80|\xf3\xa0\x81|\xf3\xa0\x84|\xf3\xa0\x85|\u200b\u200c|\u200c\u200b|\u200b\u200d|\u3164\uffa0|\uffa0\u3164",
			Expr:   `[\x{E0000}-\x{E01EF}\x{FE00}-\x{FE0F}\x{200B}-\x{200D}\x{3164}\x{FFA0}]{16,}`,
			Accept: func(m pattern.Match) bool { return !isTable(invisible.Spelled(string(m.Around(0)))) }},
		{
			Finding: obfuscationFinding("invisible-code", core.Medium, "A character changes the direction of a line, so that it reads differently than it runs."),
			Words:   "\u202e|\u202d|\u2067|\u2066",
			Accept:  reordersCode,
			Expr:    `[\x{202D}\x{202E}\x{2066}\x{2067}][^\n]{0,20}?[a-zA-Z]{2,}[ ({]`,
		},
	}
})

// reordersCode reports whether a change of direction reaches beyond a phrase in a text or a comment.
func reordersCode(m pattern.Match) bool {
	before := string(m.Before(pattern.Reach))
	rest := string(m.Around(0)) + string(m.After(pattern.Reach))

	if isolatedPhrase.MatchString(rest) && invisible.Needed(before+rest, len(before)) {
		return false
	}

	return !turnsWord.MatchString(rest)
}

// isolatedPhrase matches a change of direction that ends before anything that could end a text or a comment.
var isolatedPhrase = lazyregexp.New(`^[\x{2066}\x{2067}][^"'\x60*#\n\p{Cf}]*\x{2069}`)

// turnsWord matches a change of direction that ends after one word, as in texts that imitate a language from right to left.
var turnsWord = lazyregexp.New(`^\x{202E}\pL+\x{202C}`)

// isTable reports whether characters are in ascending order, as in the tables of Unicode libraries.
func isTable(s string) bool { return s != "" && slices.IsSorted([]byte(s)) }

var (
	filledIn = lazyregexp.New(`^\s*\\?["']\$?\{(\w+)\}`)
	encoding = lazyregexp.New(`(?m)\b(\w+) = (?:base64\.b64encode|btoa)\([\w.]+(?:\([\w"'-]*\))?\)`)
)

// encodesItself reports whether a match is in a template, and decodes what the lines before it have encoded. Code does that to
// pass a script to another interpreter without quoting it.
func encodesItself(m pattern.Match) bool {
	const near = 800

	name := filledIn.FindStringSubmatch(string(m.After(pattern.Reach)))

	return name != nil && slices.ContainsFunc(encoding.FindAllStringSubmatch(string(m.Text[max(0, m.Start-near):m.Start]), -1),
		func(assigned []string) bool { return assigned[1] == name[1] })
}

// decodedThenRun accepts decoding into a variable that is run soon after.
func decodedThenRun(m pattern.Match) bool {
	const soon = 600

	after := m.Text[m.End:min(len(m.Text), m.End+soon)]

	if !slices.ContainsFunc([]string{"eval", "exec", "Function(", "Context(", "Script(", "_compile(", "system(", "popen(", "subprocess."}, func(w string) bool {
		return bytes.Contains(after, []byte(w))
	}) {
		return false
	}

	// In minified code, only the last of several declarations counts.
	before := strings.ReplaceAll(string(m.Before(pattern.Reach)), "=>", "")
	if i := strings.LastIndexByte(before, '='); i > 0 {
		before = before[max(0, strings.LastIndexAny(before[:i], ",;{(")):]
	}

	variable := assignment.FindStringSubmatch(before + " ")

	return variable != nil && !m.InComment() &&
		slices.ContainsFunc(executed.FindAllStringSubmatch(string(after), -1), func(call []string) bool { return call[1] == variable[1] })
}

// isDisguised accepts a name that is decoded, or put together from constants.
func isDisguised(m pattern.Match) bool {
	text := strings.TrimPrefix(string(m.Group), "[")
	if m.InComment() || (text[0] != '"' && text[0] != '\'') {
		return !m.InComment()
	}

	plain := escape.ReplaceAllStringFunc(joints.ReplaceAllString(text, ""), func(s string) string {
		n, _ := strconv.ParseUint(s[len(s)-2:], 16, 8) // The expression only matches hex digits.
		return string(rune(n))
	})

	end := strings.IndexAny(plain[1:], `"'`) + 1
	if end == 0 {
		return false
	}

	name := []byte(plain[1:end])
	if rest := plain[end+1:]; strings.HasPrefix(rest, "[::-1]") || strings.HasPrefix(rest, ".split(") {
		slices.Reverse(name)
	}

	return sensitive.MatchString(string(name)) && !strings.HasPrefix(text[1:], string(name))
}

func spellsSomething(m pattern.Match) bool {
	var plain []byte

	for _, digits := range number.FindAllString(string(m.Around(0)), -1) {
		n, _ := strconv.ParseUint(digits, 0, 8)
		plain = append(plain, byte(n))
	}

	_, ok := hiddenText(string(plain))

	return ok
}

var (
	worthHiding = lazyregexp.New(`^(?:https?|wss?)://[\w.-]+\S*$|^(?:node:)?child_process$|^\S*` + pattern.CredentialFile + `$`)
	hiddenCode  = lazyregexp.New(`require\(["'](?:node:)?(?:child_process|https?|net)["']\)|\bimport (?:os|subprocess|socket)\b|\bos\.system\(`)
)

// hiddenText returns a finding if decoded text is something that honest code would spell out.
func hiddenText(plain string) (findings.Finding, bool) {
	const longest = 2000

	if len(plain) > longest || strings.HasPrefix(plain, "{") {
		return findings.Finding{}, false
	}

	if f, _, ok := pattern.Command([]byte(plain)); ok {
		return obfuscationFinding("encoded-text", core.High, "The file has an encoded command that "+f.Message+"."), true
	}

	return obfuscationFinding("encoded-text", core.Medium, "The file has an address, a path, or code in encoded form."), worthHiding.MatchString(plain) ||
		hiddenCode.MatchString(plain)
}

var statement = lazyregexp.New(`^[;\w(].{0,80}[(=]`)

// offScreen returns the offset of code far to the right of other code, or -1.
func offScreen(text []byte) int {
	const screen = 200

	blanks := 0
	afterCode := false

	for i, c := range text {
		switch c {
		case '\n':
			blanks = 0
			afterCode = false
		case ' ':
			blanks++
		case '\t':
			blanks += 4
		default:
			if blanks >= screen && (afterCode || c == ';') && statement.MatchString(string(text[i:min(len(text), i+100)])) {
				return i
			}

			blanks = 0
			afterCode = true
		}
	}

	return -1
}
