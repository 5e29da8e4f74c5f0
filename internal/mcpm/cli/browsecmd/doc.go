// Package browsecmd has the commands that show servers and give feedback on them. search, info, review, report, and follow
// ask a hub. list, outdated, why, and open start from a view of the project, which combines mcp.json with the lockfile.
package browsecmd
