package console

import (
	"fmt"
	"slices"
	"strconv"

	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const approvalsPath = "/console/approvals"

// approvalAudience admits whoever may see at least one kind of request.
func approvalAudience() (all audience) {
	for _, operation := range []string{"getRules", "getSettings", "getRetention", "getLists", "getTrust", "getModels", "listCases"} {
		one := like(operation)
		all.roles = append(all.roles, one.roles...)
		all.while |= one.while
	}
	slices.Sort(all.roles)
	all.roles = slices.Compact(all.roles)
	return all
}

// pageAfterApproval returns the approvals page if the form came from there, and otherwise the request's own page.
func (v *requestContext) pageAfterApproval(own string) string {
	if v.r.PostForm.Get("back") == "approvals" {
		return approvalsPath
	}
	return own
}

func (v *requestContext) showApprovals() error {
	all, err := v.Approvals.List(v.ctx(), v.who)
	if err != nil {
		return err
	}
	p := &ui.Approvals{Form: newForm()}
	if p.Trouble, err = v.closedRequest(); err != nil {
		return err
	}
	var sessions []string
	for _, r := range all {
		if r.Session != "" && len(sessions) == casesPerPage {
			p.MoreCases++
			continue
		}
		a := ui.Approval{At: timeFromNs(r.AtNs), Own: r.Own, Session: r.Session, LinkText: "View"}
		if r.By != "" {
			a.By = v.actorLabel(r.By)
		}
		if r.MayDecide && !r.Own {
			a.LinkText = "Review"
		}
		if r.Session != "" {
			v.describeCaseRequest(&a, &r)
			p.Requests, sessions = append(p.Requests, a), append(sessions, r.Session)
			continue
		}
		if err := v.describeChangeRequest(&a, &r); err != nil {
			return err
		}
		if a.Own || !r.MayDecide {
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
	case approval.Detachment:
		a.Title, a.Icon, a.Link = "Detach a verification", "erase", "/console/sessions/"+r.Session+"/correct"
		a.Text = "It was made under the wrong reference. Its pictures and data would be deleted."
	case approval.SecondReview:
		a.Title, a.Icon, a.Text = "Second review", "queue", "One reviewer has decided. A second must decide without seeing that decision."
	case approval.Acceptance:
		a.Title, a.Icon, a.Text = "Accept a true match", "shield", "The customer is, or was judged to be, a true match on a watchlist, and would be approved."
		if !slices.ContainsFunc(r.Reasons, state.IsHitReason) {
			a.Title, a.Icon, a.Text = "Second approval", "flag", "One person has approved in spite of a finding, or of a conflict with what is on file."
		}
	case approval.Reversal:
		a.Title, a.Icon, a.Text = "Reverse a true match", "shield", "A true match on a watchlist would become a false positive."
	}
}

// describeChangeRequest says what a change of the configuration does. Changes whose review needs more than that, such
// as a list's entries or a dry run of the models, are approved on their own page.
func (v *requestContext) describeChangeRequest(a *ui.Approval, r *approval.Request) error {
	switch r.Kind {
	case approval.Rules, approval.Settings:
		v.describePolicyRequest(a, r)
	case approval.Retention:
		a.Title, a.Icon, a.Text = "Retention periods", "archive", "The periods take effect a day after the approval."
		was := "nothing is deleted automatically"
		if r.Retention.Periods != nil {
			was = periodsText(r.Retention.Periods)
		}
		a.Changes = []ui.ValueChange{{Path: "Kept after the end of a relationship", Was: was, Is: periodsText(r.Retention.Next)}}
		if v.mayOpen("openRetention") {
			a.Link, a.LinkText = "/console/retention", "See what is deleted"
		}
		a.Approve, a.Reject = &ui.Action{Path: "/console/retention/approve"}, &ui.Action{Path: "/console/retention/withdraw"}
		for _, one := range periodViews(r.Retention.Next) {
			a.Approve.Fields = append(a.Approve.Fields, ui.Pair{Name: one.Field, Value: strconv.Itoa(one.Months)})
		}
	case approval.ListVersion:
		w := r.List.Waiting
		a.Title, a.Icon, a.Link = "New version of the watchlist "+r.List.Name, "list", "/console/lists/"+r.List.Name
		a.Text = fmt.Sprintf("%d entries added, %d changed, %d removed. %s", w.Added, w.Changed, w.Removed, toSentence(screening.WhyFourEyes(r.List)))
	case approval.ListUndo:
		a.Title, a.Icon, a.Link = "Undo on the watchlist "+r.List.Name, "list", "/console/lists/"+r.List.Name
		if a.Text = "The previous version would be active again."; r.List.Before == nil {
			a.Text = "No version would be active, and customers would not be compared with this list."
		}
		a.Text += " The request lapses after 24 hours."
	case approval.Trust:
		s, err := v.Trust.Status(v.ctx(), v.who)
		if err != nil {
			return err
		}
		if a.Title, a.Icon, a.Link = "Trust store", "shield", trustPath; s.Pending != nil {
			added, removed := s.Pending.Totals()
			a.Text = fmt.Sprintf("Items: %d added, %d removed. CSCAs: %d added, %d removed.", len(s.Pending.Added), len(s.Pending.Removed), added, removed)
		}
	case approval.UserDeletion:
		a.Title, a.Icon, a.Link = "Delete a former user", "erase", "/console/staff"
		a.Text = "The name and login of " + v.Staff.Name(v.who.Tenant, r.User) + " would be deleted for good. The audit log keeps the ID."
	case approval.Import:
		m := r.Import
		a.Title, a.Icon, a.Link = "Import of customers", "list", "/console/customers"
		a.Text = fmt.Sprintf("%d customers with %d pictures. Check the files, and approve them with: gatehouse customers import FILE --approve",
			m.Rows, m.Pictures)
		if m.Undo != nil {
			a.Title, a.Icon = "Undo an import of customers", "erase"
			a.Text = fmt.Sprintf("Up to %d customers would be erased. Approve it with: gatehouse customers undo-import %s --approve", m.Rows, m.Id)
		}
	case approval.TenantAction:
		describeTenantRequest(a, r)
	case approval.BackupChange:
		a.Title, a.Icon, a.Link = "Backup", "key", backupsPath
		a.Text = toSentence(archiver.DescribeProposal(r.Backup)) + " Approve it with: gatehouse backup approve " + r.Backup.Id
	case approval.ModelStep:
		s, err := v.Migration.Status(v.ctx())
		if err != nil {
			return err
		}
		if s.Proposal != nil { // the proposer may belong to another tenant
			a.By = s.ProposerName(v.Staff.Name)
		}
		a.Title, a.Icon, a.Link, a.Text = "Model migration", "model", modelsPath, toSentence(models.DescribeProposal(r.Models))
	}
	return nil
}

func (v *requestContext) describePolicyRequest(a *ui.Approval, r *approval.Request) {
	path, n := "/console/"+string(r.Kind), r.Policy.Number
	name, version := "Settings", versionName(n)
	if a.Icon = "sliders"; r.Kind == approval.Rules {
		name, a.Icon = "Rules", "rules"
	}
	if r.Policy.Undo {
		version = "roll back to " + version
	}
	a.Title, a.Link, a.LinkText = name+": "+version, fmt.Sprintf("%s?version=%d", path, n), "View"
	if a.Changes = v.versionChanges(string(r.Kind), n); len(a.Changes) == 0 {
		a.Text = "Only the text differs from the active version."
	}
	resolve := func(approve string) *ui.Action {
		fields := []ui.Pair{{Name: "change", Value: strconv.FormatUint(r.Policy.Change, 10)}, {Name: "approve", Value: approve}}
		return &ui.Action{Path: path + "/approval", Fields: fields}
	}
	a.Approve, a.Reject = resolve("yes"), resolve("no")
}
