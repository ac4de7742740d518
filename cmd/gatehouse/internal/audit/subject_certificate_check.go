package audit

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
)

func checkCertificateCommand() cli.Command {
	return cli.Command{
		Name: "audit certificate", Plain: true, Args: "FILE --trust FILE", Summary: "verify an erasure certificate, offline",
		Manual: `
Verifies an erasure certificate written by 'subject certificate --out' or 'tenant
certificate --out'. It is valid if it is signed with a key that your policy trusts.

Exit codes: 0 it is valid; 1 it is not, or another failure; 2 wrong usage; 3 a file was
refused.

Example:
  gatehouse audit certificate erased.txt --trust bank.policy`,
		Flags: func(fs *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			var files auditorFiles
			fs.StringVar(&files.trust, "trust", "", "trust the keys in this policy `FILE`")
			return func(_ context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "FILE"); err != nil {
					return err
				}
				if files.trust == "" {
					return fmt.Errorf("%w: requires --trust FILE", cli.ErrUsage)
				}
				return checkCertificate(c, args[0], &files)
			}
		},
	}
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

func checkCertificate(c *cli.Call, file string, files *auditorFiles) error {
	policy, err := files.loadPolicy()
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
