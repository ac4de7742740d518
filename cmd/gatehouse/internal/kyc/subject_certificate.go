package kyc

import (
	"context"
	"flag"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
	"gatehouse/store/id"
)

func certificateCommand() cli.Command {
	o := certificateOptions{fetch: (*client.Client).ErasureCertificate}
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
		Flags: o.define, Run: cli.Online(o.run, describeCertificate),
	}
}

// TenantCertificateCommand returns the command that shows the progress of a tenant's deletion, as that of an erasure.
func TenantCertificateCommand() cli.Command {
	o := certificateOptions{fetch: (*client.Client).TenantCertificate}
	return cli.Command{
		Name: "tenant certificate", Args: "TENANT", Online: true, Summary: "show the certificate of a tenant's deletion",
		Manual: `
Prints when the tenant was deleted, when its keys were destroyed, and which nodes have
not wiped its data yet. It also lists former disks, former backups and exports that may
still hold the keys. You must wipe or delete these yourself.

--out writes the certificate as a text that is signed with the keys of the system log.
The former tenant can check it with 'audit certificate' and its own policy.

Example:
  gatehouse tenant certificate ten_06c2t0e6o1qk5f3b2a1s9d8f7g --out deleted.txt`,
		Flags: o.define, Run: cli.Online(o.run, describeCertificate),
	}
}

// certificateOptions belongs to a command that prints the certificate which fetch returns for its argument.
type certificateOptions struct {
	fetch func(*client.Client, context.Context, string) (*api.ErasureCertificate, error)
	out   string
}

func (o *certificateOptions) define(fs *flag.FlagSet) {
	fs.StringVar(&o.out, "out", "", "write the signed text to this `FILE`")
}

func (o *certificateOptions) run(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.ErasureCertificate, error) {
	k, err := o.fetch(n, ctx, args[0])
	if err == nil && o.out != "" {
		if err := cli.WriteNew(o.out, []byte(k.Note)); err != nil {
			return nil, &cli.InputError{File: o.out, Err: err}
		}
	}
	return k, err
}

func describeCertificate(k *api.ErasureCertificate) string {
	var w cli.Text
	title := "Subject %s: erased %s\n"
	if id.Check(id.Tenant, k.Subject) == nil {
		title = "Tenant %s: deleted %s\n"
	}
	w.Printf(title, cli.OneLine(k.Subject), cli.FormatTime(k.ErasedAt))
	if cli.ValueOr(k.Copy, false) {
		w.WriteString("This cluster is a copy from a trial restore: the erasure does not reach production.\n")
	}
	if k.KeysDestroyedAt == nil {
		w.Field("pending", "the keys that could open an old copy are destroyed by "+cli.FormatTime(k.ErasedAt.Add(24*time.Hour)))
	} else {
		w.Field("keys", "destroyed "+cli.FormatTime(*k.KeysDestroyedAt))
	}
	for _, n := range k.Nodes {
		if n.At != nil {
			w.Field("node", erasureNodeName(n)+": nothing is left since "+cli.FormatTime(*n.At))
		} else {
			w.Field("pending", "node "+erasureNodeName(n)+" "+describePendingNode(k, n))
		}
	}
	for _, n := range cli.ValueOr(k.RemovedNodes, nil) {
		w.Field("wipe", describeFormerDisk(n))
	}
	if k.BackupUntil != nil {
		w.Field("backup", "copies of the keys are deleted by "+cli.FormatTime(*k.BackupUntil))
	}
	for _, b := range cli.ValueOr(k.FormerBackups, nil) {
		where := " (a platform administrator's certificate shows its path)"
		if b.KeysTarget != nil {
			where = " with keys at " + cli.OneLine(*b.KeysTarget)
		}
		w.Field("delete", "the former backup"+where+", not written since "+cli.FormatTime(b.Since)+": its copies of the keys never expire")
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

func describeTierRemains(w *cli.Text, k *api.ErasureCertificate) {
	unreadable := "the destruction of the keys makes them unreadable"
	if cli.ValueOr(k.TierPending, false) {
		w.Field("pending", "encrypted pictures may still wait to be deleted from the storage tier (see 'tier status'); "+unreadable)
	}
	for _, at := range cli.ValueOr(k.FormerTiers, nil) {
		w.Field("tier", "the target that was given up "+cli.FormatTime(at)+" may still hold encrypted pictures; "+unreadable)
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

// describeExportCopies lists the exports that the signed text of a certificate names.
func describeExportCopies(w *cli.Text, note string) {
	text, _, _ := strings.Cut(note, "\n\n")
	k, err := audit.ParseCertificate(text + "\n")
	if err != nil { // from a newer node; 'audit certificate' reports it
		return
	}
	for _, x := range k.Exports {
		w.Field("export", cli.OneLine(x.ID)+" of "+cli.FormatTime(x.At)+" may hold the data: have it deleted, and see 'tenant erasures'")
	}
}
