package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/command"
	"gatehouse/store/tenantfile"
)

// TenantImportCommands returns the commands that bring an exported tenant into a cluster.
func TenantImportCommands() []cli.Command {
	var o tenantImportOptions
	return []cli.Command{{
		Name: "tenant import", Args: "FILE --identity FILE", Online: true, Summary: "import a tenant that another cluster has exported",
		Manual: `
Verifies the whole export on this machine, and then sends it to the node. The identity
file decrypts it here and is not sent. The tenant arrives suspended, with the id, API keys
and users that it had; 'tenant resume' lets it work.

Anyone who knows your public key can encrypt a file to it. --signed-by refuses an export
that the source cluster did not sign. Give it what 'audit key' printed for the tenant there
at the time of the export.

If the import is interrupted, run the same command again. 'tenant import-abandon' deletes
what it has added instead.

Example:
  gatehouse tenant import bank.tar.age --identity receiver.key --name "Second Bank"`,
		Flags: func(fs *flag.FlagSet) {
			o.source.define(fs)
			fs.StringVar(&o.name, "name", "", "give the tenant this `NAME` instead of the one that it had")
		},
		OwnArgs: true, Run: o.runImport,
	}, {
		Name: "tenant imports", Online: true, Summary: "list the unfinished imports",
		Manual: `
Prints the imports that were interrupted or are still running, and those that were
abandoned and whose rows are still being deleted.

Example:
  gatehouse tenant imports --json`,
		Run: cli.Method((*client.Client).TenantImports, describeImports),
	}, {
		Name: "tenant import-abandon", Args: "TENANT", Online: true, Summary: "abandon an unfinished import",
		Manual: `
Ends the import and deletes what it has added. The tenant can then be imported from
another file. An import that makes no progress for 7 days is abandoned without this.

Example:
  gatehouse tenant import-abandon ten_01J9ZQ3V7K8M2N4P6R8T0V2X4Z`,
		Run: abandonImport,
	}}
}

type tenantImportOptions struct {
	source exportSource
	name   string
}

// runImport reads the export twice, to verify it and to send it, because its plaintext must never be stored. It opens
// each file once, so that the identity may come from a pipe, and the export cannot be exchanged between the two passes.
func (o *tenantImportOptions) runImport(ctx context.Context, c *cli.Call, args []string) error {
	if err := o.source.checkUsage(args); err != nil {
		return err
	}
	f, size, err := openRegularFile(args[0])
	if err != nil {
		return &cli.InputError{File: args[0], Err: err}
	}
	defer f.Close()
	identity, err := cli.ReadSmall(o.source.identity, maxIdentitySize)
	if err != nil {
		return err
	}
	defer clear(identity)
	if _, err := c.Node.Client(); err != nil { // before a read that may take hours
		return err
	}
	fromStart := func(unit string) io.Reader {
		return &watchedReader{ctx: ctx, r: io.NewSectionReader(f, 0, size), size: size, show: c.Progress(unit)}
	}
	verified, err := o.source.open(fromStart("MiB"), identity)
	var tenant *command.Tenant
	if err == nil {
		verified.Secrets.Clear()
		tenant, err = verifyExport(verified)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), o.source.inputError(args[0], err))
	}
	o.source.warnOfUncheckedSigner(c, verified)
	open := func() io.Reader {
		plain, err := tenantfile.Decrypt(fromStart("MiB sent"), bytes.NewReader(identity))
		if err != nil {
			return failingReader{&cli.InputError{File: args[0], Err: err}}
		}
		return plain
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.TenantImported, error) {
		done, err := n.ImportTenant(ctx, verified.Manifest.Tenant, o.name, open)
		if err == nil && done.Digest != hex.EncodeToString(verified.Summary.Digest[:]) {
			return nil, cli.Refusef(args[0], "the file changed after it was verified, and was imported; do not resume the tenant")
		}
		if key := tenant.HsmKey; err == nil && key != nil {
			c.Warn(fmt.Sprintf("the tenant had its own key in the source's HSM (%q), and has none here: give it one with 'gatehouse tenant protect'",
				key.Label))
		}
		return done, err
	}, describeImported)
}

// verifyExport verifies the rest of an export, and returns its first row, which is the tenant's.
func verifyExport(r *tenantfile.Reader) (*command.Tenant, error) {
	item, err := r.Next()
	if err != nil {
		return nil, err
	}
	t := &command.Tenant{}
	if row, ok := item.(tenantfile.Row); !ok || proto.Unmarshal(row.Value, t) != nil {
		return nil, fmt.Errorf("%w: the tenant's row cannot be decoded", tenantfile.ErrDamaged)
	}
	return t, r.Verify()
}

func describeImports(all *api.TenantImports) string {
	if len(all.Imports) == 0 {
		return "no import is unfinished\n"
	}
	var w cli.Text
	for _, is := range all.Imports {
		status := fmt.Sprintf("%s added, last progress %s", cli.Plural(int(is.Rows), "row"), cli.FormatTime(is.ProgressAt))
		if is.Abandoned {
			status = "abandoned, its rows are being deleted"
		}
		w.Printf("%s  %s  from %s: %s\n", cli.OneLine(is.Tenant), cli.OneLine(is.Organisation), cli.OneLine(is.Cluster), status)
	}
	w.WriteString("While an import is listed, no model migration can start, and no node sweeps the pictures that no record refers to.\n")
	return w.String()
}

func abandonImport(ctx context.Context, c *cli.Call, args []string) error {
	type abandoned struct {
		Tenant string `json:"tenant"`
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*abandoned, error) {
		return &abandoned{args[0]}, n.AbandonTenantImport(ctx, args[0])
	},
		func(a *abandoned) string { return "the import of " + cli.OneLine(a.Tenant) + " is abandoned\n" })
}

// openRegularFile looks at the file before it opens it, because opening a pipe waits for a writer.
func openRegularFile(name string) (f *os.File, size int64, err error) {
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		return nil, 0, errors.New("the export must be a regular file, because it is read twice")
	}
	if err == nil {
		f, err = os.Open(name)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("the file cannot be opened: %w; check the path and its permissions", cli.UnwrapPathError(err))
	}
	return f, info.Size(), nil
}

// failingReader stands for a stream that could not be opened.
type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }

func describeImported(t *api.TenantImported) string {
	var w cli.Text
	w.Field("tenant", t.Tenant)
	w.Field("name", t.Organisation)
	w.Field("exported", cli.FormatTime(t.ExportedAt)+" by "+t.Cluster)
	w.Field("content", cli.Plural(int(t.Sessions), "session")+", "+cli.Plural(int(t.Files), "file")+", "+cli.Plural(int(t.Events), "audit event"))
	if t.FilesDeleted > 0 {
		w.Field("left out", cli.Plural(int(t.FilesDeleted), "picture")+" that the source deleted during the export")
	}
	w.Printf("The tenant is suspended. Apply the erasures since the export ('gatehouse tenant erasures' in the source, 'gatehouse tenant "+
		"apply-erasures' here), then run: gatehouse tenant resume %s\n", cli.OneLine(t.Tenant))
	return w.String()
}
