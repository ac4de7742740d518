package ruleset

import (
	"regexp"
	"slices"

	"gatehouse/engine"
)

// readsAge matches a condition that reads the holder's age.
var readsAge = regexp.MustCompile(`\b` + varAge + `\b`)

// readsCountry matches a condition that reads the holder's nationality or the document's issuer.
var readsCountry = regexp.MustCompile(`\b(` + varNationality + `|` + varIssuer + `)\b`)

// adaptWithoutMRZ corrects the reasons of a set that expects every document to have an MRZ. Another picture is
// not requested for an MRZ that does not exist, and a date, name or country from the print leads to review at worst.
// Nobody is approved by this, because it applies only to a document that nothing proves.
func (r *Rules) adaptWithoutMRZ(held []Reason, f signalSet) []Reason {
	failed := func(name string) bool { return f[name].Status == engine.Failed }
	// The search for a covered MRZ may use up the budget, which is no reason to review the sides beside the retake.
	if _, isRead := f[MRZValid]; !isRead && !failed(MachineReadable) && slices.ContainsFunc(held, retakesDocument) {
		held = slices.DeleteFunc(held, func(reason Reason) bool { return reason.Code == "document.sides" && reason.Outcome == Review })
	}
	if !failed(MRZ) || f.countPassed(BeyondPrint) == 1 {
		return held
	}
	if failed(MachineReadable) || failed(KnownLayout) || failed(Script) {
		held = slices.DeleteFunc(held, func(reason Reason) bool {
			return reason.Class == Retake && slices.Contains([]string{MRZ, Visible, MRZValid, MRZTrusted, Dates, Unexpired}, reason.Signal)
		})
	}
	for i, reason := range held {
		if reason.Outcome != Rejected {
			continue
		}
		c := r.rules[slices.IndexFunc(r.rules, func(c compiledRule) bool { return c.ID == reason.Rule })]
		if readsAge.MatchString(c.When) || slices.ContainsFunc(c.signals, func(name string) bool {
			return failed(name) && slices.Contains([]string{Dates, Unexpired, MinimumAge, ExpectedBirth, SameIdentity}, name)
		}) {
			e := explanation{Reason: "document.printed_date", Text: reason.Text + "; the date may be misread, so compare it with the picture",
				Escalate: reason.Escalate}
			held[i] = r.newReason(e, reason.Rule, reason.Signal, Review)
		} else if readsCountry.MatchString(c.When) || failed(ExpectedName) && slices.Contains(c.signals, ExpectedName) {
			e := explanation{Reason: reason.Code, Text: reason.Text + "; the print may be misread, so compare it with the picture", Escalate: reason.Escalate}
			held[i] = r.newReason(e, reason.Rule, reason.Signal, Review)
		}
	}
	return held
}
