package main

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/backend/blobstore"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/spf13/cobra"
)

// recordsName is the first entry of a backup: all records as JSON lines, from one snapshot. The blobs
// follow it; they never change, so reading them later than the snapshot is safe.
const recordsName = "records.jsonl"

func newBackup() *cobra.Command {
	var partial bool

	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Back up a hub to one file", Args: cobra.ExactArgs(1),
		Long: "Back up the database, all bundles and all container images to one .tar.gz. The hub can keep running. The file contains password hashes and the signing key: protect it like the database. The search index is not included; a restored hub rebuilds it.\n\n" +
			"Use the same --database and --blobs as the hub. If bundles are missing or damaged, no backup is written unless you use --partial.",
		Example: "  mcphub admin backup hub-2026-11-22.tar.gz\n  mcphub admin backup hub.tar.gz --database postgres://hub@db/hub --blobs file:///mnt/hub",
		RunE: func(cmd *cobra.Command, args []string) error {
			return atDesk(cmd, func(ctx context.Context, d *desk) error {
				n, err := writeBackup(ctx, d, args[0], partial)
				if err != nil {
					return err
				}

				if len(n.missing) > 0 {
					fmt.Fprintf(cmd.ErrOrStderr(), "warning: the backup is incomplete: %s\n", missing(n.missing))
				}

				fmt.Fprintf(cmd.OutOrStdout(), "Backup saved to %s: all records and %s.\n", args[0], n)

				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&partial, "partial", false, "back up even if bundles are missing or damaged")

	return cmd
}

// contents counts what a backup holds besides the records.
type contents struct {
	bundles int
	images  int              // files of the registry of container images
	missing []core.BundleUse // bundles that the records name and the storage does not have whole
}

// String says it for people.
func (n contents) String() string {
	out := fmt.Sprintf("%d bundles", n.bundles)
	if n.bundles == 1 {
		out = "1 bundle"
	}

	if n.images > 0 {
		out += fmt.Sprintf(", and %d files of container images", n.images)
	}

	return out
}

// writeBackup writes a temporary file and renames it at the end: a file of that name is always whole. Without partial it
// fails when a bundle is missing.
func writeBackup(ctx context.Context, d *desk, path string, partial bool) (n contents, err error) {
	f, err := os.CreateTemp(filepath.Dir(path), ".backup-*")
	if err != nil {
		return n, core.Errorf(core.Unavailable, "cannot write to the directory of %s: %v", path, err)
	}
	defer atomicfile.Discard(f)

	zip := gzip.NewWriter(f)

	out := tar.NewWriter(zip)
	if err := addRecords(ctx, d, out); err != nil {
		return n, err
	}

	// After the records: a bundle is stored before the version that names it.
	check, err := d.registry.CheckBundles(ctx, 0)
	if err != nil {
		return n, err
	}

	n.missing = check.Missing
	if len(n.missing) > 0 && !partial {
		return n, incomplete(d, check)
	}

	if err := addBundles(ctx, d.blobs, out, &n, partial); err != nil {
		return n, err
	}

	if n.images, err = addImages(ctx, d.blobs.Images(), out); err != nil {
		return n, err
	}

	if err := errors.Join(out.Close(), zip.Close()); err != nil {
		return n, fmt.Errorf("write backup: %w", err)
	}

	return n, atomicfile.Commit(f, path, filepath.Dir(path))
}

// incomplete is the error of a backup that would lack bundles.
func incomplete(d *desk, check registry.BundleCheck) error {
	_, target, _, _ := d.config.targets()

	err := core.Errorf(core.NotFound, "no backup was written: %s in %s", missing(check.Missing), strings.Trim(shown(target), `"`))
	if len(check.Missing) == check.Looked {
		return err.WithHint("use the same --blobs as mcphub serve; there, mcphub config prints it")
	}

	return err.WithHint("restore the files, or write the backup without them: --partial")
}

// addBundles writes every blob whose bytes are those of its digest. Of the others, partial leaves out what it noted as
// missing.
func addBundles(ctx context.Context, blobs core.Blobs, out *tar.Writer, n *contents, partial bool) error {
	return blobs.List(ctx, func(digest string) error {
		bytes, err := readBlob(ctx, blobs, digest)
		if core.KindOf(err) == core.Integrity && partial {
			if !slices.ContainsFunc(n.missing, func(u core.BundleUse) bool { return u.Digest == digest }) {
				n.missing = append(n.missing, core.BundleUse{Version: digest, Digest: digest}) // of the right size, so it was not missed
			}

			return nil
		}

		if err != nil {
			return err
		}

		n.bundles++

		if err := out.WriteHeader(&tar.Header{Name: "blobs/" + strings.ReplaceAll(digest, ":", "/"), Mode: 0o600, Size: int64(len(bytes))}); err != nil {
			return err
		}

		_, err = out.Write(bytes)

		return err
	})
}

// readBlob reads a bundle, which is never larger than registry.DefaultMaxBundle, and compares it with its digest.
func readBlob(ctx context.Context, blobs core.Blobs, want string) ([]byte, error) {
	r, err := blobs.Open(ctx, want, 0, -1)
	if err != nil {
		return nil, err
	}
	defer r.Close()

	bytes, err := io.ReadAll(io.LimitReader(r, registry.DefaultMaxBundle+1))
	if err != nil {
		return nil, err
	}

	if got := digest.SHA256(bytes); got != want {
		return nil, core.Errorf(core.Integrity, "no backup was written: the bundle %s is damaged", want).
			WithHint("restore the file, or write the backup without it: --partial")
	}

	return bytes, nil
}

// addRecords dumps into a temporary file first: tar wants the size before the bytes.
func addRecords(ctx context.Context, d *desk, out *tar.Writer) error {
	tmp, err := os.CreateTemp("", "mcphub-records-*")
	if err != nil {
		return err
	}
	defer atomicfile.Discard(tmp)

	if err := d.store.Dump(ctx, tmp); err != nil {
		return err
	}

	size, err := tmp.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}

	if _, err := tmp.Seek(0, io.SeekStart); err != nil {
		return err
	}

	if err := out.WriteHeader(&tar.Header{Name: recordsName, Mode: 0o600, Size: size}); err != nil {
		return err
	}

	_, err = io.Copy(out, tmp)

	return err
}

func newRestore() *cobra.Command {
	return &cobra.Command{
		Use: "restore FILE", Short: "Restore a backup to an empty hub", Args: cobra.ExactArgs(1),
		Long:    "Restore a backup to an empty database and blob store. All bundles and images are checked against their digests. The command fails if the hub is not empty.",
		Example: "  mcphub admin restore hub-2026-11-22.tar.gz --data new-data",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := loadConfig(cmd)
			if err != nil {
				return err
			}

			log, err := newLog(c)
			if err != nil {
				return err
			}

			f, err := openBackup(args[0]) // before a directory is made for it
			if err != nil {
				return err
			}
			defer f.Close()

			ctx := cmd.Context()

			store, err := openStore(ctx, c, log, false)
			if err != nil {
				return err
			}
			defer store.Close()

			blobs, err := openBlobs(ctx, c)
			if err != nil {
				return err
			}

			n, err := readBackup(ctx, f, store.Load, blobs)
			if err != nil {
				return err
			}

			check, err := registry.New(registry.Config{Store: store, Blobs: blobs, Log: log, Now: now}).CheckBundles(ctx, 0)
			if err != nil {
				return err
			}

			if len(check.Missing) > 0 {
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: this backup is incomplete: %s. Their versions can't be installed until you restore them.\n"+
					"hint: copy the blobs directory of the old hub to the new one, or publish the versions again with new version numbers\n", missing(check.Missing))
			}

			fmt.Fprintf(cmd.OutOrStdout(), "Restored all records and %s. Start the hub: mcphub serve%s\n", n, sameStore(cmd))

			return tellAfterRestore(ctx, cmd.OutOrStdout(), store)
		},
	}
}

