package config

import (
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backup"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Backups has the settings for scheduled backups.
type Backups struct {
	To         string        `koanf:"backup-to"`
	Recipients []string      `koanf:"backup-recipients"`
	Every      time.Duration `koanf:"backup-every"`
	Keep       int           `koanf:"backup-keep"`
}

func addBackupFlags(f *pflag.FlagSet) {
	f.String("backup-to", "", "s3://BUCKET/PREFIX?region=REGION or file:///DIR for scheduled backups (default none)")
	f.StringSlice("backup-recipients", nil, "public keys of age for which backups are encrypted; required with backup-to")
	f.Duration("backup-every", 24*time.Hour, "time between two scheduled backups")
	f.Int("backup-keep", 14, "number of good backups to keep")
}

// IsBucket reports whether a text names a place for several backups, and not one file.
func IsBucket(text string) bool { return strings.Contains(text, "://") }

func (b Backups) check() error {
	recipients, err := backup.ParseRecipients(b.Recipients)

	switch {
	case err != nil:
		return err
	case b.Every < time.Second:
		return core.Errorf(core.Invalid, "backup-every must be at least 1s, not %s", b.Every).WithHint("to turn backups off, leave out backup-to")
	case b.Keep < 1:
		return core.Errorf(core.Invalid, "backup-keep must be at least 1, not %d", b.Keep)
	case b.To == "":
		return nil
	case !strings.HasPrefix(b.To, "s3://") && !strings.HasPrefix(b.To, "file://"):
		return core.Errorf(core.Invalid, "backup-to %q is not supported", redact.Address(b.To)).WithHint("use s3://BUCKET/PREFIX?region=REGION or file:///DIR")
	case len(recipients) == 0:
		return ErrNoRecipients
	}

	return nil
}

// ErrNoRecipients refuses a backup to a bucket that would not be encrypted.
var ErrNoRecipients = core.Errorf(core.Invalid, "backups in a bucket need backup-recipients, because they contain the hub's keys").
	WithHint("create a key with age-keygen -o backup.key, and set --backup-recipients to its public key")
