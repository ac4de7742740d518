package host

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"

	backupcmd "gatehouse/cmd/gatehouse/internal/backup"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer"
	"gatehouse/store/backup"
)

// pruneFlags are the flags of 'gatehouse install --prune', apart from those that it shares with --restore.
type pruneFlags struct {
	on   bool
	days int
}

func (p *pruneFlags) define(fs *flag.FlagSet) {
	fs.BoolVar(&p.on, "prune", false, "install a timer that prunes a backup every day, and no node: see 'gatehouse help backup prune'")
	fs.IntVar(&p.days, "days", 0, "with --prune: keep `N` days of history instead of 30")
}

// isPruneFlag reports whether 'gatehouse backup prune' has a flag of 'gatehouse restore'.
func isPruneFlag(name string) bool {
	return slices.Contains([]string{"from", "keys-from", "store-credentials", "store-ca", "store-tls12"}, name)
}

// checkPrune refuses the flags that do not go with --prune, which include all settings of a node.
func (in *installFlags) checkPrune() (err error) {
	switch given := in.restore.given; {
	case !in.prune.on:
		return cli.Usagef("--days needs --prune")
	case given["from"] == "" || given["keys-from"] == "":
		return cli.Usagef("--prune needs --from DIR and --keys-from DIR")
	case in.call.IsSet("days") && in.prune.days < backupcmd.MinPruneDays:
		return cli.Usagef("--days must be at least %d", backupcmd.MinPruneDays)
	}
	in.flags.Visit(func(f *flag.Flag) {
		if !isPruneFlag(f.Name) && !slices.Contains([]string{"prune", "days", "root", "dry-run", "force", "json"}, f.Name) {
			err = cli.Usagef("--%s cannot be combined with --prune, which installs no node", f.Name)
		}
	})
	return err
}

// installPrune installs the timer. It checks the addresses and credentials now, because nobody watches the timer's first run.
func (in *installFlags) installPrune(ctx context.Context, c *cli.Call, i *installer.Installation) (err error) {
	var p installer.Prune
	if p.Folders, err = in.restore.folders(); err != nil {
		return err
	}
	given := in.restore.given
	files, err := readStoreFiles(given)
	if err != nil {
		return err
	}
	p.From, p.Replace = given["from"], in.force
	p.Credentials, p.Authority = string(files["store-credentials"]), string(files["store-ca"])
	for _, name := range []string{"from", "keys-from"} {
		l := backup.Location{Address: given[name]}
		if !l.IsRemote() {
			continue
		}
		if err := l.Check(); err != nil {
			return cli.Usagef("%w", err)
		}
		if _, err := backup.ParseCredentials(p.Credentials, l.Address); err != nil {
			return &cli.InputError{File: given["store-credentials"], Err: err}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if _, isFile := files[name]; !isFile && name != "from" {
			p.Args = append(p.Args, "--"+name+"="+given[name])
		}
	}
	if in.prune.days != 0 {
		p.Args = append(p.Args, fmt.Sprintf("--days=%d", in.prune.days))
	}
	steps, err := i.PruneSteps(p)
	if err != nil {
		return err
	}
	return in.run(ctx, c, steps, installResult{
		Next: "The backup is pruned every night. 'systemctl start gatehouse-prune' does it now, and 'journalctl -u gatehouse-prune' shows the results."})
}
