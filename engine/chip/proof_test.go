package chip_test

import (
	"errors"
	"slices"
	"testing"

	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
)

func TestProofs(t *testing.T) {
	const aa, ca, cam = chip.ActiveAuthentication, chip.ChipAuthentication, chip.PACECAM
	i := issuer(testissuer.Options{})
	issue := func(d testissuer.Document) chip.Files {
		d.MRZ = passport("UTO").MRZ
		d.Portrait = []byte(portrait)
		return must(i.Issue(d))
	}
	witnessed := func(f chip.Files, p chip.Proof, cardSecurity []byte) chip.Files {
		f.Proof = p
		f.CardSecurity = cardSecurity
		return f
	}
	responding := func(f chip.Files, nonce string) chip.Files {
		f.Response = must(i.Answer(f, []byte(nonce)))
		return f
	}
	onlyPACE := issue(testissuer.Document{Passive: true, PACE: true})
	withCA := issue(testissuer.Document{Passive: true, ChipAuthentication: true})
	withCAM := issue(testissuer.Document{Passive: true, CAM: true})
	both := issue(testissuer.Document{ChipAuthentication: true})
	garbled := issue(testissuer.Document{Passive: true, Groups: map[int][]byte{14: {0x6e, 1, 0x31}}})
	security := i.CardSecurity(withCAM)
	foreign := issuer(testissuer.Options{Country: "DE"})
	anchors := chip.Anchors{CSCAs: []*chip.Certificate{i.CSCA, foreign.CSCA}}
	unknown := issuer(testissuer.Options{Seed: "other"})

	for name, c := range map[string]struct {
		files     chip.Files
		clone     chip.Clone
		proof     chip.Proof
		announced []chip.Proof
	}{
		"only PACE":                   {onlyPACE, chip.CloneNotSupported, "", nil},
		"only PACE, without DG14":     {with(onlyPACE, chip.DG14, nil), chip.CloneNotChecked, "", nil},
		"an unreadable DG14":          {garbled, chip.CloneNotChecked, "", nil},
		"CA uploaded":                 {withCA, chip.CloneNotChecked, "", []chip.Proof{ca}},
		"CA uploaded without DG14":    {with(withCA, chip.DG14, nil), chip.CloneNotChecked, "", nil},
		"CA witnessed":                {witnessed(withCA, ca, nil), chip.CloneExcluded, ca, []chip.Proof{ca}},
		"CA witnessed without DG14":   {witnessed(with(withCA, chip.DG14, nil), ca, nil), chip.CloneNotChecked, "", nil},
		"CA without a signed key":     {witnessed(onlyPACE, ca, nil), chip.CloneNotChecked, "", nil},
		"CA failed":                   {witnessed(withCA, chip.ProofFailed, nil), chip.CloneSuspected, "", []chip.Proof{ca}},
		"AA claimed":                  {witnessed(both, aa, nil), chip.CloneNotChecked, "", []chip.Proof{aa, ca}},
		"AA uploaded beside CA":       {responding(both, nonce), chip.CloneExcluded, aa, []chip.Proof{aa, ca}},
		"AA right, CA failed":         {witnessed(responding(both, nonce), chip.ProofFailed, nil), chip.CloneSuspected, "", []chip.Proof{aa, ca}},
		"AA wrong, CA witnessed":      {witnessed(responding(both, "87654321"), ca, nil), chip.CloneSuspected, "", []chip.Proof{aa, ca}},
		"CAM uploaded":                {withCAM, chip.CloneNotChecked, "", []chip.Proof{cam}},
		"CAM witnessed":               {witnessed(withCAM, cam, security), chip.CloneExcluded, cam, []chip.Proof{cam}},
		"CAM without its file":        {witnessed(withCAM, cam, nil), chip.CloneNotChecked, "", []chip.Proof{cam}},
		"CAM with a changed file":     {witnessed(withCAM, cam, flipped(security, -1, 1)), chip.CloneSuspected, "", []chip.Proof{cam}},
		"CAM with EF.SOD as its file": {witnessed(withCAM, cam, withCAM.Data[chip.SOD][4:]), chip.CloneNotChecked, "", []chip.Proof{cam}},
		"CAM of an unknown CSCA":      {witnessed(withCAM, cam, unknown.CardSecurity(withCAM)), chip.CloneNotChecked, "", []chip.Proof{cam}},
		"CAM of another country":      {witnessed(withCAM, cam, foreign.CardSecurity(withCAM)), chip.CloneNotChecked, "", []chip.Proof{cam}},
		"CAM in place of CA":          {witnessed(withCA, cam, security), chip.CloneNotChecked, "", []chip.Proof{ca}},
	} {
		r := expect(t, name, c.files, anchors, chip.Authentic)
		isExplained := (r.CloneErr != nil) == (c.clone == chip.CloneNotChecked || c.clone == chip.CloneSuspected)
		if r.Clone != c.clone || r.Proof != c.proof || !slices.Equal(r.Announced, c.announced) || !isExplained ||
			r.LacksProof() != (c.clone == chip.CloneNotChecked) || errors.Is(r.CloneErr, chip.ErrTampered) != (c.clone == chip.CloneSuspected) {
			t.Errorf("%s: got %s with %q of %v (%v)", name, r.Clone, r.Proof, r.Announced, r.CloneErr)
		}
	}
}

func TestAnUploadCannotBringAWitnessedProof(t *testing.T) {
	i := issuer(testissuer.Options{})
	var f chip.Files
	if err := f.Add("EF.CardSecurity", i.CardSecurity(f)); err != nil || f.CardSecurity != nil || f.Data != nil || f.Proof != "" {
		t.Errorf("got %v, %+v", err, f)
	}
}

func FuzzSecurityInfos(f *testing.F) {
	i, d := issuer(testissuer.Options{}), passport("UTO")
	d.CAM = true
	d.ChipAuthentication = true
	files := must(i.Issue(d))
	for _, b := range [][]byte{files.Data[chip.DG14], files.Data[chip.DG15], files.Data[chip.SOD], i.CardSecurity(files), testissuer.CardAccess(true)} {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		_, infosErr := chip.ParseSecurityInfos(b)
		_, listErr := chip.ListedGroups(b)
		if checkTyped(t, infosErr, listErr); chip.ResponseSize(b) > len(b) {
			t.Error("a signature is longer than its key")
		}
	})
}
