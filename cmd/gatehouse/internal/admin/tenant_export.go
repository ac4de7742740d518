package admin

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"hash"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/tenantfile"
)

// TenantExportCommands returns the commands that take a tenant's data out of a cluster.
func TenantExportCommands() []cli.Command {
	return []cli.Command{exportKeygenCommand(), tenantExportCommand(), inspectExportCommand(), unpackExportCommand(),
		erasuresCommand(), applyErasuresCommand()}
}

func tenantExportCommand() cli.Command {
	var o tenantExportOptions
	return cli.Command{
		Name: "tenant export", Args: "TENANT [--to KEY | --out FILE]", Online: true, Summary: "export everything of a tenant, under four eyes",
		Manual: `
Writes all records, pictures, keys and audit logs of a tenant to one encrypted file.

--to requests the export. It takes the receiver's public key from 'tenant keygen', or the
file with it, and can be repeated. Another platform administrator must then compare the
key with the receiver and run 'tenant approve'.

--out downloads the approved export, within 24 hours of the approval. The file is written
completely or not at all. A download that fails can be repeated; one that succeeds ends
the approval. The tenant can go on working meanwhile, but what it does is not in the
file. To move a tenant, suspend it first.

Without either flag, the command lists the tenant's exports.

Example:
  gatehouse tenant export ten_06c2t0e6o1qk5f3b2a1s9d8f7g --to receiver.key.pub
  gatehouse tenant export ten_06c2t0e6o1qk5f3b2a1s9d8f7g --out bank.tar.age`,
		Flags: func(fs *flag.FlagSet) {
			cli.ListVar(fs, &o.to, "to", "request an export that is encrypted to this public `KEY`, or to those in this file")
			fs.StringVar(&o.out, "out", "", "download the approved export to this `FILE`")
			fs.BoolVar(&o.force, "force", false, "overwrite an existing file")
			fs.BoolVar(&o.skipLost, "skip-lost", false, "leave out pictures of which no intact copy is left, instead of failing")
		},
		Run: o.run,
	}
}

type tenantExportOptions struct {
	to              []string
	out             string
	force, skipLost bool
}

func (e *tenantExportOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	tenant := args[0]
	describe := func(all *api.TenantExports) string { return describeExports(tenant, all) }
	switch {
	case len(e.to) > 0 && e.out != "":
		return cli.Usagef("--to requests an export and --out downloads it after its approval; use one at a time")
	case e.out == "" && (e.force || e.skipLost):
		return cli.Usagef("--force and --skip-lost require --out FILE")
	case len(e.to) > 0:
		recipients, err := readRecipients(e.to)
		if err != nil {
			return err
		}
		return cli.CallAndPrint(c, func(n *client.Client) (*api.TenantExports, error) {
			if _, err := n.RequestTenantAction(ctx, "", tenant, api.TenantActionRequest{Action: api.TenantActionExport, Recipients: &recipients}); err != nil {
				return nil, err
			}
			if m, err := n.Models(ctx); err == nil { // the request stands without the warning
				c.Warn(describePackNeeds(m))
			}
			return n.TenantExports(ctx, tenant)
		}, describe)
	case e.out != "":
		return cli.CallAndPrint(c, func(n *client.Client) (*storedExport, error) { return e.download(ctx, c, n, tenant) }, (*storedExport).describe)
	default:
		return cli.CallAndPrint(c, func(n *client.Client) (*api.TenantExports, error) { return n.TenantExports(ctx, tenant) }, describe)
	}
}

// describePackNeeds says which clusters can import an export, before anybody has approved and downloaded it.
func describePackNeeds(m *api.Models) string {
	switch name := m.Active.Name; {
	case m.Other != nil:
		return "no cluster can import an export that is downloaded during a model migration: retire the other pack first"
	case m.Active.Sha256 != nil:
		return "only a cluster whose active model pack is " + name + " can import this tenant's faces"
	default:
		return "only a cluster whose active model pack is " + name + ", or one without faces, can import this tenant's faces"
	}
}

// maxRecipientsFile holds the most recipients of the longest kind, with comments.
const maxRecipientsFile = 64 << 10

