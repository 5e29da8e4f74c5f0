package gateway_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/gateway"
)

func TestBatches(t *testing.T) {
	t.Parallel()

	ping := func(id int) string { return fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"method":"ping"}`, id) }

	const note = `{"jsonrpc":"2.0","method":"notifications/initialized"}`

	for name, c := range map[string]struct {
		messages []string
		ids      []int
		refusal  string
	}{
		"requests":           {messages: []string{ping(1), note, ping(2), `{"id":3,"method":"unknown"}`}, ids: []int{1, 2, 3}},
		"one request":        {messages: []string{ping(1)}, ids: []int{1}},
		"only notifications": {messages: []string{note, note}},
		"empty":              {refusal: "1 to 100"},
		"too long":           {messages: slices.Repeat([]string{note}, 101), refusal: "1 to 100"},
		"nested":             {messages: []string{note, "[]"}, refusal: "message 2"},
		"null":               {messages: []string{note, "null"}, refusal: "message 2"},
		"the same ID":        {messages: []string{ping(1), ping(1)}, refusal: "already in progress"},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder

			in := strings.NewReader("[" + strings.Join(c.messages, ",") + "]\n")
			if err := new(gateway.Gateway).ServeLines(within(t), in, &out); err != nil {
				t.Fatal(err)
			}

			if c.ids == nil {
				if !strings.Contains(out.String(), c.refusal) || (c.refusal == "" && out.Len() > 0) {
					t.Errorf("got %q, want %q", &out, c.refusal)
				}

				return
			}

			var responses []struct{ ID int }
			if err := json.Unmarshal([]byte(out.String()), &responses); err != nil {
				t.Fatalf("%v: %s", err, &out)
			}

			var ids []int
			for _, r := range responses {
				ids = append(ids, r.ID)
			}

			slices.Sort(ids)

			if !slices.Equal(ids, c.ids) {
				t.Errorf("responses to %v, want %v", ids, c.ids)
			}
		})
	}
}
