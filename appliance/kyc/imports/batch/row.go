package batch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// intake takes in rows for one caller. A run passes it a page at a time, and an import a single row.
type intake struct {
	s         *Service
	caller    access.Caller
	tenant    *keys.Tenant
	monitor   bool
	isVouched bool // two people have approved the rows
}

// Row is a customer of a file or an import, with what was found and done. It is looked up, screened, enrolled and concluded, in
// that order.
type Row struct {
	*customerfile.Customer
	in *intake

	onFile
	isUnaccepted bool // an import has the person as no customer
	result       *screening.Result
	change       string // what enrolment did
	isNew        bool   // it has created the subject
	caseID       string // of the open case

	erased  []byte // the index of its reference, or of the earlier one, if that was erased during an import
	earlier earlierReference

	kept       []match.Query // the record's identities
	queries    []match.Query // what is screened: the row's own, and then those on file
	ownQueries int
	lostName   bool // there was no room for all that is on file
	damaged    bool // something on file cannot be read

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

// Find looks up the customer in a row of an import. isVouched means that two people have approved that import.
func (s *Service) Find(c access.Caller, customer *customerfile.Customer, isVouched bool) (*Row, error) {
	tenant, err := s.store.TenantKey(c.Tenant)
	if err != nil {
		return nil, err
	}
	in := &intake{s: s, caller: c, tenant: tenant, monitor: true, isVouched: isVouched}
	page, err := in.lookUp(*customer)
	if err != nil {
		return nil, err
	}
	return page[0], in.openIdentities(page[0])
}

// Subject returns the customer's subject, or "" until Enrol has made one.
func (c *Row) Subject() string { return c.subject.GetId() }

// Record returns the monitoring record as it was found, or nil. A new one has only its id.
func (c *Row) Record() *command.Session { return c.record }

// Index returns the blind index of the customer's reference or, if only the earlier one was erased, of that.
func (c *Row) Index() []byte {
	if c.erased != nil {
		return c.erased
	}
	return c.index
}

// Query returns the row's own identity.
func (c *Row) Query() match.Query { return c.queries[0] }

// IsOtherPerson reports whether the monitoring record has a wholly different identity, which a file cannot replace.
func (c *Row) IsOtherPerson() bool { return c.keepsIdentity }

// AlsoScreen adds the identity on the row's scanned document. Call it before Screen.
func (c *Row) AlsoScreen(q match.Query) {
	c.setQueries(addQueries(slices.Clone(c.queries[:c.ownQueries]), q))
}

func (c *Row) setQueries(own []match.Query) {
	c.queries, c.lostName = keepEarlier(own, c.kept)
	c.ownQueries = len(own)
}

// Screen compares the customer with the lists. It waits for those that are being loaded.
func (c *Row) Screen(ctx context.Context) (err error) {
	in := c.in
	for {
		if c.result, err = in.s.screening.Search(ctx, in.caller.Tenant, c.subject.GetId(), c.queries...); err == nil {
			c.result = cmp.Or(c.result, &screening.Result{Missing: screening.NoList})
			err = cmp.Or(in.findStanding(ctx, c), in.checkUnread(ctx, c))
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
	case c.result.Missing == screening.Unloaded && in.monitor: // rescreening would compare only later changes
		return problem.New(problem.Unavailable, "the screening lists could not be loaded, so nobody can be put under monitoring now").
			WithAdvice("send the file again in a minute; the node's log has the cause")
	}
	return nil
}

// isTransient reports whether an error says nothing about the data that was being read.
func isTransient(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || errors.Is(err, screening.ErrLoading) || errors.Is(err, keys.ErrSealed))
}

// Outcome returns the columns result, note and case of a screened row. Call it once, after any enrolment.
func (c *Row) Outcome() (result, note, caseID string, err error) {
	err = c.in.conclude(c)
	return c.verdict(), c.note(), c.caseID, err
}

// conclude adds to screened rows what stands against their customers, and the open cases.
func (in *intake) conclude(page ...*Row) error {
	return in.s.store.State.View(func(v *state.View) error {
		for _, c := range page {
			c.mergeStanding()
			session := cmp.Or(c.openIn, c.record.GetId())
			if session == "" {
				continue
			}
			open, err := v.Case(in.caller.Tenant, session)
			if err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
			if err == nil && open.State != state.CaseDecided {
				c.caseID = state.DecidingCaseID(open)
			}
		}
		return nil
	})
}

// event returns an audit event about a number of rows. It has neither a name nor the file's name, which may be one.
func (in *intake) event(reason string, lists []screening.Source, rows int) *command.Event {
	e := proposal.Event(in.caller, audit.ScreeningFile, "request", in.caller.Request)
	e.Reason = reason
	e.Facts = map[string]string{"rows": strconv.Itoa(rows), "monitor": strconv.FormatBool(in.monitor)}
	in.nameLists(e, lists)
	return e
}

// nameLists adds to an audit event what rows were screened with.
func (in *intake) nameLists(e *command.Event, lists []screening.Source) {
	e.Models = []string{"matcher@" + match.Version}
	in.s.screening.IdentifyLists(e, lists)
}

func queryOf(c *customerfile.Customer) match.Query {
	return match.Query{Names: c.Names, Kind: c.Kind, Births: c.Births, Nationalities: c.Nationalities, Documents: c.Documents}
}

func sameQuery(a, b match.Query) bool {
	return a.Kind == b.Kind && slices.Equal(a.Names, b.Names) && slices.Equal(a.Births, b.Births) &&
		slices.Equal(a.Nationalities, b.Nationalities) && slices.Equal(a.Documents, b.Documents)
}
