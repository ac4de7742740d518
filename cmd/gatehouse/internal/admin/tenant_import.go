package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/tenantfile"
)

// TenantImportCommands returns the commands that bring an exported tenant into a cluster.
func TenantImportCommands() []cli.Command {
	return []cli.Command{
		{
			Name: "tenant import", Args: "FILE --identity FILE", Online: true, Summary: "import a tenant that another cluster has exported",
			Manual: `
Verifies the whole export on this machine, and then sends it to the node. The identity
file decrypts it here and is not sent. The tenant arrives suspended, with the id, API keys
and users that it had; 'tenant resume' lets it work.

Anyone who knows your public key can encrypt a file to it. --signed-by refuses an export
that the source cluster did not sign. It names a file with the output of 'audit key' or
'audit trust' for the tenant in that cluster.

If the import is interrupted, run the same command again. 'tenant import-abandon' deletes
what it has added instead.

Example:
  gatehouse tenant import second-bank.age --identity receiver.key --signed-by source.policy`,
			Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				var f importFlags
				fs.StringVar(&f.identity, "identity", "", "decrypt the export with the secret key in this `FILE`")
				fs.StringVar(&f.name, "name", "", "give the tenant this `NAME` instead of the one that it had")
				fs.StringVar(&f.signedBy, "signed-by", "", "require the signature of a key in this `FILE`")
				return f.run
			},
		},
		{
			Name: "tenant imports", Online: true, Summary: "list the unfinished imports",
			Manual: `
Prints the imports that were interrupted or are still running, and those that were
abandoned and whose rows are still being deleted.

Example:
  gatehouse tenant imports --json`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
				return func(ctx context.Context, c *cli.Call, args []string) error {
					if err := cli.CheckArgs(args); err != nil {
						return err
					}
					return cli.CallAndPrint(c, func(n *client.Client) (*api.TenantImports, error) { return n.TenantImports(ctx) }, describeImports)
				}
			},
		},
		{
			Name: "tenant import-abandon", Args: "TENANT", Online: true, Summary: "abandon an unfinished import",
			Manual: `
Ends the import and deletes what it has added. The tenant can then be imported from
another file. An import that makes no progress for 7 days is abandoned without this.

Example:
  gatehouse tenant import-abandon ten_01J9ZQ3V7K8M2N4P6R8T0V2X4Z`,
			Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error { return abandonImport },
		},
	}
}

func describeImports(all *api.TenantImports) string {
	if len(all.Imports) == 0 {
		return "no import is unfinished\n"
	}
	var w strings.Builder
	for _, is := range all.Imports {
		status := fmt.Sprintf("%s added, last progress %s", cli.Plural(int(is.Rows), "row"), cli.FormatTime(is.ProgressAt))
		if is.Abandoned {
			status = "abandoned, its rows are being deleted"
		}
		fmt.Fprintf(&w, "%s  %s  from %s: %s\n", cli.OneLine(is.Tenant), cli.OneLine(is.Organisation), cli.OneLine(is.Cluster), status)
	}
	return w.String()
}

func abandonImport(ctx context.Context, c *cli.Call, args []string) error {
	if err := cli.CheckArgs(args, "TENANT"); err != nil {
		return err
	}
	type abandoned struct {
		Tenant string `json:"tenant"`
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*abandoned, error) {
		return &abandoned{args[0]}, n.AbandonTenantImport(ctx, args[0])
	},
		func(a *abandoned) string { return "the import of " + cli.OneLine(a.Tenant) + " is abandoned\n" })
}

// maxKeyFile limits an identity file and a trust policy.
const maxKeyFile = 1 << 20

type importFlags struct{ identity, name, signedBy string }

