package trial

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	// changingVerbs say that something is changed, wherever they are in the name of a tool.
	changingVerbs = `write|overwrite|create|edit|modify|update|save|store|move|rename|copy|delete|remove|append|insert|replace|add|set|put|apply|fix|autofix|` +
		`refactor|rewrite|generate|scaffold|init|initialize|install|uninstall|upgrade|download|convert|compress|resize|crop|unzip|mkdir|touch|manage|remember`
	// changingNouns are verbs that are also the names of things, as in get_commit.
	changingNouns = `commit|checkout|merge|rebase|reset|revert|restore|stash|pull|clone|branch|tag|patch|format|build|compile|render|export|import|index|sync|` +
		`migrate|clean|clear|record|capture|screenshot|split|trim|zip|make|new|mark|test|tests|exec|execute|shell|bash|command|script|sql`
)

var (
	changingVerb = lazyregexp.New(`\b(` + changingVerbs + `)\b`)
	changingNoun = lazyregexp.New(`\b(` + changingNouns + `)\b`)
	readingVerb  = lazyregexp.New(`\b(read|get|list|search|find|lint|analy[sz]e|check|validate|count|inspect|describe|view|show|parse)\b`)

	// changingText matches a description that begins with such a verb, that says what happens to files, or that offers to run anything.
	changingText = lazyregexp.New(`(?i)^\W*(\w+ly )?(\w+(,| and| or) )?(` + changingVerbs + `|` + changingNouns + `)(e?s)?\b|` +
		`\b(writes?|written|sav(e|es|ed|ing)|creates?|modif(y|ies)|edits?|deletes?|updates?|stores?)\b[^.\n]{0,40}\b(files?|disk|director(y|ies)|folders?)\b|` +
		`\bin[- ]place\b|\b(runs?|executes?) (\S+ ){0,3}(commands?|code|scripts?|tests?|sql|quer(y|ies)|builds?|tasks?)\b`)
	// changingInput matches the names of inputs that turn on changes, or say where a result goes.
	changingInput = lazyregexp.New(`^(auto ?)?fix$|^(write|overwrite|save|dry run|in place)\b|^(out|output|dest|destination)( (path|file|filename|dir|directory|folder))?$`)
)

// changesFiles reports whether the annotations, name, description, or inputs of a tool suggest that it changes files.
func changesFiles(tool core.Capability) bool {
	if hints := tool.Annotations; hints != nil && (hints.ReadOnly || hints.Destructive) {
		return !hints.ReadOnly
	}

	name := strings.Join(nameWords(tool.Name), " ")
	if changingVerb.MatchString(name) || (changingNoun.MatchString(name) && !readingVerb.MatchString(name)) {
		return true
	}

	return changingText.MatchString(tool.Description) || slices.ContainsFunc(tool.Inputs(), func(input string) bool {
		return changingInput.MatchString(strings.Join(nameWords(input), " "))
	})
}
