package audit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

func exportCommand() cli.Command {
	var o exportOptions
	return cli.Command{
		Name: "audit export", Args: "--out FILE [--from SIZE|TIME] [--to SIZE|TIME] [--nonce TEXT]", Online: true,
		Summary: "write a signed bundle that an auditor verifies offline",
		Manual: `
Writes a range of the log to one file, together with everything needed to prove that
nothing is missing, changed or inserted. The auditor needs only this file and
'gatehouse audit verify'. The file is written completely or not at all.

--from and --to each take a log size (a number of events) or a time. Set --from to where
the previous bundle ended. If they are times, --from is inclusive and --to is exclusive.
Without --to the range ends at the log's current end. The same range always gives the
same bytes, except for the time of the signature.

--nonce is a text chosen by the auditor. It is written to the log once, before the
export, which proves that the bundle is not older than the auditor's request.

After a restore or 'data recover', the log starts again at 0 in a new epoch. --epoch
exports a closed epoch, by default up to its end. Use it to give an auditor the events
of the closed log that they have not verified yet.

--names adds the present names of the staff and API clients that act in the range. They
are signed, but not encrypted. The auditor's verifier must be at least as new as the node.

--disclose-to adds the personal data of the events, which the log itself holds only as
hashes (commitments). The data is encrypted with the auditor's key ('gatehouse
audit keygen'). It requires the role compliance and --purpose. Erased data is not
included.

--sample takes an auditor's request for a sample. The bundle then discloses the files of
the customers whom that draws, and no other personal data. The request sets the log, the
range and the nonce. See docs/audit/sample.md.

Example:
  gatehouse audit export --from 4711 --nonce 2026-q4-7f3a --out bank-2026-q4.ekab`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.tenant, "tenant", "", "export the log of the tenant with this `ID`, which is the credential's own (default), or a deleted one")
			fs.StringVar(&o.from, "from", "0", "start at this `SIZE|TIME`")
			fs.StringVar(&o.to, "to", "", "end at this `SIZE|TIME` (default: the current end of the log)")
			fs.StringVar(&o.nonce,
				"nonce", "", "include this `TEXT` from the auditor, to prove that the bundle is not older: 8 to 128 letters, digits or _.+/=:-")
			fs.StringVar(&o.recipient, "disclose-to", "", "include personal data, encrypted with the public key in this `FILE`")
			fs.StringVar(&o.sample, "sample", "", "disclose the sample that the auditor's request in this `FILE` draws")
			fs.StringVar(&o.purpose, "purpose", "", "`WHY` personal data is disclosed; recorded in the audit log")
			fs.StringVar(&o.out, "out", "", "write the bundle to this `FILE`")
			fs.BoolVar(&o.names, "names", false, "include the names of the staff and API clients behind the actors' ids")
			fs.BoolVar(&o.force, "force", false, "overwrite an existing file")
			defineLogFlag(fs, &o.log)
			fs.IntVar(&o.epoch, "epoch", 0, "export the log of epoch `N`, closed by a restore or 'data recover', instead of the current one")
			defineCluster(fs, &o.cluster)
		},
		Run: o.run,
	}
}

type exportOptions struct {
	tenant, from, to, nonce, recipient, purpose, out string
	force, names                                     bool
	cluster, sample                                  string
	epoch                                            int
	log                                              api.Log
}

