package batch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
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

func workers() int { return max(1, runtime.NumCPU()/2) }

// Options says what a run does besides screening.
type Options struct {
	Monitor   bool // keep the customers under monitoring
	Semicolon bool // separate the result's columns by semicolons, as spreadsheets expect where decimals have a comma
	Mapping   list.Mapping
}

// Run is the screening of one file.
type Run struct {
	s         *Service
	caller    access.Caller
	name      string
	content   []byte // until it is parsed
	customers []list.Customer
	columns   []list.Column
	totals    []int // lines that were skipped
	options   Options
	isVouched bool // two people have approved its rows
	tenant    *keys.Tenant

	audited []screening.Source // the lists that the latest audit event names
	summary Summary
}

// row is a customer with what a run has found and done.
type row struct {
	*list.Customer
	index   []byte           // blind index under which a new subject is stored
	subject *command.Subject // nil if the customer is not on file
	record  *command.Session // nil if the customer was never monitored
	sealed  []byte           // the record's identity
	result  *screening.Result
	change  string // what enrolment did
	caseID  string // of the open case

	kept       []match.Query // the record's identities
	queries    []match.Query // what is screened: the row's own, and then those on file
	ownQueries int
	scanned    []match.Query // what an import has read from the row's document, if that differs
	lostName   bool          // there was no room for all that is on file
	damaged    bool          // something on file cannot be read

	standing   []screening.Hit // the customer's open alerts before this run
	openIn     string          // a session that has some of them
	onlyOnFile int             // how many of them the queries did not find

	first          match.Query // the row with which the files about the customer began
	keepsIdentity  bool        // the row has a wholly different identity, which does not replace the record's
	hasFinding     bool
	renamed        bool // the name shares no word with the record's
	unlikeVerified bool // or with that of the customer's verifications
	// listedIn is the header of an ignored column in which the row seems to name somebody who is listed.
	listedIn string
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
	if err := r.s.store.State.View(func(v *state.View) error {
		if v.Version() >= uint64(command.MinVersion(command.Type_MONITOR_CUSTOMERS)) {
			return nil
		}
		return problem.NotFinalised("a file cannot be screened", "")
	}); err != nil {
		return err
	}
	if r.tenant, err = r.s.store.TenantKey(r.caller.Tenant); err != nil {
		return err
	}
	first := row{Customer: &r.customers[0]}
	if err := r.screen(ctx, &first); err != nil {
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
	out := newReport(w, r.Rows(), r.options.Semicolon, r.describeFile())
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
		for i := range page {
			r.summary.add(&page[i])
		}
	}
	return nil
}

func (r *Run) processPage(ctx context.Context, customers []list.Customer) ([]row, error) {
	page := make([]row, len(customers))
	for i := range page {
		page[i].Customer = &customers[i]
	}
	if err := r.lookUp(page); err != nil {
		return nil, err
	}
	group, inGroup := errgroup.WithContext(ctx)
	for part := range slices.Chunk(page, (len(page)+workers()-1)/workers()) {
		group.Go(func() error {
			if err := r.s.cores.Acquire(inGroup, 1); err != nil {
				return err
			}
			defer r.s.cores.Release(1)
			for i := range part {
				if err := r.screen(inGroup, &part[i]); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	if r.options.Monitor {
		if err := r.enrol(ctx, page); err != nil {
			return nil, err
		}
	}
	for i := range page {
		page[i].mergeStanding()
		if r.options.Monitor && page[i].hasFinding {
			r.s.standing.FollowUp(ctx, r.caller.Tenant, page[i].subject.Id)
		}
	}
	return page, r.findCases(page)
}

// screen sets a row's result. It waits for lists that are being loaded.
func (r *Run) screen(ctx context.Context, c *row) (err error) {
	if err := r.openIdentities(c); err != nil {
		return err
	}
	for {
		if c.result, err = r.s.screening.Search(ctx, r.caller.Tenant, c.subject.GetId(), c.queries...); err == nil {
			c.result = cmp.Or(c.result, &screening.Result{Missing: screening.NoList})
			err = cmp.Or(r.findStanding(ctx, c), r.checkUnread(ctx, c))
		}
		if !errors.Is(err, screening.ErrLoading) {
			break
		}
		if err := task.Sleep(ctx, loadingPause); err != nil {
			return err
		}
	}
	switch {
	case err != nil:
		return err
	case c.result.Missing == screening.Unloaded && r.options.Monitor: // rescreening would compare only later changes
		return problem.New(problem.Unavailable, "the screening lists could not be loaded, so nobody can be put under monitoring now").
			WithAdvice("send the file again in a minute; the node's log has the cause")
	}
	return nil
}

// isTransient reports whether an error says nothing about the data that was being read.
func isTransient(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || errors.Is(err, screening.ErrLoading) || errors.Is(err, keys.ErrSealed))
}

// event returns an audit event about a number of rows. It has neither a name nor the file's name, which may be one.
func (r *Run) event(reason string, lists []screening.Source, rows int) *command.Event {
	e := proposal.Event(r.caller, audit.ScreeningFile, "request", r.caller.Request)
	e.Reason, e.Models = reason, []string{"matcher@" + match.Version}
	e.Facts = map[string]string{"rows": strconv.Itoa(rows), "monitor": strconv.FormatBool(r.options.Monitor)}
	r.s.screening.IdentifyLists(e, lists)
	return e
}

func queryOf(c *list.Customer) match.Query {
	return match.Query{Names: c.Names, Kind: c.Kind, Births: c.Births, Nationalities: c.Nationalities, Documents: c.Documents}
}

func sameQuery(a, b match.Query) bool {
	return a.Kind == b.Kind && slices.Equal(a.Names, b.Names) && slices.Equal(a.Births, b.Births) &&
		slices.Equal(a.Nationalities, b.Nationalities) && slices.Equal(a.Documents, b.Documents)
}
