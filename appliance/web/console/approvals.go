package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const approvalsPath = "/console/approvals"

func (v *requestContext) showApprovals() error {
	all, err := v.Approvals.List(v.ctx(), v.who)
	if err != nil {
		return err
	}
	p := &ui.Approvals{}
	if p.Closed, err = v.closedRequest(); err != nil {
		return err
	}
	var sessions []string
	for _, r := range all {
		if r.Session != "" && len(sessions) == casesPerPage {
			p.MoreCases++
			continue
		}
		a := ui.Approval{
			Title:    r.Kind.Spec().Title,
			Icon:     "four-eyes",
			Session:  r.Session,
			At:       timeFromNs(r.SinceNs),
			Expires:  opt.Value(opt.Time(r.ExpiresNs)),
			Own:      r.Own,
			Facts:    approvalFacts(&r),
			LinkText: "View",
		}
		if r.By != "" {
			a.By = cmp.Or(v.Staff.ActorName(r.Home, r.By), r.By)
		}
		if r.MayApprove() {
			a.LinkText = "Review"
		} else if !r.Own {
			a.WhyNot = toSentence(r.WhyNot)
		}
		if r.Session != "" {
			v.describeCaseRequest(&a, &r)
			p.Requests, sessions = append(p.Requests, a), append(sessions, r.Session)
			continue
		}
		if err := v.describeChangeRequest(&a, &r); err != nil {
			return err
		}
		if !r.MayApprove() {
			a.Approve = nil
		}
		if !r.MayDecide {
			a.Reject = nil
		}
		p.Requests = append(p.Requests, a)
	}
	labels, err := v.Subjects.Labels(v.ctx(), v.who, "approvals", sessions...)
	if err != nil {
		return err
	}
	for i, a := range p.Requests {
		p.Requests[i].Name = labels[a.Session].Name
	}
	return v.render("Approvals", p)
}

// approvalFacts returns what the approver must check, which a request gives as lines of the form "name: value".
func approvalFacts(r *approval.Request) (facts []ui.Pair) {
	for _, line := range r.ToConfirm() {
		name, value, _ := strings.Cut(line, ": ")
		facts = append(facts, ui.Pair{Name: capitalise(name), Value: value})
	}
	return facts
}

// closedRequest explains what became of the request that the user has just tried to approve or reject, too late. It
// returns nil if the page's address names none.
func (v *requestContext) closedRequest() (*ui.Trouble, error) {
	in := v.r.URL.Query()
	kind := in.Get("kind")
	change, err := strconv.ParseUint(in.Get("closed"), 10, 63)
	if err != nil || !(kind == state.Rules && v.mayOpen("changeRules") || kind == state.Settings && v.mayOpen("changeSettings")) {
		return nil, nil
	}
	d, err := v.Policies.Get(v.ctx(), v.who, kind, nil)
	if err != nil || d.Standing.Waiting.GetChange() == change {
		return nil, err
	}
	t := &ui.Trouble{Title: "The request no longer awaits approval", Next: "Your answer has changed nothing.",
		Detail: fmt.Sprintf("It was decided or replaced meanwhile. The active %s are %s.", kind, versionName(d.Standing.Number))}
	if u := state.FindUnpublished(d.Standing, change); u != nil {
		t.Detail = fmt.Sprintf("Version %d of the %s was %s.", u.Number, kind, proposalOutcome(u))
	}
	return t, nil
}

func (v *requestContext) describeCaseRequest(a *ui.Approval, r *approval.Request) {
	a.Link, a.Reasons = "/console/cases/"+state.CaseID(r.Session), v.reasonBadges(r.Reasons)
	switch r.Kind {
	case state.ProposedDetachment:
		a.Icon, a.Link = "erase", "/console/sessions/"+r.Session+"/correct"
		a.Text = "It was made under the wrong reference. Its pictures and data would be deleted."
	case state.ProposedDismissal:
		a.Icon, a.Link = "flag", "/console/customers/"+r.Row.(*command.Session).Subject+"?purpose=compliance#findings"
		a.Text = "A rejection for fraud would count as an error, and the approvals that it has reopened would stand again."
	case state.ProposedDecision:
		a.Icon, a.Text = "queue", "One reviewer has decided. A second must decide without seeing that decision."
	case state.ProposedAcceptance:
		a.Icon, a.Text = "flag", "One person has approved in spite of a finding, or of a conflict with what is on file."
		if slices.ContainsFunc(r.Reasons, state.IsHitReason) {
			a.Title, a.Icon = "Accept a true match", "shield"
			a.Text = "The customer is, or was judged to be, a true match on a watchlist, and would be approved."
		}
	case state.ProposedReversal:
		a.Icon, a.Text = "shield", "A true match on a watchlist would become a false positive."
	}
}

