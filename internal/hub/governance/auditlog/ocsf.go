// Package auditlog streams the audit log to other systems in the format of OCSF, and deletes old events. Package registry reads the log.
package auditlog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// ocsfVersion is the newest version that Amazon Security Lake accepts from other sources.
const ocsfVersion = "1.3.0"

// Classes of OCSF. All are in the category Identity and Access Management.
const (
	accountChange    = 3001
	authentication   = 3002
	entityManagement = 3004
	groupManagement  = 3006
)

const otherActivity = 99

// kind is a class of OCSF with one of its activities.
type kind struct{ class, activity int }

var classNames = map[int]string{
	accountChange: "Account Change", authentication: "Authentication", entityManagement: "Entity Management", groupManagement: "Group Management",
}

var activityNames = map[int]map[int]string{
	accountChange: {
		1: "Create", 2: "Enable", 3: "Password Change", 4: "Password Reset", 5: "Disable", 6: "Delete", 9: "Lock", 10: "MFA Factor Enable", 11: "MFA Factor Disable",
	},
	authentication:   {1: "Logon", 2: "Logoff"},
	entityManagement: {1: "Create", 3: "Update", 4: "Delete"},
	groupManagement:  {1: "Assign Privileges", 3: "Add User", 4: "Remove User"},
}

// kinds has the actions that OCSF has a special activity for.
var kinds = map[string]kind{
	"session.started": {authentication, 1}, "session.confirmed": {authentication, 1}, jobs.ActionSignInFailed: {authentication, 1},
	"session.ended": {authentication, 2},

	"account.created": {accountChange, 1}, "account.password_reset": {accountChange, 4}, "account.deleted": {accountChange, 6},
	"account.codes_locked": {accountChange, 9}, "account.totp_added": {accountChange, 10}, "account.passkey_added": {accountChange, 10},
	"account.totp_removed": {accountChange, 11}, "account.passkey_removed": {accountChange, 11}, "account.mfa_reset": {accountChange, 11},

	"member.service_account_created": {groupManagement, 3}, "member.service_account_deleted": {groupManagement, 4},
	"member.updated": {groupManagement, 1}, "member.added": {groupManagement, 3}, "team.joined": {groupManagement, 3},
	"member.removed": {groupManagement, 4}, "team.left": {groupManagement, 4},
}

func kindOf(e core.Event) kind {
	if e.Action == "member.updated" && len(e.Before) == 0 { // An identity provider has added the member.
		return kinds["member.added"]
	}

	if e.Action == core.ActionTokenRevoked && e.Name == "login" {
		return kinds["session.ended"]
	}

	if known, ok := kinds[e.Action]; ok {
		return known
	}

	if strings.HasPrefix(e.Action, "account.") {
		return kind{accountChange, accountActivity(e)}
	}

	switch e.Action[strings.LastIndexAny(e.Action, "._")+1:] {
	case "created", "added", "submitted", "requested", "granted", "enrolled", "claimed", "registered", "pushed", "invited", "opened":
		return kind{entityManagement, 1}
	case "deleted", "removed", "revoked", "unpublished":
		return kind{entityManagement, 4}
	}

	return kind{entityManagement, 3}
}

func accountActivity(e core.Event) int {
	var before, after struct {
		Disabled bool
		Password string
	}

	_ = json.Unmarshal(e.Before, &before)
	_ = json.Unmarshal(e.After, &after) // Other changes have none of these values.

	switch {
	case after.Disabled && !before.Disabled:
		return 5
	case before.Disabled && !after.Disabled:
		return 2
	case after.Password != "":
		return 3
	}

	return otherActivity
}

// object is an object of OCSF. Their attributes differ by class, so structs would be mostly empty.
type object = map[string]any

// namedObject returns an object with a name, and with an ID if there is one.
func namedObject(name, id string) object {
	o := object{"name": cmp.Or(name, "unknown")}
	if id != "" {
		o["uid"] = id
	}

	return o
}

// Product is the hub that writes events.
type Product struct{ URL, Version string }

// OCSF returns an event as one line of JSON, without a line break.
func (p Product) OCSF(e core.Event) []byte {
	k := kindOf(e)
	metadata := object{
		"version": ocsfVersion, "log_name": "audit", "event_code": e.Action, "sequence": e.Seq,
		"uid":     fmt.Sprintf("%d-%d", e.At.UnixMicro(), e.Seq), // A hub that was restored from a backup reuses sequence numbers.
		"product": object{"name": "mcphub", "vendor_name": "mcphub", "version": p.Version, "url_string": p.URL},
	}
	out := object{
		"category_uid": k.class / 1000, "category_name": "Identity & Access Management", "class_uid": k.class, "class_name": classNames[k.class],
		"activity_id": k.activity, "activity_name": cmp.Or(activityNames[k.class][k.activity], e.Action), "type_uid": k.class*100 + k.activity,
		"time": e.At.UnixMilli(), "severity_id": 1, "status_id": 1, "status": "Success", "message": strings.TrimSpace(e.Action + " " + e.Name),
		"metadata": metadata, "actor": object{"user": namedObject(e.ActorName, e.Actor)},
	}

	switch k.class {
	case authentication:
		out["user"] = namedObject(e.Name, e.Subject)
		out["service"] = object{"name": "mcphub"}
		if e.Action == core.ActionTokenRevoked { // The event's subject is the session, not the user.
			out["user"] = namedObject(e.ActorName, e.Actor)
		}
	case accountChange:
		out["user"] = namedObject(e.Name, e.Subject)
	case groupManagement:
		group, member, _ := strings.Cut(e.Name, ": ")
		out["group"] = namedObject(group, "")
		out["user"] = namedObject(member, "")
	default:
		entity := namedObject(e.Name, e.Subject)
		entity["type"], _, _ = strings.Cut(e.Action, ".")
		out["entity"] = entity
	}

	if k.class == entityManagement || k.class == groupManagement {
		metadata["profiles"] = []string{"host"} // OCSF only allows an actor in these classes with the host profile.
	}

	if e.Action == actionWithheld { // A receiver must not take the event for a duplicate of its placeholder.
		metadata["uid"] = fmt.Sprint(metadata["uid"], "-withheld")
	}

	if e.Action == ActionCalled {
		metadata["log_name"] = "calls"
		delete(metadata, "sequence")
	}

	if e.Action == jobs.ActionSignInFailed {
		out["status_id"] = 2
		out["status"] = "Failure"
		out["severity_id"] = 2
	}

	addDetails(out, metadata, e)

	return core.JSON(out)
}

func addDetails(out, metadata object, e core.Event) {
	if e.Address != "" {
		out["src_endpoint"] = object{"ip": e.Address}
	}

	if e.Reason != "" {
		out["status_detail"] = e.Reason
	}

	if e.RequestID != "" {
		metadata["correlation_uid"] = e.RequestID
	}

	// Before and After are sent as strings: their fields differ by action, and many receivers reject a field whose type changes.
	if len(e.Before)+len(e.After) > 0 {
		out["unmapped"] = object{"before": string(e.Before), "after": string(e.After)}
	}
}
