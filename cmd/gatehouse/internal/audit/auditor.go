package audit

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

// auditorCommands returns the offline commands that an auditor runs.
func auditorCommands() []cli.Command {
	var o auditorOptions
	return []cli.Command{verifyBundleCommand(), {
		Name: "audit verifier", Plain: true, Args: "--out FILE", Summary: "write a web page that verifies bundles, offline",
		Manual: `
Writes one HTML file that verifies an audit bundle in a browser, with the same code as
'gatehouse audit verify'. The page needs no network and nothing installed. The command
prints the file's SHA-256, and does not overwrite a different file.

A copy from the audited bank proves nothing. An auditor takes the page from the vendor's
release, or compares its SHA-256 with the one there (docs/audit/guide.md).

Example:
  gatehouse audit verifier --out verifier.html`,
		Flags: func(fs *flag.FlagSet) { fs.StringVar(&o.out, "out", "", "write the page to this `FILE`") },
		Run:   o.runVerifier,
	}, witnessCommand(), keygenCommand(), {
		Name: "audit fork", Plain: true, Args: "EVIDENCE --trust FILE", Summary: "verify the evidence of a forked audit log, offline",
		Manual: `
EVIDENCE is a file written by 'audit verify' or 'audit witness'. It contains two
checkpoints of one log that contradict each other, both signed with the log's keys. To
check it you need only a policy with these keys. No witness signatures are required,
because the log itself signed both checkpoints.

Exit codes: 0 the evidence is valid; 1 it is not, or another failure; 2 wrong usage;
3 a file was refused.

Example:
  gatehouse audit fork bank-2026-q4.ekab.fork.json --trust bank.policy`,
		Flags: o.files.defineTrust,
		Run:   o.runFork,
	}, {
		Name: "audit certificate", Plain: true, Args: "FILE --trust FILE", Summary: "verify an erasure certificate, offline",
		Manual: `
Verifies an erasure certificate written by 'subject certificate --out' or 'tenant
certificate --out'. It is valid if it is signed with a key that your policy trusts.

Exit codes: 0 it is valid; 1 it is not, or another failure; 2 wrong usage; 3 a file was
refused.

Example:
  gatehouse audit certificate erased.txt --trust bank.policy`,
		Flags: o.files.defineTrust,
		Run:   o.runCertificate,
	}}
}

type auditorOptions struct {
	out   string
	files auditorFiles
}

func (o *auditorOptions) runVerifier(_ context.Context, c *cli.Call, _ []string) error {
	if o.out == "" {
		return cli.Usagef("requires --out FILE")
	}
	if c.Build.Manual == nil {
		return errNoVerifier
	}
	page, err := fs.ReadFile(c.Build.Manual, path.Join(manual.SiteDir, manual.VerifierFile))
	if errors.Is(err, fs.ErrNotExist) {
		return errNoVerifier
	} else if err != nil {
		return err
	}
	if err := cli.WriteNew(o.out, page); err != nil {
		return &cli.InputError{File: o.out, Err: cli.UnwrapPathError(err)}
	}
	sum := fmt.Sprintf("%x", sha256.Sum256(page))
	c.Showf(writtenVerifier{o.out, sum}, "%s  %s\n", sum, cli.OneLine(o.out))
	return nil
}

func (o *auditorOptions) runFork(_ context.Context, c *cli.Call, args []string) error {
	if o.files.trust == "" {
		return cli.Usagef("requires --trust FILE")
	}
	file := args[0]
	policy, err := o.files.loadPolicy()
	if err != nil {
		return err
	}
	b, err := cli.ReadSmall(file, maxEvidence)
	if err != nil {
		return err
	}
	e, err := trust.ParseSaved(b, trust.ParseEvidence)
	if err != nil {
		return &cli.InputError{File: file, Err: err}
	}
	if err := e.Check(policy); err != nil {
		return fmt.Errorf("%s is not valid evidence: %w", file, err)
	}
	cli.Show(c, &forkResult{true, e}, (*forkResult).describe)
	return nil
}

func (o *auditorOptions) runCertificate(_ context.Context, c *cli.Call, args []string) error {
	if o.files.trust == "" {
		return cli.Usagef("requires --trust FILE")
	}
	file := args[0]
	policy, err := o.files.loadPolicy()
	if err != nil {
		return err
	}
	b, err := readText(file, audit.MaxCheckpoint)
	if err != nil {
		return err
	}
	text, _, _ := strings.Cut(string(b), "\n\n")
	k, err := audit.ParseCertificate(text + "\n")
	if err != nil {
		return &cli.InputError{File: file, Err: err}
	}
	signed, keys, err := policy.VerifyNote(b, k.Log, k.Size)
	if err == nil && signed != k.Text() {
		err = errors.New("the signed text differs from the certificate")
	}
	if err != nil {
		return fmt.Errorf("%s is not a valid certificate: %w", file, err)
	}
	cli.Show(c, &certificateOutput{true, k.Complete(), k.Subject, k.Log, keys, signed}, func(s *certificateOutput) string {
		done := "complete"
		if !s.Complete {
			done = "not complete yet: 'pending' says where, 'backup' until when"
		}
		if len(k.Removed)+len(k.FormerBackups) > 0 {
			done += ".\nIt does not cover former disks ('removed') and former backups ('former-backup'): the operator must destroy these" +
				",\nunless a copy from a trial restore issued the certificate. They are then production's, and still in use"
		}
		if len(k.FormerTiers) > 0 {
			done += ".\nA former storage tier ('former-tier') may still hold encrypted pictures: the destruction of the keys makes them unreadable"
		}
		return fmt.Sprintf("The certificate is valid, and the erasure is %s\n\n%s", done, cli.Indent(s.Text))
	})
	return nil
}

var errNoVerifier = errors.New("this program was built without the browser verifier: build it with 'make'")

// writtenVerifier describes the page that 'audit verifier' wrote.
type writtenVerifier struct {
	File   string `json:"file"`
	SHA256 string `json:"sha256"`
}

// forkResult is the output for valid fork evidence.
type forkResult struct {
	Fork bool `json:"fork"`
	*trust.Evidence
}

// maxEvidence is the size limit of an evidence file. It is above the limit of package trust.
const maxEvidence = 1 << 20

func (f *forkResult) describe() string {
	var w cli.Text
	w.Printf("The evidence is valid: %s\n", f.What)
	w.Field("log", f.Origin)
	w.Field("size", fmt.Sprint(f.Size))
	w.Printf("\nThe log signed this:\n\n%s\nand this:\n\n%s\n", cli.Indent(f.A), cli.Indent(f.B))
	return w.String()
}

// certificateOutput is the output for a certificate that a trusted key has signed.
type certificateOutput struct {
	Valid    bool     `json:"valid"`
	Complete bool     `json:"complete"`
	Subject  string   `json:"subject"`
	Log      string   `json:"log"`
	Keys     []string `json:"keys"`
	Text     string   `json:"text"`
}
