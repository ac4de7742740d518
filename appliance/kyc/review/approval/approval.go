// Package approval shows a caller what awaits a second person, of all the kinds that state.ProposalKind registers, and
// approves or rejects it.
//
// A request is shown only to the roles that may read what it would change. The package must never reveal a secret vote, or
// who cast it.
package approval

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Request is something that one person has asked for, and that a second must agree to.
type Request struct {
	state.Pending
	By  string // empty for a second review of another person, whose first vote is secret
	Own bool
	// MayDecide is true if the caller's roles may approve or reject it.
	MayDecide bool
	WhyNot    string   // why the caller cannot approve it; empty if they can
	Reasons   []string // of its case
	facts     []string // about a held command
	// IsOptional marks a version of a list that its importer could also activate alone.
	IsOptional bool
	// Position orders the requests by age. It does not change, and is short enough for a cursor.
	Position string
}

var positionPattern = regexp.MustCompile(`^[0-9a-f]{32}$`)

// IsPosition reports whether text has the form of a request's Position.
func IsPosition(text string) bool { return positionPattern.MatchString(text) }

// MayApprove reports whether the caller has the roles for it, and can be the second person now.
func (r Request) MayApprove() bool { return r.WhyNot == "" }

// ToConfirm returns what the approver must confirm, and cannot tell from the command that approves r.
func (r Request) ToConfirm() []string {
	facts := r.facts
	switch r.Kind {
	case state.ProposedRules, state.ProposedSettings:
		facts = append(facts, fmt.Sprintf("the new version: gatehouse %s show --version %d", r.Kind.Spec().Name, r.Proposal.Number))
	case state.ProposedRetention:
		row := r.Row.(*command.Retention)
		facts = append(facts, "new periods: "+state.PeriodFlags(row.Next))
		if row.Periods != nil {
			facts = append(facts, "periods in force: "+state.PeriodFlags(row.Periods))
		}
	case state.ProposedTrust:
		facts = append(facts, "the changed certificates: gatehouse trust show")
	case state.ProposedCanary:
		facts = append(facts, "pack: "+r.Object, fmt.Sprintf("share of the sessions: %d %%", r.Row.(*command.Models).Proposal.Percent))
	case state.ProposedModelPromotion:
		facts = append(facts, "pack: "+r.Object)
	case state.ProposedBackup:
		if change := r.Row.(*command.BackupProposal); change.Target != "" {
			facts = append(facts, "the data of all tenants goes to: "+change.Target, "its keys go to: "+change.Keys)
		} else {
			facts = append(facts, "effect: the proposer's new recovery secret opens the data of all tenants")
		}
	case state.ProposedListUndo:
		facts = append(facts, "the version to undo: gatehouse lists show "+r.Object)
	case state.ProposedListVersion:
		facts = append(facts, "the changed entries: gatehouse lists show "+r.Object)
	case state.ProposedTenantDeletion, state.ProposedTenantExport:
		tenant := r.Row.(*command.Tenant)
		facts = append(facts, "tenant: "+tenant.Name)
		for _, key := range tenant.Requests[0].Recipients {
			facts = append(facts, "receiver's key: "+key)
		}
	case state.ProposedImport, state.ProposedImportUndo:
		row := r.Row.(*command.CustomerImport)
		facts = append(facts, "import: "+row.Id, fmt.Sprintf("SHA-256 of the file: %x", row.FileSha256))
	}
	return facts
}

// AfterApproval says what is left to do once r is approved, or returns "".
func (r Request) AfterApproval() string {
	switch r.Kind {
	case state.ProposedBackup, state.ProposedImport:
		return "its proposer must now repeat their command"
	case state.ProposedSlot, state.ProposedTenantKey:
		return "its proposer must now repeat their command"
	case state.ProposedTenantExport:
		return "the export can now be downloaded with 'gatehouse tenant export'"
	case state.ProposedRetention:
		return "the periods take effect in a day"
	}
	return ""
}

// Route returns the method and the path of the call that approves r.
func (r Request) Route() string {
	operation, object := r.Kind.Spec().Approve, r.Object
	if r.Held != nil {
		operation, object = "approveProposal", r.ID
	}

	route := access.RouteOf(operation)
	path, rest, hasParameter := strings.Cut(route.Path, "{")
	if hasParameter {
		_, rest, _ = strings.Cut(rest, "}")
		path += object + rest
	}
	return route.Method + " " + path
}

// Service lists and settles the pending requests. It is safe for concurrent use.
type Service struct {
	// Settlers has the use cases of the kinds that need more than sending a held command again. The node sets it before it serves.
	Settlers map[state.ProposalKind]Settler
	// UserName returns the name in a user's row, which need not be stored yet.
	UserName func(*command.User) string

	store *records.Store
}

// New returns a Service.
func New(store *records.Store) *Service {
	return &Service{store: store, UserName: (*command.User).GetId}
}

// List returns the requests that the caller may see, the oldest first. It reads all open cases.
func (s *Service) List(ctx context.Context, c access.Caller) ([]Request, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	found, err := s.collect(ctx, c, true)
	for i := range found.all {
		found.all[i].facts = s.describeHeld(found.all[i].Pending)
	}
	slices.SortFunc(found.all, func(a, b Request) int { return cmp.Compare(a.Position, b.Position) })
	return found.all, err
}

