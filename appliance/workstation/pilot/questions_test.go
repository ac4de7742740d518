package pilot

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/engine/enginetest"
)

// past returns rows of people from a number on. In pictures, N stands for the person's number.
func past(from, n int, outcome, pictures string) (rows string) {
	for i := from; i < from+n; i++ {
		rows += fmt.Sprintf("K-%d,Emeka Zoltowska,,2015-03-01,%s,%s,Central\n", i, outcome, strings.ReplaceAll(pictures, "N", fmt.Sprint(i)))
	}
	return rows
}

// markFraud gives the last rows the status of fraud.
func markFraud(c Config, n int) Config {
	for _, r := range c.Input.rows[len(c.Input.rows)-n:] {
		r.past.Status = customerfile.StatusFraud
	}
	return c
}

// wordsOnPage returns the text of a page in the output folder.
func wordsOnPage(t *testing.T, c Config, name string) string {
	html, err := os.ReadFile(filepath.Join(c.Out, name))
	require.NoError(t, err)
	return strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(html), " ")), " ")
}

// tally returns each question as its rows, those not judged, and the count of each outcome.
func tally(questions []Question) map[string][]int {
	all := map[string][]int{}
	for _, q := range questions {
		all[q.BanksOutcome] = []int{q.Rows, q.NotJudged}
		for _, s := range q.Outcomes {
			all[q.BanksOutcome] = append(all[q.BanksOutcome], s.Count)
		}
	}
	return all
}

func TestMissedFraudIsAShareOfWhomTheBankRejected(t *testing.T) {
	c := markFraud(simulate(t, past(0, 40, "approved", "pN,pN")+past(40, 2, "approved", "pN,pN selfie.blurred")+
		past(50, 3, "rejected", "pN,p999")+past(60, 1, "rejected", "pN,missing")+past(70, 1, "approved", "pN,pN")), 2)
	r, _, columns := finish(t, c)

	want := map[string][]int{"approved": {42, 0, 40, 2, 0, 0}, "rejected": {5, 1, 1, 0, 0, 3}, "fraud": {2, 1, 1, 0, 0, 0}}
	assert.Equal(t, want, tally(r.Questions), "fraud that the bank approved at first counts as rejected")
	assert.Equal(t, []string{"approve", "1 of 4", "25 % (5 to 70)"}, r.Tables()[1].Rows[0])
	assert.Equal(t, "fraud", columns["bank_status"][46])
	private, public := wordsOnPage(t, c, PrivatePageFile), wordsOnPage(t, c, PageFile)
	assert.Contains(t, private, "Of the 5 whom you rejected, Gatehouse would approve 1 of 4")
	assert.Contains(t, private, "Not judged: 1 of 5. Gatehouse would approve the row numbered 48.")
	assert.Contains(t, public, "Of all 47, Gatehouse would approve 41 of 46")
	for _, telling := range []string{"of 42", "of 4 ", "whom you approved", "whom you rejected,", "rate of misses", "numbered"} {
		assert.NotContains(t, public, telling, "it would give the four rejected people away")
	}
}

func TestThePageToPassOnAnswersWhatSinglesNobodyOut(t *testing.T) {
	for name, test := range map[string]struct {
		undecided, rejected, fraud int
		has, lacks                 []string
	}{
		"enough of each":   {0, 20, 10, []string{"30 whom you approved", "20 whom you rejected", "10 among them"}, []string{"Of all"}},
		"all are fraud":    {0, 12, 12, []string{"12 whom you rejected", "12 among them"}, nil},
		"little fraud":     {0, 20, 3, []string{"20 whom you rejected", "marked as fraud. Answering"}, []string{"among them"}},
		"little but fraud": {0, 20, 17, []string{"20 whom you rejected"}, []string{"among them"}},
		"a few undecided":  {3, 20, 0, []string{"30 whom you approved", "20 whom you rejected", "all rows 50"}, []string{"not decided", "all rows 53"}},
		"a few rejected":   {12, 3, 0, []string{"30 whom you approved", "Of all 45"}, []string{"not decided", "3 whom you rejected"}},
		"nobody rejected":  {0, 0, 0, []string{"30 whom you approved", "does not show what Gatehouse would miss"}, nil},
	} {
		rows := past(0, 30, "approved", "pN,pN") + past(100, test.undecided, "review", "pN,pN") + past(200, test.rejected, "rejected", "pN,pN")
		c := markFraud(simulate(t, rows), test.fraud)
		finish(t, c)
		page := wordsOnPage(t, c, PageFile)
		for _, text := range test.has {
			assert.True(t, strings.Contains(page, text), "%s: the page must have %q", name, text)
		}
		for _, text := range test.lacks {
			assert.False(t, strings.Contains(page, text), "%s: the page must not have %q", name, text)
		}
	}
}

func TestAnUnreadableDocumentStaysInItsGroup(t *testing.T) {
	c := simulate(t, past(0, 1, "approved", "pN,pN")+`a,Emeka Zoltowska,1920-01-02,2015-03-01,approved,p1 document.unread,p1,Tiny
b,Emeka Zoltowska,1920-01-02,2015-03-01,approved,missing,p2,Tiny
`)
	finish(t, c)
	page := wordsOnPage(t, c, PrivatePageFile)
	for _, group := range []string{"65 and over", "Tiny", unread} {
		assert.Contains(t, page, group+" 2 (1 not judged) 0 % (0) 0 to 79 100 % (1)")
	}
	assert.Equal(t, 5, strings.Count(page, "all rows 3 (1 not judged) 50 % (1)"), "tables that end with the total")
}

