package console

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const customersPath = "/console/customers"

// customerStatus returns the badge of a customer's status.
func customerStatus(status string) ui.Status {
	return map[string]ui.Status{
		customers.Verified: sessionStatus(state.Approved), customers.UnderReview: sessionStatus(state.InReview),
		customers.Monitored: {Text: "Monitored", Tone: "info", Icon: "list"}, customers.Rejected: sessionStatus(state.Rejected),
		customers.Former: {Text: "Former customer", Icon: "archive"}, customers.Unverified: {Text: "Not verified", Icon: "clock"},
	}[status]
}

func riskStatus(rating string) ui.Status {
	return ui.Status{Text: capitalise(rating), Tone: map[string]string{ruleset.MediumRisk: "warn", ruleset.HighRisk: "risk"}[rating], Icon: "shield"}
}

// dueDay describes a day by which something must be done, which may be zero.
func (v *requestContext) dueDay(t time.Time) (d ui.DueDay) {
	if today := directory.DayOf(v.timeZone().Date(v.Now())); !t.IsZero() {
		d = ui.DueDay{Text: t.Format(ui.DayLayout), Past: directory.DayOf(t) < today, Near: directory.DayOf(t) <= today+customers.NoticeDays}
	}
	return d
}

func (v *requestContext) customerRow(r *customers.Record) ui.CustomerRow {
	status := customerStatus(r.Status)
	if r.Status == customers.Monitored && len(r.Imports) > 0 {
		status = importedStatus()
	}
	return ui.CustomerRow{
		ID:         r.Subject,
		Name:       r.Name,
		Reference:  r.Reference,
		Status:     status,
		Since:      r.Since,
		Country:    r.Country,
		Document:   wording.DocumentType(r.Document),
		Expiry:     v.dueDay(r.Expiry),
		Branch:     r.Branch,
		Risk:       riskStatus(r.Risk),
		RiskReason: capitalise(r.RiskReason()),
		PEP:        r.PEP,
		TrueMatch:  r.TrueMatch,
		Review:     v.dueDay(r.NextReview),
	}
}

func customerQuery(in url.Values) (customers.Query, error) {
	days, err := strconv.Atoi(cmp.Or(in.Get("within_days"), strconv.Itoa(customers.NoticeDays)))
	if err != nil {
		err = problem.New(problem.BadValue, "the number of days must be a whole number").WithField("within_days")
	}
	return customers.Query{Due: in.Get("due"), WithinDays: days, Cursor: in.Get("cursor"), Limit: sessionsPerPage,
		Traits: directory.Traits{Status: in.Get("status"), Risk: in.Get("risk"), Country: in.Get("country"), Document: in.Get("document_type"),
			Branch: in.Get("branch"), PEP: in.Get("match") == "pep", TrueMatch: in.Get("match") == "other"}}, err
}

// customersPage returns the page with the filters of in, and without customers.
func (v *requestContext) customersPage(in url.Values) *ui.Customers {
	options := func(field, none string, values []string, text func(string) string) []ui.Option {
		all := []ui.Option{{Text: none}}
		for _, value := range values {
			all = append(all, ui.Option{Value: value, Text: text(value)})
		}
		return selectOption(in.Get(field), all...)
	}
	inWords := func(code string) string { return capitalise(strings.ReplaceAll(code, "_", " ")) }
	branches, _ := state.Read(v.State, func(s *state.View) ([]string, error) { return s.CountedBranches(v.who.Tenant), nil }) // the list reports a failure
	p := &ui.Customers{
		Due:      in.Get("due"),
		Country:  in.Get("country"),
		MayStart: v.mayOpen("openNewVerification"),
		Purposes: purposeOptions("compliance"),
	}
	p.MayReview = v.mayOpen("openReview")
	p.Filters = []ui.Filter{
		{Name: "status", Label: "Status", Options: options("status", "Any status", customers.Statuses(),
			func(s string) string {
				return strings.Replace(customerStatus(s).Text, "Monitored", "Monitored or imported", 1)
			})},
		{Name: "risk", Label: "Risk", Options: options("risk", "Any risk", ruleset.Ratings(), func(s string) string { return capitalise(s) + " risk" })},
		{Name: "match", Label: "True matches", Options: selectOption(in.Get("match"), ui.Option{Text: "Listed or not"}, ui.Option{Value: "pep", Text: "PEPs"},
			ui.Option{Value: "other", Text: "Other true matches"})},
		{Name: "document_type", Label: "Document", Options: options("document_type", "Any document", ruleset.DocumentTypes(), inWords)},
		{Name: "branch", Label: "Branch", Options: options("branch", "Any branch", branches, func(s string) string { return s })},
	}
	if p.Due != "" {
		p.Filters = append(p.Filters, ui.Filter{Name: "within_days", Label: "Period", Options: selectOption(in.Get("within_days"),
			ui.Option{Text: "Within 30 days"}, ui.Option{Value: "0", Text: "By today"}, ui.Option{Value: "90", Text: "Within 90 days"},
			ui.Option{Value: "366", Text: "Within a year"})})
	}
	for _, name := range []string{"due", "within_days", "status", "risk", "match", "document_type", "branch", "country"} {
		if in.Get(name) != "" {
			p.Applied = append(p.Applied, ui.Pair{Name: name, Value: in.Get(name)})
		}
	}
	return p
}

func (v *requestContext) showCustomers() error {
	in := v.r.URL.Query()
	p := v.customersPage(in)
	q, err := customerQuery(in)
	if err != nil {
		return err
	}
	page, err := v.Subjects.List(v.ctx(), v.who, q)
	if err != nil {
		return err
	}
	p.Found = ui.Found{Total: page.Total, Building: page.Building, Indexed: page.Indexed, Unreadable: page.Unreadable}
	for _, r := range page.Customers {
		p.Customers = append(p.Customers, v.customerRow(r))
	}
	if page.Next != "" {
		in.Set("cursor", page.Next)
		p.Next = customersPath + "?" + in.Encode()
	}
	return v.render("Customers", p)
}

func (v *requestContext) exportCustomers() error {
	in := v.r.PostForm
	q, err := customerQuery(in)
	if err = cmp.Or(err, v.requirePurpose(in.Get("purpose"))); err == nil {
		err = v.ExportCustomers(v.w, v.r, v.who, q, csvSeparator(in))
	}
	return err
}

func csvSeparator(in url.Values) rune {
	if in.Get("separator") == "semicolon" {
		return ';'
	}
	return ','
}
