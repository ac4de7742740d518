// Package approval collects everything that awaits four-eyes approval.
//
// It only reads. Each request is approved or rejected by the use case that it belongs to, and is shown only to the
// roles that may read it there. It must never reveal a secret vote, or who cast it.
package approval

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Kind says what a Request is about.
type Kind string

// The kinds of request.
const (
	Rules        Kind = state.Rules
	Settings     Kind = state.Settings
	Retention    Kind = "retention"
	ListVersion  Kind = "list"
	ListUndo     Kind = "list_undo"
	ModelStep    Kind = "models"
	Trust        Kind = "trust"
	TenantAction Kind = "tenant"     // the deletion or export of a tenant
	BackupChange Kind = "backup"     // a new target or recovery secret
	Detachment   Kind = "detachment" // of a session from its customer
	Import       Kind = "import"     // of customers, or its undo
	UserDeletion Kind = "user_deletion"
	SecondReview Kind = "second_review"
	Acceptance   Kind = "acceptance" // of a customer who is a true match, such as a PEP
	Reversal     Kind = "reversal"   // of a true match
)

// Request is something that one person has asked for, and that a second must agree to.
type Request struct {
	Kind Kind
	By   string // empty for a second review of somebody else, whose first vote is secret
	AtNs int64  // for a second review, when the case was opened
	Own  bool
	// MayDecide is true if the caller's roles may approve or reject it. Nobody can approve their own request.
	MayDecide bool
	// The kind determines which of these is set.
	Policy    *command.Proposal
	Retention *command.Retention
	List      *command.List
	Models    *command.Models
	Backup    *command.BackupProposal
	Import    *command.CustomerImport
	User      string
	Session   string
	Reasons   []string // of the session's case
	// Tenant is the one that TenantAction is about.
	Tenant       *command.Tenant
	TenantAction *command.TenantRequest
}

// Service lists the pending requests. It is safe for concurrent use.
type Service struct{ store *records.Store }

// New returns a Service.
func New(store *records.Store) *Service { return &Service{store} }

// List returns the requests that the caller may see, the oldest first. It reads all open cases.
func (s *Service) List(ctx context.Context, c access.Caller) ([]Request, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	found, err := s.collect(ctx, c, true)
	slices.SortStableFunc(found.all, func(a, b Request) int { return cmp.Compare(a.AtNs, b.AtNs) })
	return found.all, err
}

// Count returns how many requests wait for the caller. It is cheap enough for every page: it needs no quorum, and
// reads only the most urgent cases of each queue. partial is true if there are further cases.
func (s *Service) Count(ctx context.Context, c access.Caller) (n int, partial bool, err error) {
	found, err := s.collect(ctx, c, false)
	for _, r := range found.all {
		if r.MayDecide && !r.Own {
			n++
		}
	}
	return n, found.partial, err
}

// collector gathers the requests of one view of the state.
type collector struct {
	view    *state.View
	caller  access.Caller
	all     []Request
	partial bool
}

func (s *Service) collect(ctx context.Context, c access.Caller, allCases bool) (*collector, error) {
	found := &collector{caller: c}
	return found, s.store.State.View(func(v *state.View) error {
		found.view = v
		return cmp.Or(found.addPolicy(Rules, "getRules", "approveRules"), found.addPolicy(Settings, "getSettings", "approveSettings"),
			found.addRetention(), found.addLists(s.store.Now().UnixNano()), found.addTrust(), found.addModels(), found.addDeletions(), found.addImports(),
			found.addTenantActions(s.store.Now().UnixNano()), found.addBackup(s.store.Now().UnixNano()), found.addCases(ctx, allCases))
	})
}

// may reports whether the caller can use an operation of the API.
func (c *collector) may(operation string) bool {
	r := access.RouteOf(operation)
	return c.caller.CanAccess(r) && !c.caller.IsSuspendedFrom(r)
}

// add records a request, which the given operation approves.
func (c *collector) add(r Request, by *command.Actor, atNs int64, approve string) {
	r.By, r.AtNs, r.Own, r.MayDecide = by.GetId(), atNs, by.GetId() == c.caller.Client, c.may(approve)
	c.all = append(c.all, r)
}

func (c *collector) addPolicy(kind Kind, read, approve string) error {
	if !c.may(read) {
		return nil
	}
	s, err := c.view.PolicyStatus(c.caller.Tenant, string(kind))
	if w := s.GetWaiting(); w != nil {
		c.add(Request{Kind: kind, Policy: w}, w.By, w.AtNs, approve)
	}
	return err
}

func (c *collector) addRetention() error {
	if !c.may("getRetention") {
		return nil
	}
	r, err := c.view.Retention(c.caller.Tenant)
	if r.GetNext() != nil && r.ApprovedBy == nil {
		c.add(Request{Kind: Retention, Retention: r}, r.ProposedBy, r.ProposedNs, "approveRetention")
	}
	return err
}

