package batch

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/table"
	"gatehouse/engine/cgroup"
)

const (
	// pageSize is the number of rows that are screened, enrolled and answered together. It bounds how long one
	// view or one command keeps verifications from the state.
	pageSize = 256
	// maxTries limits how often a page is repeated because a list, a key or a subject has changed meanwhile.
	maxTries = 50
	// loadingPause is the time between two looks at lists that are being loaded.
	loadingPause = time.Second
)

func workers() int { return max(1, cgroup.Cores()/2) }

// Options says what a run does besides screening.
type Options struct {
	Monitor   bool // keep the customers under monitoring
	Semicolon bool // separate the result's columns by semicolons, as spreadsheets expect where decimals have a comma
	Mapping   table.Mapping
	Encoding  string // see customerfile.Options
}

// Run is the screening of one file.
type Run struct {
	intake
	name      string
	content   []byte // until it is parsed
	customers []customerfile.Customer
	columns   []table.Column
	totals    []int // lines that were skipped
	semicolon bool

	audited []screening.Source // the lists that the latest audit event names
	summary Summary

	survey   customerfile.Survey
	warnings []string // of the reader
}

// Rows returns the number of customers in the file, which is the number of rows in the result.
func (r *Run) Rows() int { return len(r.customers) }

// Close releases the run's place on the node.
func (r *Run) Close() { r.s.runs.Release(1) }

// Start checks that the parsed file can be processed as asked, and records that in the audit log. An error means
// that nothing was stored.
func (r *Run) Start(ctx context.Context) (err error) {
	if err := r.s.store.Cluster.Read(ctx); err != nil {
		return err
	}
	if r.tenant, err = r.s.store.TenantKey(r.caller.Tenant); err != nil {
		return err
	}
	first := &Row{Customer: &r.customers[0], in: &r.intake}
	first.setQueries(rowQueries(first.Customer))
	if err := first.Screen(ctx); err != nil {
		return err
	}
	r.audited = first.result.Lists
	return r.s.store.Record(ctx, r.caller, r.event("started", r.audited, r.Rows()))
}

// Write screens and enrols the customers, and writes the result as CSV. A row is written only once its
// enrolment is committed. After an error the result is incomplete.
func (r *Run) Write(ctx context.Context, w io.Writer) error {
	err := r.writePages(ctx, w)
	e := r.event("finished", r.audited, r.summary.Clear+r.summary.Alerts+r.summary.NotScreened)
	if err != nil {
		e.Reason = "interrupted"
	}
	e.Facts["alerts"], e.Facts["not_screened"] = strconv.Itoa(r.summary.Alerts), strconv.Itoa(r.summary.NotScreened)
	return errors.Join(err, r.s.store.Record(context.WithoutCancel(ctx), r.caller, e))
}

func (r *Run) writePages(ctx context.Context, w io.Writer) error {
	out := newReport(w, r.Rows(), r.semicolon, r.describeFile())
	for customers := range slices.Chunk(r.customers, pageSize) {
		page, err := r.processPage(ctx, customers)
		for try := 1; try < maxTries && (records.IsListsChanged(err) || records.ShouldRetry(ctx, err)); try++ {
			if err = r.s.store.Cluster.Read(ctx); err == nil {
				page, err = r.processPage(ctx, customers)
			}
		}
		if err != nil {
			return err
		}
		for i := range page {
			if lists := page[i].result.Lists; !slices.Equal(lists, r.audited) {
				if err := r.s.store.Record(ctx, r.caller, r.event("lists_changed", lists, out.remaining-i)); err != nil {
					return err
				}
				r.audited = lists
			}
		}
		if err := out.write(page); err != nil {
			return err
		}
		for _, c := range page {
			r.summary.add(c)
		}
	}
	return nil
}

func (r *Run) processPage(ctx context.Context, customers []customerfile.Customer) ([]*Row, error) {
	page, err := r.lookUp(customers...)
	if err != nil {
		return nil, err
	}
	group, inGroup := errgroup.WithContext(ctx)
	for part := range slices.Chunk(page, (len(page)+workers()-1)/workers()) {
		group.Go(func() error {
			if err := r.s.cores.Acquire(inGroup, 1); err != nil {
				return err
			}
			defer r.s.cores.Release(1)
			for _, c := range part {
				if err := r.openIdentities(c); err != nil {
					return err
				}
				if err := c.Screen(inGroup); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	if r.monitor {
		if err := r.enrol(ctx, page); err != nil {
			return nil, err
		}
	}
	return page, r.conclude(page...)
}
