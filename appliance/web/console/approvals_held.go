package console

import (
	"cmp"
	"net/http"
	"strings"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// takesTwo reports whether the acts that remove a protection wait for a second person. Only wording depends on it, so it ignores errors.
func (v *requestContext) takesTwo() bool {
	two, _ := state.Read(v.State, func(view *state.View) (bool, error) { return view.TakesTwo(v.who.Tenant), nil })
	return two
}

// whyNotApprove says why the user cannot approve a request, or returns "". The approval checks again, so it ignores errors.
func (v *requestContext) whyNotApprove(kind state.ProposalKind, object string) string {
	why, _ := v.Approvals.WhyNot(v.ctx(), v.who, kind, object)
	return toSentence(why)
}

// stepTaken returns what a step of a deletion has done, because a proposal takes effect at once in a trial or a test tenant.
func (v *requestContext) stepTaken(step string) string {
	isFree, _ := state.Read(v.State, func(view *state.View) (bool, error) { return view.IsFree(v.who.Tenant), nil })
	if isFree && step == state.StepPropose {
		return state.StepApprove
	}
	return step
}

// showAwaiting tells the user that their act was only proposed, and shows its key, link or secret this once.
func (v *requestContext) showAwaiting(p *problem.Problem) error {
	page := &ui.MessagePage{Link: approvalsPath, LinkText: "Open Approvals"}
	page.Title = "A second person must approve this"
	page.Detail = "Nothing has changed yet. Ask a colleague to open Approvals."
	switch {
	case p.Secret == "":
	case strings.HasPrefix(p.Secret, staff.LinkPath):
		page.Secret = &ui.Pair{Name: "link", Value: v.visitor().Origin + p.Secret}
	case strings.HasPrefix(v.r.URL.Path, clientsPath):
		page.Secret = &ui.Pair{Name: "key", Value: p.Secret}
		// The key must be shown even without its profile. No client has the key yet, so a later request could not check it.
		if profile, err := v.encodeProfile(p.Secret); err == nil {
			page.Profile = &ui.Download{Name: profileName(v.typed("name"), cmp.Or(v.r.PathValue("client"), "profile")), JSON: string(profile)}
		}
	default:
		page.Secret = &ui.Pair{Name: "signing secret", Value: p.Secret}
	}
	return v.renderStatus(http.StatusAccepted, page.Title, page)
}

// describeHeldRequest says what follows from approving a held act, and leads to the record that it is about.
func (v *requestContext) describeHeldRequest(a *ui.Approval, r *approval.Request) {
	addSettlement(a, r)
	switch r.Kind {
	case state.ProposedClient, state.ProposedClientKey, state.ProposedVouching, state.ProposedTokenIssuer:
		a.Icon = "key"
	case state.ProposedUser, state.ProposedProvider:
		a.Icon = "people"
	case state.ProposedBackupStop:
		a.Icon = "archive"
		a.Text = "New data would no longer be written to this backup."
	case state.ProposedHoldEnd:
		a.Icon = "lock"
		a.Text = "Once the hold has ended, the record can be erased, and is deleted when its retention period is over."
	case state.ProposedErasure:
		a.Icon = "erase"
		a.Text = "The profile and all verifications would be deleted. That cannot be undone."
	case state.ProposedBackdating:
		a.Icon = "calendar"
		a.Text = "The retention periods would count from that day. Data that is older would be deleted for good."
	case state.ProposedAttachmentRemoval:
		a.Icon = "erase"
		a.Text = "The file would be deleted. That cannot be undone."
	case state.ProposedUnblocking:
		a.Icon = "flag"
		a.Text = "The blocklist would no longer stop this person. That cannot be undone."
		a.Link = "/console/blocklist"
	}

	if r.Held == nil || !v.mayOpen("openCustomer") {
		return
	}
	if subject := r.Held.Events[0].Subject; subject != "" {
		a.Link = "/console/customers/" + subject
		a.LinkText = "View the customer"
	}
}
