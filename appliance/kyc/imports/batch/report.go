package batch

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
)

// These are the values of the column result.
const (
	resultClear       = "clear"
	resultAlert       = "alert"
	resultNotScreened = "not screened"
)

// verdict returns a row's result. An incomplete screening can raise an alert, but clears nobody.
func (c *Row) verdict() string {
	switch {
	case c.result.Alerts() > 0:
		return resultAlert
	case c.result.Missing != "", c.listedIn != "":
		return resultNotScreened
	}
	return resultClear
}

// maxFindings limits the rows of a Summary to what a page can show.
const maxFindings = 500

// Summary counts the answered rows of a run.
type Summary struct {
	Clear, Alerts, NotScreened, NameDiffers int
	Findings                                []Finding // the first rows with an alert
}

// Finding is a row with its strongest alert.
type Finding struct {
	Line            int
	Reference, Name string
	Case            string // empty if none is open
	Hit             screening.Hit
}

// ResultName returns the name of the result's file.
func (r *Run) ResultName() string {
	return "screening-" + r.s.store.Now().UTC().Format(time.DateOnly) + ".csv"
}

// Summary returns what Write has found.
func (r *Run) Summary() Summary { return r.summary }

func (s *Summary) add(c *Row) {
	switch c.verdict() {
	case resultClear:
		s.Clear++
	case resultNotScreened:
		s.NotScreened++
	default:
		s.Alerts++
	}
	if c.renamed || c.keepsIdentity || c.unlikeVerified {
		s.NameDiffers++
	}
	if alerts := c.result.OpenAlerts(); len(alerts) > 0 && len(s.Findings) < maxFindings {
		s.Findings = append(s.Findings, Finding{c.Line, c.Reference, c.Names[0], c.caseID, alerts[0]})
	}
}

// report writes the result as CSV. Its last column counts down to 0, so that a truncated file shows.
type report struct {
	csv       usertext.CSVWriter
	started   bool
	remaining int
	fileNote  string // for the first row
}

func newReport(w io.Writer, rows int, semicolon bool, fileNote string) *report {
	buffered := bufio.NewWriterSize(w, 64<<10) // NewCSVWriter keeps this buffer
	buffered.WriteString("\ufeff")             // or Excel reads the file in the local code page
	separator := ','
	if semicolon {
		separator = ';'
	}
	return &report{csv: usertext.NewCSVWriter(buffered, separator), remaining: rows, fileNote: fileNote}
}

func (r *report) write(page []*Row) error {
	var lines [][]string
	if !r.started {
		r.started = true
		lines = append(lines, []string{"line", "reference", "name", "birth_date", "result", "alerts", "category", "list", "entry", "listed_name", "score",
			"further_alerts", "note", "list_versions", "subject", "monitoring", "case", "name_differs", "near_list", "near_entry", "near_name",
			"near_score", "file_note", "remaining"})
	}
	for i := range page {
		r.remaining--
		cells := append(page[i].cells(), r.fileNote, strconv.Itoa(r.remaining))
		r.fileNote = ""
		lines = append(lines, cells)
	}
	return r.csv.WriteAll(lines)
}

func (c *Row) cells() []string {
	alerts := c.result.OpenAlerts()
	var best screening.Hit
	var further, versions []string
	for i, h := range alerts {
		if i == 0 {
			best = h
			continue
		}
		further = append(further, fmt.Sprintf("%s %s (%s): %s", h.List, h.Entry, h.Category, h.Name))
	}
	for _, l := range c.result.Lists {
		versions = append(versions, l.List+":"+l.Version)
	}
	var near screening.Hit
	if i := slices.IndexFunc(c.result.Hits, func(h screening.Hit) bool { return !h.Alert }); i >= 0 {
		near = c.result.Hits[i]
	}
	differs := ""
	if c.renamed || c.keepsIdentity || c.unlikeVerified {
		differs = "yes"
	}
	return []string{strconv.Itoa(c.Line), c.Reference, c.Names[0], strings.Join(births(c.Customer), " | "), c.verdict(), strconv.Itoa(len(alerts)),
		string(best.Category), best.List, best.Entry, best.Name, formatScore(&best), strings.Join(further, " | "), c.note(), strings.Join(versions, " "),
		c.subject.GetId(), c.change, c.caseID, differs, near.List, near.Entry, near.Name, formatScore(&near)}
}

// formatScore returns a hit's score from 0 to 100, because a decimal point is a date in some locales.
func formatScore(h *screening.Hit) string {
	if h.Score == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f", 100*h.Score)
}

func (c *Row) note() string {
	var notes []string
	add := func(applies bool, text string) {
		if applies {
			notes = append(notes, text)
		}
	}
	add(c.result.Missing != "", c.result.Missing)
	add(c.listedIn != "", fmt.Sprintf("the ignored column %q may have a listed name: call it related party, and send the file again", c.listedIn))
	add(c.renamed, "the name is wholly different from the one that an earlier file had for this reference")
	add(c.keepsIdentity, "the customer keeps the identity on file; if that is wrong, end their monitoring and import the row with a picture")
	add(c.earlier.note != "", c.earlier.note)
	add(c.isUnaccepted, "an import has this person as rejected or only an applicant: check that they are a customer")
	add(c.erased != nil && c.isNew, "a customer with this reference was erased during an import: check that you may keep this one")
	add(c.hasFinding && c.result.Alerts() == 0, "a finding stands against this customer")
	add(c.unlikeVerified, "the name is wholly different from the one in this customer's verification")
	add(c.PlaceholderBirth, "the date of birth is a placeholder, and was treated as unknown")
	add(c.UnknownNationality, "a nationality is not a known country and was ignored")
	add(c.ownQueries > 1, "also screened as "+describeQueries(c.queries[1:c.ownQueries]))
	add(len(c.queries) > c.ownQueries, "the data of earlier files was screened too")
	add(c.lostName, "there are too many earlier names, so an old one is left out")
	add(c.onlyOnFile > 0, "the customer has an open alert or a true match under other data than this row's")
	for _, h := range c.result.Hits {
		if judged := map[string]string{screening.Same: "true match", screening.Other: "false positive"}[h.Judged]; judged != "" && h.Alert {
			if h.Accepted {
				judged += ", and accepted with enhanced due diligence"
			}
			notes = append(notes, fmt.Sprintf("%s %s was judged a %s", h.List, h.Entry, judged))
		}
	}
	return strings.Join(notes, " | ")
}

func describeQueries(all []match.Query) string {
	var texts []string
	for _, q := range all {
		texts = append(texts, q.Names[0])
	}
	return strings.Join(texts, "; ")
}

func births(c *customerfile.Customer) (all []string) {
	for _, d := range c.Births {
		all = append(all, d.String())
	}
	return all
}
