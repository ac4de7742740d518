package customers

import (
	"cmp"
	"context"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/audit"
	"gatehouse/store/id"
)

// Query selects customers. Empty fields select all.
type Query struct {
	directory.Traits
	// Due is directory.ReviewDue or DocumentDue, and selects those for whom that is due within WithinDays, or overdue.
	Due        string
	WithinDays int
	Cursor     string // Next of the previous page
	Limit      int
}

// Page is one page of a list of customers.
type Page struct {
	directory.Result
	Customers []*Record
	Next      string // empty on the last page
}

// maxWithinDays is the longest time between two reviews, and the longest life of a document.
const maxWithinDays = 3660

// filter checks a query, and converts it.
func (q Query) filter(today directory.Day) (f directory.Filter, err error) {
	typed := strings.TrimSpace(q.Country)
	q.Country = string(country.Parse(typed))
	for _, one := range []struct {
		field, value string
		values       []string
	}{{"status", q.Status, Statuses()}, {"risk", q.Risk, ruleset.Ratings()}, {"document_type", q.Document, ruleset.DocumentTypes()},
		{"due", q.Due, []string{directory.ReviewDue, directory.DocumentDue}}} {
		if one.value != "" && !slices.Contains(one.values, one.value) {
			return f, problem.New(problem.BadValue, "%s must be one of %s", one.field, strings.Join(one.values, ", ")).WithField(one.field)
		}
	}
	switch {
	case typed != "" && q.Country == "":
		return f, problem.New(problem.BadValue, "the country is unknown: write its code or English name, such as AT, AUT or Austria").WithField("country")
	case q.WithinDays < 0 || q.WithinDays > maxWithinDays:
		return f, problem.New(problem.BadValue, "within_days must be 0 to %d", maxWithinDays).WithField("within_days")
	}
	f = directory.Filter{Traits: q.Traits, Due: q.Due, Until: today + directory.Day(q.WithinDays), Limit: q.Limit}
	switch {
	case q.Cursor == "":
	case q.Due == "":
		f.After, err = q.Cursor, id.Check(id.Subject, q.Cursor)
	default: // a date in the cursor would tell the browser's history what is due for whom
		var skip uint64
		skip, err = strconv.ParseUint(q.Cursor, 10, 30)
		f.Skip = int(skip)
	}
	if err != nil {
		return f, problem.New(problem.BadValue, "invalid cursor: use the one from the previous page").WithField("cursor")
	}
	return f, nil
}

// find returns the subjects of a page, and the rules by which they are rated.
func (s *Service) find(ctx context.Context, c access.Caller, q Query) (r directory.Result, periods []policy.RiskPeriod, err error) {
	today, unknown := s.Today(c.Tenant)
	f, err := q.filter(today)
	if err = cmp.Or(requireStaff(c), unknown, err); err != nil {
		return r, nil, err
	}
	if r, err = s.Directory.List(ctx, c.Tenant, f); err != nil {
		return r, nil, err
	}
	periods, err = s.policies.RiskPeriods(c.Tenant)
	return r, periods, err
}

// List returns a page of customers. It records the access in the audit log before it returns, without the filter.
func (s *Service) List(ctx context.Context, c access.Caller, q Query) (*Page, error) {
	limit := q.Limit
	q.Limit++
	found, periods, err := s.find(ctx, c, q)
	if err != nil {
		return nil, err
	}
	p := &Page{Result: found}
	if len(p.Subjects) > limit {
		p.Subjects = p.Subjects[:limit]
		if p.Next = p.Subjects[limit-1]; q.Due != "" {
			skipped, _ := strconv.Atoi(q.Cursor)
			p.Next = strconv.Itoa(skipped + limit)
		}
	}
	labels := map[string]records.Label{}
	for _, subject := range p.Subjects {
		switch r, err := s.readRecord(c.Tenant, subject, periods); {
		case err == nil:
			p.Customers, labels[r.Subject] = append(p.Customers, r), r.Label
		case !records.IsUnreadable(err):
			return nil, err
		}
	}
	err = s.discloseLabels(ctx, c, "customers", labels)
	p.Customers = slices.DeleteFunc(p.Customers, func(r *Record) bool { return labels[r.Subject].Subject == "" }) // erased meanwhile
	return p, err
}

