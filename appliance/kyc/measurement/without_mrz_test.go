package measurement

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
)

// printedCard returns a sharp document whose print has a holder's data, with some values replaced.
func printedCard(kind string, replaced ...string) *document.Document {
	d := unreadCard(kind, layout.Found)
	values := map[string]string{"surname": "MÜLLER", "given_names": "ANNA", "birth": "1974-08-12", "number": "B072RRE2I55", "expiry": "2031-01-01"}
	for pair := range slices.Chunk(replaced, 2) {
		values[pair[0]] = pair[1]
	}
	d.Merge(document.Reading{Source: document.FromPrint, Values: values})
	return d
}

func unreadCard(kind string, o layout.Outcome) *document.Document {
	return &document.Document{Type: kind, Outcome: o, Fields: map[string]document.Field{}, Quality: document.Quality{document.Sharpness: {Passed: true}}}
}

func TestReasonsWithoutMRZ(t *testing.T) {
	rules, err := ruleset.Default()
	if err != nil {
		t.Fatal(err)
	}
	const licence, card = document.DrivingLicence, document.IdentityCard
	oneSided, forged := printedCard(card), printedCard(licence)
	oneSided.OneSided = true
	garbled, halfNamed := printedCard(licence), printedCard(licence, "surname", "")
	garbled.Outcome, halfNamed.Outcome = layout.Illegible, layout.UnknownLayout
	cyrillic := printedCard(document.Unknown, "surname", "", "given_names", "")
	cyrillic.Outcome = layout.UnsupportedScript
	altered := printedCard(licence)
	altered.Barcode = &document.Barcode{Signature: aadhaar.Invalid}
	forged.Merge(document.Reading{Source: document.FromBarcode, Values: map[string]string{"birth": "1984-08-12"}})
	for name, c := range map[string]struct {
		document *document.Document
		back     cardBack
		want     string
	}{
		"a licence":                 {document: printedCard(licence), want: "no_mrz"},
		"expired":                   {document: printedCard(licence, "expiry", "2026-11-23"), want: "no_mrz printed_date"},
		"on its last day":           {document: printedCard(licence, "expiry", "2026-11-24"), want: "no_mrz"},
		"for life":                  {document: printedCard(licence, "expiry", document.NoExpiry), want: "no_mrz"},
		"born in the future":        {document: printedCard(licence, "birth", "2074-08-12"), want: "no_mrz printed_date"},
		"a minor":                   {document: printedCard(licence, "birth", "2010-08-12"), want: "no_mrz under_age"},
		"a specimen":                {document: printedCard(licence, "surname", "SPÉCIMEN"), want: "no_mrz specimen"},
		"another barcode":           {document: forged, want: "no_mrz print"},
		"a broken signature":        {document: altered, want: "no_mrz print"},
		"a passport, cut off":       {document: printedCard(document.Passport), want: "unread"},
		"a card's front":            {document: printedCard(card), want: "back_missing"},
		"both sides":                {document: printedCard(card), back: cardBack{shown: true}, want: "no_mrz"},
		"a blurred back":            {document: printedCard(card), back: cardBack{shown: true, blurred: true}, want: "blurred"},
		"a card that needs no back": {document: oneSided, want: "no_mrz"},
		"an unknown layout":         {document: unreadCard(document.Unknown, layout.UnknownLayout), want: "unknown_layout"},
		"another script":            {document: unreadCard(document.Unknown, layout.UnsupportedScript), want: "unsupported_script"},
		"names in two scripts":      {document: printedCard(document.Unknown), want: "back_missing"},
		"Cyrillic names":            {document: cyrillic, want: "back_missing"},
		"Cyrillic names, no MRZ":    {document: cyrillic, back: cardBack{shown: true}, want: "unsupported_script"},
		"a garbled name":            {document: garbled, want: "unknown_layout"},
		"no surname":                {document: halfNamed, want: "unknown_layout"},
		"no document":               {document: unreadCard(document.Unknown, layout.NoDocument), want: "unread"},
	} {
		today := time.Date(2026, 11, 24, 9, 0, 0, 0, time.UTC)
		w := &verification{v: &Verifier{now: func() time.Time { return today }}, document: c.document, portrait: &alignedFace{}, back: c.back}
		l := &signalList{}
		w.addDocumentSignals(l, nil)
		w.addPortraitSignals(l, nil)
		d, err := rules.Decide(context.Background(), (&ruleset.Policy{}).Reevaluate(l.signals, Attributes(c.document, today)))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range d.Reasons {
			if code, ok := strings.CutPrefix(r.Code, "document."); ok {
				got = append(got, code)
			}
		}
		if strings.Join(got, " ") != c.want || d.Outcome != ruleset.Review {
			t.Errorf("%s: %s for %v, want %s", name, d.Outcome, got, c.want)
		}
	}
}

