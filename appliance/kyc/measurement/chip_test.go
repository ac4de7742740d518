package measurement_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

func newIssuer(t *testing.T, o testissuer.Options) *testissuer.Issuer {
	t.Helper()
	i, err := testissuer.New(o)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

func issue(t *testing.T, by *testissuer.Issuer, lines []string, portrait []byte) *chip.Files {
	t.Helper()
	f, err := by.Issue(testissuer.Document{MRZ: lines, Portrait: portrait, FullName: "ИВАНОВ<<ИВАН<ИЛЬИЧ"})
	if err != nil {
		t.Fatal(err)
	}
	return &f
}

// issuePassive returns the files of a chip that has no proof against copies.
func issuePassive(t *testing.T, by *testissuer.Issuer, lines []string, portrait []byte) *chip.Files {
	t.Helper()
	f, err := by.Issue(testissuer.Document{MRZ: lines, Portrait: portrait, FullName: "ИВАНОВ<<ИВАН<ИЛЬИЧ", Passive: true})
	require.NoError(t, err)
	return &f
}

func codes(r *measurement.Result) string {
	var all []string
	for _, reason := range r.Reasons {
		all = append(all, reason.Code)
	}
	return strings.Join(all, " ")
}

func chipPortrait(t *testing.T, name string) []byte {
	return jpeg(t, scaled(decoded(t, photo(t, name)), 400))
}

// The cases repeat one verification with other chips, which also shows that a pack on trial sees the same anchors.
func TestChipsThatProveNothing(t *testing.T) {
	testtier.Full(t)
	own, foreign := newIssuer(t, testissuer.Options{Seed: "own"}), newIssuer(t, testissuer.Options{Seed: "foreign", Country: "DE"})
	revoked := newIssuer(t, testissuer.Options{Seed: "revoked"})
	der, err := revoked.CRL(today, today.AddDate(0, 3, 0), revoked.Signer)
	if err != nil {
		t.Fatal(err)
	}
	crl, err := chip.ParseCRL(der)
	if err != nil {
		t.Fatal(err)
	}
	v := measurement.New(enginetest.Cached(t), rules(t), clock(today)).WithSpecimenWaiver()
	page, holder, nonce := passport(t), chipPortrait(t, "obama"), []byte("8 bytes!")
	in := measurement.Evidence{Document: page.jpeg, Selfie: photo(t, "obama2"), Chip: issue(t, own, page.lines, holder), Nonce: nonce}
	trust := measurement.Trust{CSCAs: chip.Anchors{CSCAs: []*chip.Certificate{own.CSCA, foreign.CSCA, revoked.CSCA}, CRLs: []*chip.CRL{crl}}}
	run, err := v.WithTrust(trust).Start(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	first, err := run.Wait()
	if err != nil {
		t.Fatal(err)
	}
	unanswered, err := first.Decide(t.Context(), nil)
	require.NoError(t, err)
	assert.Contains(t, signal(t, unanswered, ruleset.ChipOriginal).Note, "announce a proof against copies, but it is missing", "note without a response")

	answered := func(challenge []byte) *chip.Files {
		f := issue(t, own, page.lines, holder)
		if f.Response, err = own.Answer(*f, challenge); err != nil {
			t.Fatal(err)
		}
		return f
	}
	changed, partial := issue(t, own, page.lines, holder), issue(t, own, page.lines, holder)
	changed.Data[chip.DG2][len(changed.Data[chip.DG2])/2]++
	delete(partial.Data, chip.DG2)
	for _, c := range []struct {
		name            string
		chip            *chip.Files
		assurance, code string
	}{
		{"not challenged", in.Chip, "visually", ""},
		{"without any proof", issuePassive(t, own, page.lines, holder), "by its chip (cloning not excluded)", ""},
		{"answered", answered(nonce), "by its chip (cloning excluded by active authentication)", ""},
		{"answered another nonce", answered([]byte("replayed")), "visually", "chip.copy"},
		{"changed", changed, "visually", "chip.invalid"},
		{"without DG2", partial, "visually", "chip.invalid"},
		{"revoked", issue(t, revoked, page.lines, holder), "visually", "chip.invalid"},
		{"of another country", issue(t, foreign, page.lines, holder), "visually", "chip.invalid"},
		{"unknown", issue(t, newIssuer(t, testissuer.Options{Seed: "unknown"}), page.lines, chipPortrait(t, "biden")), "visually", ""},
		{"another person's portrait", issue(t, own, page.lines, chipPortrait(t, "biden")), "visually", "chip.other_person"},
		{"no face", issue(t, own, page.lines, jpeg(t, picture.New(240, 320))), "visually", ""},
		{"the selfie is its portrait", issuePassive(t, own, page.lines, chipPortrait(t, "obama2")), "by its chip", "selfie.document"},
	} {
		in.Chip = c.chip
		m, err := v.Repeat(t.Context(), in, first.Repetition())
		if err != nil {
			t.Fatal(err)
		}
		r, err := m.Decide(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Reasons = slices.DeleteFunc(r.Reasons, func(r ruleset.Reason) bool { return strings.HasSuffix(r.Code, ".not_searched") }) // no gallery
		if r.Decision == ruleset.Rejected || codes(r) != c.code || !strings.Contains(r.Assurance.String(), c.assurance) {
			t.Errorf("%s: %s for %q, %s, %+v", c.name, r.Decision, codes(r), r.Assurance, r.Chip)
		}
		failed := signal(t, r, ruleset.Chip).Status == engine.Failed
		assert.Equal(t, strings.HasPrefix(c.code, "chip."), failed, "%s: failed", c.name)
		if used := slices.Contains(r.Holder.Names, "ИВАН ИЛЬИЧ ИВАНОВ"); used != (r.Chip.Status == chip.Authentic) {
			t.Errorf("%s: screened %q", c.name, r.Holder.Names)
		}
	}

	in.Chip = issue(t, own, page.lines, holder)
	unfinalised, err := v.WithPolicy(&ruleset.Policy{Rules: rules(t), TakesUnprovenChips: true}).Repeat(t.Context(), in, first.Repetition())
	require.NoError(t, err)
	before, err := unfinalised.Decide(t.Context(), nil)
	require.NoError(t, err)
	assert.Equal(t, measurement.ChipCheck, before.Assurance.Document, "the assurance of a missing proof before the upgrade is finalised")
	in.Chip = answered(nonce)
	unfinalised, err = v.WithPolicy(&ruleset.Policy{Rules: rules(t), TakesUnprovenChips: true}).Repeat(t.Context(), in, first.Repetition())
	require.NoError(t, err)
	before, err = unfinalised.Decide(t.Context(), nil)
	require.NoError(t, err)
	assert.Contains(t, before.Assurance.String(), "(cloning excluded)", "the assurance names no proof until then")

	in.Chip, in.CloneSuspected = issue(t, newIssuer(t, testissuer.Options{Seed: "unknown"}), page.lines, holder), true
	m, err := v.Repeat(t.Context(), in, first.Repetition())
	if err != nil {
		t.Fatal(err)
	}
	if r, err := m.Decide(t.Context(), nil); err != nil || !strings.Contains(codes(r), "chip.copy") {
		t.Errorf("an unknown CSCA clears a wrong response: %v", err)
	}
}

func TestChipAndPicture(t *testing.T) {
	testtier.Full(t)
	issuer, page, holder := newIssuer(t, testissuer.Options{}), passport(t), chipPortrait(t, "obama")
	strict := measurement.New(enginetest.Cached(t), rules(t), clock(today))
	v := strict.WithSpecimenWaiver()
	in := measurement.Evidence{Document: page.jpeg, Selfie: photo(t, "obama2"), Chip: issuePassive(t, issuer, page.lines, holder)}

	if r := verified(t, strict.WithTrust(measurement.Trust{CSCAs: issuer.Anchors()}), in); r.Chip.Status != chip.UnknownCSCA || r.Assurance.Waived != nil {
		t.Errorf("the test CSCA was imported: %+v, %s", r.Chip, r.Assurance)
	}

	other := in
	other.Chip = issue(t, issuer, []string{page.lines[0][:5] + "X" + page.lines[0][6:], page.lines[1]}, holder)
	r := verified(t, v, other)
	if codes(r) != "chip.other_document" || r.Assurance.Document != measurement.VisualCheck || r.Document.Fields["surname"].Agree ||
		!slices.ContainsFunc(r.Holder.Names, func(name string) bool { return strings.Contains(name, " X") }) {
		t.Errorf("another surname: %q, %s, %+v, screened %q", codes(r), r.Assurance, r.Document.Fields["surname"], r.Holder.Names)
	}

	covered := scaled(page.Picture, page.Width)
	for y := covered.Height * 88 / 100; y < covered.Height*96/100; y++ { // a speck on the date of birth
		clear(covered.Pix[3*(y*covered.Width+covered.Width*33/100):][:3*covered.Width/30])
	}
	in.Document = jpeg(t, covered)
	if r = verified(t, v, in); r.Decision != ruleset.Accepted || r.Assurance.Document != measurement.ChipCheck || len(r.Document.MRZ.Repairs) == 0 ||
		!slices.Equal(r.Assurance.Waived, []string{measurement.SpecimenCheck, measurement.TestCSCA}) ||
		signal(t, r, ruleset.PrintConfirmed).Status != engine.Passed {
		t.Errorf("a covered MRZ: %q, %s, %+v", codes(r), r.Assurance, r.Document.MRZ)
	}

	in.Document = jpeg(t, cut(page.Picture, 0, 0, 1, 0.72))
	if r = verified(t, v, in); r.Decision != ruleset.Review || r.Assurance.Document != measurement.VisualCheck || len(r.Holder.Names) == 0 {
		t.Errorf("no MRZ: %s, %s, screened %q", r.Decision, r.Assurance, r.Holder.Names)
	}
}
