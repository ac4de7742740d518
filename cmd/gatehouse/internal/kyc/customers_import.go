package kyc

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/table"
	"gatehouse/appliance/workstation/folder"
	"gatehouse/cmd/gatehouse/internal/archive"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func importCommands() []cli.Command {
	var o importOptions
	return []cli.Command{{
		Name: "customers import", Args: "FILE", Online: true, Summary: "import existing customers with their faces, risk and review dates",
		Manual: `
FILE is a CSV or .xlsx file as for 'customers screen', with a reference in every row. It
may also have the columns selfie (any photograph), document_front, document_back, risk,
onboarded, last_review, document_expiry, outcome, status, closed, fraud and pep. The rows
of one reference make one customer, former customer, applicant, rejection or fraud.

FILE may also be a folder as for 'pilot'. The names on its documents are then read into a
file in --out, which you can complete, and which is imported.

The dry run writes mapping.yaml, in which you say what the file's columns, values, dates
and paths mean. Give it to every later run with --mapping. A dry run adds what is new.

A file with pictures or fraud takes two people from compliance. The first proposes it with
--legal-basis. The second runs the command with --approve on the same file, pictures and
mapping, which starts the import. After an interruption, either runs it again, within 30
days. Nobody is created twice, and people who were erased meanwhile are skipped.

The folder --out gets rows.csv, with the result of each row, and duplicates.csv, with the
pairs of customers who seem to have one face. A bad row stops the import, unless both
people give --skip-bad-rows. bad-rows.csv then has the rows to correct and send again.

Examples:
  gatehouse customers import bank/customers.csv --dry-run
  gatehouse customers import bank/customers.csv --mapping import/mapping.yaml --legal-basis legal_obligation
  gatehouse customers import bank/customers.csv --mapping import/mapping.yaml --approve`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.dryRun, "dry-run", false, "list the bad rows and pictures, write the mapping, and store nothing")
			fs.StringVar(&o.legalBasis, "legal-basis", "", "propose the import on this `BASIS`: "+cli.JoinCommas(imports.LegalBases()))
			fs.BoolVar(&o.approve, "approve", false, "approve another person's proposal of these files, and import them")
			fs.StringVar(&o.out, "out", "import", "write the results into this `DIR`")
			fs.BoolVar(&o.skipBadRows, "skip-bad-rows", false, "import the customers without a bad row, and write the others to a file")
			o.archive.Define(fs)
		},
		Run: o.runImport,
	}, {
		Name: "customers imports", Online: true, Summary: "list the imports of customers",
		Manual: `
Shows the state of each import, who proposed and approved it, and the SHA-256 of its file.

Example:
  gatehouse customers imports`,
		Run: cli.Method((*client.Client).CustomerImports, describeImports),
	}, {
		Name: "customers undo-import", Args: "IMPORT", Online: true, Summary: "undo a wrong import, with a second person",
		Manual: `
One person from compliance proposes it, which pauses the import, and another approves it.
That erases the customers whom the import has created and nothing has touched since. The
others are listed. They stay under monitoring, but lose the import's status, face, risk
and dates. Its findings end, and so do the cases that only they have opened.
If it is interrupted, run it again. An import that is not approved yet is withdrawn at once.

Examples:
  gatehouse customers undo-import imp_06c2t0e6o1qk5f3b2a1s9d8f7g
  gatehouse customers undo-import imp_06c2t0e6o1qk5f3b2a1s9d8f7g --approve`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.approve, "approve", false, "approve another person's proposal, and erase the customers")
			fs.BoolVar(&o.withdraw, "withdraw", false, "drop the proposal to undo it")
		},
		Run: o.runUndo,
	}}
}

type importOptions struct {
	archive                                archive.Flags
	out, legalBasis                        string
	dryRun, skipBadRows, approve, withdraw bool
}

func (o *importOptions) runImport(ctx context.Context, c *cli.Call, args []string) error {
	if o.legalBasis != "" && !slices.Contains(imports.LegalBases(), o.legalBasis) {
		return cli.Usagef("--legal-basis must be one of %s", cli.JoinCommas(imports.LegalBases()))
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*importResult, error) {
		if _, err := n.CustomerImports(ctx); err != nil { // before the pictures are read, which may take an hour
			return nil, err
		}
		name, err := o.findFile(ctx, c, args[0])
		if err != nil {
			return nil, err
		}
		request := archive.Request{Name: name, Out: o.out, Check: checkReference}
		if o.dryRun {
			request.Draft = archive.Always
		}
		file, err := o.archive.Read(ctx, request)
		if err != nil {
			return nil, err
		}
		pictures, err := folder.Open(file.Pictures)
		if err != nil {
			return nil, &cli.InputError{File: file.Pictures, Err: err}
		}
		defer pictures.Close()
		plan, err := imports.NewPlan(ctx, nil, file.File, pictures.Read, time.Now(), c.Progress("reading the pictures"))
		if err != nil {
			return nil, err
		}
		plan.Files.FileSha256 = fmt.Sprintf("%x", file.SHA256)
		r := newImportResult(file, plan, o.dryRun)
		if name != args[0] {
			r.FolderFile = name
		}
		return r, o.carryOut(ctx, c, n, file, plan, r)
	}, (*importResult).describe)
}

