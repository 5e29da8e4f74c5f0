package trial

import (
	"encoding/json"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Update is an installed server of which a trial examines another version. Many servers do not start without their key, or offer
// other tools, so the trial gets the user's values. It has no network and writes nothing, so the values stay on this machine.
type Update struct {
	ID          core.Name // ID is the server's name in the project.
	Project     store.Project
	Options     *manifest.Options
	Permissions *manifest.Permissions // Permissions are those of the installed version.

	Report *transport.Report // Report is what the new version said. It stays nil if that did not start.
}

// minHidden is the length from which a secret is removed from descriptions. A shorter one would garble words.
const minHidden = 6

// withoutSecrets removes a server's secrets from what it lists, because the result goes into the lockfile.
func withoutSecrets(list []core.Capability, secrets map[string]string) []core.Capability {
	text := string(core.JSON(list))
	clean := text

	for name, secret := range secrets {
		if len(secret) >= minHidden {
			clean = strings.ReplaceAll(clean, strings.Trim(string(core.JSON(secret)), `"`), "[secret "+name+"]")
		}
	}

	if clean == text {
		return list
	}

	var out []core.Capability

	_ = json.Unmarshal([]byte(clean), &out) // If the secret was a part of the syntax, the tools are unknown.

	return out
}
