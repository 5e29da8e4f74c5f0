// Package publishcmd has the commands for authors of servers: init, link, unlink, publish, stats, deprecate, yank, and
// unpublish.
package publishcmd
