package backup

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/input"
)

const (
	ageHeader     = "age-encryption.org/"
	maxIdentities = 1 << 20
)

// ParseRecipients reads public keys of age. Its errors never repeat a key, which may be a private one.
func ParseRecipients(keys []string) (all []age.Recipient, err error) {
	for i, key := range keys {
		parsed, err := age.ParseRecipients(strings.NewReader(input.Pasted(key)))
		if err != nil {
			return nil, core.Errorf(core.Invalid, "backup-recipients: value %d is not a public key of age", i+1).
				WithHint("a public key starts with age1; age-keygen -y FILE prints that of a private key")
		}

		all = append(all, parsed...)
	}

	if len(all) == 0 {
		return nil, nil
	}

	if _, err := age.Encrypt(io.Discard, all...); err != nil {
		return nil, core.Errorf(core.Invalid, "backup-recipients: %v", err)
	}

	return all, nil
}

// ReadIdentities reads private keys as age-keygen writes them. The path "-" stands for stdin.
func ReadIdentities(path string, stdin io.Reader) ([]age.Identity, error) {
	var (
		text []byte
		err  error
	)

	switch path {
	case "":
		return nil, nil
	case "-":
		text, err = input.All(stdin, maxIdentities)
	default:
		text, err = input.File(path, maxIdentities)
	}

	if err != nil {
		return nil, core.Errorf(core.Invalid, "the identity file %s %v", path, err)
	}

	all, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, core.Errorf(core.Invalid, "the identity file %s has no private key of age, or other lines", path).
			WithHint("use the file of age-keygen, whose key starts with AGE-SECRET-KEY-")
	}

	return all, nil
}

// throwawayKey returns a key that can be combined with a recipient. age refuses to mix post-quantum keys with others.
func throwawayKey(with age.Recipient) (age.Identity, age.Recipient, error) {
	if _, hybrid := with.(*age.HybridRecipient); hybrid {
		key, err := age.GenerateHybridIdentity()
		if err != nil {
			return nil, nil, err
		}

		return key, key.Recipient(), nil
	}

	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, nil, err
	}

	return key, key.Recipient(), nil
}

// decrypted returns the content of a backup, which need not be encrypted.
func decrypted(r io.Reader, keys []age.Identity) (io.Reader, error) {
	buffered := bufio.NewReader(r)
	start, _ := buffered.Peek(len(armor.Header)) // Reading reports a file that is too short.

	r = buffered

	switch {
	case string(start) == armor.Header:
		r = armor.NewReader(r)
	case !bytes.HasPrefix(start, []byte(ageHeader)):
		return r, nil
	}

	if len(keys) == 0 {
		return nil, core.Errorf(core.Invalid, "the backup is encrypted").WithHint("name the file with a private key: --identity FILE")
	}

	plain, err := age.Decrypt(r, keys...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, core.Errorf(core.Forbidden, "the backup is not encrypted for this key").
			WithHint("use the private key of one of the backup-recipients at the time of the backup")
	}

	if err != nil {
		return nil, damaged(Contents{}, err)
	}

	return plain, nil
}

// spool keeps what write writes in a temporary file, and then passes it to use with its size. The file is compressed, since a
// hub may have a small disk, and encrypted with a key that is only in memory.
func spool(write func(io.Writer) error, use func(r io.Reader, size int64) error) error {
	key, recipient, err := throwawayKey(nil)
	if err != nil {
		return err
	}

	tmp, err := os.CreateTemp("", "mcphub-records-*")
	if err != nil {
		return core.Errorf(core.Unavailable, "cannot create a temporary file for the backup: %v", err).WithHint("set TMPDIR to a writable directory")
	}
	defer atomicfile.Discard(tmp)

	_ = os.Remove(tmp.Name()) //nolint:gocritic // A file without a name ends with the process, even if that is killed. Windows refuses this.

	sealed, err := age.Encrypt(tmp, recipient)
	if err != nil {
		return err
	}

	zip, _ := gzip.NewWriterLevel(sealed, gzip.BestSpeed) // The level is valid.

	var size counter

	if err := write(io.MultiWriter(zip, &size)); err != nil {
		return err
	}

	if err := errors.Join(zip.Close(), sealed.Close()); err != nil {
		return err
	}

	if _, err := tmp.Seek(0, io.SeekStart); err != nil {
		return err
	}

	plain, err := age.Decrypt(tmp, key)
	if err != nil {
		return err
	}

	unzipped, err := gzip.NewReader(plain)
	if err != nil {
		return err
	}

	return use(unzipped, int64(size))
}

// counter counts the bytes that are written to it.
type counter int64

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}
