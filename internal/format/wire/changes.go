package wire

import (
	"context"
	"net/http"
	"time"
)

// Parts of a server that can change, next to "tool", "prompt", "resource", and "skill".
const (
	PartHost       = "host"
	PartPermission = "permission"
	PartPackage    = "package"
	PartSetting    = "setting"
	PartPlatform   = "platform"
)

// Change is one difference between two states of a server.
type Change struct {
	Class string `json:"class" enum:"harmless,breaking,risky" doc:"What the change means for users." example:"breaking"`
	Part  string `json:"part" doc:"One of tool, prompt, resource, skill, host, permission, package, setting, and platform." example:"tool"`
	Name  string `json:"name" doc:"The name of what changed." example:"query"`
	Text  string `json:"text" doc:"The change, for people." example:"in the tool query, the input sql is now required"`
}

// ChangeRecord has what changed in a server at one time.
type ChangeRecord struct {
	ID      string    `json:"id" doc:"Identifies the record." example:"0198f000-0000-7000-8000-000000000001"`
	Server  string    `json:"server" doc:"The name of the server." example:"@acme/postgres"`
	At      time.Time `json:"at" doc:"When the version was published, or the hub noticed the change."`
	From    string    `json:"from,omitempty" doc:"The version before. It is missing if a remote server changed without a new version." example:"1.2.0"`
	Version string    `json:"version" doc:"The version that has the changes." example:"1.3.0"`
	Class   string    `json:"class" enum:"harmless,breaking,risky" doc:"The class of the most important change." example:"breaking"`
	Changes []Change  `json:"changes" doc:"The changes, the most important first."`
	More    int       `json:"more,omitempty" doc:"The number of further changes that were not stored." example:"3"`
	Unknown bool      `json:"toolsUnknown,omitempty" doc:"Whether tools could not be compared, because a version does not list them."`
}

// ChangeList is a page of the history of a server.
type ChangeList struct {
	Records    []ChangeRecord `json:"records" doc:"The newest comes first."`
	NextCursor string         `json:"nextCursor,omitempty" doc:"The cursor of the next page. It is missing on the last page." example:"eyJLZXkiOiI0NzExIn0"`
}

// Changes returns the first page of the history of a server.
func (c *Client) Changes(ctx context.Context, name string) (*ChangeList, error) {
	var list ChangeList
	return &list, c.do(ctx, call{method: http.MethodGet, path: []string{"servers", name, "changes"}, repeat: true}, &list)
}
