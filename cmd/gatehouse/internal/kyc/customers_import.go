package kyc

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/kyc/screening/batch"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/workstation/folder"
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
onboarded, last_review and document_expiry. Rows whose outcome is rejected are skipped.

A file with pictures takes two people from compliance. The first proposes it with
--legal-basis. The second runs the command with --approve on the same file, pictures and
columns, which starts the import. After an interruption, either runs it again, within 30
days. Nobody is created twice, and people who were erased meanwhile are skipped.

The folder --out gets rows.csv, with the result of each row, and duplicates.csv, with the
pairs of customers who seem to have one face.

Examples:
  gatehouse customers import bank/customers.csv --dry-run
  gatehouse customers import bank/customers.csv --legal-basis legal_obligation
  gatehouse customers import bank/customers.csv --approve`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.dryRun, "dry-run", false, "list the bad rows and pictures, and store nothing")
			fs.StringVar(&o.legalBasis, "legal-basis", "", "propose the import on this `BASIS`: "+cli.JoinCommas(imports.LegalBases()))
			fs.BoolVar(&o.approve, "approve", false, "approve another person's proposal of these files, and import them")
			fs.StringVar(&o.out, "out", "import", "write the results into this `DIR`")
			fs.StringVar(&o.pictures, "pictures", "", "`DIR` at which the paths of pictures start (default: the file's folder)")
			columnsVar(fs, &o.columns)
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
others are listed. They stay under monitoring, but lose the import's face, risk and dates.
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
	out, pictures, columns, legalBasis string
	dryRun, approve, withdraw          bool
}

func (o *importOptions) runImport(ctx context.Context, c *cli.Call, args []string) error {
	if o.legalBasis != "" && !slices.Contains(imports.LegalBases(), o.legalBasis) {
		return cli.Usagef("--legal-basis must be one of %s", cli.JoinCommas(imports.LegalBases()))
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*importResult, error) {
		if _, err := n.CustomerImports(ctx); err != nil { // before the pictures are read, which may take an hour
			return nil, err
		}
		content, file, err := o.readCustomers(ctx, args[0])
		if err != nil {
			return nil, err
		}
		dir := folder.Beside(args[0], o.pictures)
		pictures, err := folder.Open(dir)
		if err != nil {
			return nil, &cli.InputError{File: dir, Err: err}
		}
		defer pictures.Close()
		plan, err := imports.NewPlan(ctx, content, file, pictures.Read, time.Now(), c.Progress("reading the pictures"))
		if err != nil {
			return nil, err
		}
		r := newImportResult(file, o.dryRun)
		return r, o.carryOut(ctx, c, n, plan, r)
	}, (*importResult).describe)
}

func (o *importOptions) readCustomers(ctx context.Context, name string) ([]byte, *list.CustomerFile, error) {
	columns, err := list.ParseColumns(o.columns, append(list.CustomerFields(), list.HistoryFields()...))
	if err != nil {
		return nil, nil, cli.Usagef("--column: %v", err)
	}
	content, err := cli.ReadSmall(name, batch.MaxFile)
	if err != nil {
		return nil, nil, err
	}
	options := list.CustomerOptions{Mapping: list.Mapping{Columns: columns}, History: true, Unique: true}
	file, err := list.ReadCustomers(ctx, "the file", content, options, time.Now())
	if unknown, ok := errors.AsType[*list.ColumnsError](err); ok {
		return nil, nil, cli.Refusef(name, "%w; --column HEADER=FIELD says what a column holds", unknown)
	}
	if err != nil {
		return nil, nil, &cli.InputError{File: name, Err: err}
	}
	if !slices.ContainsFunc(file.Columns, func(c list.Column) bool { return c.Field == "reference" }) {
		return nil, nil, cli.Refusef(name, "no column has your reference for the customer; name it with --column HEADER=reference")
	}
	return content, file, nil
}

// carryOut takes a plan as far as it can go. A bad row stops all but a dry run.
func (o *importOptions) carryOut(ctx context.Context, c *cli.Call, n *client.Client, plan *imports.Plan, r *importResult) error {
	report, err := newImportReport(o.out, plan, r)
	if err != nil {
		return err
	}
	defer report.discard()
	isFaulty, of := len(plan.Bad) > 0 || len(plan.Customers) == 0, ""
	if !isFaulty && !o.dryRun {
		if r.Import, err = o.authorise(ctx, n, plan.Files); err != nil || r.Import.State == state.ImportProposed {
			return err
		}
		of = r.Import.Id
	}
	if !isFaulty || o.dryRun {
		if err := (&rowSender{node: n, plan: plan, of: of}).sendAll(ctx, report.add, c.Progress("rows")); err != nil {
			if of != "" {
				c.Warn("the import " + of + " is incomplete; the same command continues it")
			}
			return err
		}
	}
	if isFaulty || r.Results[imports.Refused] > 0 {
		c.Exit = cli.ExitFailure
	}
	return report.commit()
}

// authorise proposes or approves the import of some files, unless that has been done.
func (o *importOptions) authorise(ctx context.Context, n *client.Client, files api.CustomerImportFiles) (*api.CustomerImport, error) {
	m, err := findImport(ctx, n, func(m api.CustomerImport) bool { return m.Files == files && m.State != state.ImportUndone })
	switch {
	case err != nil:
		return nil, err
	case m == nil && o.approve:
		return nil, cli.Refusef("--approve", "no proposal fits: the file, one of its pictures or a --column differs from what was proposed; "+
			"propose them again, or see 'gatehouse customers imports'")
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

func describeCustomerImport(m *api.CustomerImport) string {
	var w cli.Text
	w.Printf("Import %s: %s; %s, %s\n", m.Id, strings.ReplaceAll(m.State, "_", " "),
		cli.Plural(m.Files.Rows, "customer"), cli.Plural(m.Files.Pictures, "picture"))
	w.Field("file SHA-256", m.Files.FileSha256)
	w.Optional("legal basis", m.LegalBasis)
	w.Fieldf("proposed", "%s by %s", cli.FormatTime(m.ProposedAt), m.ProposedBy)
	w.Optional("approved by", m.ApprovedBy)
	switch m.State {
	case state.ImportProposed:
		w.Field("next", "a second person runs 'gatehouse customers import FILE --approve' on the same files")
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
