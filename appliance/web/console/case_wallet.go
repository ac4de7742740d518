package console

import (
	"strings"

	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

func (d *resultDetail) walletFacts() (all []ui.ChipFact) {
	for _, f := range wording.Wallet(d.Wallet, d.Document.Fields, d.Document.Uncertain) {
		all = append(all, ui.ChipFact{Name: f.Name, Value: ui.Day(f.Value)})
	}
	return all
}

// hasWalletPortrait reports whether the selfie was compared with a portrait in a wallet's credential, and that is still kept.
func (d *resultDetail) hasWalletPortrait(s *command.Session) bool {
	return d.Wallet != nil && d.Face.Portrait != nil && hasEvidence(s, state.SlotWallet)
}

// walletPair returns that portrait beside the selfie, or nothing.
func (f *facesOf) walletPair(seen *resultDetail) []ui.FacePair {
	selfie, hasSelfie := f.face(faceView)
	if !hasSelfie || !seen.hasWalletPortrait(f.Session.Session) {
		return nil
	}
	signed := ui.Face{Path: picturePath(f.Id, portraitView, f.purpose), Alt: "Wallet portrait: " + f.role, Role: "Wallet", Name: "Signed by the issuer"}
	return []ui.FacePair{{Name: f.role, Faces: []ui.Face{signed, selfie}, Scale: f.matchScale()}}
}

// signedFacts returns what a customer's record has from a wallet. e may be nil.
func signedFacts(e *person.Entry) (all []ui.Pair) {
	if e == nil {
		return nil
	}
	for _, f := range []ui.Pair{
		{Name: "Place of birth", Value: e.BirthPlace},
		{Name: "Nationalities", Value: strings.Join(e.Nationalities, ", ")},
		{Name: "Address", Value: e.Address},
	} {
		if f.Value != "" {
			all = append(all, ui.Pair{Name: f.Name + ", from a wallet", Value: f.Value})
		}
	}
	return all
}
