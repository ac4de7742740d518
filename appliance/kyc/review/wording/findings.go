package wording

import (
	"slices"
	"strings"

	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
)

// Standing describes a finding of a customer's record. codes holds its reasons.
func Standing(f *standing.Finding, codes []string) string {
	var text string
	switch {
	case f.Kind == standing.Alert && f.Confirmed:
		text = "True match of entry " + f.Entry + " on the list " + List(f.List)
	case f.Kind == standing.Alert:
		text = "Open alert for entry " + f.Entry + " on the list " + List(f.List)
	case f.IsImported() && f.Confirmed && len(codes) == 0:
		text = "The bank’s archive names this person as a fraudster"
	case f.Confirmed:
		text = "Rejected for fraud"
	case f.IsImported():
		text = "The bank’s archive connects this person with a fraud"
	case f.MayRestOnPhotograph(codes):
		return withReasons("An applicant does not fit a photograph from the bank’s archive, which may be wrong", codes)
	case len(codes) > 0:
		text = "Suspected of fraud"
	case f.IsPassedOn():
		text = "In doubt, because of another finding or an escalation"
	default:
		text = "In doubt, because the verification was reopened or escalated"
	}
	text = withReasons(text, codes)
	switch {
	case f.OfStranger:
		text += " This concerns somebody else who used the customer’s reference."
	case f.Overruled:
		text += " The customer has since been approved in view of this."
	}
	return text
}

// Objection describes what stands against an approval. codes holds the reasons of its finding.
func Objection(o standing.Objection, codes []string) string {
	text := withReasons(o.Text, codes)
	if o.Victim {
		text += " That seems to have been somebody else, so this applicant may be the victim."
	}
	return text
}

func withReasons(text string, codes []string) string {
	var all []string
	for _, code := range codes {
		label := review.ShortReason(code)
		if state.IsFraud(code) {
			label = ReviewerReason(code)
		}
		if !slices.Contains(all, label) {
			all = append(all, label)
		}
	}
	if len(all) > 0 {
		text += ": " + strings.Join(all, "; ")
	}
	return Sentence(text)
}