// findFile returns the file of customers that an argument names, or the one that lists a folder.
func (o *importOptions) findFile(ctx context.Context, c *cli.Call, name string) (string, error) {
	if !archive.IsFolder(name) {
		return name, nil
	}
	if o.archive.Pictures != "" {
		return "", cli.Usagef("--pictures needs a file of customers, and %s is a folder", name)
	}
	o.archive.Pictures = name
	return archive.ListFolder(ctx, c, name, o.out)
}

func checkReference(file *customerfile.File) error {
	if !slices.ContainsFunc(file.Columns, func(c table.Column) bool { return c.Field == "reference" }) {
		return errors.New("no column has your reference for the customer; name it with --column HEADER=reference")
	}
	return nil
}

// carryOut takes a plan as far as it can go. A bad row stops all but a dry run, unless such rows are skipped.
func (o *importOptions) carryOut(ctx context.Context, c *cli.Call, n *client.Client, file *archive.File, plan *imports.Plan, r *importResult) error {
	report, err := newImportReport(o.out, plan, r, file.Totals)
	if err != nil {
		return err
	}
	defer report.discard()
	isFaulty, of := (r.Results[badRow] > 0 && !o.skipBadRows) || len(plan.Customers) == 0, ""
	if !isFaulty && !o.dryRun {
		if r.Import, err = o.authorise(ctx, n, plan.Files); err != nil || r.Import.State == state.ImportProposed {
			return err
		}
		of = r.Import.Id
	}
	if !isFaulty || o.dryRun {
		if err := (&rowSender{put: n.ImportCustomer, plan: plan, of: of}).sendAll(ctx, report.add, c.Progress("rows")); err != nil {
			if of != "" {
				c.Warn("the import " + of + " is incomplete; the same command continues it")
			}
			return err
		}
	}
	if isFaulty || (r.Results[imports.Refused] > 0 && !o.skipBadRows) {
		c.Exit = cli.ExitFailure
	}
	if err := report.commit(); err != nil || !o.skipBadRows || len(r.leftOut) == 0 {
		return err
	}
	r.BadRowsFile, err = writeBadRows(ctx, o.out, file, r.leftOut)
	return err
}

// authorise proposes or approves the import of some files, unless that has been done.
func (o *importOptions) authorise(ctx context.Context, n *client.Client, files api.CustomerImportFiles) (*api.CustomerImport, error) {
	m, err := findImport(ctx, n, func(m api.CustomerImport) bool {
		return m.Files.Digest == files.Digest && m.Files.FileSha256 == files.FileSha256 && m.State != state.ImportUndone
	})
	switch {
	case err != nil:
		return nil, err
	case m == nil && o.approve:
		return nil, cli.Refusef("--approve", "no proposal fits: the file, one of its pictures, the --mapping or a --column differs from what was proposed; "+
			"use the proposer's, propose them again, or see 'gatehouse customers imports'")
	case m == nil && files.Pictures > 0 && o.legalBasis == "":
		return nil, cli.Usagef("no import of these files is open; to propose one, give --legal-basis with one of %s", cli.JoinCommas(imports.LegalBases()))
	case m == nil:
		return n.ChangeCustomerImport(ctx, "", api.CustomerImportChange{Step: state.StepPropose, Files: &files, LegalBasis: cli.NonZero(o.legalBasis)})
	case o.legalBasis != "" && o.legalBasis != cli.ValueOr(m.LegalBasis, ""):
		return nil, cli.Refusef(m.Id, "these files were proposed on another legal basis; leave out --legal-basis, or use 'gatehouse customers undo-import'")
	case m.State == state.ImportProposed && o.approve:
		return n.ChangeCustomerImport(ctx, "", api.CustomerImportChange{Step: state.StepApprove, Import: &m.Id, Files: &files})
	case m.State == imports.Closed:
		return nil, cli.Refusef(m.Id, "this file is older than %d days, and may have people who were erased since; export it again", state.ImportDays)
	case m.State != state.ImportProposed && m.State != state.ImportApproved:
		return nil, cli.Refusef(m.Id, "the import of these files is being undone; finish or withdraw that with 'gatehouse customers undo-import'")
	}
	return m, nil
}

