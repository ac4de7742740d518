package screening_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
)

func TestCategoryOfOwnEntry(t *testing.T) {
	for want, texts := range map[screening.Category][]string{
		screening.PEP: {"pep", "PEP", "PEPs", "P.E.P.", "Foreign PEP (tier 1)", "pep_domestic", "Politically exposed person", "RCA",
			"Politisch exponierte Person", "Personne politiquement exposée", "PEP, not sanctioned"},
		screening.Sanctions: {"sanctions", "Sanctioned", "Sanktionsliste", "Sanções", "Санкции", "PEP; sanctions", "PEP / Sanction",
			"OFAC Non-SDN", "OFAC", "OFAC fine; OFAC"},
		screening.AdverseMedia: {"Adverse media", "adverse_media", "ADVERSE-MEDIA", "AdverseMedia", "Negative news", "PEP; adverse media"},
		screening.Own:          {"OFAC penalty", "", "fraud", "Pepper trader", "non-PEP", "PEP; fraud", "debtor, no sanctions"},
	} {
		for _, text := range texts {
			if got := screening.CategoryOf(&list.Entry{Own: true, Programs: []string{text}}); got != want {
				t.Errorf("%q is %s, want %s", text, got, want)
			}
		}
	}
}

func TestCategoryOfPublishedEntry(t *testing.T) {
	for want, all := range map[screening.Category][]string{
		screening.PEP:          {"role.pep pep"},
		screening.AdverseMedia: {"crime.fraud", "role.pep wanted", "debarment corp.public", "reg.action"},
		screening.Sanctions:    {"", "SDGT", "PEP", "role.pep", "crime sanction", "crime.terror", "crime EU-UKR", "export.control"},
	} {
		for _, codes := range all {
			if got := screening.CategoryOf(&list.Entry{Programs: strings.Fields(codes)}); got != want {
				t.Errorf("%q is %s, want %s", codes, got, want)
			}
		}
	}
}

func categorised(category string) map[string][]byte {
	return map[string][]byte{"own.csv": []byte("id,type,name,category\np-1,person,Anna Maria Eriksson," + category + "\n")}
}

func TestWeakerCategoryNeedsFourEyes(t *testing.T) {
	for _, c := range []struct {
		old, new string
		second   bool
	}{
		{"Sanctions", "fraud", true}, {"Sanctions", "Adverse media", true}, {"fraud", "PEP", true},
		{"pep", "PEP", false}, {"PEP", "Sanctions", false}, {"fraud", "Adverse media", false},
	} {
		w := founded(t)
		w.activated(bank, "own", categorised(c.old))
		l, err := w.deliver(officer(bank, "a"), "own", categorised(c.new))
		must(t, err)
		if l.Waiting.Second != c.second {
			t.Errorf("%s to %s: needs four eyes: %v", c.old, c.new, l.Waiting.Second)
		}
	}
}

func TestStoredHitGetsItsCategory(t *testing.T) {
	w := founded(t)
	w.activated(bank, "own", categorised("PEP; Adverse media"))
	r, err := w.lists.Search(t.Context(), bank, "", match.Query{Names: []string{"Anna Maria Eriksson"}})
	must(t, err)
	require.Len(t, r.Hits, 1, "Hits")
	require.Equal(t, "screening.adverse_media", r.Reason(), "Reason")
	require.Equal(t, 1, r.CountCategory(screening.PEP), "CountCategory")
	r.Hits[0].Category, r.Hits[0].PEP = "", false // as 0.3.0 stored it
	r.Hits = append(r.Hits, r.Hits[0])
	r.Hits[1].List = "removed"
	must(t, w.lists.ApplyJudgements(bank, "", r))
	h := r.Hits
	assert.Equal(t, screening.AdverseMedia, h[0].Category, "Hits[0].Category")
	assert.True(t, h[0].PEP, "Hits[0].PEP")
	assert.Equal(t, screening.Sanctions, h[1].Category, "Hits[1].Category")
}

func TestConfirmedPEPCountsWithoutHit(t *testing.T) {
	r := &screening.Result{KnownPEP: true}
	if r.CountCategory(screening.PEP) != 1 || r.CountCategory(screening.Sanctions) != 0 {
		t.Error("a confirmed PEP must fail the PEP signal, and no other")
	}
}
