package console

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/url"
	"strconv"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/table"
	"gatehouse/ui"
	"gatehouse/ui/form"
)

const (
	fileScreeningTitle = "Screen a file of customers"
	fileScreeningPath  = "/console/screening/file"
	columnsTitle       = "Map the columns"
	// maxSummarised is the number of rows above which the result is streamed instead of summarised. Browsers and proxies
	// do not wait many minutes for a page.
	maxSummarised = 100_000
)

// fieldLabel returns what the console calls a field of a list or a file of customers.
func fieldLabel(field string) string {
	return map[string]string{"id": "Entry id", "reference": "Customer reference", "type": "Type", "name": "Name", "given_name": "First name",
		"middle_name": "Middle name", "surname": "Last name", "company": "Company name", "party": "Name of a related party", "aliases": "Aliases",
		"birth_date": "Date of birth", "nationalities": "Nationalities", "documents": "Document numbers", "category": "Category",
		"position": "Position", "source": "Source", "valid_until": "Valid until", "reason": "Reason"}[field]
}

// needsColumns reports whether a refused upload leads to the page that maps columns. Bad rows lead back to it, because
// the mapping may be their cause, and otherwise serves for the corrected file.
func needsColumns(refusal error, mapped []table.Column) bool {
	return errors.As(refusal, new(*table.ColumnsError)) || (len(mapped) > 0 && errors.As(refusal, new(*table.BadRows)))
}

// askForColumns shows the page that maps the columns of a refused upload to fields.
func (v *requestContext) askForColumns(p *ui.Columns, fields []string, mapped []table.Column, carry func(context.Context) (string, error),
	refusal error) (err error) {
	p.BadRows = badRows(refusal)
	columns := mapped
	var unknown *table.ColumnsError
	if errors.As(refusal, &unknown) {
		columns = unknown.Columns
		if p.Carried, err = carry(v.ctx()); err != nil {
			return err
		}
	}
	for _, c := range columns {
		value := url.QueryEscape(c.Header) + "="
		options := []ui.Option{{Value: value, Text: "Ignore"}}
		for _, field := range fields {
			options = append(options, ui.Option{Value: value + field, Text: fieldLabel(field)})
		}
		p.Columns = append(p.Columns, ui.ColumnChoice{Header: c.Header, Options: selectOption(value+c.Field, options...)})
	}
	if len(mapped) == 0 && len(columns) > 0 {
		return v.render(columnsTitle, p)
	}
	if shown := (*problem.Problem)(nil); unknown != nil && errors.As(refusal, &shown) {
		shown.Next = "choose what each column holds; one must be the name" // in place of the advice for programs
	}
	return v.renderStep(columnsTitle, p, refusal)
}

// renderStep shows a page that asks how a refused file is to be read. That page carries the file and the other fields itself.
func (v *requestContext) renderStep(title string, page ui.Page, refusal error) error {
	v.form = &form.Submission{Input: &form.Input{}}
	return v.renderRefused(title, page, refusal)
}

// badRows returns the bad rows of a refused file for a table, or nil if the refusal's text says it all.
func badRows(refusal error) *ui.BadRows {
	bad, found := errors.AsType[*table.BadRows](refusal)
	if !found || bad.Count == 1 {
		return nil
	}
	out := &ui.BadRows{More: bad.Count - len(bad.First)}
	for _, row := range bad.First {
		out.Rows = append(out.Rows, ui.BadRow{Line: row.Line, Text: toSentence(row.Err.Error())})
	}
	return out
}

func (v *requestContext) fileScreeningPage() (*ui.FileScreening, error) {
	return &ui.FileScreening{BadRows: badRows(v.cause)}, nil
}

// screenFile responds with the summary, or with the form and what is wrong with the file.
func (v *requestContext) screenFile() error {
	run, o, err := v.ReceiveCustomers(v.w, v.r, v.who, "carried")
	if err != nil {
		return err
	}
	defer run.Close()
	o.Mapping.Strict = len(o.Mapping.Columns) == 0
	step := ui.UploadStep{Action: fileScreeningPath, Kept: []ui.Pair{{Name: "monitor", Value: strconv.FormatBool(o.Monitor)}}, Submit: "Screen"}
	if o.Semicolon {
		step.Kept = append(step.Kept, ui.Pair{Name: "separator", Value: "semicolon"})
	}

	switch err = run.Parse(v.ctx(), o); {
	case needsEncoding(err):
		return v.askForEncoding(step, run, err)
	case needsColumns(err, o.Mapping.Columns):
		step.Kept = append(step.Kept, ui.Pair{Name: "encoding", Value: o.Encoding})
		return v.askForColumns(&ui.Columns{UploadStep: step}, customerfile.Fields(), o.Mapping.Columns, run.Carry, err)
	case err == nil && run.Rows() > maxSummarised:
		err = v.SendScreening(v.w, v.r, v.who, run)
	case err == nil:
		err = v.summariseScreening(run, o.Monitor)
	}
	return err
}

func (v *requestContext) summariseScreening(run *batch.Run, monitor bool) (err error) {
	ctx, cancel := context.WithCancel(v.ctx())
	defer cancel()
	defer context.AfterFunc(v.Stopping, cancel)()
	if err := run.Start(ctx); err != nil {
		return err
	}
	var result bytes.Buffer
	if err := run.Write(ctx, &result); err != nil {
		return err
	}
	sum := run.Summary()
	p := &ui.FileSummary{Rows: run.Rows(), Clear: sum.Clear, Alerts: sum.Alerts, NotScreened: sum.NotScreened, NameDiffers: sum.NameDiffers,
		More: sum.Alerts - len(sum.Findings), Monitored: monitor, Warnings: run.Warnings()}
	if p.Result, err = v.Screening.Carry(v.who, screening.CarriedResult, run.ResultName(), bytes.NewReader(result.Bytes())); err != nil {
		return err
	}
	if p.Result == "" { // it is too large for a page
		return v.sendFile(run.ResultName(), "text/csv; charset=utf-8", result.Bytes())
	}
	for _, c := range run.Columns() {
		p.Columns = append(p.Columns, ui.ListColumn(c))
	}
	for _, f := range sum.Findings {
		p.Findings = append(p.Findings, ui.FileFinding{Line: f.Line, Reference: f.Reference, Name: f.Name, Case: f.Case, ListedName: f.Hit.Name,
			Hit: hitView(&f.Hit, &screenedPerson{})})
	}
	return v.render("Screening result", p)
}

// downloadScreening responds with the result that the summary's form carries.
func (v *requestContext) downloadScreening() error {
	name, file, err := v.Screening.OpenCarried(v.who, screening.CarriedResult, v.typed("carried"))
	if err != nil {
		return err
	}
	result, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	return v.sendFile(name, "text/csv; charset=utf-8", result)
}