func (f *importFlags) run(ctx context.Context, c *cli.Call, args []string) (err error) {
	if err := cli.CheckArgs(args, "FILE"); err != nil {
		return err
	}
	if f.identity == "" {
		return fmt.Errorf("%w: requires --identity FILE", cli.ErrUsage)
	}
	var trusted []byte
	if f.signedBy != "" {
		if trusted, err = cli.ReadSmall(f.signedBy, maxKeyFile); err != nil {
			return err
		}
	}
	x := &encryptedExport{ctx: ctx, progress: c.Progress("MiB verified")}
	if x.identity, err = cli.ReadSmall(f.identity, maxKeyFile); err != nil {
		return err
	}
	defer clear(x.identity)
	node, err := c.Node.Client()
	if err != nil {
		return err
	}
	if x.file, err = os.Open(args[0]); err != nil {
		return &cli.InputError{File: args[0], Err: cli.UnwrapPathError(err)}
	}
	defer x.file.Close()
	verified, size, err := x.verify()
	isTrusted := func(key string) bool { return slices.Contains(strings.Fields(string(trusted)), key) }
	if err == nil && f.signedBy != "" && !slices.ContainsFunc(verified.SignedBy, isTrusted) {
		err = fmt.Errorf("it is not signed by a key in %s: do not import it unless the source cluster confirms the key %s", f.signedBy, verified.SignedBy[0])
	}
	if err != nil {
		return cmp.Or[error](ctx.Err(), &cli.InputError{File: args[0], Err: cli.UnwrapPathError(err)})
	}
	if f.signedBy == "" {
		c.Warn("without --signed-by it is not checked who made the export; it is signed by " + verified.SignedBy[0])
	}
	x.progress = c.Progress("MiB sent")
	out, err := node.ImportTenant(ctx, verified.Manifest.Tenant, f.name, size, func() io.Reader { return x.open() })
	if err == nil {
		cli.Show(c, out, describeImported)
	}
	return err
}

func describeImported(t *api.TenantImported) string {
	var w strings.Builder
	cli.WriteField(&w, "tenant", t.Tenant)
	cli.WriteField(&w, "name", t.Organisation)
	cli.WriteField(&w, "exported", cli.FormatTime(t.ExportedAt)+" by "+t.Cluster)
	cli.WriteField(&w, "content", cli.Plural(int(t.Sessions), "session")+", "+cli.Plural(int(t.Files), "file")+", "+cli.Plural(int(t.Events), "audit event"))
	if t.FilesDeleted > 0 {
		cli.WriteField(&w, "left out", cli.Plural(int(t.FilesDeleted), "picture")+" that the source deleted during the export")
	}
	fmt.Fprintf(&w, "The tenant is suspended. Apply the erasures since the export ('gatehouse tenant erasures' in the source, 'gatehouse tenant "+
		"apply-erasures' here), then run: gatehouse tenant resume %s\n", cli.OneLine(t.Tenant))
	return w.String()
}

// encryptedExport is a file that can be decrypted several times, because its plaintext must never be stored.
type encryptedExport struct {
	ctx      context.Context
	file     *os.File
	size     int64
	identity []byte
	progress func(done, total int)
}

// verify reads the whole file, and returns the size of its plaintext.
func (x *encryptedExport) verify() (*tenantfile.Reader, int64, error) {
	info, err := x.file.Stat()
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, errors.New("the export must be a regular file, because it is read twice")
	}
	x.size = info.Size()
	plain := x.open()
	r, err := tenantfile.NewReader(plain)
	if err != nil {
		return nil, 0, err
	}
	r.Secrets.Clear()
	err = r.Verify()
	return r, plain.read, err
}

// open returns the plaintext from its start. Its Read reports why the file cannot be decrypted.
func (x *encryptedExport) open() *exportStream {
	s := &exportStream{export: x, progress: x.progress}
	s.plain, s.err = tenantfile.Decrypt(io.NewSectionReader(x.file, 0, x.size), bytes.NewReader(x.identity))
	return s
}

type exportStream struct {
	export   *encryptedExport
	progress func(done, total int)
	plain    io.Reader
	err      error
	read     int64
}

func (s *exportStream) Read(p []byte) (int, error) {
	if err := cmp.Or(s.err, s.export.ctx.Err()); err != nil {
		return 0, err
	}
	n, err := s.plain.Read(p)
	s.read += int64(n)
	s.progress(int(s.read>>20), int(s.export.size>>20))
	return n, err
}