func TestARowWithoutASelfieIsADocumentCheck(t *testing.T) {
	checks := past(20, 2, "approved", "pN,") + past(30, 1, "rejected", "pN document.expired,") + past(40, 1, "approved", ",")
	c := simulate(t, past(0, 10, "approved", "pN,pN")+checks)
	r, _, columns := finish(t, c)
	assert.Equal(t, map[string][]int{"approved": {11, 1, 10, 0, 0, 0}}, tally(r.Questions))
	assert.Equal(t, map[string][]int{"approved": {2, 0, 2, 0, 0, 0}, "rejected": {1, 0, 0, 0, 0, 1}}, tally(r.DocumentChecks))
	assert.Equal(t, 10, r.Outcomes[0].Of, "the rows of the released outcomes")
	assert.Equal(t, []string{"identity", "document"}, columns["kind"][9:11])
	assert.NotContains(t, wordsOnPage(t, c, PageFile), "document.expired", "the results of three document checks")

	r, _, _ = finish(t, simulate(t, checks))
	assert.Empty(t, r.Questions, "verifications in a file without selfies")
	assert.Equal(t, []int{3, 1, 2, 0, 0, 0}, tally(r.DocumentChecks)["approved"])
}

func TestATenantsSettingsApply(t *testing.T) {
	for settings, want := range map[string]string{
		"minimum_age: 100":                   "document.under_age",
		"documents: [{type: identity_card}]": "document.not_taken",
		"require_chip: [{type: passport}], minimum_presence: {web: challenge}, branding: {name: Bank}": "",
	} {
		c := withSettings(t, simulate(t, honestRows(1)), []byte("{format: 1, "+settings+"}"))
		r, _, columns := finish(t, c)
		assert.Equal(t, []string{want}, columns["reasons"], settings)
		if name, _, _ := strings.Cut(settings, ":"); want != "" {
			assert.Equal(t, []string{name}, r.Settings.Applied)
		} else {
			assert.Contains(t, wordsOnPage(t, c, PageFile), "were left out: minimum_presence, require_chip .")
		}
	}

	usual, _, _ := finish(t, simulate(t, honestRows(20)))
	c := withSettings(t, simulate(t, honestRows(20)), []byte("{format: 1, thresholds: {match_fmr: 0.00001, search_fpir: 0.00001}}"))
	strict, _, _ := finish(t, c)
	calibration := &enginetest.Shared(t).Pack().Calibration
	assert.Greater(t, strict.Duplicates.Threshold, usual.Duplicates.Threshold, "the threshold of the search")
	assert.Contains(t, wordsOnPage(t, c, PageFile), fmt.Sprintf("in use %.3f", calibration.Match.MatchThreshold(0.00001)))
	_, err := ReadSettings([]byte("{format: 1, thresholds: {match_fmr: 0.5}}"), calibration)
	assert.ErrorContains(t, err, "match_fmr must be", "a rate that a node refuses")
}

func TestASuspectedCustomerCountsAsTheBankDecided(t *testing.T) {
	c := markFraud(simulate(t, past(0, 3, "approved", "pN,pN")), 3)
	c.Input.rows[0].past.HasAccount = true
	c.Input.rows[1].past.HasAccount, c.Input.rows[1].past.Perpetrator = true, true
	_, _, columns := finish(t, c)
	assert.Equal(t, []string{"approved", "rejected", "rejected"}, columns["bank_outcome"], "an open account, a perpetrator's, and a closed one")
}

func TestRetakesForLivenessAreShownByGroup(t *testing.T) {
	in := func(branch, rows string) string { return strings.ReplaceAll(rows, "Central", branch) }
	c := simulate(t, past(0, 9, "approved", "pN,pN")+past(10, 1, "approved", "pN,pN selfie.blurred")+
		in("Harbour", past(20, 7, "approved", "pN,pN")+past(30, 3, "approved", "pN,pN liveness.doubtful"))+
		in("Tiny", past(40, 2, "approved", "pN,pN liveness.not_assessed"))+in("Upland", past(50, 11, "approved", "pN,pN")))
	finish(t, c)
	private, public := wordsOnPage(t, c, PrivatePageFile), wordsOnPage(t, c, PageFile)
	assert.Contains(t, private, "0 % (0) 0 to 28 Harbour 10", "the end of the group whose only retake is for blur")
	assert.Contains(t, private, "30 % (3) 11 to 60 Tiny 2", "the end of the group with three doubts")
	assert.Contains(t, private, "100 % (2) 34 to 100 Upland 11", "the end of the small group")
	assert.Contains(t, public, "retakes for liveness")
	assert.NotContains(t, public, "100 % (2)", "it would give two people away")
}

func TestTheFileLabelsPicturesForAnEvaluation(t *testing.T) {
	c := simulate(t, past(1, 1, "approved", "dN,sN")+strings.ReplaceAll(past(1, 1, "approved", "dN,later"), "Central", "Harbour")+
		past(2, 1, "rejected", "dN,sN")+past(3, 1, "", "dN,")+past(4, 1, "approved", "../dN,sN"))
	set, err := c.Input.Dataset(c.Read)
	require.NoError(t, err)
	var got []string
	for _, p := range set.Pictures {
		got = append(got, p.File+" "+p.Person+" "+p.Group)
	}
	assert.Equal(t, []string{"d1 K-1 Central", "d3 K-3 Central", "later K-1 Central", "s1 K-1 Central"}, got)
}
