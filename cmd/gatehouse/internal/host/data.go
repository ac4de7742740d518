package host

import (
	"context"
	"flag"
	"fmt"

	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/cluster"
)

func DataCommands() []cli.Command {
	var o dataOptions
	return []cli.Command{{
		Name: "data check", Plain: true, Summary: "check the data of a stopped node", Args: "--data DIR",
		Manual: `
Checks the data directory of a stopped node. All database rows must be consistent. Every
audit log must be complete, match its Merkle tree, and extend every checkpoint that was
ever signed. Every stored picture must match the hash in its name. It needs no key and
changes no records.

Pictures that no record refers to are counted as orphans. Interrupted uploads leave
orphans, and the node removes them automatically.

Exit codes: 0 no problems; 1 failure; 2 wrong usage; 12 the data is damaged or
inconsistent.

Example:
  gatehouse data check --data /var/lib/gatehouse --json`,
		Flags:    func(fs *flag.FlagSet) { fs.StringVar(&o.data, "data", "", "the node's `DIR`") },
		Requires: "--data DIR", Run: o.runCheck,
	}, cluster.RecoverCommand()}
}

type dataOptions struct{ data string }

func (o *dataOptions) runCheck(ctx context.Context, c *cli.Call, _ []string) error {
	shown := -1
	r, err := offline.Check(ctx, o.data, func(what string, done, total int) {
		if percent := 100 * done / max(1, total); !c.JSON && !c.JSONL && percent/10 > shown {
			shown = percent / 10
			fmt.Fprintf(c.Err, "%s: %d %%\n", what, percent)
		}
	})
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	if len(r.Findings) > 0 {
		c.Exit = exitcode.History
	}
	cli.Show(c, r, describeDataCheck)
	return nil
}

func describeDataCheck(r *offline.Report) string {
	var w cli.Text
	w.Printf("cluster  %s\nnode     %s\nstate    entry %d, hash %.16s…\n", r.Cluster, r.Node, r.Index, r.Hash)
	for _, l := range r.Logs {
		w.Printf("log      %s: %d events, root %s\n", l.Origin, l.Size, l.Root)
	}
	w.Printf("blobs    %d, of them %d orphans\n", r.Blobs, r.Orphans)
	for _, n := range r.Notes {
		w.Printf("note     %s\n", n)
	}
	for _, f := range r.Findings {
		w.Printf("FOUND    %s %s: %s\n", f.Kind, f.Where, f.What)
	}
	if len(r.Findings) == 0 {
		w.Printf("no problems found\n")
	}
	return w.String()
}