// exportResult describes the bundle that was written.
type exportResult struct {
	File   string `json:"file"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

func (e *exportOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if err := checkLogFlag(e.log); err != nil {
		return err
	}
	part, err := e.auditRange()
	if err != nil {
		return err
	}
	n, err := c.Node.Client()
	if err != nil {
		return err
	}
	if e.tenant != "" {
		if err := e.checkTenant(ctx, n); errors.Is(err, cli.ErrUsage) && isDeletedTenant(ctx, n, e.tenant) {
			part.DeletedTenant = &e.tenant
		} else if err != nil {
			return err
		}
	}
	out, err := e.write(ctx, c, n, part)
	if err != nil {
		return err
	}
	flags := "--trust POLICY"
	if e.sample != "" {
		flags += " --sample REQUEST --secret KEY --files DIR"
	}
	c.Showf(out, "%[1]s: %d bytes, SHA-256 %s\nverify it: gatehouse audit verify %[1]s %[4]s\n", cli.OneLine(out.File), out.Bytes, out.SHA256, flags)
	return nil
}

// auditRange returns the range of the log that the flags select.
func (e *exportOptions) auditRange() (part api.AuditRange, err error) {
	part = api.AuditRange{Log: &e.log, Epoch: cli.NonZero(int64(e.epoch)), Cluster: cli.NonZero(e.cluster), Nonce: cli.NonZero(e.nonce),
		Names: cli.NonZero(e.names)}
	if e.out == "" {
		return part, cli.Usagef("requires --out FILE")
	}
	if part.From, part.After, err = parseSizeOrTime("--from", e.from); err != nil {
		return part, err
	}
	if part.To, part.Before, err = parseSizeOrTime("--to", e.to); err != nil {
		return part, err
	}
	if (e.recipient == "") != (e.purpose == "") {
		return part, cli.Usagef("--disclose-to and --purpose must be used together")
	}
	if e.sample != "" {
		if e.recipient == "" {
			return part, cli.Usagef("--sample needs --disclose-to FILE and --purpose WHY")
		}
		request, err := readSampleRequest(e.sample)
		if err != nil {
			return part, err
		}
		part.Sample = new(request.String())
	}
	if e.recipient == "" {
		return part, nil
	}
	if err := cli.CheckPurpose(api.Purpose(e.purpose)); err != nil {
		return part, err
	}
	b, err := readText(e.recipient, maxKeyFileSize)
	if err != nil {
		return part, err
	}
	text := strings.Join(strings.Fields(string(b)), "") // mail programs wrap its long line
	if _, err := bundle.ParseSecret(text); err == nil { // it must not reach the node
		_, err = bundle.ParseRecipient(text)
		return part, &cli.InputError{File: e.recipient, Err: err}
	}
	part.Recipient = &text
	return part, nil
}

// checkTenant returns an error if --tenant is not the credential's tenant.
func (e *exportOptions) checkTenant(ctx context.Context, n *client.Client) error {
	policy, err := n.AuditTrust(ctx)
	if err != nil {
		return err
	}
	p, err := trust.ParsePolicy(policy)
	if err != nil {
		return err
	}
	owns := slices.ContainsFunc(p.Logs(), func(origin string) bool {
		_, tenant, _, err := audit.ParseOrigin(origin)
		return err == nil && tenant == e.tenant && tenant != audit.System
	})
	if e.log != "tenant" || !owns {
		return cli.Usagef("the credential does not belong to tenant %s", e.tenant)
	}
	return nil
}

// isDeletedTenant reports whether a tenant is deleted, as far as the credential may know.
func isDeletedTenant(ctx context.Context, n *client.Client, tenant string) bool {
	all, err := n.Tenants(ctx)
	return err == nil && slices.ContainsFunc(cli.ValueOr(all.Deleted, nil), func(t api.Tenant) bool { return t.Id == tenant })
}

// write downloads the bundle to a temporary file and renames it once it is complete.
func (e *exportOptions) write(ctx context.Context, c *cli.Call, n *client.Client, part api.AuditRange) (_ *exportResult, err error) {
	if _, err := os.Lstat(e.out); err == nil && !e.force {
		return nil, cli.Refusef(e.out, "the file already exists; name another file, or overwrite it with --force")
	}
	f, err := os.CreateTemp(filepath.Dir(e.out), ".gatehouse-*")
	if err != nil {
		return nil, cli.Refusef(e.out,
			"the file cannot be written: %w; set --out to a file in an existing directory that is writable", cli.UnwrapPathError(err))
	}
	defer func() {
		f.Close()
		if err != nil {
			os.Remove(f.Name())
		}
	}()
	h := sha256.New()
	show := c.Progress("MiB")
	err = n.ExportAudit(ctx, part, api.Purpose(e.purpose), io.MultiWriter(f, h), func(done, total int64) { show(int(done>>20), int(total>>20)) })
	if err != nil {
		return nil, err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = os.Rename(f.Name(), e.out)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be written: %w", e.out, cli.UnwrapPathError(err))
	}
	return &exportResult{e.out, size, hex.EncodeToString(h.Sum(nil))}, nil
}

// parseSizeOrTime parses a log size or an RFC 3339 time.
func parseSizeOrTime(name, text string) (*int64, *time.Time, error) {
	if text == "" {
		return nil, nil, nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
		return &n, nil, nil
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return nil, &t, nil
	}
	return nil, nil, cli.Usagef("%s must be a log size or a time like 2026-11-01T00:00:00Z, not %q", name, text)
}
