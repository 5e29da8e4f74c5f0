package hosting

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// LostKey as the second key gives up the stored secrets.
const LostKey = "lost"

// vault encrypts values. Each is bound to a purpose, so that it cannot be copied into the row of another member.
type vault struct{ aead cipher.AEAD }

func newVault(secret string) *vault {
	key := sha256.Sum256([]byte(secret))
	block, _ := aes.NewCipher(key[:])              // This fails only for other key sizes.
	aead, _ := cipher.NewGCMWithRandomNonce(block) // This fails only for other ciphers.

	return &vault{aead}
}

func (v *vault) seal(purpose string, value any) string {
	return base64.RawURLEncoding.EncodeToString(v.aead.Seal(nil, nil, core.JSON(value), []byte(purpose)))
}

func (v *vault) open(purpose, sealed string, value any) error {
	data, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil {
		return err
	}

	text, err := v.aead.Open(nil, nil, data, []byte(purpose))
	if err != nil {
		return fmt.Errorf("decrypting %s: %w", purpose, err)
	}

	return json.Unmarshal(text, value)
}

// The secrets are encrypted with a random key, which is stored encrypted with the operator's. Replacing that one changes one row.
const dataKey = "key for hosting"

func keyTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: dataKey}
}

func (s *Service) openVault(ctx context.Context) error {
	return retrying(func() error {
		row, err := keyTable(s).GetOrNew(ctx, "hub")
		if err != nil {
			return err
		}

		var secret string

		fitting := slices.IndexFunc(s.Keys, func(key string) bool { return newVault(key).open(dataKey, row.Value, &secret) == nil })
		if fitting < 0 {
			if err := s.giveUpSecrets(ctx); err != nil {
				return err
			}

			secret = rand.Text() + rand.Text()
		}

		s.vault = newVault(secret)

		if fitting == 0 {
			return nil
		}

		row.Value = newVault(s.Keys[0]).seal(dataKey, secret)

		return keyTable(s).Save(ctx, row, core.Event{})
	})
}

// giveUpSecrets deletes the seats, which a new key cannot read. It fails if there are any, unless the operator has agreed.
func (s *Service) giveUpSecrets(ctx context.Context) error {
	for row, err := range seatTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return err
		}

		if !slices.Contains(s.Keys, LostKey) {
			return core.Errorf(core.Invalid, "hosting-key is not the key with which the secrets of members are encrypted").
				WithHint("to replace it, set NEW,OLD once. If the old one is lost, NEW,lost deletes their secrets and saved files")
		}

		if err := seatTable(s).Delete(ctx, row, core.Event{}); err != nil {
			return err
		}
	}

	return nil
}

// retrying repeats a change while other writers come first.
func retrying(change func() error) (err error) {
	for range 20 {
		err = change()
		if !core.LostRace(err) {
			break
		}
	}

	return err
}
