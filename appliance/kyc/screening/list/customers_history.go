package list

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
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

// maxPath limits the bytes of a picture's path, as macOS does.
const maxPath = 1024

// History is what a bank knows of a customer from before Gatehouse. Any field may be empty.
type History struct {
	// Front, Back and Selfie are paths inside the folder of pictures, with forward slashes. Selfie may be a plain photograph.
	Front, Back, Selfie string
	// Onboarded, LastReview and Expiry, which is the document's, are days at midnight UTC.
	Onboarded, LastReview, Expiry time.Time
	Outcome                       string   // Approved, Rejected or Review
	Risk                          string   // low, medium or high
	Groups                        []string // the cells of CustomerOptions.GroupBy, in that order
	// Status is one of Statuses. Empty means StatusCustomer.
	Status string
	// Ended is the day on which the relationship or the application ended. It is zero for a customer, and if it is unknown.
	Ended time.Time
	// Perpetrator means that a person with StatusFraud has committed the fraud, and is not its victim or only suspected.
	Perpetrator bool
	PEP         bool
}

// BadRow is a row that was left out, with all that is wrong with it. Problem may quote its cells.
type BadRow struct {
	Line    int
	Problem string
}

var (
	// timeWithOffset matches a time of day with its offset from UTC. The day counts as it is written.
	timeWithOffset = regexp.MustCompile(`(?i),?[ T]\d{1,2}:\d\d(:\d\d([.,]\d+)?)?( ?[AP]M)?( ?[A-Z]{1,4})?( ?[+-]\d\d(:?\d\d)?)?$`)
	// serialDay matches a spreadsheet's number for a day from 1954 to 2119, which a cell shows after losing its format.
	serialDay = regexp.MustCompile(`^([2-7]\d{4})([.,]\d+)?$`)
	// driveOrScheme matches the start of a Windows path or a URL.
	driveOrScheme = regexp.MustCompile(`^([A-Za-z]:|[A-Za-z][A-Za-z0-9]+:/)`)
)

// HistoryFields returns what a column can be read as with CustomerOptions.History, beside CustomerFields.
func HistoryFields() []string {
	return []string{"document_front", "document_back", "selfie", "onboarded", "outcome", "risk", "last_review", "document_expiry"}
}

// historyField is customerField with the headers of a History. "Status" is no outcome, because it is usually the account's.
func historyField(header string) string {
	word, remark, _ := strings.Cut(header, "(")
	if side := wordKey(remark); side == "front" || side == "back" {
		word = header
	}
	switch key := wordKey(word); strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(key, "filename"), "file"), "path") {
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
	return customerField(header)
}

