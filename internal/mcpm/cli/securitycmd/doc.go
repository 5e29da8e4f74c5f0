// Package securitycmd has the commands that check servers and apply the rules of an organization: audit, scan, analyzers,
// trust, managed, request, and approved.
package securitycmd
