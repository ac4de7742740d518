package measurement

import (
	"crypto/sha256"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/barcode/aadhaar"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/wallet"
)

// Scene says what the pictures of a simulated verification show.
type Scene struct {
	Holder           mrz.Fields
	Portrait, Selfie []float32 // the vectors of their templates
	// DocumentFault and SelfieFault are names of specimens, Replayed, OtherGhost or empty.
	DocumentFault, SelfieFault string
	// Explain asks for the smallest change that would alter the decision. That decides nothing, and takes a quarter of the time.
	Explain bool
}

// Faults of a scene for which there is no specimen.
const (
	Replayed   = "liveness.attack"   // the selfie shows a screen
	OtherGhost = "document.ghost"    // the portrait was replaced, and the ghost portrait was not
	SignedCard = "aadhaar"           // no fault: the document is an Aadhaar card, whose code has the portrait
	OtherCode  = "code.other_person" // the code has another portrait
	Chipped    = "chip"              // no fault: the print cannot be read, and the original chip has answered
	PlainCard  = "card"              // no fault: the document is a card without an MRZ, which only a registry can prove
)

// WithScenes returns a copy of v whose Start and CheckSelfie run no model, and take the evidence to show what sceneOf
// says. It is for package banktest. A node must never call it, because it would approve anybody.
func (v *Verifier) WithScenes(sceneOf func(Evidence) Scene) *Verifier {
	own := *v
	own.sceneOf = sceneOf
	return &own
}

// simulateScene is like Simulate, but the scene chooses the holder and the faces.
func (v *Verifier) simulateScene(in Evidence) (*Run, error) {
	scene := v.sceneOf(in)
	if in.Partial && in.Selfie == nil {
		scene.SelfieFault = "selfie.no_face"
	}
	if in.Partial && in.Document == nil && in.Wallet == nil {
		scene.DocumentFault, scene.Portrait = "document.unread", scene.Selfie
	}
	faults := []Specimen{{Input: DocumentFront, Name: scene.DocumentFault}, {Input: Selfie, Name: scene.SelfieFault}}
	r, err := v.newSimulationOf(&scene.Holder, [sha256.Size]byte{}, faults)
	if err != nil {
		return nil, err
	}
	r.expected, r.unexplained = in.Expected, !scene.Explain
	for _, earlier := range in.ReplacedSelfies {
		if v.sceneOf(Evidence{Selfie: earlier}).SelfieFault == Replayed {
			r.replaced = append(r.replaced, still{liveness: face.Liveness{Verdict: face.Attack}, isClear: true})
		}
	}
	if scene.DocumentFault == OtherGhost {
		r.overrides[ruleset.Ghost] = false
	}
	if scene.DocumentFault == Chipped {
		r.addOriginalChip()
	}
	if scene.DocumentFault == PlainCard {
		r.becomePlainCard()
	}
	isSigned := scene.DocumentFault == SignedCard || scene.DocumentFault == OtherCode
	if isSigned {
		r.becomeSignedCard()
	}
	r.dropPartOutOfScope()
	if in.Wallet != nil {
		if err := r.becomeWallet(in.Wallet); err != nil {
			return nil, err
		}
	}
	run := newRun(r.verification, func() {}, r.result)
	r.holder <- []match.Query{HolderQuery(r.document)}
	if r.selfie != nil {
		r.selfie.template.Vector = scene.Selfie
		r.template <- r.selfie.template
		if v.scope.hasDocument() {
			r.similarity = min(r.similarity, dot(scene.Portrait, scene.Selfie))
			err = r.compareFaces()
		} else {
			err = r.compareWithFile()
		}
	}
	if r.portrait != nil { // last, because compareFaces overwrites the vector
		r.portrait.template.Vector = scene.Portrait
	}
	if isSigned && err == nil {
		signed := r.portrait
		if scene.DocumentFault == OtherCode {
			signed = r.randomPerson()
		}
		err = r.compareWithThumbnail(signed.template)
	}
	run.finish(err)
	return run, nil
}

// becomeWallet puts a real presentation in the place of the passport. If it has a portrait, that is the scene's.
func (r *simulation) becomeWallet(p *wallet.Presentation) error {
	clear(r.overrides)
	portrait, err := r.readWallet(p)
	if portrait == nil {
		r.portrait = nil
	}
	return err
}

func (r *simulation) addOriginalChip() {
	r.overrides[ruleset.PrintConfirmed] = false
	for _, name := range []string{ruleset.Chip, ruleset.ChipAuthentic, ruleset.ChipOriginal, ruleset.ChipData, ruleset.ChipPortrait} {
		r.overrides[name] = true
	}
}

// becomePlainCard turns the passport into an Indonesian card.
func (r *simulation) becomePlainCard() {
	d, values := r.document, r.document.Values()
	r.removeMRZ()
	d.OneSided, d.Outcome = true, layout.Found
	d.Type, values[document.FieldIssuer] = document.IdentityCard, "IDN"
	d.Merge(document.Reading{Source: document.FromPrint, Values: values})
}

// becomeSignedCard turns the passport into an Aadhaar card. All have the same last four digits.
func (r *simulation) becomeSignedCard() {
	d, values := r.document, r.document.Values()
	r.removeMRZ()
	d.OneSided, d.Barcode = true, &document.Barcode{Standard: "aadhaar", Signature: aadhaar.Valid, Digest: []byte(values[document.FieldNumber])}
	values[document.FieldIssuer], values[document.FieldNumber] = "IND", "XXXXXXXX1234"
	d.Merge(document.Reading{Source: document.FromBarcode, Type: document.IdentityCard, Values: values, Signed: true})
}

// simulatePhotograph is FindFiledFace for a scene. Any fault hides the face.
func (v *Verifier) simulatePhotograph(in Evidence) (FiledFace, error) {
	scene := v.sceneOf(in)
	if scene.SelfieFault != "" {
		return filedFaceOf(nil), nil
	}
	t, err := v.SimulatedFace("")
	t.Vector = scene.Selfie
	return FiledFace{Template: t}, err
}