func (c *collector) addLists(nowNs int64) error {
	if !c.may("getLists") {
		return nil
	}
	lists, err := c.view.Lists(c.caller.Tenant)
	for _, l := range lists {
		if w := l.Waiting; w.GetSecond() {
			c.add(Request{Kind: ListVersion, List: l}, w.ImportedBy, w.ImportedNs, "activateList")
		}
		if p := state.PendingUndo(l, nowNs); p != nil {
			c.add(Request{Kind: ListUndo, List: l}, p.By, p.AtNs, "undoList")
		}
	}
	return err
}

func (c *collector) addTrust() error {
	if !c.may("getTrust") {
		return nil
	}
	t, err := c.view.Tenant(c.caller.Tenant)
	if w := t.GetTrustWaiting(); w != nil {
		c.add(Request{Kind: Trust}, w.By, w.AtNs, "approveTrust")
	}
	return err
}

func (c *collector) addDeletions() error {
	t, err := c.view.Tenant(c.caller.Tenant)
	for _, d := range t.GetDeletions() {
		switch p := d.Proposal; {
		case !c.view.IsPending(t.Id, p):
		case id.Check(id.User, d.Object) == nil && c.may("deleteUser"):
			c.add(Request{Kind: UserDeletion, User: d.Object}, p.By, p.AtNs, "deleteUser")
		case id.Check(id.Session, d.Object) == nil && c.may("listCases"):
			c.add(Request{Kind: Detachment, Session: d.Object}, p.By, p.AtNs, "unlinkSubject") // both are for compliance
		}
	}
	return err
}

func (c *collector) addImports() error {
	if !c.may("listCustomerImports") {
		return nil
	}
	all, err := c.view.CustomerImports(c.caller.Tenant)
	for _, m := range all {
		if p := state.AwaitedProposal(m); c.view.IsPending(c.caller.Tenant, p) {
			c.add(Request{Kind: Import, Import: m}, p.By, p.AtNs, "changeCustomerImport")
		}
	}
	return err
}

func (c *collector) addModels() error {
	if !c.may("getModels") {
		return nil
	}
	m, err := c.view.Models()
	if p := m.GetProposal(); p != nil {
		c.add(Request{Kind: ModelStep, Models: m}, p.By, p.AtNs, "promoteModels")
	}
	return err
}

func (c *collector) addTenantActions(nowNs int64) error {
	if !c.may("listTenants") {
		return nil
	}
	all, err := c.view.Tenants()
	for _, t := range all {
		open, err := c.view.TenantRequests(t, nowNs)
		if err != nil {
			return err
		}
		for _, r := range open {
			if r.ApprovedBy == nil {
				c.add(Request{Kind: TenantAction, Tenant: t, TenantAction: r}, r.By, r.AtNs, "approveTenantAction")
			}
		}
	}
	return err
}

func (c *collector) addBackup(nowNs int64) error {
	if !c.may("approveBackupChange") {
		return nil
	}
	p, err := c.view.BackupProposal(nowNs)
	if p != nil && p.ApprovedBy == nil {
		c.add(Request{Kind: BackupChange, Backup: p}, p.By, p.AtNs, "approveBackupChange")
	}
	return err
}

// caseBatch is how many cases are decoded at a time, and how many of each queue Count reads.
const caseBatch = 100

func (c *collector) addCases(ctx context.Context, all bool) error {
	var queues []string
	if c.may("listCases") {
		queues = append(queues, state.QueueReview)
	}
	if c.may("judgeHit") {
		queues = append(queues, state.QueueCompliance)
	}
	for _, queue := range queues {
		for after := ""; ; {
			rows, err := c.view.Cases(c.caller.Tenant, queue, after, caseBatch)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			for _, row := range rows {
				if err := c.addCase(row); err != nil {
					return err
				}
				after = state.CasePosition(row)
			}
			if more := len(rows) == caseBatch; !more || !all {
				c.partial = c.partial || more
				break
			}
		}
	}
	return nil
}

func (c *collector) addCase(row *command.Case) error {
	about := func(kind Kind) Request { return Request{Kind: kind, Session: row.Session, Reasons: row.Reasons} }
	for _, vote := range slices.Backward(state.Votes(row)) {
		if vote.Secret {
			voter := vote.By
			if voter.GetId() != c.caller.Client {
				voter = nil
			}
			c.add(about(SecondReview), voter, row.OpenedNs, "decideCase")
			break
		}
		if state.IsFirstApproval(vote) {
			operation := "judgeHit" // which only compliance may do
			if row.Desk == state.QueueReview {
				operation = "decideCase"
			}
			c.add(about(Acceptance), vote.By, vote.AtNs, operation)
			break
		}
	}
	if !c.may("judgeHit") {
		return nil
	}
	judged, err := c.view.Judgements(row.Tenant, row.Subject)
	if i := slices.IndexFunc(judged, func(j state.Judged) bool { return c.view.IsPending(row.Tenant, j.Reversal) }); i >= 0 {
		c.add(about(Reversal), judged[i].Reversal.By, judged[i].Reversal.AtNs, "judgeHit")
	}
	return err
}