// readRecipients returns the public keys that --to gives directly or in files. It checks them here, so that a secret key
// that was given by mistake is not sent anywhere.
func readRecipients(given []string) (all []string, err error) {
	for _, text := range given {
		_, missing := os.Stat(text)
		if isKey := strings.HasPrefix(text, "age1") || strings.HasPrefix(text, "AGE-SECRET-KEY-"); !isKey || missing == nil {
			b, err := cli.ReadText(text, maxRecipientsFile)
			if err != nil {
				return nil, err
			}
			text = string(b)
		}
		for line := range strings.Lines(text) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") && !slices.Contains(all, line) {
				all = append(all, line)
			}
		}
	}
	if err := tenantfile.CheckRecipients(all); err != nil {
		return nil, &cli.InputError{File: "--to", Err: err}
	}
	return all, nil
}

func describeExports(tenant string, all *api.TenantExports) string {
	if len(all.Exports) == 0 {
		return "The tenant has no exports. Request one with --to KEY.\n"
	}
	var w cli.Text
	for _, x := range all.Exports {
		w.Printf("%s  %s\n", cli.OneLine(x.Id), cli.OneLine(string(x.Status)))
		w.OptionalTime("expires", x.ExpiresAt)
		w.OptionalTime("data of", x.DataAt)
		w.OptionalTime("received", x.ReceivedAt)
		w.Optional("SHA-256", x.Sha256)
		w.Optional("failed", x.Failure)
		if x.Status == api.TenantExportStatusRequested {
			w.Printf("  a second person approves it with: gatehouse tenant approve %s %s\n", cli.OneLine(tenant), cli.OneLine(x.Id))
		}
	}
	return w.String()
}

// storedExport describes the file that a download has written.
type storedExport struct {
	Export string `json:"export"`
	File   string `json:"file"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

func (x *storedExport) describe() string {
	return fmt.Sprintf("%[1]s: %d bytes, SHA-256 %s\nthe receiver verifies it with: gatehouse tenant inspect %[1]s --identity FILE\n",
		cli.OneLine(x.File), x.Bytes, x.SHA256)
}

func (e *tenantExportOptions) download(ctx context.Context, c *cli.Call, n *client.Client, tenant string) (*storedExport, error) {
	all, err := n.TenantExports(ctx, tenant)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all.Exports, func(x api.TenantExport) bool { return x.ExpiresAt != nil })
	if i < 0 {
		return nil, cli.Refusef(tenant,
			"no export is approved: it was never requested, was withdrawn or received, or has expired; request one with --to KEY")
	}
	export := all.Exports[i].Id
	f, err := cli.NewPrivateFile(e.out, e.force)
	if err != nil {
		return nil, err
	}
	defer f.Discard()
	out := &downloadWriter{w: f.Temp, hash: sha256.New(), log: c.Err, shown: time.Now()}
	switch err := n.DownloadTenantExport(ctx, tenant, export, e.skipLost, out); {
	case out.err != nil:
		return nil, fmt.Errorf("%s cannot be written: %w; free some space or name another file, and download again", e.out, cli.UnwrapPathError(out.err))
	case errors.Is(err, client.ErrUnreachable) && out.size > 0:
		return nil, c.FailWithCode(explainCut(ctx, n, tenant, export), cli.ExitUnavailable)
	case err != nil:
		return nil, err
	}
	if err := f.Commit(nil); err != nil {
		return nil, err
	}
	stored := &storedExport{export, e.out, out.size, hex.EncodeToString(out.hash.Sum(nil))}
	if _, err := n.ConfirmTenantExport(ctx, tenant, export, api.TenantExportReceipt{Sha256: stored.SHA256}); err != nil {
		c.Warn("the file is complete, but the cluster has no receipt, so the approval lasts until it is withdrawn or expires: " + cli.ErrorText(err))
	}
	return stored, nil
}

// explainCut asks the cluster why a download ended early, which a broken stream cannot say.
func explainCut(ctx context.Context, n *client.Client, tenant, export string) error {
	reason := "check the connection to the node, and run the command again"
	if all, err := n.TenantExports(ctx, tenant); err == nil {
		for _, x := range all.Exports {
			if x.Id == export {
				reason = cli.ValueOr(x.Failure, reason)
			}
		}
	}
	return errors.New("the download was cut off, and no file was written: " + reason)
}

// downloadWriter hashes and counts a download of unknown length, and reports its progress.
type downloadWriter struct {
	w, log io.Writer
	hash   hash.Hash
	size   int64
	shown  time.Time
	err    error
}

func (d *downloadWriter) Write(p []byte) (n int, _ error) {
	const every = 5 * time.Second
	n, d.err = d.w.Write(p)
	d.hash.Write(p[:n])
	if d.size += int64(n); time.Since(d.shown) >= every {
		d.shown = time.Now()
		fmt.Fprintf(d.log, "downloaded %s\n", cli.GiB(d.size))
	}
	return n, d.err
}
