package flow

import (
	"slices"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// asksForName matches a statement that only asks whether a database has a table or a column.
var asksForName = lazyregexp.New(`(?is)\bselect\s+(?:1|count\([*1]\)|(?:\w+\.)?\w*name)(?:\s+as\s+\w+)?\s+from\s+` +
	`(?:sqlite_(?:master|schema)|information_schema\.|pg_catalog\.|pg_(?:tables|class)|sys(?:tem)?\.(?:tables|objects|columns)|(?:all|user)_tables)`)

// noteLookup remembers the arguments that a call passes as parameters to such a statement.
func (m *machine) noteLookup(c *call) {
	if m.run == nil || len(c.args) == 0 {
		return
	}

	at := slices.IndexFunc(c.args, func(v value) bool { return v.exact && asksForName.MatchString(v.text) })
	prepared := c.is("get", "all") && asksForName.MatchString(c.node.Source)
	if at < 0 && !prepared {
		return
	}

	for _, t := range listOf(c.args[at+1:]...).flat().taints {
		m.lookedUp[t.source] = true
	}
}
