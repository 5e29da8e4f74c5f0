package core

import (
	"slices"
	"strings"
)

// Permission is something that can be done with a namespace or a server.
type Permission string

const (
	MayRead     Permission = "read"     // See it even if it is private.
	MayStage    Permission = "stage"    // Upload versions that wait for approval.
	MayPublish  Permission = "publish"  // Publish versions and push images.
	MayMaintain Permission = "maintain" // Approve, deprecate, yank, and unpublish versions; set tags and facts.
	MayManage   Permission = "manage"   // Change access, visibility, names, and trusted publishers.
	MayAudit    Permission = "audit"    // Read the audit log.
	MayApprove  Permission = "approve"  // Decide which servers an organization may use.
)

// Permissions lists all permissions.
var Permissions = []Permission{MayRead, MayStage, MayPublish, MayMaintain, MayManage, MayAudit, MayApprove}

// Scope returns the scope that a credential needs for a permission.
func (p Permission) Scope() Scope {
	if p == MayRead || p == MayAudit {
		return ScopeRead
	}

	return ScopePublish
}

// MemberRole is the role of an account in an organization, or for something that is shared with it.
type MemberRole string

const (
	Owner      MemberRole = "owner"
	Maintainer MemberRole = "maintainer"
	Publisher  MemberRole = "publisher"
	Reader     MemberRole = "reader"
	Auditor    MemberRole = "auditor"
	Approver   MemberRole = "approver"
)

// MemberRoles lists all roles of members.
var MemberRoles = []MemberRole{Owner, Maintainer, Publisher, Reader, Auditor, Approver}

var rolePermissions = map[MemberRole][]Permission{
	Owner:      Permissions,
	Maintainer: {MayRead, MayStage, MayPublish, MayMaintain},
	Publisher:  {MayRead, MayStage, MayPublish},
	Reader:     {MayRead},
	Auditor:    {MayRead, MayAudit},
	Approver:   {MayRead, MayApprove},
}

// Allows reports whether a role has a permission.
func (r MemberRole) Allows(p Permission) bool { return slices.Contains(rolePermissions[r], p) }

// Grant is a role for a target: a namespace, or the name of a server. "com.example.*" is every namespace below a domain.
type Grant struct {
	Target string     `json:"target"`
	Role   MemberRole `json:"role"`
}

// Covers reports whether a target includes another one.
func Covers(outer, inner string) bool {
	if strings.Contains(outer, "/") {
		return strings.Contains(inner, "/") && Name(outer).Claim() == Name(inner).Claim()
	}

	namespace, _, _ := strings.Cut(inner, "/")
	if domain, ok := strings.CutSuffix(outer, ".*"); ok {
		return strings.HasPrefix(strings.ToLower(namespace), strings.ToLower(domain)+".")
	}

	return strings.EqualFold(outer, namespace)
}

// Limit restricts a key to less than its account may do. An empty list restricts nothing.
type Limit struct {
	Targets   []string     `json:"targets,omitempty"`
	Actions   []Permission `json:"actions,omitempty"`
	Addresses []string     `json:"addresses,omitempty"` // Addresses are networks such as 192.0.2.0/24.
}

// Allows reports whether a limit, which may be nil, allows something. All actions include reading, publishing includes
// staging, and managing includes approving.
func (l *Limit) Allows(p Permission, target string) bool {
	if l == nil {
		return true
	}

	if len(l.Targets) > 0 && !slices.ContainsFunc(l.Targets, func(t string) bool { return Covers(t, target) }) {
		return false
	}

	if len(l.Actions) == 0 || slices.Contains(l.Actions, p) {
		return true
	}

	stagesByPublishing := p == MayStage && slices.Contains(l.Actions, MayPublish)
	approvesByManaging := p == MayApprove && slices.Contains(l.Actions, MayManage)

	return p == MayRead || stagesByPublishing || approvesByManaging
}

// Affiliation is a membership that an identity provider vouches for.
type Affiliation struct {
	Organization string
	Team         string // Team is the name. It is "" for none.
	Role         MemberRole
}
