package kyc

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/id"
)

func certificateCommand() cli.Command {
	return cli.Command{
		Name: "subject certificate", Args: "SUBJECT", Online: true, Summary: "show the erasure certificate of a person",
		Manual: `
Prints the progress of a person's erasure. It shows when the data was deleted, when the
keys that could decrypt old copies were destroyed, and which nodes have not finished
yet. An erasure takes up to a day. A node that is down finishes when it is back. The
output also lists former disks and backups that may still hold the keys. You must wipe
or delete these yourself. On a copy from a trial restore it lists none, because they
belong to production. Encrypted pictures that may remain in a storage tier are listed too.

--out writes the certificate as a text that is signed with the keys of your audit log.
Anyone with the log's policy can check it with 'audit certificate'.

Example:
  gatehouse subject certificate sub_06c2t0e6o1qk5f3b2a1s9d8f7g --out erased.txt`,
		Flags: certificateFlags("SUBJECT", (*client.Client).ErasureCertificate),
	}
}

// certificateFlags returns the body of a command that prints the certificate which fetch returns for its argument.
func certificateFlags(arg string, fetch func(*client.Client, context.Context, string) (*api.ErasureCertificate, error)) func(*flag.FlagSet) func(
	context.Context, *cli.Call, []string) error {
	return func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
		out := fs.String("out", "", "write the signed text to this `FILE`")
		return func(ctx context.Context, c *cli.Call, args []string) error {
			if err := cli.CheckArgs(args, arg); err != nil {
				return err
			}
			return cli.CallAndPrint(c, func(n *client.Client) (*api.ErasureCertificate, error) {
				k, err := fetch(n, ctx, args[0])
				if err == nil && *out != "" {
					if err := cli.WriteNew(*out, []byte(k.Note)); err != nil {
						return nil, &cli.InputError{File: *out, Err: err}
					}
				}
				return k, err
			}, func(k *api.ErasureCertificate) string { return describeCertificate(k) })
		}
	}
}

func describeCertificate(k *api.ErasureCertificate) string {
	var w strings.Builder
	title := "Subject %s: erased %s\n"
	if id.Check(id.Tenant, k.Subject) == nil {
		title = "Tenant %s: deleted %s\n"
	}
	fmt.Fprintf(&w, title, cli.OneLine(k.Subject), cli.FormatTime(k.ErasedAt))
	if cli.ValueOr(k.Copy, false) {
		w.WriteString("This cluster is a copy from a trial restore: the erasure does not reach production.\n" +
			"The signed text lists production's disks and backups as former ones. Do not wipe or delete them.\n")
	}
	if k.KeysDestroyedAt == nil {
		cli.WriteField(&w, "pending", "the keys that could open an old copy are destroyed by "+cli.FormatTime(k.ErasedAt.Add(24*time.Hour)))
	} else {
		cli.WriteField(&w, "keys", "destroyed "+cli.FormatTime(*k.KeysDestroyedAt))
	}
	for _, n := range k.Nodes {
		if n.At != nil {
			cli.WriteField(&w, "node", erasureNodeName(n)+": nothing is left since "+cli.FormatTime(*n.At))
		} else {
			cli.WriteField(&w, "pending", "node "+erasureNodeName(n)+" "+describePendingNode(k, n))
		}
	}
	if k.RemovedNodes != nil {
		for _, n := range *k.RemovedNodes {
			cli.WriteField(&w, "wipe", describeFormerDisk(n))
		}
	}
	if k.BackupUntil != nil {
		cli.WriteField(&w, "backup", "copies of the keys are deleted by "+cli.FormatTime(*k.BackupUntil))
	}
	if k.FormerBackups != nil {
		for _, b := range *k.FormerBackups {
			where := " (a platform administrator's certificate shows its path)"
			if b.KeysTarget != nil {
				where = " with keys at " + cli.OneLine(*b.KeysTarget)
			}
			cli.WriteField(&w, "delete", "the former backup"+where+", not written since "+cli.FormatTime(b.Since)+": its copies of the keys never expire")
		}
	}
	describeTierRemains(&w, k)
	describeExportCopies(&w, k.Note)
	return w.String()
}

// describeFormerDisk tells a replaced server from its successor, which has the same node ID and name.
func describeFormerDisk(n api.ErasureNode) string {
	name, at := erasureNodeName(n), cli.FormatTime(*n.At)
	if cli.ValueOr(n.Replaced, false) {
		return "the OLD disk that node " + name + " used until " + at + ", which may still have the data. " +
			"Do NOT wipe the disk that it has used since: a restore or a promoted standby took over the node's ID"
	}
	return "the disk of node " + name + ", which left the cluster " + at + " and may still have the data"
}

func describeTierRemains(w *strings.Builder, k *api.ErasureCertificate) {
	unreadable := "the destruction of the keys makes them unreadable"
	if cli.ValueOr(k.TierPending, false) {
		cli.WriteField(w, "pending", "encrypted pictures may still wait to be deleted from the storage tier (see 'tier status'); "+unreadable)
	}
	for _, at := range cli.ValueOr(k.FormerTiers, nil) {
		cli.WriteField(w, "tier", "the target that was given up "+cli.FormatTime(at)+" may still hold encrypted pictures; "+unreadable)
	}
}

// describePendingNode says what keeps a node from finishing, so that a healthy node is not taken for the cause.
func describePendingNode(k *api.ErasureCertificate, n api.ErasureNode) string {
	isDown := func(n api.ErasureNode) bool { return cli.ValueOr(n.Down, false) }
	switch {
	case isDown(n):
		return "is down and may still have the data: start it, or remove it and wipe its disk"
	case k.KeysDestroyedAt == nil:
		return "finishes after the keys are destroyed"
	case slices.ContainsFunc(k.Nodes, isDown):
		return "has not removed everything yet: it keeps its log for up to an hour, for the nodes that are down"
	}
	return "has not removed everything yet"
}

func erasureNodeName(n api.ErasureNode) string {
	if n.Name != nil {
		return cli.OneLine(*n.Name)
	}
	return cli.OneLine(n.Node)
}
