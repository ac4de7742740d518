package customerfile

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/table"
)

// These are the outcomes of an earlier onboarding.
const (
	Approved = "approved"
	Rejected = "rejected"
	Review   = "review"
)

// These are what a person is to the bank.
const (
	StatusCustomer  = "customer"
	StatusFormer    = "former"
	StatusApplicant = "applicant"
	StatusRejected  = "rejected"
	StatusFraud     = "fraud"
)

// Statuses returns what a person can be to the bank.
func Statuses() []string {
	return []string{StatusCustomer, StatusFormer, StatusApplicant, StatusRejected, StatusFraud}
}

// History is what a bank knows of a customer from before Gatehouse. Any field may be empty.
type History struct {
	// Front, Back and Selfie are paths inside the folder of pictures, with forward slashes. Selfie may be a plain photograph.
	Front, Back, Selfie string
	// Onboarded, LastReview and Expiry, which is the document's, are days at midnight UTC.
	Onboarded, LastReview, Expiry time.Time
	Outcome                       string   // Approved, Rejected or Review
	Risk                          string   // low, medium or high
	Groups                        []string // the cells of Options.GroupBy, in that order
	// Status is one of Statuses. Empty means StatusCustomer.
	Status string
	// Ended is the day on which the relationship or the application ended. It is zero for a customer, and if it is unknown.
	Ended time.Time
	// Perpetrator means that a person with StatusFraud has committed the fraud, and is not its victim or only suspected.
	Perpetrator bool
	// HasAccount means that a person with StatusFraud is still a customer too, as a victim may be.
	HasAccount bool
	PEP        bool
}

// BadRow is a row that was left out, with all that is wrong with it. Problem may quote its cells.
type BadRow struct {
	// IsOptional means that it is the only row of a rejected applicant. Release 0.6.0 skipped those, so it must not stop an import.
	IsOptional bool
	Line       int
	Problem    string
	// References holds the customer's reference, if the row has one. A row whose cells have shifted may have two.
	References []string
	Outcome    string // as in History, if it could be read
	Fraud      bool   // the row, or another of its customer, is marked as fraud
}

// HistoryFields returns what a column can be read as with Options.History, beside Fields.
func HistoryFields() []string {
	return []string{"document_front", "document_back", "selfie", "onboarded", "outcome", "risk", "last_review", "document_expiry",
		"status", "closed", "fraud", "pep", "other_reference"}
}

// historyField is customerField with the headers of a History. "Status" is no outcome, because it is usually the account's.
func historyField(header string) string {
	word, remark, _ := strings.Cut(header, "(")
	if side := party.WordKey(remark); side == "front" || side == "back" {
		word = header
	}
	switch key := party.WordKey(word); strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(key, "filename"), "file"), "path") {
	case "documentfront", "front", "frontimage", "idfront", "docfront", "scan", "scanfront", "documentscan", "idscan", "passportscan", "documentimage",
		"idimage", "vorderseite", "ausweiskopie", "recto", "anverso":
		return "document_front"
	case "documentback", "back", "backimage", "idback", "docback", "scanback", "ruckseite", "verso", "reverso":
		return "document_back"
	case "selfie", "selfieimage", "photo", "photograph", "customerphoto", "portrait", "picture", "face", "faceimage", "foto", "lichtbild", "fotografia":
		return "selfie"
	case "onboarded", "onboardedon", "onboardedat", "onboardingdate", "dateofonboarding", "dateonboarded", "customersince", "clientsince", "verifiedon",
		"verifiedat", "verificationdate", "kundeseit", "clientdepuis", "clientedesde", "fechadealta":
		return "onboarded"
	case "outcome", "onboardingoutcome", "decision", "result", "kycresult", "kycoutcome", "kycdecision", "ergebnis", "entscheidung", "resultat", "resultado":
		return "outcome"
	case "risk", "riskrating", "risklevel", "riskclass", "riskcategory", "customerrisk", "amlrisk", "risiko", "risikoklasse", "risque", "riesgo":
		return "risk"
	case "lastreview", "lastreviewed", "lastreviewdate", "dateoflastreview", "lastkycreview", "reviewedon", "letzteprufung", "derniererevue", "ultimarevision":
		return "last_review"
	case "documentexpiry", "documentexpirydate", "expiry", "expirydate", "dateofexpiry", "expires", "expirationdate", "idexpiry", "passportexpiry",
		"validuntil", "gultigbis", "ablaufdatum", "datedexpiration", "fechadecaducidad":
		return "document_expiry"
	}
	return cmp.Or(customerField(header), standingField(party.WordKey(word)))
}

