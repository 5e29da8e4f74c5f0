package view

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

const (
	maxEventName    = 200
	maxEventValue   = 120
	maxEventChanges = 8
	eventTime       = "Jan 2, 2006, 15:04"
)

// phrase is a part of a sentence. Names are highlighted, so that a crafted name cannot pose as part of the sentence.
type phrase struct {
	Text string
	Name bool
}

var (
	placeholder = lazyregexp.New(`\{[a-z]+\}`)
	uuid        = lazyregexp.New(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

// HasSentence reports whether an action has its own sentence, instead of one that is made from its words.
func HasSentence(action string) bool {
	return eventSentences[action] != ""
}

// sentenceOf returns the template for an event. For an unknown action such as "review.reply_added", it uses the action's words.
func sentenceOf(e core.Event) string {
	switch {
	case e.Action == core.ActionTokenRevoked && e.Name == "login" && e.ActorName == "":
		return "A user signed out"
	case e.Action == core.ActionTokenRevoked && e.Name == "login":
		return "{who} signed out"
	case e.Action == auth.ActionSessionEnded && e.Name != "login" && e.Name != "" && e.Actor != e.Subject:
		return "{who} ended a session of {what}"
	case e.Action == "member.updated" && len(e.Before) == 0 && len(e.After) > 0: // An identity provider has added the member.
		return "{who} added {whom} to {where}"
	case e.Action == core.ActionTokenRevoked && e.Name == "":
		return "{who} revoked a key"
	case e.Action == auth.ActionSignInFailed && e.Name == "":
		return "A sign-in to an unknown account failed"
	case e.Action == "offer.offered" && strings.HasPrefix(e.Name, "membership "):
		return "{who} sent an invitation to join {what}"
	case e.Action == core.ActionOf(core.Published) && wasPublishedBefore(e):
		return "{who} restored {what}"
	case HasSentence(e.Action):
		return eventSentences[e.Action]
	}

	words := strings.FieldsFunc(e.Action, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })

	sentence := "{who} made a change (" + strings.Join(words, " ") + ")"
	if last := len(words) - 1; last > 0 && strings.HasSuffix(words[last], "ed") {
		sentence = "{who} " + words[last] + " the " + strings.Join(words[:last], " ")
	}

	if e.Name != "" {
		sentence += ": {what}"
	}

	return sentence
}

func eventPhrases(e core.Event) (phrases []phrase) {
	name := OneLine(core.Plain(e.Name), maxEventName)
	if strings.HasPrefix(e.Action, "offer.") { // The name starts with the kind of the offer.
		_, name, _ = strings.Cut(name, " ")
	}

	where, whom, _ := strings.Cut(name, ": ")
	names := map[string]phrase{
		"{who}": {OneLine(core.Plain(e.ActorName), maxEventName), true}, "{whose}": {name + "'s", true},
		"{what}": {cmp.Or(name, "(no name)"), true}, "{where}": {where, true}, "{whom}": {cmp.Or(whom, "a member"), true},
	}

	switch {
	case e.Actor == core.System("").AccountID:
		names["{who}"] = phrase{Text: "The hub"}
	case e.ActorName == "":
		names["{who}"] = phrase{Text: "An unknown user"}
	case e.Actor == e.Subject:
		names["{whose}"] = phrase{Text: "their"}
	}

	sentence := sentenceOf(e) + "."
	for key := placeholder.FindString(sentence); key != ""; key = placeholder.FindString(sentence) {
		before, after, _ := strings.Cut(sentence, key)
		phrases = append(phrases, phrase{Text: before}, names[key])
		sentence = after
	}

	return append(phrases, phrase{Text: sentence})
}

// wasPublishedBefore reports whether an event is about a version that had been deprecated or withdrawn.
func wasPublishedBefore(e core.Event) bool {
	state := core.State(eventState(e.Before)["State"])
	return state == core.Deprecated || state == core.Yanked || state == core.Quarantined
}

// EventText returns the sentence and the changes of an event as one line.
func EventText(e core.Event) string {
	var text strings.Builder
	for _, p := range eventPhrases(e) {
		text.WriteString(p.Text)
	}

	return strings.TrimSpace(text.String() + " " + strings.Join(eventChanges(e), "; "))
}

// eventChanges says in words what differs between the states of an event, such as "Role: from reader to owner".
func eventChanges(e core.Event) (lines []string) {
	before := eventState(e.Before)
	after := eventState(e.After)
	all := maps.Clone(before)
	maps.Copy(all, after)

	for _, name := range slices.Sorted(maps.Keys(all)) {
		was, is := before[name], after[name]
		switch {
		case was == is, name == "Known":
		case was == "" && is == e.At.UTC().Format(eventTime): // The row has this time.
		case strings.HasPrefix(e.Action, "version.") && slices.Contains([]string{"State", "Version", "Message"}, name): // The sentence has these.
		case was == "":
			lines = append(lines, name+": "+OneLine(is, maxEventValue))
		case is == "":
			lines = append(lines, name+": was "+OneLine(was, maxEventValue))
		default:
			lines = append(lines, name+": from "+OneLine(was, maxEventValue)+" to "+OneLine(is, maxEventValue))
		}
	}

	lines, more := core.First(lines, maxEventChanges)
	if more > 0 {
		lines = append(lines, core.Plural(more, "more detail")+" in the export")
	}

	return lines
}

// eventState returns the values in a JSON document by label. It leaves out internal IDs, which mean nothing to a reader.
func eventState(text json.RawMessage) map[string]string {
	var (
		document any
		add      func(label string, value any)
	)

	_ = json.Unmarshal(text, &document) // Many events have no state.
	values := map[string][]string{}

	add = func(label string, value any) {
		switch v := value.(type) {
		case map[string]any:
			for key, inner := range v {
				add(strings.TrimSpace(label+" "+spaced(key)), inner)
			}
		case []any:
			for _, inner := range v {
				add(label, inner)
			}
		default:
			if word := valueInWords(v); word != "" {
				label = Capitalized(OneLine(core.Plain(cmp.Or(label, "value")), maxEventValue))
				values[label] = append(values[label], word)
			}
		}
	}

	add("", document)

	state := map[string]string{}
	for label, words := range values {
		state[label] = strings.Join(words, ", ")
	}

	return state
}

func valueInWords(value any) string {
	switch v := value.(type) {
	case bool:
		if v {
			return "yes"
		}

		return "no"
	case string:
		if at, err := time.Parse(time.RFC3339, v); err == nil {
			return at.UTC().Format(eventTime)
		}

		if len(uuid.FindString(v)) == len(v) {
			return ""
		}

		return core.Plain(v)
	case float64:
		return fmt.Sprintf("%.15g", v)
	}

	return ""
}

var wordStart = lazyregexp.New(`([a-z])([A-Z])`)

// spaced turns "defaultVisibility" into "default visibility".
func spaced(key string) string { return strings.ToLower(wordStart.ReplaceAllString(key, "$1 $2")) }
