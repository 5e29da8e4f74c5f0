// Package installcmd has the commands that change or reproduce what a project has installed: install, update, uninstall,
// ci, rollback, migrate, and export, and also upgrade, which updates mcpm itself.
//
// A command that changes a project first makes a plan with package installer. The apply files then carry it out in a
// terminal: they show the plan, ask for consent and values, and report the result. audit --fix uses them through Fixer.
package installcmd
