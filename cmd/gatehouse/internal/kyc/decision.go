package kyc

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine"
)

// describeSession prints a session as 'verify' prints its result.
func describeSession(s *api.Session) string {
	var w strings.Builder
	fmt.Fprintf(&w, "Session %s: %s\n", s.Id, shownState(s))
	if cli.ValueOr(s.Test, false) {
		cli.WriteField(&w, "TEST", "not a real verification")
	}
	describe := describeReview
	if s.Kind == "monitoring" {
		describe = describeMonitoringReview
		cli.WriteField(&w, notVerified, "a monitoring record from a file")
	}
	if s.Kind == string(api.SessionKindDocument) {
		cli.WriteField(&w, notVerified, "only the document is checked")
	}
	if s.FaceSession != nil {
		cli.WriteField(&w, "kind", "re-authentication, against the face of "+*s.FaceSession)
	}
	cli.WriteField(&w, "subject", s.Subject)
	cli.WriteField(&w, "created", cli.FormatTime(s.CreatedAt))
	switch {
	case s.FinishedAt != nil:
		cli.WriteField(&w, "finished", cli.FormatTime(*s.FinishedAt))
	case s.SubmittedAt != nil:
		cli.WriteField(&w, "submitted", cli.FormatTime(*s.SubmittedAt))
	default:
		cli.WriteField(&w, "expires", cli.FormatTime(s.ExpiresAt))
	}
	for _, e := range s.Evidence {
		text := fmt.Sprintf("%s, %s, %d bytes, try %d", e.Slot, e.MediaType, e.Bytes, e.Tries)
		if e.Refused != nil {
			text += "; REFUSED: " + *e.Refused
		}
		cli.WriteField(&w, "evidence", text)
	}
	if s.Chip != nil {
		cli.WriteField(&w, "evidence", describeChip(s.Chip))
	}
	if p := s.Capture; p != nil && p.Step != api.CaptureStepDone && p.Step != api.CaptureStepChecking {
		cli.WriteField(&w, "customer", describeCapture(p))
	}
	if s.ChipNonce != nil {
		cli.WriteField(&w, "chip nonce", *s.ChipNonce)
	}
	if s.Failure != nil {
		cli.WriteField(&w, "failure", *s.Failure)
	}
	if s.Retakes != nil {
		for _, r := range *s.Retakes {
			cli.WriteField(&w, "take again", describeRetake(&r))
		}
	}
	if s.Case != nil {
		cli.WriteField(&w, "case", *s.Case)
	}
	if s.Review != nil {
		review := *s.Review
		if s.Decision != nil && s.Decision.Score == nil { // redacted for an operator: who decided would hint at the reason
			review.DecidedBy = "the reviewers"
		}
		fmt.Fprintf(&w, "\nReview: %s\n", cli.OneLine(describe(&review)))
		if n := len(review.Votes); n > 0 && review.Votes[n-1].Location != nil {
			cli.WriteField(&w, "recorded on", cli.FormatLocation(review.Votes[n-1].Location))
		}
		for _, v := range s.Review.Votes[:max(0, len(s.Review.Votes)-1)] {
			describeStep(&w, "earlier vote", &v)
		}
	}
	if s.Decision != nil {
		describeDecision(&w, s)
	} else if s.State == api.SessionStateSubmitted || s.State == api.SessionStateProcessing {
		fmt.Fprintf(&w, "\nNot decided yet. To wait for the decision: gatehouse session get %s --wait 30s\n", s.Id)
	}
	if s.Audit != nil {
		fmt.Fprintf(&w, "\nAudit: %s\n", cli.OneLine(cli.FormatLogHead(s.Audit)))
	}
	return w.String()
}

// describeRetake formats which picture must be retaken, and why.
func describeRetake(r *api.Retake) string {
	return fmt.Sprintf("%s: %s (%s, %d more accepted)", r.Slot, r.Text, r.Code, r.TriesLeft)
}

