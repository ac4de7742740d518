package kyc

import (
	"context"
	"flag"
	"fmt"
	"io"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// CustomerCommands returns the commands for customers who were not verified here.
func CustomerCommands() []cli.Command {
	var o customerOptions
	return append([]cli.Command{{
		Name: "customers screen", Args: "FILE --out RESULT", Online: true, Summary: "screen a file of customers, and optionally monitor them",
		Manual: `
FILE is a CSV or .xlsx file with a header. Only a column with the name is required;
reference, type, birth_date, nationalities, documents and aliases are used if they are
there; map other headers with --column. The command prints which columns it has used and
ignored, and the open cases. RESULT is a CSV file with one row for each customer, whose
result is clear, alert or not screened. It is written completely or not at all, and only
this user can read it.

Without --monitor nothing about the customers is stored. With it they are screened again
whenever a list changes, and each alert opens a case. Sending a file again updates the
customers with the same reference, and resumes a run that was interrupted. Their earlier
names stay on file and are still screened.

Example:
  gatehouse customers screen customers.xlsx --out result.csv --monitor`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the result to this `FILE`")
			fs.BoolVar(&o.force, "force", false, "overwrite an existing file")
			fs.BoolVar(&o.screening.Monitor, "monitor", false, "keep the customers under monitoring")
			fs.BoolVar(&o.screening.Semicolon, "semicolon", false, "separate the result's columns by semicolons")
			columnsVar(fs, &o.columns)
			cli.EncodingVar(fs, &o.encoding)
		},
		Run: o.runScreen,
	}, {
		Name: "customers unmonitor", Args: "[SUBJECT]", Online: true, Summary: "end the monitoring of a customer",
		Manual: `
The customer is no longer compared with changed lists, and the retention periods begin.
An open case stays open. SUBJECT is in the result of 'gatehouse customers screen'.
To name the customer by your own reference, give --subject-ref-file instead.
Sending the customer again with --monitor resumes the monitoring.

A second officer must approve it. If the customer has left, one person can instead report
that with 'gatehouse subject relationship', which starts the retention periods too.

Example:
  gatehouse customers unmonitor sub_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.subjectRefFile, "subject-ref-file", "", "the customer whose reference is in this `FILE` (- is stdin)")
		},
		OwnArgs: true, Run: o.runUnmonitor,
	}}, importCommands()...)
}

type customerOptions struct {
	screening                    client.FileScreening
	out, subjectRefFile, columns string
	encoding                     string
	force                        bool
}

func (o *customerOptions) runScreen(ctx context.Context, c *cli.Call, args []string) error {
	if o.out == "" {
		return cli.Usagef("requires --out FILE")
	}
	files, done, err := openUploads(args)
	defer done()
	if err != nil {
		return err
	}
	files[0].Columns, o.screening.Progress = o.columns, c.Progress("screening")
	files[0].Encoding = o.encoding
	var sum *client.FileSummary
	err = cli.SaveAndPrint(c, o.out, o.force, func(n *client.Client, w io.Writer) (_ *fileScreeningResult, err error) {
		sum, err = n.ScreenFile(ctx, files[0], o.screening, w)
		return &fileScreeningResult{o.out, sum}, err
	}, (*fileScreeningResult).describe)
	if err != nil {
		return reportBadRows(c, args[0], err)
	}
	c.Warn(sum.Warnings...)
	if sum.NotScreened > 0 {
		c.Warn("some customers were not screened: the column note says why")
	}
	return nil
}

func (o *customerOptions) runUnmonitor(ctx context.Context, c *cli.Call, args []string) (err error) {
	q := client.SessionQuery{Monitored: true}
	switch {
	case o.subjectRefFile == "":
		err = cli.CheckArgs(args, "SUBJECT")
	case len(args) > 0:
		err = cli.Usagef("give either SUBJECT or --subject-ref-file")
	default:
		q.SubjectRef, err = readReference(o.subjectRefFile)
	}
	if err != nil {
		return err
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.EndedMonitoring, error) {
		if q.SubjectRef == "" {
			return n.EndMonitoring(ctx, args[0])
		}
		found, err := n.FindSessions(ctx, q, "", 1)
		if err != nil {
			return nil, err
		}
		if len(found.Sessions) == 0 {
			return nil, cli.Refusef(o.subjectRefFile, "no customer with this reference was put under monitoring")
		}
		return n.EndMonitoring(ctx, found.Sessions[0].Subject)
	}, func(e *api.EndedMonitoring) string {
		return fmt.Sprintf("Subject %s: monitoring ended %s\n", e.Subject, cli.FormatTime(e.EndedAt))
	})
}

// fileScreeningResult names the file with the result, and counts its rows.
type fileScreeningResult struct {
	File string `json:"file"`
	*client.FileSummary
}

func (r *fileScreeningResult) describe() string {
	var w cli.Text
	w.Printf("%s: %s; %d clear, %d with an alert, %d not screened\n", cli.OneLine(r.File), cli.Plural(r.Rows, "row"),
		r.Clear, r.Alerts, r.NotScreened)
	writeListReading(&w, &api.ListReading{Columns: r.Columns})
	w.Each("open case", r.Cases)
	if r.NameDiffers > 0 {
		w.Field("OTHER NAME", cli.Plural(r.NameDiffers, "row")+" with a wholly different name than is on file: see the column name_differs")
	}
	return w.String()
}

func describeMonitoredCustomer(w *cli.Text, c *api.MonitoredCustomer) {
	w.WriteString("\nCustomer from a file, not verified here:\n")
	w.Each("name", c.Names)
	w.Each("born", cli.ValueOr(c.Births, nil))
	w.Each("nationality", cli.ValueOr(c.Nationalities, nil))
	w.Each("document", cli.ValueOr(c.Documents, nil))
	w.Each("also screened", cli.ValueOr(c.AlsoScreened, nil))
}

// notVerified labels a monitoring record wherever it could be taken for a verification.
const notVerified = "NOT VERIFIED"

// describeMonitoringReview is describeReview for a monitoring record, whose approval confirms no identity.
func describeMonitoringReview(r *api.Review) string {
	if r.Outcome != api.CaseOutcomeApproved {
		return describeReview(r)
	}
	return fmt.Sprintf("alerts cleared by %s, %s", r.DecidedBy, cli.FormatTime(r.DecidedAt))
}
