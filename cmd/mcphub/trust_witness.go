package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/spf13/cobra"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/security/notary/witness"
)

type witnessOptions struct {
	witness.Config
	listen  string
	logs    []string
	restore string
}

func newWitness() *cobra.Command {
	o := &witnessOptions{}
	cmd := &cobra.Command{
		Use: "witness", Short: "Cosign the transparency logs of hubs", Args: cobra.NoArgs,
		Long: "Run a witness. It cosigns a checkpoint only if the log has only grown since the last one, so a hub cannot show different logs to different people. " +
			"Run it apart from the hub, and keep its directory: it has the key, and what the witness has seen.",
		Example: "  mcphub witness --name witness.example.com --hub https://hub.example.com --listen :8090",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, log, err := configure(cmd)
			if err != nil {
				return err
			}

			o.Log = log
			o.HTTP = app.OperatorClient(c, time.Minute)
			o.Now = app.Now

			return o.run(cmd.Context(), cmd.OutOrStdout())
		},
	}
	cmd.Flags().StringVar(&o.Name, "name", "", "name in its cosignatures, such as its host name")
	cmd.Flags().StringArrayVar(&o.Hubs, "hub", nil, "`URL` of a hub to witness; repeatable")
	cmd.Flags().StringArrayVar(&o.logs, "log-key", nil, "verifier `KEY` of another log to witness; repeatable")
	cmd.Flags().StringVar(&o.listen, "listen", "127.0.0.1:8090", "address to listen on")
	cmd.Flags().StringVar(&o.restore, "accept-restore", "", "continue with the log of a hub that was restored at this `TIME`")
	cmd.Flags().StringVar(&o.Dir, "dir", "witness", "directory for its key and the last checkpoints")

	return cmd
}

func (o *witnessOptions) run(ctx context.Context, out io.Writer) error {
	if o.Name == "" || len(o.Hubs)+len(o.logs) == 0 {
		return core.Errorf(core.Invalid, "a witness needs a name and a log").WithHint("mcphub witness --name witness.example.com --hub https://hub.example.com")
	}

	for _, text := range o.logs {
		key, err := proof.ParseLogKey(text)
		if err != nil {
			return err
		}

		o.Logs = append(o.Logs, key)
	}

	if err := app.MakeDataDir(o.Dir); err != nil {
		return core.Errorf(core.Unavailable, "%v", err).WithHint("choose another with --dir DIR")
	}

	unlock, err := app.LockDataDir(o.Dir) // Two processes could cosign two histories.
	if err != nil {
		return core.Errorf(core.KindOf(err), "cannot lock the directory %s", o.Dir).
			WithHint("stop the witness that uses it, or choose another with --dir DIR").WithCause(err)
	}
	defer unlock.Close()

	w, err := witness.New(o.Config)
	if err != nil {
		return err
	}

	if err := o.acceptRestore(ctx, w); err != nil {
		return err
	}

	listener, err := net.Listen("tcp", o.listen)
	if err != nil {
		return core.Errorf(core.Unavailable, "cannot listen on %s: %v", o.listen, err).WithHint("choose another address with --listen HOST:PORT")
	}

	fmt.Fprintf(out, "The witness %s is running at http://%s\n  for policies  %s\n  for the hub   --witnesses 'http://%[2]s#%[3]s'\n",
		o.Name, listener.Addr(), w.Key())

	return w.Serve(ctx, listener)
}

func (o *witnessOptions) acceptRestore(ctx context.Context, w *witness.Witness) error {
	if o.restore == "" {
		return nil
	}

	at, err := parseTimeFlag("accept-restore", o.restore)
	if err != nil {
		return err
	}

	return w.AcceptRestore(ctx, at)
}
