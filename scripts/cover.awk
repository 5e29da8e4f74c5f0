# Merges coverage profiles of Go into the file `profile`, and prints the share of statements that ran in each folder.
# A line is "MODULE/FILE:POSITION STATEMENTS COUNT". Generated pages do not count.
/^mode:/ || /_templ\.go:/ { next }

{
	statements[$1] = $2
	if ($3 > 0) ran[$1] = 1
}

function add(folder, block) {
	total[folder] += statements[block]
	if (block in ran) covered[folder] += statements[block]
}

END {
	print "mode: set" >profile

	for (block in statements) {
		print block, statements[block], (block in ran) >profile

		depth = split(substr(block, length(module) + 1), part, "/")
		add("all", block)
		add(part[1] "/" part[2], block)
		if (depth > 3) add(part[1] "/" part[2] "/" part[3], block)
	}

	print "== coverage by folder"
	fflush()

	for (folder in total) {
		if (total[folder] > 0) printf "%-32s %5.1f%% of %6d statements\n", folder, 100 * covered[folder] / total[folder], total[folder] | "LC_ALL=C sort"
	}

	close("LC_ALL=C sort")
}
