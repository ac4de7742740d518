package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/store/state"
)

const (
	cardProof     = "proofs: [{by: signed_code, type: identity_card, issuers: [IND]}]\n"
	passportProof = "proofs: [{by: chip, type: passport}]\n"
	voterCard     = "{name: voter, type: residence_permit, issuer: THA, base: captions, titles: [Voter card]}"
	twoLayouts    = "layouts: [" + serviceCard + ", " + voterCard + "]\n"
	swapped       = "layouts: [" + voterCard + ", " + serviceCard + "]\n"
)

func TestLayoutsUnderAProofNeedFourEyes(t *testing.T) {
	changes := map[string]string{
		"added":     strings.Replace(twoLayouts, "layouts: [", "layouts: [{name: new, base: captions, titles: [New card]}, ", 1),
		"changed":   strings.Replace(twoLayouts, "issuer: THA", "issuer: THA, lifelong: true", 1),
		"removed":   "layouts: [" + serviceCard + "]\n",
		"all gone":  "",
		"reordered": swapped,
	}
	b := banktest.New(t)
	for proofs, want := range map[string]bool{"": false, passportProof: false, cardProof: true} {
		for name, layouts := range changes {
			b.AgreeSettings(proofs + twoLayouts)
			assert.Equal(t, want, b.SetSettings(proofs+layouts).Standing.Waiting != nil, "whether it waits: %s under %q", name, proofs)
		}
	}

	b.AgreeSettings(cardProof + twoLayouts)
	rewritten := strings.Replace(twoLayouts, "name: voter, type: residence_permit", "type: residence_permit,   name: voter", 1)
	assert.Nil(t, b.SetSettings("minimum_age: 21 # and a remark\n"+cardProof+rewritten).Standing.Waiting, "a change that keeps the layouts")
}

func TestRollingBackLayoutsNeedsFourEyes(t *testing.T) {
	b := banktest.New(t)
	b.AgreeSettings(cardProof + twoLayouts)
	b.AgreeSettings(cardProof + swapped)
	for name, version := range map[string]*uint64{"the undo": nil, "version 1": new(uint64(1))} {
		d, err := b.Policies.Restore(t.Context(), b.Officer, state.Settings, version, nil, nil)
		require.NoError(t, err, "proposing %s", name)
		assert.EqualValues(t, 2, d.Standing.Number, "the active version after %s", name)
		assert.NotNil(t, d.Standing.Waiting, "the proposal of %s", name)
	}

	b.SetSettings("minimum_age: 21\n" + cardProof + swapped)
	d, err := b.Policies.Restore(t.Context(), b.Officer, state.Settings, nil, nil, nil)
	require.NoError(t, err, "undoing the minimum age")
	assert.Nil(t, d.Standing.Waiting, "an undo that keeps the layouts")
}

func TestAnApproverSeesWhatChangesInLayouts(t *testing.T) {
	b, form := banktest.New(t), newForm(t)
	b.SetSettings(twoLayouts)
	d, err := b.Policies.Check(t.Context(), b.Officer, state.Settings, []byte("format: 1\n"+swapped))
	require.NoError(t, err, "checking the new order")
	assert.Equal(t, []strictyaml.Change{{Path: "layouts", Was: "service-card, voter", Is: "voter, service-card"}}, d.Changes, "the API's changes")

	want := []strictyaml.Change{
		{Path: "Own layouts: voter.issuer", Was: "THA", Is: "IND"},
		{Path: "Own layouts, in the order in which they are tried", Was: "service-card, voter", Is: "voter, service-card"},
	}
	assert.Equal(t, want, form.Changes([]byte(twoLayouts), []byte(strings.Replace(swapped, "THA", "IND", 1))), "the console's changes")
}

func TestTwentyLargeLayoutsFit(t *testing.T) {
	var rows policy.Rows
	for i := range 20 {
		file := fmt.Sprintf("name: card-%d\nbase: captions\ntitles:\n", i)
		for len(file) < 6<<10 {
			file += fmt.Sprintf("  - A long title that is printed on this card, number %d\n", len(file))
		}
		rows = append(rows, []string{file})
	}
	likeALogo := "# " + strings.Repeat("x", 44<<10) + "\n"
	text, err := newForm(t).Write([]byte(cardProof), map[string]policy.Rows{"layouts": rows})
	require.NoError(t, err, "writing the form")

	b := banktest.New(t)
	b.AgreeSettings(likeALogo + string(text))
	waiting := b.SetSettings(likeALogo + strings.Replace(string(text), "name: card-7\n", "name: card-7\n    lifelong: true\n", 1)).Standing.Waiting
	require.NotNil(t, waiting, "the change that awaits a second person")
	changes, err := b.Policies.Compare(t.Context(), b.SecondOfficer, state.Settings, waiting.Number)
	require.NoError(t, err, "comparing the versions")
	assert.Equal(t, []strictyaml.Change{{Path: "Own layouts: card-7.lifelong", Is: "true"}}, changes, "what the approver sees")
}