// describeDecision prints the decision of the rules, and says so if their approval was revoked later.
func describeDecision(w *strings.Builder, s *api.Session) {
	d, title := s.Decision, "Decision"
	revoked := string(d.Outcome) == string(api.SessionStateApproved) && s.State != api.SessionStateApproved
	if revoked {
		title = "Earlier decision"
	}
	fmt.Fprintf(w, "\n%s: %s", title, strings.ToUpper(string(d.Outcome)))
	if d.Score != nil {
		fmt.Fprintf(w, ", score %.0f", *d.Score)
	}
	w.WriteString("\n")
	if revoked {
		fmt.Fprintf(w, "  no longer in force: the approval was revoked after the verification, and the state is now %s\n", s.State)
	}
	for _, r := range d.Reasons {
		fmt.Fprintf(w, "  %s: %s\n", r.Outcome, cli.OneLine(r.Text))
		if r.Class != nil && r.Customer != nil { // absent in decisions of earlier releases
			fmt.Fprintf(w, "    %s; to the customer: %s\n", cli.OneLine(string(*r.Class)), cli.OneLine(*r.Customer))
		}
	}
	if d.NotScreened != nil {
		fmt.Fprintf(w, "  not screened: %s\n", cli.OneLine(*d.NotScreened))
	}
	if a := d.Assurance; a != nil { // not sent by nodes of earlier releases
		fmt.Fprintf(w, "  assurance: %s\n",
			cli.OneLine(measurement.Assurance{Document: a.Document, CloningExcluded: a.CloningExcluded, Presence: a.Presence,
				Waived: cli.ValueOr(a.Waived, nil)}.String()))
	}
	if d.Nearest != nil {
		fmt.Fprintf(w, "  nearest other outcome: %s\n", cli.OneLine(describeCounterfactual(d)))
	}
	w.WriteString("\nSignals:\n")
	for _, s := range d.Signals {
		e := engineSignal(s)
		cli.WriteRow(w, cli.OneLine(e.Name), cli.OneLine(cli.FormatSignalValue(e)), cli.OneLine(string(e.Status)+cli.FormatSignalNotes(e)))
	}
	w.WriteString("\nTime (ms):\n")
	for _, stage := range slices.Sorted(maps.Keys(d.TimingsMs)) {
		if stage != "total" {
			fmt.Fprintf(w, "  %-34s %8.1f\n", cli.OneLine(stage), d.TimingsMs[stage])
		}
	}
	if total, ok := d.TimingsMs["total"]; ok {
		fmt.Fprintf(w, "  %-34s %8.1f\n", "total", total)
	}
	fmt.Fprintf(w, "\nRules: %s\n", cli.OneLine(d.Rules))
	if d.Location != nil {
		fmt.Fprintf(w, "Decided on: %s\n", cli.FormatLocation(d.Location))
	}
	if d.Settings != nil {
		fmt.Fprintf(w, "Settings: %s\n", cli.OneLine(*d.Settings))
	}
}

// describeCounterfactual formats the changes that would have led to another outcome.
func describeCounterfactual(d *api.Decision) string {
	var all []string
	for _, c := range d.Nearest.Changes {
		i := slices.IndexFunc(d.Signals, func(s api.Signal) bool { return s.Name == c.Signal })
		switch {
		case c.Value == nil:
			all = append(all, c.Signal+" passed")
		case i >= 0 && d.Signals[i].Value != nil:
			digits := wording.Digits(*c.Value, *d.Signals[i].Value)
			all = append(all, fmt.Sprintf("%s %.*f instead of %.*f", c.Signal, digits, *c.Value, digits, *d.Signals[i].Value))
		}
	}
	return fmt.Sprintf("%s, with %s", d.Nearest.Outcome, strings.Join(all, " and "))
}

// engineSignal converts an API signal to the engine's type.
func engineSignal(s api.Signal) engine.Signal {
	return engine.Signal{Name: s.Name, Value: s.Value, Unit: cli.ValueOr(s.Unit, ""), Threshold: s.Threshold, Status: engine.Status(s.Status),
		FMR: s.Fmr, Model: cli.ValueOr(s.Model, ""), Note: cli.ValueOr(s.Note, "")}
}
