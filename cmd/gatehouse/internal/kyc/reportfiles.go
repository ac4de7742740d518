package kyc

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

const reportFileManual = `
The file is PDF, HTML or JSON, by --format or else by the extension of --out. Only this
user can read it (mode 0600), and it is written completely or not at all. The node logs
the report before it sends the first byte. If a PDF lacks the glyph of a character, the
command warns and still succeeds.`

// ReportFileCommands returns the commands that download a report for a regulator or an auditor.
func ReportFileCommands() []cli.Command {
	var o reportFileOptions
	return []cli.Command{{
		Name: "report session", Args: "SESSION --purpose WHY --out FILE", Online: true, Summary: "write the KYC report of a session",
		Manual: `
The report has the pictures, the data read and corrected, the consent, the checks, the
screening, who decided what and why, legal holds, and its place in the audit log. It
shows suspicions, so it needs the role reviewer or compliance and is not for the customer.
` + reportFileManual + `

Example:
  gatehouse report session ses_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose audit --out kyc.pdf`,
		Flags:   o.out.define,
		Purpose: true, Run: o.runSession,
	}, {
		Name: "report subject", Args: "SUBJECT --purpose WHY --out FILE", Online: true, Summary: "write the KYC report of a customer",
		Manual: `
The report covers all sessions of a person, as 'gatehouse report session' covers one.
It has the pictures of the newest 20. For a subject access request, use
'gatehouse subject export' instead.
` + reportFileManual + `

Example:
  gatehouse report subject sub_06c2t0e6o1qk5f3b2a1s9d8f7g --purpose legal --out kyc.pdf`,
		Flags:   o.out.define,
		Purpose: true, Run: o.runSubject,
	}, {
		Name: "report faces", Online: true, Summary: "list the approvals that contradict a finding, an identity or a face on file",
		Manual: `
Prints each approval that contradicts a confirmed finding, or an identity, face or
document on file, the most serious first. Run it once after an upgrade.

Then compares each approved face with the customer's previous one, and prints the customers
below the match threshold, the least similar first. Somebody else may have taken over
such an account. It opens no cases.

Example:
  gatehouse report faces --json`,
		Run: cli.Method((*client.Client).FaceChanges, describeFaceChanges),
	}, {
		Name: "report iso27001", Args: "--out FILE", Online: true, Summary: "write the evidence for an ISO 27001 audit",
		Manual: `
The report has your tenant's settings, accounts and roles, key ages, backup drills and the
SBOM, each with the Annex A controls that it supports. It has no secrets and no customer
data, and does not claim compliance.
` + reportFileManual + `

Example:
  gatehouse report iso27001 --out evidence.pdf`,
		Flags: o.out.define,
		Run:   o.runIso27001,
	}}
}

type reportFileOptions struct{ out reportOutput }

func (o *reportFileOptions) runSession(ctx context.Context, c *cli.Call, args []string) error {
	return o.out.save(c, func(n *client.Client, f api.ReportFileFormat, w io.Writer) (*client.ReportFile, error) {
		return n.SessionReport(ctx, args[0], c.Purpose, f, w)
	})
}

func (o *reportFileOptions) runSubject(ctx context.Context, c *cli.Call, args []string) error {
	return o.out.save(c, func(n *client.Client, f api.ReportFileFormat, w io.Writer) (*client.ReportFile, error) {
		return n.SubjectReport(ctx, args[0], c.Purpose, f, w)
	})
}

func (o *reportFileOptions) runIso27001(ctx context.Context, c *cli.Call, _ []string) error {
	return o.out.save(c, func(n *client.Client, f api.ReportFileFormat, w io.Writer) (*client.ReportFile, error) {
		return n.SecurityReport(ctx, f, w)
	})
}

// reportOutput holds the flags that say where a report goes.
type reportOutput struct {
	path, format string
	force        bool
}

func (o *reportOutput) define(fs *flag.FlagSet) {
	fs.StringVar(&o.path, "out", "", "write the report to this `FILE`")
	fs.StringVar(&o.format, "format", "", "`FORMAT` of the file: pdf, html or json (default: the extension of --out)")
	fs.BoolVar(&o.force, "force", false, "overwrite an existing file")
}

type savedReport struct {
	File          string               `json:"file"`
	Format        api.ReportFileFormat `json:"format"`
	MissingGlyphs []string             `json:"missing_glyphs,omitempty"`
}

func (o *reportOutput) save(c *cli.Call, download func(*client.Client, api.ReportFileFormat, io.Writer) (*client.ReportFile, error)) error {
	if o.path == "" {
		return cli.Usagef("requires --out FILE")
	}
	format := api.ReportFileFormat(strings.ToLower(cmp.Or(o.format, strings.TrimPrefix(filepath.Ext(o.path), "."))))
	if !format.Valid() {
		return cli.Usagef("requires --format pdf, html or json, or a file with one of these extensions")
	}
	return cli.SaveAndPrint(c, o.path, o.force, func(n *client.Client, w io.Writer) (*savedReport, error) {
		got, err := download(n, format, w)
		if err != nil {
			return nil, err
		}
		if len(got.MissingGlyphs) > 0 {
			c.Warn("the PDF has no glyph for " + cli.OneLine(strings.Join(got.MissingGlyphs, ", ")) +
				"; put a font for this script into the node's --fonts-dir, or use --format html")
		}
		return &savedReport{o.path, format, got.MissingGlyphs}, nil
	}, func(r *savedReport) string {
		return fmt.Sprintf("%s: the report as %s\n", cli.OneLine(r.File), strings.ToUpper(string(r.Format)))
	})
}

func describeFaceChanges(r *api.FaceChanges) string {
	var w cli.Text
	all := cli.ValueOr(r.Contradictions, nil)
	for _, c := range all {
		w.Printf("%s  %s  %s\n", cli.OneLine(c.Subject), cli.OneLine(c.Session), cli.OneLine(describeObjection(c.Objection)))
	}
	w.Printf("Contradictions: %d.\n\n", len(all))
	for _, c := range r.Customers {
		by := "the rules"
		if c.Reviewed {
			by = "a reviewer"
		}
		w.Printf("%5.2f  %s  %s, then %s  approved %s by %s\n", c.Similarity, c.Subject, c.EarlierSession, c.Session, cli.FormatTime(c.ApprovedAt), by)
	}
	w.Printf("Customers with several approvals: %d. Below a similarity of %.2f: %d. Without two faces to compare: %d.\n",
		r.Compared, r.Threshold, len(r.Customers), r.NotCompared)
	return w.String()
}