// openBackup opens a file whose first entry is that of a backup.
func openBackup(path string) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, core.Errorf(core.NotFound, "cannot read %s: %v", path, err)
	}

	zip, err := gzip.NewReader(f)
	if err == nil {
		var head *tar.Header
		if head, err = tar.NewReader(zip).Next(); err == nil && head.Name != recordsName {
			err = errors.New("its first entry is " + head.Name)
		}
	}

	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}

	if err != nil {
		f.Close()
		return nil, notBackup.WithCause(err)
	}

	return f, nil
}

var notBackup = core.Errorf(core.Invalid, "this is not a backup made by mcphub admin backup")

// sameStore repeats the flags that say which hub a command was about, passwords masked.
func sameStore(cmd *cobra.Command) string {
	out := ""

	for _, name := range []string{"data", "database", "blobs"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			out += " --" + name + " " + strings.Trim(shown(f.Value.String()), `"`)
		}
	}

	return out
}

// readBackup loads the bundles before the records are believed to be whole: the records are the first
// entry, so a file that ends early fails here, and the half-filled hub says what is missing.
func readBackup(ctx context.Context, r io.Reader, load func(context.Context, io.Reader) error, blobs *blobstore.Store) (n contents, err error) {
	zip, err := gzip.NewReader(r)
	if err != nil {
		return n, notBackup.WithCause(err)
	}

	in := tar.NewReader(zip)

	head, err := in.Next()
	if err != nil || head.Name != recordsName {
		return n, notBackup.WithCause(err)
	}

	if err := load(ctx, in); err != nil {
		return n, err
	}

	for {
		head, err := in.Next()
		if errors.Is(err, io.EOF) {
			return n, nil
		}

		if err != nil {
			return n, core.Errorf(core.Integrity, "the backup is incomplete or damaged after %s", n).WithHint("use another backup").WithCause(err)
		}

		if name, ok := strings.CutPrefix(head.Name, imagesPrefix); ok {
			if err := restoreImage(ctx, blobs.Images(), "/"+name, in); err != nil {
				return n, err
			}

			n.images++

			continue
		}

		want := strings.ReplaceAll(strings.TrimPrefix(head.Name, "blobs/"), "/", ":")

		got, _, err := blobs.Write(ctx, in, head.Size)
		if err != nil {
			return n, err
		}

		if got != want {
			return n, core.Errorf(core.Integrity, "bundle %s has the wrong digest %s", want, got).WithHint("use another backup")
		}

		n.bundles++
	}
}