// findGroups finds the columns of GroupBy.
func (r *customerReader) findGroups() error {
	for _, header := range r.GroupBy {
		i := slices.IndexFunc(r.columns, func(c Column) bool { return c.Header == headerKey(header) })
		if i < 0 {
			return formatErrorf("the file has no column %.40q to group by", header)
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
		Expiry:     r.readDay("document_expiry"),
		Outcome:    r.readWord("outcome", outcomeOfWord, "approved, rejected or review"),
		Risk:       r.readWord("risk", riskOfWord, "low, medium or high"),
	}
	for _, i := range r.groups {
		h.Groups = append(h.Groups, strings.Clone(clean(r.cells[i])))
	}
	return h
}

// filledCell is cell, with "" for a placeholder such as n/a.
func (r *customerReader) filledCell(field string) string {
	if text := r.cell(field); text == "0" || !isPlaceholder(text, field) { // 0 may be the bank's code for a rejection
		return text
	}
	return ""
}

func (r *customerReader) readPath(field string) string {
	text := strings.Trim(r.filledCell(field), `"`) // Windows copies a path with quotes
	if text == "" {
		return ""
	}
	name := path.Clean(strings.ReplaceAll(text, `\`, "/"))
	switch {
	case len(name) > maxPath || strings.ContainsFunc(name, unicode.IsControl) || formulaError.MatchString(name):
		r.own.report("the %s %.60q is no path of a file", field, text)
	case !fs.ValidPath(name) || driveOrScheme.MatchString(name):
		r.own.report("the %s %.60q is outside the folder of pictures: write a path inside it, like pictures/K-1.jpg", field, text)
	}
	return strings.Clone(name)
}

func (r *customerReader) readDay(field string) time.Time {
	text := clean(r.filledCell(field))
	if strings.Contains(text, ":") {
		text = timeWithOffset.ReplaceAllString(text, "")
	}
	if m := serialDay.FindStringSubmatch(text); m != nil {
		days, _ := strconv.Atoi(m[1])
		return time.Date(1899, 12, 30+days, 0, 0, 0, 0, time.UTC)
	}
	if text == "" || text == "0" || placeholderYear.MatchString(text) {
		return time.Time{}
	}
	d, ok := parseISODate(text)
	var err error
	if !ok {
		d, err = r.own.dates.parse(text, r.own.line)
	}
	switch {
	case err != nil && !errors.Is(err, errNotDate):
		r.own.report("the %s %.40q %v", field, text, err)
	case d.Day == 0:
		r.own.report("the %s %.40q is not a day like 2021-08-25 or 25.08.2021", field, text)
	default:
		return time.Date(d.Year, time.Month(d.Month), d.Day, 0, 0, 0, 0, time.UTC)
	}
	return time.Time{}
}

func (r *customerReader) readPastDay(field string) time.Time {
	day := r.readDay(field)
	if day.After(r.now.Add(maxUTCOffset)) {
		r.own.report("the %s %s is in the future: correct it, or leave it empty", field, day.Format(time.DateOnly))
	}
	return day
}

func (r *customerReader) readWord(field string, meaning func(key string) string, allowed string) string {
	text := r.filledCell(field)
	word := meaning(wordKey(text))
	if word == "" && text != "" {
		r.own.report("the %s %.40q must be %s: correct it, or ignore the column", field, text, allowed)
	}
	return word
}

func outcomeOfWord(key string) string {
	switch key {
	case "approved", "approve", "accepted", "accept", "passed", "pass", "verified", "ok", "clear", "success", "green", "genehmigt", "angenommen",
		"accepte", "approuve", "aprobado", "aceptado":
		return Approved
	case "rejected", "reject", "declined", "decline", "denied", "refused", "failed", "fail", "fraud", "red", "abgelehnt", "refuse", "rejete", "rechazado":
		return Rejected
	case "review", "inreview", "manualreview", "manual", "referred", "refer", "consider", "pending", "prufung", "inprufung", "revue", "revision":
		return Review
	}
	return ""
}

// riskOfWord knows no numbers, because banks count in both directions.
func riskOfWord(key string) string {
	switch strings.TrimSuffix(key, "risk") {
	case "low", "l", "verylow", "niedrig", "gering", "faible", "bajo":
		return "low"
	case "medium", "m", "med", "moderate", "standard", "normal", "mittel", "moyen", "medio":
		return "medium"
	case "high", "h", "veryhigh", "hoch", "erhoht", "eleve", "alto":
		return "high"
	}
	return ""
}

// withoutBadRows returns the file with the rows that have findings moved to Bad. An unknown order of day and month
// refuses the file, because it concerns every row.
func (r *customerReader) withoutBadRows() (*CustomerFile, error) {
	before := r.own.found
	if err := r.own.checkDateOrder(); err != nil {
		return nil, err
	}
	if r.own.found > before {
		return nil, markOwn(r.own.findings[before])
	}
	f := &CustomerFile{Columns: r.columns, Totals: r.totals}
	for _, i := range r.groups {
		f.Groups = append(f.Groups, r.columns[i])
	}
	findings, _ := r.own.findingsAt(r.now)
	isBad := map[int]bool{}
	for _, finding := range findings {
		if isBad[finding.Line] {
			f.Bad[len(f.Bad)-1].Problem += "; " + finding.Err.Error()
			continue
		}
		isBad[finding.Line] = true
		f.Bad = append(f.Bad, BadRow{finding.Line, finding.Err.Error()})
	}
	f.Customers = slices.DeleteFunc(r.all, func(c Customer) bool { return isBad[c.Line] })
	return f, nil
}