func TestHolderWithoutMRZ(t *testing.T) {
	d := printedCard(document.DrivingLicence)
	q := HolderQuery(d)
	assert.Equal(t, []string{"ANNA MÜLLER"}, q.Names, "Names")
	require.Len(t, q.Births, 1, "Births")
	assert.Equal(t, []string{"B072RRE2I55"}, q.Documents, "Documents")
	if q := HolderQuery(printedCard(document.IdentityCard, "number", "XXXXXXXX1234")); q.Documents != nil {
		t.Errorf("a masked number is screened: %+v", q)
	}
	d.Merge(document.Reading{Source: document.FromBarcode, Values: map[string]string{"surname": "OKONKWO"}})
	if q := OtherHolderQueries(d); len(q) != 1 || q[0].Names[0] != "ANNA MÜLLER" || HolderQuery(d).Names[0] != "ANNA OKONKWO" {
		t.Errorf("with another name in the barcode: %+v", q)
	}
	undivided := printedCard(document.IdentityCard, "surname", "ANNA MÜLLER", "given_names", "")
	for _, d := range []*document.Document{printedCard(document.DrivingLicence), undivided} {
		for name, want := range map[string]bool{"Anna Müller": true, "Mueller, Anna": true, "Berta Müller": false} {
			if got := (ExpectedIdentity{Name: name}).sameName(d.Identity()); got != want {
				t.Errorf("%s is %s: %t", name, d.Identity().Surname, got)
			}
		}
	}
}

// The queries are made from the stored result, as they are when a case is screened again.
func TestEverySourceIsScreened(t *testing.T) {
	d := printedCard(document.DrivingLicence)
	d.Merge(document.Reading{Source: document.FromBarcode,
		Values: map[string]string{"surname": "WHITFIELD", "given_names": "NOLAN", "birth": "1975-03-09", "nationality": "USA"}})
	d.AlsoPrinted = []document.Holder{{Surname: "SUKARNO"}}
	stored, err := json.Marshal(d)
	d = nil
	require.NoError(t, err, "%s", stored)
	require.NoError(t, json.Unmarshal(stored, &d), "%s", stored)
	var got []string
	for _, q := range slices.Insert(OtherHolderQueries(d), 0, HolderQuery(d)) {
		got = append(got, fmt.Sprint(q.Names, q.Births, q.Nationalities))
	}
	want := []string{"[NOLAN WHITFIELD] [1975-03-09 1974-08-12] [US]", "[ANNA MÜLLER] [1974-08-12 1975-03-09] []", "[SUKARNO] [] []"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestDoubtfulNameIsNotScreened(t *testing.T) {
	for _, c := range []struct {
		outcome        layout.Outcome
		surname, given string
		names          int
	}{
		{layout.UnknownLayout, "", "BEPA", 0},
		{layout.Illegible, "BA", "OA", 0},
		{layout.UnsupportedScript, "MOPO3OBA", "BEPA", 0},
		{layout.Found, "SUKARNO", "", 1},
	} {
		d := printedCard(document.DrivingLicence, "surname", c.surname, "given_names", c.given)
		d.Outcome = c.outcome
		assert.Len(t, HolderQuery(d).Names, c.names, "%+v: HolderQuery.Names", c)
	}
}