// findImport returns nil if no import fits.
func findImport(ctx context.Context, n *client.Client, fits func(api.CustomerImport) bool) (*api.CustomerImport, error) {
	all, err := n.CustomerImports(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all.Imports, fits); i >= 0 {
		return &all.Imports[i], nil
	}
	return nil, nil
}

func (o *importOptions) runUndo(ctx context.Context, c *cli.Call, args []string) error {
	if o.approve && o.withdraw {
		return cli.Usagef("give either --approve or --withdraw")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.CustomerImport, error) {
		step := func(name string) (*api.CustomerImport, error) {
			return n.ChangeCustomerImport(ctx, "", api.CustomerImportChange{Step: name, Import: &args[0]})
		}
		m, err := findImport(ctx, n, func(m api.CustomerImport) bool { return m.Id == args[0] })
		switch {
		case err != nil:
		case m == nil:
			err = cli.Refusef(args[0], "there is no such import; 'gatehouse customers imports' lists them")
		case m.State == state.ImportProposed && !o.approve, m.State == imports.UndoProposed && o.withdraw:
			m, err = step(state.StepWithdraw)
		case m.State == imports.UndoProposed && o.approve:
			m, err = step(state.StepApproveUndo)
		case o.withdraw, o.approve && m.State != state.ImportUndoing && m.State != state.ImportUndone:
			err = cli.Refusef(m.Id, "no undo of this import awaits a second person")
		case m.State == state.ImportApproved || m.State == imports.Closed:
			m, err = step(state.StepProposeUndo)
		}
		var kept []string
		for progress := c.Progress("undoing"); err == nil && m.State == state.ImportUndoing; {
			if m, err = step(state.StepContinueUndo); err == nil {
				kept = append(kept, cli.ValueOr(m.KeptSubjects, nil)...)
				m.KeptSubjects = cli.NonEmpty(kept)
				progress(m.Erased+m.Kept, m.Files.Rows)
			}
		}
		return m, err
	}, describeCustomerImport)
}

func describeImports(all *api.CustomerImports) string {
	var w cli.Text
	for i := range all.Imports {
		w.WriteString(describeCustomerImport(&all.Imports[i]))
	}
	return cmp.Or(w.String(), "No customers have been imported.\n")
}

// describeCustomerImport has only the number of rows that are sent, of which a customer with a fraud has two.
func describeCustomerImport(m *api.CustomerImport) string {
	customers := cli.Plural(m.Files.Rows, "customer")
	if m.Files.Fraud > 0 && m.Files.Fraud < m.Files.Rows {
		customers = "up to " + customers
	}
	return describeImportOf(customers, m)
}

func describeImportOf(customers string, m *api.CustomerImport) string {
	var w cli.Text
	w.Printf("Import %s: %s; %s, %s\n", m.Id, strings.ReplaceAll(m.State, "_", " "), customers, cli.Plural(m.Files.Pictures, "picture"))
	w.Field("file SHA-256", m.Files.FileSha256)
	w.FieldIf(m.Files.Fraud > 0, "fraud", "%d of them", m.Files.Fraud)
	w.Optional("legal basis", m.LegalBasis)
	w.Fieldf("proposed", "%s by %s", cli.FormatTime(m.ProposedAt), m.ProposedBy)
	w.Optional("approved by", m.ApprovedBy)
	switch m.State {
	case state.ImportProposed:
		w.Field("next", "a second person runs 'gatehouse customers import FILE --approve' on the same files, with the same flags")
	case imports.UndoProposed:
		w.Fieldf("would erase", "up to %s, with their alerts and open cases if nobody has worked on them", cli.Plural(m.Files.Rows, "customer"))
		w.Fieldf("next", "a second person runs 'gatehouse customers undo-import %s --approve'", m.Id)
	case state.ImportUndoing, state.ImportUndone:
		w.Field("erased", cli.Plural(m.Erased, "customer"))
		w.FieldIf(m.Kept > 0, "kept", "%s whom something else has touched; they have lost this import's face, risk and dates", cli.Plural(m.Kept, "customer"))
		w.Each("kept", cli.ValueOr(m.KeptSubjects, nil))
		w.FieldIf(m.State == state.ImportUndoing, "next", "finish it with 'gatehouse customers undo-import %s'", m.Id)
	}
	return w.String()
}