// findGroups finds the columns of GroupBy.
func (r *customerReader) findGroups() error {
	for _, header := range r.GroupBy {
		i := slices.IndexFunc(r.columns, func(c table.Column) bool { return c.Header == table.HeaderKey(header) })
		if i < 0 {
			return table.Errorf("the file has no column %.40q to group by", header)
		}
		r.groups = append(r.groups, i)
	}
	return nil
}

// readHistory reads the History of the current row, and reports what is wrong with it.
func (r *customerReader) readHistory() *History {
	h := &History{
		Front:      r.readPath("document_front"),
		Back:       r.readPath("document_back"),
		Selfie:     r.readPath("selfie"),
		Onboarded:  r.readPastDay("onboarded"),
		LastReview: r.readPastDay("last_review"),
		Expiry:     r.readDay(slices.Index(r.fields, "document_expiry")),
		Risk:       r.readOptionalCode("risk"),
	}
	r.readStanding(h)
	for _, i := range r.groups {
		h.Groups = append(h.Groups, strings.Clone(table.Clean(r.cells[i])))
	}
	return h
}

// reportIn records a finding in a field of the current row, unless the file is read for a pilot, which can do without that field.
func (r *customerReader) reportIn(field, format string, args ...any) {
	if !r.Pilot || field == "onboarded" || field == "outcome" || field == "fraud" {
		r.own.Report(format, args...)
	}
}

func (r *customerReader) readPastDay(field string) time.Time {
	day := r.readDay(slices.Index(r.fields, field))
	if day.After(r.now.Add(party.MaxUTCOffset)) {
		r.reportIn(field, "the %s %s is in the future: correct it, or leave it empty", field, day.Format(time.DateOnly))
	}
	return day
}

// readOptionalCode returns the meaning of a field of the current row, or "" if it has none.
func (r *customerReader) readOptionalCode(field string) string {
	if i := slices.Index(r.fields, field); i >= 0 {
		if meaning := r.readCode(i); meaning != None && meaning != Unknown {
			return meaning
		}
	}
	return ""
}

// withoutBadRows returns the file with the rows that have findings moved to Bad. An unknown order of day and month
// refuses the file, because it concerns every row.
func (r *customerReader) withoutBadRows() (*File, error) {
	before := r.own.Found
	r.settleOrders()
	if err := r.own.CheckDateOrder(); err != nil {
		return nil, err
	}
	if r.own.Found > before {
		return nil, r.own.Findings[before]
	}
	f := &File{Columns: r.columns, Totals: r.totals, Warnings: r.numbers.warnings()}
	for _, i := range r.groups {
		f.Groups = append(f.Groups, r.columns[i])
	}
	findings, _ := r.own.FindingsAt(r.now)
	for _, b := range r.own.LateBirths { // they are found to be in the future only now
		if i, found := slices.BinarySearchFunc(r.all, b.Line, func(c Customer, line int) int { return c.Line - line }); found {
			h := r.all[i].History
			r.bad[b.Line] = BadRow{References: []string{r.all[i].Reference}, Outcome: h.Outcome, Fraud: h.Status == StatusFraud}
		}
	}
	isBad := map[int]bool{}
	for _, finding := range findings {
		if isBad[finding.Line] {
			f.Bad[len(f.Bad)-1].Problem += "; " + finding.Err.Error()
			continue
		}
		isBad[finding.Line] = true
		b := r.bad[finding.Line]
		b.Line, b.Problem = finding.Line, finding.Err.Error()
		f.Bad = append(f.Bad, b)
	}
	f.Customers = slices.DeleteFunc(r.all, func(c Customer) bool { return isBad[c.Line] })
	return f, nil
}