// Count returns how many requests wait for the caller. It is cheap enough for every page: it needs no quorum, and
// reads only the most urgent cases of each queue. partial is true if there are further cases.
func (s *Service) Count(ctx context.Context, c access.Caller) (n int, partial bool, err error) {
	found, err := s.collect(ctx, c, false)
	for _, r := range found.all {
		if r.MayApprove() {
			n++
		}
	}
	return n, found.partial, err
}

// collector gathers the requests of one view of the state.
type collector struct {
	view    *state.View
	caller  access.Caller
	nowNs   int64
	kinds   []state.ProposalKind // that the caller may see
	all     []Request
	partial bool
}

func (s *Service) collect(ctx context.Context, c access.Caller, allCases bool) (*collector, error) {
	found := &collector{caller: c, nowNs: s.store.Now().UnixNano()}
	for _, kind := range state.ProposalKinds() {
		if read := kind.Spec().Read; read != "" && found.may(read) {
			found.kinds = append(found.kinds, kind)
		}
	}

	return found, s.store.State.View(func(v *state.View) error {
		found.view = v
		waiting, err := v.Proposals(c.Tenant, found.nowNs)
		if err != nil {
			return err
		}
		waiting = slices.DeleteFunc(waiting, func(p state.Pending) bool { return !slices.Contains(found.kinds, p.Kind) })
		if err := found.add(waiting, nil); err != nil {
			return err
		}
		if err := found.addListVersions(); err != nil {
			return err
		}
		return found.addCases(ctx, allCases)
	})
}

// may reports whether the caller can use an operation of the API.
func (c *collector) may(operation string) bool {
	r := access.RouteOf(operation)
	return c.caller.CanAccess(r) && !c.caller.IsSuspendedFrom(r)
}

func (c *collector) add(waiting []state.Pending, reasons []string) error {
	for _, p := range waiting {
		spec := p.Kind.Spec()
		hasRole := spec.Role == "" || c.caller.HasRole(access.Role(spec.Role))
		own := p.Proposal.By.GetId() == c.caller.Client
		refusal, err := c.view.CheckApproverOf(p, c.caller.Client, c.nowNs)
		if err != nil {
			return err
		}
		if p.Secret && !own {
			p.Proposal = nil
		}

		request := Request{
			Pending:   p,
			By:        p.Proposal.GetBy().GetId(),
			Own:       own,
			MayDecide: hasRole && c.may(spec.Approve),
			Reasons:   reasons,
			Position:  positionOf(p),
		}
		request.WhyNot = whyNot(request, refusal)
		c.all = append(c.all, request)
	}
	return nil
}

// addListVersions adds the versions that others have imported and left inactive, although they need no second person. Nobody is
// screened against them until one of the officers acts.
func (c *collector) addListVersions() error {
	if !c.may(state.ProposedListVersion.Spec().Approve) {
		return nil
	}
	lists, err := c.view.Lists(c.caller.Tenant)
	if err != nil {
		return err
	}

	for _, l := range lists {
		w := l.Waiting
		if w == nil || w.Second || w.ImportedBy.GetId() == c.caller.Client {
			continue
		}
		p := state.Pending{
			ID:       state.ListVersionProposalID(l),
			Kind:     state.ProposedListVersion,
			Proposal: &command.Proposal{By: w.ImportedBy, AtNs: w.ImportedNs},
			Home:     l.Tenant,
			Object:   l.Name,
			Row:      l,
			SinceNs:  w.ImportedNs,
		}
		c.all = append(c.all, Request{
			Pending:    p,
			By:         w.ImportedBy.GetId(),
			MayDecide:  true,
			IsOptional: true,
			Position:   positionOf(p),
		})
	}
	return nil
}

func positionOf(p state.Pending) string {
	return fmt.Sprintf("%016x%.8x", p.SinceNs, sha256.Sum256([]byte(p.Kind.Spec().Name+" "+p.Object)))
}

// whyNot words what keeps the caller from approving, given the answer of the four-eyes check.
func whyNot(r Request, refusal state.Refusal) string {
	const notSecond = "you cannot be the second person"
	switch {
	case r.IsApproved:
		return "it is approved, and waits for its proposer to repeat the command; until then it can be rejected"
	case r.Own:
		return "it is yours, so another person must approve it"
	case !r.MayDecide:
		return "your roles cannot approve it"
	case refusal == "":
		return ""
	case r.Secret: // the cause would point to the voter
		return notSecond
	case refusal == state.ApproverTooNew:
		return notSecond + ": your credential was created after the proposal"
	case refusal == state.ApproverRelated:
		return notSecond + " within the cooling-off period: your credential created or reset the proposer's, " +
			"or the other way round, or one stems from an emergency access"
	case refusal == state.SameCreator:
		return notSecond + " within the cooling-off period: one person created or reset both your credential and the proposer's"
	}
	return notSecond + ": you count as one of those who have asked for it"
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
	for _, kind := range c.kinds {
		waiting, err := c.view.CaseProposals(kind, row, c.nowNs)
		if err != nil {
			return err
		}
		if err := c.add(waiting, row.Reasons); err != nil {
			return err
		}
	}
	return nil
}
