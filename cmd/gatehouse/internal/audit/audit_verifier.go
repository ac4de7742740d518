package audit

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"path"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
)

var errNoVerifier = errors.New("this program was built without the browser verifier: build it with 'make'")

// writtenVerifier describes the page that 'audit verifier' wrote.
type writtenVerifier struct {
	File   string `json:"file"`
	SHA256 string `json:"sha256"`
}

func verifierCommand() cli.Command {
	return cli.Command{
		Name: "audit verifier", Plain: true, Args: "--out FILE", Summary: "write a web page that verifies bundles, offline",
		Manual: `
Writes one HTML file that verifies an audit bundle in a browser, with the same code as
'gatehouse audit verify'. The page needs no network and nothing installed. The command
prints the file's SHA-256, and does not overwrite a different file.

A copy from the audited bank proves nothing. An auditor takes the page from the vendor's
release, or compares its SHA-256 with the one there (docs/audit/guide.md).

Example:
  gatehouse audit verifier --out verifier.html`,
		Flags: func(flags *flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			out := flags.String("out", "", "write the page to this `FILE`")
			return func(_ context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args); err != nil {
					return err
				}
				if *out == "" {
					return fmt.Errorf("%w: requires --out FILE", cli.ErrUsage)
				}
				return writeVerifier(c, *out)
			}
		},
	}
}

func writeVerifier(c *cli.Call, file string) error {
	if c.Build.Manual == nil {
		return errNoVerifier
	}
	page, err := fs.ReadFile(c.Build.Manual, path.Join(manual.SiteDir, manual.VerifierFile))
	if errors.Is(err, fs.ErrNotExist) {
		return errNoVerifier
	} else if err != nil {
		return err
	}
	if err := cli.WriteNew(file, page); err != nil {
		return &cli.InputError{File: file, Err: cli.UnwrapPathError(err)}
	}
	cli.Show(c, &writtenVerifier{file, fmt.Sprintf("%x", sha256.Sum256(page))}, func(w *writtenVerifier) string {
		return w.SHA256 + "  " + cli.OneLine(w.File) + "\n"
	})
	return nil
}
