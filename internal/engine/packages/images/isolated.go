package images

import "strings"

// Carried is the namespace in which an isolated hub has the images of other registries. No one can prove a domain below .alt, so no
// account gets it.
const Carried = "alt.isolated"

// CarriedName returns the repository in which an isolated hub has the images of another one, without the host of the hub.
func CarriedName(repository string) string {
	return Carried + "/" + strings.ToLower(strings.ReplaceAll(repository, ":", "-"))
}

// On returns the name of an image on an isolated hub. Those that were pushed to the hub itself keep theirs.
func (r Reference) On(hub string) Reference {
	if host := HostOf(hub) + "/"; !strings.HasPrefix(r.Repository, host) {
		r.Repository = host + CarriedName(r.Repository)
	}

	return r
}