// describeChangeRequest says what a change of the configuration does. Changes whose review needs more than that, such
// as a list's entries or a dry run of the models, are approved on their own page.
func (v *requestContext) describeChangeRequest(a *ui.Approval, r *approval.Request) error {
	switch r.Kind {
	case state.ProposedRules, state.ProposedSettings:
		v.describePolicyRequest(a, r)
	case state.ProposedRetention:
		retention := r.Row.(*command.Retention)
		a.Title, a.Icon, a.Text = "Retention periods", "archive", "The periods take effect a day after the approval."
		was := "nothing is deleted automatically"
		if retention.Periods != nil {
			was = periodsText(retention.Periods)
		}
		a.Changes = []ui.ValueChange{{Path: "Kept after the end of a relationship", Was: was, Is: periodsText(retention.Next)}}
		if v.mayOpen("openRetention") {
			a.Link, a.LinkText = "/console/retention", "See what is deleted"
		}
		a.Approve, a.Reject = &ui.Action{Path: "/console/retention/approve"}, &ui.Action{Path: "/console/retention/withdraw"}
		for _, one := range periodViews(retention.Next) {
			a.Approve.Fields = append(a.Approve.Fields, ui.Pair{Name: one.Field, Value: strconv.Itoa(one.Months)})
		}
	case state.ProposedListVersion:
		list := r.Row.(*command.List)
		w := list.Waiting
		a.Title = "New version of the watchlist " + list.Name
		a.Icon, a.Link = "list", "/console/lists/"+list.Name
		a.Text = fmt.Sprintf("%d entries added, %d changed, %d removed. %s", w.Added, w.Changed, w.Removed, toSentence(screening.WhyFourEyes(list)))
	case state.ProposedListUndo:
		list := r.Row.(*command.List)
		a.Title = "Undo on the watchlist " + list.Name
		a.Icon, a.Link = "list", "/console/lists/"+list.Name
		a.Text = "The previous version would be active again."
		if list.Before == nil {
			a.Text = "No version would be active, and customers would not be compared with this list."
		}
	case state.ProposedTrust:
		s, err := v.Trust.Status(v.ctx(), v.who)
		if err != nil {
			return err
		}
		if a.Title, a.Icon, a.Link = "Trust store", "shield", trustPath; s.Pending != nil {
			added, removed := s.Pending.Totals()
			a.Text = fmt.Sprintf("Items: %d added, %d removed. CSCAs: %d added, %d removed.", len(s.Pending.Added), len(s.Pending.Removed), added, removed)
		}
	case state.ProposedUserDeletion:
		a.Icon, a.Link = "erase", "/console/staff"
		a.Text = "The name and login of " + v.Staff.Name(v.who.Tenant, r.Object) + " would be deleted for good. The audit log keeps the ID."
	case state.ProposedImport:
		files := r.Row.(*command.CustomerImport)
		a.Icon, a.Link = "list", "/console/customers"
		a.Text = fmt.Sprintf("%s with %s. Check the files first.", plural(files.Rows, "customer"), plural(files.Pictures, "picture"))
		if files.Fraud > 0 {
			a.Text += fmt.Sprintf(" It raises a finding for fraud against %d of them.", files.Fraud)
		}
		a.Command = r.Command()
	case state.ProposedImportUndo:
		a.Icon, a.Link = "erase", "/console/customers"
		a.Text = fmt.Sprintf("Up to %s would be erased.", plural(r.Row.(*command.CustomerImport).Rows, "customer"))
		a.Command = r.Command()
	case state.ProposedTenantDeletion, state.ProposedTenantExport:
		describeTenantRequest(a, r)
	case state.ProposedBackup:
		a.Icon, a.Link = "key", backupsPath
		a.Text = toSentence(archiver.DescribeProposal(r.Row.(*command.BackupProposal)))
		addSettlement(a, r)
	case state.ProposedCanary, state.ProposedModelPromotion:
		a.Icon, a.Link = "model", modelsPath
		a.Text = toSentence(models.DescribeProposal(r.Row.(*command.Models)))
	default:
		v.describeHeldRequest(a, r)
	}
	return nil
}

func addSettlement(a *ui.Approval, r *approval.Request) {
	a.Approve = &ui.Action{Path: approvalsPath + "/" + r.ID + "/approve"}
	a.Reject = &ui.Action{Path: approvalsPath + "/" + r.ID + "/reject"}
}

func (v *requestContext) approveProposal() error {
	r, err := v.Approvals.Approve(v.ctx(), v.who, v.r.PathValue("approval"))
	if err != nil {
		return err
	}
	if next := r.AfterApproval(); next != "" {
		approved := ui.Trouble{Title: "The request is approved", Next: toSentence(next)}
		return v.render(approved.Title, &ui.MessagePage{Trouble: approved, Link: approvalsPath, LinkText: "Back to Approvals"})
	}
	return v.redirect(approvalsPath, "done", "proposal-approved")
}

func (v *requestContext) rejectProposal() error {
	_, err := v.Approvals.Reject(v.ctx(), v.who, v.r.PathValue("approval"))
	return v.back("dropped", err)
}

func (v *requestContext) describePolicyRequest(a *ui.Approval, r *approval.Request) {
	path, n := "/console/"+r.Kind.Spec().Name, r.Proposal.Number
	name, version := "Settings", versionName(n)
	a.Icon = "sliders"
	if r.Kind == state.ProposedRules {
		name, a.Icon = "Rules", "rules"
	}
	if r.Proposal.Undo {
		version = "roll back to " + version
	}
	a.Title, a.Link, a.LinkText = name+": "+version, fmt.Sprintf("%s?version=%d", path, n), "View"
	a.Changes = v.versionChanges(r.Kind.Spec().Name, n)
	if len(a.Changes) == 0 {
		a.Text = "Only the text differs from the active version."
	}
	resolve := func(approve string) *ui.Action {
		fields := []ui.Pair{{Name: "change", Value: strconv.FormatUint(r.Proposal.Change, 10)}, {Name: "approve", Value: approve}}
		return &ui.Action{Path: path + "/approval", Fields: fields}
	}
	a.Approve, a.Reject = resolve("yes"), resolve("no")
}

func plural(n uint64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
