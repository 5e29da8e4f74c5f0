package flow

import "github.com/mcphub/mcphub/internal/lib/lazyregexp"

// asksForName matches a statement that only asks whether a database has a table or a column.
var asksForName = lazyregexp.New(`(?is)\bselect\s+(?:1|count\([*1]\)|(?:\w+\.)?\w*name)(?:\s+as\s+\w+)?\s+from\s+` +
	`(?:sqlite_(?:master|schema)|information_schema\.|pg_catalog\.|pg_(?:tables|class)|sys(?:tem)?\.(?:tables|objects|columns)|(?:all|user)_tables)`)

// noteLookup remembers the arguments that a call passes as parameters to such a statement.
func (m *machine) noteLookup(c *call) {
	first := c.arg(0)
	parameters := c.args

	switch {
	case first.tainted() && c.is("get", "all") && asksForName.MatchString(c.node.Source): // The call before has prepared the statement.
	case !first.tainted() && asksForName.MatchString(first.text) && len(c.args) > 1:
		parameters = c.args[1:]
	default:
		return
	}

	for _, t := range listOf(parameters...).flat().taints {
		m.lookedUp[t.source] = true
	}
}
