package remoteauth

import (
	"encoding/json"
	"testing"
)

func TestSeconds(t *testing.T) {
	for raw, want := range map[string]seconds{`3600`: 3600, `"3600"`: 3600, `3600.0`: 3600, `null`: 0, `"soon"`: 0, `-5`: 0, `1e300`: 1 << 31, `{}`: 0} {
		var got struct {
			Seconds seconds `json:"expires_in"`
			Access  string  `json:"access_token"`
		}
		if err := json.Unmarshal([]byte(`{"expires_in":`+raw+`,"access_token":"a"}`), &got); err != nil || got.Seconds != want || got.Access != "a" {
			t.Errorf("%s: %+v, %v", raw, got, err)
		}
	}
}
