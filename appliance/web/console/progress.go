package console

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/picture/format"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// progressWait is how long the page of a running verification waits for the decision. Most take less, so that the
// waiting page is rarely seen.
const progressWait = 2 * time.Second

func progressPath(session string) string { return "/console/sessions/" + session + "/progress" }

func isCollecting(s *session.Session) bool {
	return s.State == state.Created || s.State == state.Collecting
}

// showProgress shows the result of a verification, the pictures that it needs, or a page that reloads itself.
func (v *requestContext) showProgress() error {
	s, err := v.Sessions.Get(v.ctx(), v.who, v.r.PathValue("session"))
	if err == nil && s.State == state.Submitted {
		s, err = v.Sessions.Wait(v.ctx(), v.who, s.Id, progressWait, session.UntilDecided)
	}
	if err != nil {
		return err
	}
	if s.State == state.Submitted {
		v.w.Header().Set("Refresh", "2") // needs no script
	}
	p, err := v.progressPage(s)
	if err != nil {
		return err
	}
	if s.Ticket != nil && isCollecting(s) && v.r.URL.Query().Get("upload") == "" {
		if p.Capture, err = v.captureView(s); err != nil {
			return err
		}
	}
	return v.render(p.Status.Text, p)
}

func (v *requestContext) progressPage(s *session.Session) (*ui.Progress, error) {
	labels, err := v.Subjects.RefreshLabels(v.ctx(), v.who, "progress", s.Id) // the page reloads itself
	if err != nil {
		return nil, err
	}
	p := &ui.Progress{ID: s.Id, Status: statusOf(s.Session), Waiting: s.State == state.Submitted, Collecting: isCollecting(s),
		MayCancel: state.IsCancellable(s.Session) && v.mayOpen("cancelSession"),
		MayUpload: v.mayOpen("retakePictures"), Expires: timeFromNs(s.ExpiresNs), Seen: evidenceRevision(s), Formats: format.Names()}
	p.Name, p.Reference, p.CheckReference = labels[s.Id].Name, labels[s.Id].Reference, s.CheckReference && v.mayOpen("openCorrection")
	p.Text = map[string]string{
		state.Submitted: "This usually takes a few seconds. The page reloads by itself, and you may leave it.",
		state.Approved:  "The customer’s identity is verified.",
		state.InReview:  "A reviewer must decide. The decision will appear here, and under Customers.",
		state.Rejected:  "The customer’s identity was not verified.",
		state.Expired:   "The pictures did not arrive in time. Start a new verification.",
		state.Failed:    "The verification could not be completed. Start a new one, and tell your administrator if it fails again.",
	}[s.State]
	if p.Text = cmp.Or(kindOutcome(s), p.Text); s.DetachedNs != 0 {
		p.Text = "The reference was wrong. Verify this person again, under their own."
	}
	hasClaimed, err := v.Sessions.HasClaimed(v.who, s.Session)
	if err != nil {
		return nil, err
	}
	p.MayAttend = state.TakesSelfie(s.Session) && !hasClaimed
	if p.Collecting && v.mayOpen("issueLink") {
		p.Lives, p.HadLink = linkLives(""), s.Ticket != nil
	}
	if state.AwaitsConsent(s.Session) {
		consent, err := v.consentForm()
		if err != nil {
			return nil, err
		}
		p.Consent = &consent
	}
	p.MayWaive = state.AwaitsStaff(s.Session) && len(session.Retakes(s.Session)) > 0 && len(unsentSlots(s)) == 0
	if v.mayOpen("openCase") {
		p.Case = s.Case
	}
	if d := decisionView(s.Decision); d != nil && !p.Collecting && !p.Waiting {
		if p.NotScreened = d.NotScreened; s.State == s.Decision.Outcome && s.State != state.Approved { // else reviewers have decided since
			p.Reasons = d.Reasons
		}
	}
	wanted, retakes := wantedSlots(s), s.Wanted
	mayAddBack := p.Collecting && s.Ticket != nil && slices.Contains(wanted, state.SlotFront) && !hasEvidence(s.Session, state.SlotBack)
	for _, slot := range evidenceSlots() {
		required := slices.Contains(wanted, slot.slot)
		if !required && (slot.slot != state.SlotBack || !mayAddBack) {
			continue
		}
		f := slot.view(required)
		if i := slices.IndexFunc(retakes, func(r session.Retake) bool { return r.Slot == slot.slot }); i >= 0 {
			f.Retake, f.TriesLeft = toSentence(v.reasonText(retakes[i].Code)), retakes[i].TriesLeft
		}
		p.Files = append(p.Files, f)
	}
	return p, nil
}

// wantedSlots returns the slots that must be filled before the session can be submitted.
func wantedSlots(s *session.Session) []string {
	if !isCollecting(s) {
		return nil
	}
	all := unsentSlots(s)
	for _, r := range session.Retakes(s.Session) {
		all = append(all, r.Slot)
	}
	return all
}

func unsentSlots(s *session.Session) []string {
	return state.MissingSlots(s.Session)
}

// evidenceRevision returns a value that changes whenever the session is submitted or gets a picture.
func evidenceRevision(s *session.Session) string {
	var tries uint32
	for _, e := range s.Evidence {
		tries += e.Tries
	}
	return fmt.Sprintf("%d.%d", s.Attempt, tries)
}

func (v *requestContext) retakePictures() error {
	if _, err := v.Sessions.Get(v.ctx(), v.who, v.r.PathValue("session")); err != nil {
		return err
	}
	u := v.receiveUpload(append(consentFields(), "waive", attendedField), slotNames())
	defer u.release()
	s, err := v.Sessions.Get(v.ctx(), v.who, v.r.PathValue("session")) // as it is after the upload
	if err != nil {
		return err
	}
	var files []session.File
	if u.err() == nil && isCollecting(s) && v.typed("seen") == evidenceRevision(s) { // a form that is sent twice must not use up two tries
		required := wantedSlots(s)
		if u.text("waive") != "" {
			required = unsentSlots(s)
		}
		files = v.checkFiles(u, required)
	}
	if u.failed == nil && isCollecting(s) && state.AwaitsConsent(s.Session) {
		if r := v.sessionRequest(u, api.SessionRequest{Consent: v.consentFrom(u)}); u.err() == nil {
			u.blame("", v.Capture.RecordConsent(v.ctx(), v.who, s.Id, r.Consent, nil))
		}
	}
	if err = u.err(); err == nil && isCollecting(s) && u.text(attendedField) == "yes" {
		err = v.Sessions.Attend(v.ctx(), v.who, s.Id)
	}
	if err == nil {
		err = v.Sessions.Complete(v.ctx(), v.who, s.Id, files)
	}
	if err != nil {
		return err
	}
	return v.redirect(progressPath(s.Id))
}