// ExportList records the export of all customers that a query selects, and returns the function that writes them as CSV.
func (s *Service) ExportList(ctx context.Context, c access.Caller, q Query, separator rune) (write func(io.Writer) error, err error) {
	q.Cursor, q.Limit = "", math.MaxInt
	found, periods, err := s.find(ctx, c, q)
	if err != nil {
		return nil, err
	}
	if found.Building {
		p := problem.New(problem.Unavailable, "this node has read only %d of the customers so far, and the file would be incomplete", found.Indexed)
		p.After = 10 * time.Second
		return nil, p.WithAdvice("try again in a moment")
	}
	e := proposal.Event(c, audit.SubjectListExport, "tenant", c.Tenant)
	e.Facts = map[string]string{"customers": strconv.Itoa(found.Total)}
	if err := s.store.Record(ctx, c, e); err != nil {
		return nil, err
	}
	return func(w io.Writer) error {
		_, err := io.WriteString(w, "\uFEFF") // without a byte order mark, Excel misreads accents
		out := usertext.NewCSVWriter(w, separator)
		err = cmp.Or(err, out.Write([]string{"customer", "reference", "name", "birth_date", "country", "document_type", "document_number",
			"document_expiry", "branch", "status", "risk", "risk_reason", "pep", "true_match", "next_review", "since", "imported"}))
		if err != nil {
			return err
		}
		return s.store.Report(ctx, c.Tenant, "list of customers", func(ctx context.Context, worker *walk.Worker) error {
			return cmp.Or(s.writeRows(ctx, worker, c.Tenant, found.Subjects, periods, out.Write), out.Flush())
		})
	}, nil
}

// exportPage is the number of customers who are read before their rows are written, so that a slow download holds no core.
const exportPage = 256

// writeRows writes the CSV rows of some customers, and leaves out those who cannot be read.
func (s *Service) writeRows(ctx context.Context, w *walk.Worker, tenant string, subjects []string, periods []policy.RiskPeriod,
	write func([]string) error) error {
	for done := 0; done < len(subjects); done += exportPage {
		w.Report(uint64(done), uint64(len(subjects)))
		rows := make([][]string, min(exportPage, len(subjects)-done))
		if err := w.Each(ctx, len(rows), func(i int) error {
			r, err := s.readRecord(tenant, subjects[done+i], periods)
			if err == nil {
				rows[i] = r.row()
			} else if !records.IsUnreadable(err) {
				return err
			}
			return nil
		}); err != nil {
			return err
		}

		task.NoteProgress(ctx)
		for _, row := range slices.DeleteFunc(rows, func(row []string) bool { return row == nil }) {
			if err := write(row); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Record) row() []string {
	return []string{r.Subject, r.Reference, r.Name, r.Birth, r.Country, r.Document, r.Number, Date(r.Expiry), r.Branch, r.Status,
		r.Risk, r.RiskReason(), strconv.FormatBool(r.PEP), strconv.FormatBool(r.TrueMatch), Date(r.NextReview), Date(r.Since),
		Date(r.firstImport())}
}

// RiskReason says why the customer has their rating, or returns "" if no rule applies.
func (r *Record) RiskReason() string {
	if n := r.Rating.Override; n != nil {
		return "set by compliance: " + n.Text
	}
	return strings.Join(r.Rating.Why, "; ")
}

// Date returns the day of t as YYYY-MM-DD, or "" if t is zero.
func Date(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Format(time.DateOnly)
}

// IndexJobs is the walk.Source of the directory. Its builds wait for the galleries, without which the node verifies nobody.
func (s *Service) IndexJobs() ([]walk.Job, error) {
	if ready, _ := s.galleries.Ready(); !ready {
		return nil, nil
	}
	return s.Directory.Jobs()
}

// describer implements directory.Describer.
func (s *Service) describer(tenant string) (directory.Describe, error) {
	periods, err := s.policies.RiskPeriods(tenant)
	return func(store *records.Store, subject string) (*directory.Row, error) {
		r, err := readRecordFrom(store, tenant, subject, periods)
		if err != nil || len(r.Standing.Sessions) == 0 { // all were detached
			return nil, err
		}
		told, err := store.OpenDue(tenant, r.Subject, r.first.Due)
		row := &directory.Row{Traits: r.Traits, Review: directory.DayOf(r.NextReview), Expiry: directory.Never, ReviewTold: told.Review == Date(r.NextReview),
			ExpiryTold: told.Expiry == Date(r.Expiry) || r.Expiry.Before(periods[0].Since)} // documents that expired long ago would be a flood
		if !r.NextReview.IsZero() { // nobody needs a new document from somebody who is no customer
			row.Expiry = directory.DayOf(r.Expiry)
		}
		return row, err
	}, err
}
