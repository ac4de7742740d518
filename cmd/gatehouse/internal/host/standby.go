package host

import (
	"context"
	"fmt"

	"github.com/coreos/go-systemd/v22/daemon"

	"gatehouse/appliance"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// StandbyCommand is 'gatehouse run' for a directory that must be a standby's.
func StandbyCommand() cli.Command {
	r := runFlags{standby: true}
	return cli.Command{
		Name: "standby", Summary: "follow the backup at a second site, and take over", Args: "--config FILE | --data DIR",
		Manual: `
Follows a cluster's backup in a directory that 'gatehouse standby init' has created. It
applies and verifies each new piece, fetches the pictures, and destroys the keys that the
cluster destroys. It serves no customer: on --listen it answers /livez, /readyz (never
ready) and /metrics. If the backup is damaged or unreachable, it keeps its last good
state and continues by itself later.

After 'gatehouse standby promote', the same process goes on as a node. The command
therefore takes all settings of 'gatehouse run': give it those that the node will need.
'gatehouse run' on a standby's directory does the same, so the service needs no change.

Exit codes: as for 'gatehouse run'. Upgrade a standby before you finalise the cluster's
upgrade, or it stops with 13.

Example:
  gatehouse standby --data /var/lib/gatehouse --listen 0.0.0.0:8443 --name idv.bank.example`,
		Flags: r.define,
		Run:   r.run,
	}
}

// runStandby runs the directory's standby, if it has one, and reports whether a node is to run afterwards.
func (r *runFlags) runStandby(ctx context.Context, c *cli.Call) (node bool, err error) {
	if !datadir.IsStandby(r.config.Data) {
		if _, err := offline.ReadPromotion(r.config.Data); r.standby && err != nil {
			return false, fmt.Errorf("%w: there is no standby in %s: create one with 'gatehouse standby init'", datadir.ErrData, r.config.Data)
		}
		return true, nil
	}
	promoted, err := appliance.RunStandby(ctx, r.config, func(address string) {
		if c.JSON || c.JSONL {
			c.Print(map[string]any{"standby": true, "address": "https://" + address})
		} else {
			fmt.Fprintf(c.Out, "gatehouse %s is a standby: it follows the backup, and serves only probes and metrics on https://%s\n", c.Build.Version, address)
		}
		if _, err := daemon.SdNotify(false, daemon.SdNotifyReady+"\nSTATUS=standby"); err != nil {
			r.config.Log.Warn("cannot notify the service manager that the standby is ready", "error", err)
		}
	})
	return promoted != nil && err == nil && ctx.Err() == nil, err
}
