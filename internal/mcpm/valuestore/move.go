package valuestore

import (
	"context"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/secret"
)

// CopySecrets stores the secrets of the projects in a directory for its new path. The caller calls removeOld after config.json has
// the new path, so that an interruption loses nothing.
func (st *Store) CopySecrets(ctx context.Context, m store.Move) (removeOld func() error, err error) {
	h, err := st.Home()
	if err != nil {
		return nil, err
	}

	all, err := h.AllValues()
	if err != nil {
		return nil, err
	}

	vault, _, err := st.Vault()
	if err != nil {
		return nil, err
	}

	copied := map[secret.Place][]string{}

	for _, v := range all {
		moved := store.Project{Dir: m.Path(v.Project.Dir)}
		if v.Value.Kept == "" || v.Project.Global || moved.Dir == v.Project.Dir {
			continue
		}

		place := secret.Place(v.Value.Kept)
		key := secretKey(v.Project, v.Server, v.Input)

		if err := copySecret(ctx, vault, place, key, secretKey(moved, v.Server, v.Input)); err != nil {
			return nil, placeError(err, place, "cannot move the secrets of %s in %s", v.Server, PlaceName(place))
		}

		copied[place] = append(copied[place], key)
	}

	return func() error {
		for place, keys := range copied {
			if err := vault.Remove(ctx, place, keys); err != nil {
				return err
			}
		}

		return nil
	}, nil
}

// copySecret keeps a secret in its place, which config.json names.
func copySecret(ctx context.Context, vault *secret.Vault, place secret.Place, from, to string) error {
	found, err := vault.Get(ctx, place, []string{from})
	if err != nil {
		return err
	}

	value, exists := found[from]
	if !exists {
		return nil // The start of the server reports a lost secret.
	}

	vault.Mode = string(place)
	_, err = vault.Put(ctx, to, value)

	return err
}
