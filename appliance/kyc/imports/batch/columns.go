package batch

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

const (
	// maxHeader limits the characters of a column's header in a report.
	maxHeader = 40
	// maxReportedBytes limits the reported headers, which must fit into a response's header when escaped.
	maxReportedBytes = 1000
)

// Columns returns how the file's columns were understood. Of very many, the last element counts the rest.
func (r *Run) Columns() (all []table.Column) {
	size, more := 0, 0
	for _, c := range r.columns {
		c.Header = fmt.Sprintf("%.*s", maxHeader, c.Header)
		if size += len(c.Header) + 1; size > maxReportedBytes && (c.Field == "" || size > 2*maxReportedBytes && hasField(all, c.Field)) {
			more++
			continue
		}
		all = append(all, c)
	}
	if more > 0 {
		all = append(all, table.Column{Header: fmt.Sprintf("%d more", more)})
	}
	return all
}

func hasField(columns []table.Column, field string) bool {
	return slices.ContainsFunc(columns, func(c table.Column) bool { return c.Field == field })
}

func (r *Run) isIgnoredStatus(c table.Column) bool {
	field := r.survey.SeemsToHold(c)
	return field != "" && field != "pep"
}

// checkIgnored refuses to monitor a file in which a column that nobody has set aside may say that a person is no customer.
func (r *Run) checkIgnored(m *table.Mapping) error {
	var doubtful []string
	for _, c := range r.survey.Columns {
		if _, isSetAside := m.Lookup(c.Header); !isSetAside && r.survey.MayExclude(c) {
			doubtful = append(doubtful, c.Header)
		}
	}
	if len(doubtful) == 0 {
		return nil
	}
	return &table.Error{File: r.name, Err: table.Errorf("every row would be monitored as a customer, but an ignored column may say who is none: "+
		"read it with 'gatehouse customers import', or, if all are customers, set it aside with %s", customerfile.SetAsideFlags(doubtful))}
}

// Warnings returns the signs that the file was not read as its author meant. Call it after Start.
func (r *Run) Warnings() (all []string) {
	unreferenced, short := 0, 0
	var unknown []int
	for i := range r.customers {
		if r.customers[i].UnknownNationality {
			unknown = append(unknown, r.customers[i].Line)
		}
		if r.customers[i].Reference == "" {
			unreferenced++
		}
		if r.customers[i].Kind != party.Organisation && !strings.Contains(r.customers[i].Names[0], " ") {
			short++
		}
	}
	if i := slices.IndexFunc(r.columns, r.isIgnoredStatus); i >= 0 && r.monitor {
		all = append(all, fmt.Sprintf("the column %q is ignored, so every row is monitored as a customer: "+
			"if some are former customers, rejected or fraud, use 'gatehouse customers import'", fmt.Sprintf("%.*s", maxHeader, r.columns[i].Header)))
	}
	all = append(all, r.warnings...)
	if len(r.totals) > 0 {
		all = append(all, fmt.Sprintf("rows that were skipped as totals: %d, the first in line %d", len(r.totals), r.totals[0]))
	}
	if len(unknown) > 0 {
		all = append(all, fmt.Sprintf("rows with an unknown nationality, which screening and risk rules ignore: %d, the first in line %d",
			len(unknown), unknown[0]))
	}
	const consequence = ", so a corrected row or a later verification becomes another customer"
	switch {
	case r.monitor && !hasField(r.columns, "reference"):
		all = append(all, "the file has no column reference"+consequence)
	case r.monitor && unreferenced > 0:
		all = append(all, fmt.Sprintf("the reference is empty in %d of the rows%s", unreferenced, consequence))
	}
	if 2*short > r.Rows() && hasField(r.columns, "") {
		all = append(all, "most names are a single word: if an ignored column has the rest, call it first name or last name, and send the file again")
	}
	return all
}

// describeFile returns the columns and the warnings as one text, for those who see only the result.
func (r *Run) describeFile() string {
	var all []string
	for _, c := range r.Columns() {
		if c.Field == "" {
			all = append(all, fmt.Sprintf("column %q was ignored", c.Header))
		} else {
			all = append(all, fmt.Sprintf("column %q was read as %s", c.Header, c.Field))
		}
	}
	return strings.Join(append(r.Warnings(), all...), " | ")
}
