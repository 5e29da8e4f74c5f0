# Reads the output of go test -json, and prints a line for each skipped test: package, test, and reason, with tabs between them.

# field returns the value of a string in the current line, still escaped.
function field(name,    value) {
	if (!match($0, "\"" name "\":\"([^\"\\\\]|\\\\.)*\"")) {
		return ""
	}

	value = substr($0, RSTART, RLENGTH - 1)

	return substr(value, length(name) + 5)
}

{ test = field("Package") "\t" field("Test") }

# The reason is the last message of the test.
/"Action":"output"/ && /"Output":" +[a-z0-9_]+\.go:[0-9]+: / {
	reason[test] = field("Output")
	sub(/^ +[a-z0-9_]+\.go:[0-9]+: /, "", reason[test])
	sub(/\\n$/, "", reason[test])
	gsub(/\\"/, "\"", reason[test])
}

/"Action":"skip"/ && /"Test":/ { print test "\t" reason[test] }
