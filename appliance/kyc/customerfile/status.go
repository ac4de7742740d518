package customerfile

import (
	"cmp"
	"slices"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// standingField returns the field that a header names, if it is one of party.IsStandingField.
func standingField(key string) string {
	switch key {
	case "status", "accountstatus", "customerstatus", "clientstatus", "kontostatus", "kundenstatus", "statutducompte", "statutclient", "estadodelacuenta",
		"kycstatus", "onboardingstatus", "applicationstatus", "verificationstatus":
		return "status"
	case "closed", "closedon", "closedat", "closeddate", "closedate", "closingdate", "closuredate", "dateclosed", "accountclosed", "accountclosedon",
		"relationshipended", "geschlossenam", "aufgelostam", "datedecloture", "fechadebaja", "fechadecierre":
		return "closed"
	case "fraud", "fraudflag", "isfraud", "confirmedfraud", "fraudmarker", "betrug", "fraude":
		return "fraud"
	case "pep", "pepflag", "ispep", "pepstatus", "politicallyexposed", "politicallyexposedperson", "ppe":
		return "pep"
	}
	return ""
}

// readStanding sets what the current row says the person is to the bank. Of several columns, the one that trusts them least prevails.
func (r *customerReader) readStanding(h *History) {
	var outcome string
	var said []string // by the columns of the status
	var closed time.Time
	isFraud := false
	read := func(i int) string {
		meaning := r.readCode(i)
		if meaning == Perpetrator {
			h.Perpetrator = true
			return StatusFraud
		}
		return meaning
	}
	for i, c := range r.columns {
		switch c.Field {
		case "outcome":
			outcome = read(i)
		case "status":
			said = append(said, read(i))
		case "fraud":
			isFraud = slices.Contains([]string{Yes, StatusFraud}, read(i)) || isFraud
		case "pep":
			h.PEP = r.readCode(i) == Yes || h.PEP
		case "closed":
			if day := r.readDay(i); day.After(closed) {
				closed = day
			}
		}
	}
	says := func(meaning string) bool { return outcome == meaning || slices.Contains(said, meaning) }
	if !closed.After(r.now.Add(party.MaxUTCOffset)) { // a later day is a notice, or stands for "never"
		h.Ended = closed
	}
	switch {
	case isFraud || says(StatusFraud):
		h.Status, h.Perpetrator = StatusFraud, h.Perpetrator || r.Meanings.Perpetrators
	case says(StatusRejected):
		h.Status = StatusRejected
	case says(Review) || says(StatusApplicant):
		h.Status = StatusApplicant
	case says(StatusFormer) || !h.Ended.IsZero():
		h.Status = StatusFormer
	}
	h.Outcome = pastOutcome(outcome, said)
	r.outcome = BadRow{Line: r.own.Line, Outcome: h.Outcome}

	const advice = "correct the row, or map that status to none"
	switch isActive := slices.Contains(said, StatusCustomer) && !slices.Contains(said, StatusFormer); {
	case h.Status == StatusFraud:
		h.HasAccount = isActive && h.Ended.IsZero() && !says(StatusRejected) && !says(Review) && !says(StatusApplicant)
	case isActive && h.Status == StatusRejected:
		r.reportIn("status", "the person was rejected, but has the status of a customer: %s", advice)
	case isActive && h.Status == StatusFormer && !h.Ended.IsZero():
		r.reportIn("status", "the relationship ended on %s, but the person has the status of a customer: %s", h.Ended.Format(time.DateOnly), advice)
	case h.Status == StatusFormer && !h.Ended.IsZero() && h.Ended.Before(h.Onboarded):
		r.reportIn("closed", "the relationship ended on %s, before the onboarding: correct one of the days", h.Ended.Format(time.DateOnly))
	}
}

// pastOutcome returns how the onboarding ended. Only a file without outcomes leaves that to the statuses, in which a fraud may have been found later.
func pastOutcome(outcome string, statuses []string) string {
	says := func(meanings ...string) bool {
		return slices.ContainsFunc(statuses, func(status string) bool { return outcome == "" && slices.Contains(meanings, status) })
	}
	switch {
	case outcome == Rejected || outcome == StatusFraud || says(Rejected):
		return Rejected
	case outcome == Review || outcome == StatusApplicant || says(Review, StatusApplicant):
		return Review
	case outcome == Approved || outcome == StatusFormer || says(Approved, StatusCustomer, StatusFormer):
		return Approved
	}
	return ""
}

// noteBadRow records whose row a bad one is. If it has too many or too few cells, they are counted from both ends.
func (r *customerReader) noteBadRow(line int, cells []string) {
	var b BadRow
	if r.outcome.Line == line {
		b = r.outcome
	}
	for _, shift := range slices.Compact([]int{0, len(cells) - len(r.columns)}) {
		var reference, other string
		for i, c := range r.columns {
			if i+shift < 0 || i+shift >= len(cells) {
				continue
			}
			switch text := cells[i+shift]; c.Field {
			case "reference":
				reference = trimmed(text)
			case "other_reference":
				other = trimmed(text)
			case "outcome", "status", "fraud":
				meaning := r.meaningOf(c, table.Clean(text))
				b.Fraud = b.Fraud || slices.Contains([]string{StatusFraud, Yes, Perpetrator}, meaning)
			}
		}
		if reference = cmp.Or(reference, other); reference != "" && !slices.Contains(b.References, reference) {
			b.References = append(b.References, reference)
		}
	}
	r.bad[line] = b
}
