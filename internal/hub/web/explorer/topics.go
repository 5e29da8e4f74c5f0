package explorer

import (
	"net/url"
	"slices"
	"strings"
)

// topic is a tag of the document with some of its operations.
type topic struct {
	name, description string
	operations        []*Operation
}

func topicPath(name string) string { return "/docs/api?topic=" + url.QueryEscape(name) }

func topicTitle(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

// selected returns the operations of the chosen topic that have all words of the filter.
func (v *View) selected() (all []topic) {
	words := strings.Fields(strings.ToLower(v.Filter))

	for _, tag := range v.Tags {
		if v.Topic != "" && v.Topic != tag.Name {
			continue
		}

		found := slices.DeleteFunc(v.Operations(tag.Name), func(o *Operation) bool {
			text := strings.ToLower(strings.Join([]string{tag.Name, o.ID, o.Method, o.Path, o.Summary}, " "))
			return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text, word) })
		})

		if len(found) > 0 {
			all = append(all, topic{tag.Name, tag.Description, found})
		}
	}

	return all
}
