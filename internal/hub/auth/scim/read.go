package scim

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const maxResults = 200

// comparisonRE matches the start of a filter, up to the next "and".
var comparisonRE = regexp.MustCompile(`(?i)^\s*(?:members\[\s*value\s+eq\s+` + literal + `\s*\]|([\w:.$-]+)(?:\[[^\]]*\]\.value)?\s+eq\s+` + literal +
	`)(?:\s+and\s+(\S.*)|\s*)$`)

// selection is a filter as conditions of the store. Filters without an index are refused, so that no request reads all users.
type selection struct {
	where   core.Columns
	members []string
	none    bool
}

// parseFilter parses comparisons with eq that are joined by and. Contradicting comparisons are no error, but select nothing.
func parseFilter(k *kind, filter string) (selection, error) {
	sel := selection{where: core.Columns{}}
	unsupported := refusal("invalidFilter", "the filter %.100q is not supported", filter).
		WithHint(`use eq with id, externalId, or %s, and join comparisons with and; example: %s eq "ada"`, k.label, k.label)

	for filter != "" {
		var value string

		m := comparisonRE.FindStringSubmatch(filter)
		if m == nil || json.Unmarshal([]byte(m[1]+m[3]), &value) != nil {
			return sel, unsupported
		}

		name := fold(k.withoutSchema(m[2]))

		column := k.columns[name]
		switch {
		case k == groupKind && (name == "" || name == "members" || name == "members.value"):
			sel.members = append(sel.members, value)
		case k == userKind && isManager(name): // Entra ID asks before it sets a manager, and the hub stores none.
			sel.none = true
		case column == "":
			return sel, unsupported
		default:
			if column == "name" || column == "email" {
				value = fold(value)
			}

			sel.none = sel.none || value == "" || (sel.where[column] != nil && sel.where[column] != value)
			sel.where[column] = value
		}

		filter = m[4]
	}

	if len(sel.members) > 0 && sel.where["key"] == nil {
		return sel, refusal("invalidFilter", "a filter for members needs the id of the group").WithHint(`example: id eq "GROUP" and members eq "USER"`)
	}

	return sel, nil
}

func isManager(attribute string) bool {
	const enterprise = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:user:"

	return strings.TrimSuffix(strings.TrimPrefix(attribute, enterprise), ".value") == "manager"
}

// search returns a page of the resources of some kinds.
func (s *Service) search(ctx context.Context, c caller, q url.Values, of ...*kind) (object, error) {
	start, err := intParameter(q, "startIndex", 1)
	if err != nil {
		return nil, err
	}

	count, err := intParameter(q, "count", maxResults)
	if err != nil {
		return nil, err
	}

	start = max(start, 1)
	count = min(count, maxResults)
	total := 0
	found := []object{}

	for _, k := range of {
		rows, n, err := s.page(ctx, c, k, q.Get("filter"), max(start-1-total, 0), count-len(found))
		if err != nil {
			return nil, err
		}

		total += n

		for _, row := range rows {
			shown, err := s.show(ctx, k, row, q)
			if err != nil {
				return nil, err
			}

			found = append(found, shown)
		}
	}

	return listOf(found, start, total), nil
}

func (s *Service) page(ctx context.Context, c caller, k *kind, filter string, offset, limit int) (rows []*stored, total int, err error) {
	sel, err := parseFilter(k, filter)
	if err != nil {
		return nil, 0, err
	}

	if sel.none {
		return nil, 0, nil
	}

	for _, id := range sel.members {
		member, err := memberTable(s).GetOrNew(ctx, memberKey(text(sel.where["key"]), id))
		if err != nil {
			return nil, 0, err
		}

		if member.Revision == 0 {
			return nil, 0, nil
		}
	}

	sel.where["provider"] = c.provider.ID
	q := core.Query{Where: sel.where, Offset: offset, Limit: limit}

	if total, err = tableOf(s, k).Count(ctx, q); err != nil {
		return nil, total, err
	}

	if limit < 1 || offset >= total {
		return nil, total, nil
	}

	rows, err = tableOf(s, k).Page(ctx, q)

	return rows, total, err
}

func intParameter(q url.Values, name string, fallback int) (int, error) {
	if q.Get(name) == "" {
		return fallback, nil
	}

	n, err := strconv.ParseInt(q.Get(name), 10, 32)
	if err != nil {
		return 0, refusal("invalidValue", "%s must be an integer, not %.40q", name, q.Get(name))
	}

	return int(n), nil
}

func listOf(resources []object, start, total int) object {
	return object{
		"schemas": []string{messagePrefix + "ListResponse"}, "totalResults": total, "startIndex": start, "itemsPerPage": len(resources), "Resources": resources,
	}
}

func (s *Service) location(k *kind, id string) string {
	return s.BaseURL + Prefix + k.endpoint() + "/" + id
}

// show returns a resource with the attributes that a request asks for.
func (s *Service) show(ctx context.Context, k *kind, row *stored, q url.Values) (object, error) {
	only := paths(k, q.Get("attributes"))
	without := paths(k, q.Get("excludedAttributes"))
	wanted := func(path string) bool {
		covers := func(p string) bool { return strings.HasPrefix(path+".", p+".") }
		touches := func(p string) bool { return covers(p) || strings.HasPrefix(p, path+".") }

		return !slices.ContainsFunc(without, covers) && (only == nil || slices.ContainsFunc(only, touches))
	}

	out, _ := clone(row.Value.Values).(object)
	out["meta"] = object{
		"resourceType": k.name, "location": s.location(k, row.Key),
		"created": row.CreatedAt.UTC().Format(time.RFC3339), "lastModified": row.Value.Modified.UTC().Format(time.RFC3339),
	}

	if k == groupKind && wanted("members") {
		rows, err := s.membersOf(ctx, row.Key)
		if err != nil {
			return nil, err
		}

		members := []any{}
		for _, m := range rows {
			members = append(members, object{"value": m.Owner, "$ref": s.location(userKind, m.Owner)})
		}

		out["members"] = members
	}

	maps.DeleteFunc(out, func(name string, _ any) bool { return !wanted(fold(name)) })

	for name, value := range out {
		for _, item := range append([]any{value}, list(value)...) {
			parts, _ := item.(object)
			maps.DeleteFunc(parts, func(part string, _ any) bool { return !wanted(fold(name + "." + part)) })
		}
	}

	out["schemas"] = []string{k.schema()}
	out["id"] = row.Key

	return out, nil
}

// paths returns the paths in a list with commas, in lower case.
func paths(k *kind, names string) (all []string) {
	for name := range strings.SplitSeq(names, ",") {
		name = fold(k.withoutSchema(strings.TrimSpace(name)))
		if name != "" && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}

	return all
}
