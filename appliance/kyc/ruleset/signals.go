package ruleset

import (
	"cmp"
	"strings"
	"sync"

	"gatehouse/engine/document"
	"gatehouse/engine/face"
	"gatehouse/store/audit"
)

// These are the names of the signals that rules use.
const (
	MRZ          = "document.zone"
	MRZValid     = "document.zone.valid"
	MRZTrusted   = "document.zone.trusted"
	MRZStandard  = "document.zone.standard" // only present if it fails: the MRZ was read clearly, but departs from the standard
	Dates        = "document.dates"
	Unexpired    = "document.unexpired"
	Portrait     = "document.portrait"
	SelfieFace   = "selfie.face"
	SingleFace   = "selfie.single_face"
	EyeDistance  = "selfie.inter_eye_distance"
	NoAttack     = "selfie.no_attack"
	Liveness     = "selfie.liveness"
	SamePerson   = "selfie.frames_same_person"
	PossibleFace = "face.possible_match"
	Match        = "face.match"

	DocumentSharp    = "document.sharp"       // page and portrait
	Visible          = "document.visible"     // no MRZ character or other needed part is hidden
	Unreflected      = "document.unreflected" // no reflection hides the MRZ
	Single           = "document.single"      // portrait, MRZ and printed data belong to one document
	Print            = "document.print"       // the printed data agrees with the MRZ
	Century          = "document.century"     // the century of birth is certain
	ExpiryNamed      = "document.expiry_named"
	DocumentAccepted = "document.taken" // the tenant accepts this type and issuer
	SelfieSharp      = "selfie.sharp"
	Exposed          = "selfie.exposed"
	NotDocument      = "selfie.not_document" // the selfie is not the document or a copy of its portrait

	Unique    = "face.unique"
	NotListed = "face.not_listed"
	Attempts  = "face.attempts" // documents tried by a face that was not approved
)

// Names of the signals about whether the selfie shows an uncovered human face from the front, in colour. They are
// "selfie." and the name of a face.Check.
const (
	Human        = "selfie.human"
	SelfieColour = "selfie.colour"
	Unmasked     = "selfie.unmasked"
	EyesVisible  = "selfie.eyes_visible"
	Frontal      = "selfie.frontal"
)

// VisibilitySignals returns those names.
func VisibilitySignals() []string {
	return []string{Human, SelfieColour, Unmasked, EyesVisible, Frontal}
}

// AdultPortrait is the signal that the holder was an adult when the portrait was taken. It is only present if it fails,
// and the faces do not match.
const AdultPortrait = "document.adult_portrait"

// Names of the signals about whether the document is genuine.
const (
	PrintConfirmed = "document.print.confirmed" // enough MRZ fields were found in the printed text
	PrintLegible   = "document.print.legible"   // the picture is good enough to read the printed text
	Complete       = "document.complete"        // both sides of a card were sent
	Ghost          = "document.ghost"           // a ghost portrait shows the person of the portrait
	NotPhotocopy   = "document.not_photocopy"
	Colour         = "document.colour" // the picture was taken in colour
	NotScreen      = "document.not_screen"
	Validity       = "document.validity"        // the validity period is plausible for the type and the holder's age
	NotSpecimen    = "document.not_specimen"    // no fictional issuer, overprint or all-zero number
	NotSampleName  = "document.not_sample_name" // the name is not one that issuers print on specimens
)

// Names of the signals about a document's chip. ChipRequired is present if the tenant requires the chip, and the
// others if one was sent.
const (
	Chip          = "document.chip"           // the decision has the assurance "chip"
	ChipAuthentic = "document.chip.authentic" // passive authentication; unavailable for an unknown CSCA
	ChipOriginal  = "document.chip.original"  // the chip has proven that it is no copy
	ChipData      = "document.chip.data"      // DG1 agrees with the pictured MRZ
	ChipPortrait  = "document.chip.portrait"  // DG2 shows the person of the printed portrait
	ChipRequired  = "document.chip.required"
)

// Names of the signals about Aadhaar's signed code, which are present for that card, and about the answer of a registry.
const (
	CodeAuthentic = "document.code.authentic" // unavailable for an unknown signer
	CodePortrait  = "document.code.portrait"  // the signed portrait is the printed one
	CodeFace      = "document.code.face"      // the selfie matches the signed portrait
	RegistryData  = "document.registry.data"
	RegistryFace  = "document.registry.face"
)

// Names of the signals about a sharp and complete document without an MRZ. Each is only present if it fails.
const (
	MachineReadable = "document.machine_readable" // fails if the fields are from the print or a barcode
	KnownLayout     = "document.known_layout"     // fails if no layout finds the fields
	Script          = "document.script"           // fails if the name's script cannot be read, also beside an MRZ
)

// Names of the signals about whether the document is the applicant's.
const (
	MinimumAge    = "document.minimum_age"   // the holder has the tenant's minimum age
	ExpectedName  = "subject.expected_name"  // measured if the session has an expected name
	ExpectedBirth = "subject.expected_birth" // measured if the session has an expected date of birth
	SameIdentity  = "subject.same_identity"  // a returning customer has the name and date of birth on file
	SameFace      = "subject.same_face"      // a returning customer has the face on file
	FaceOnFile    = "subject.face_on_file"   // there was one to compare; only if the settings require it
)

// Reference is the signal that the bank's reference identifies one person. It is only present if it fails.
const Reference = "subject.reference"

// These are the screening signals. Lists is present if the tenant has an active list, and NoHit holds the
// result.
const (
	Lists = "screening.lists"
	NoHit = "screening.no_hit"
)

// These signals count the alerts of one category, including true matches, and fail if there is any. PEP also fails
// for a politically exposed entry of another category, and for a customer who is a confirmed PEP.
const (
	Sanctions    = "screening.sanctions"
	PEP          = "screening.pep"
	AdverseMedia = "screening.adverse_media"
	OwnList      = "screening.own"
)

// Notes of an unavailable NoHit signal that mean that the customer was not screened at all. No
// rule set can approve such a customer.
const (
	NoName        = "no name was read"
	ListsUnloaded = "the lists could not be loaded"
)

// Fact is the unit of a boolean signal.
const Fact = "boolean"

// Signal is something that a verification measures and rules may name.
type Signal struct {
	Name string
	// Label is what the console calls the signal. Without one it shows the name.
	Label string
	Unit  string
	// AuditAction is the audit event that records the signal, or "" for none.
	AuditAction audit.Action
	// Picture is the picture to retake if the signal fails, or "" if no retake would help.
	Picture Part
	// Suspicious is set if a failure suggests fraud. See RevealsSuspicion.
	Suspicious bool
}

// Part names a photographed part of the evidence.
type Part string

const (
	Selfie       Part = "selfie"
	Document     Part = "document" // either side of the document
	MRZSide      Part = "zone"     // the side with the machine-readable zone
	PortraitSide Part = "portrait"
	BlurredSide  Part = "blurred"
	HiddenSide   Part = "hidden"  // a side of which a needed part cannot be seen
	MissingSide  Part = "missing" // the side of a card that was not sent
)

// Signals returns all signals. A new signal needs a line here and in Meanings, a measurement in package
// measurement, and a rule.
func Signals() []Signal {
	all := []Signal{
		{Name: MRZ, Label: "Machine-readable zone found", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: DocumentSharp, Label: "Document sharp", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: BlurredSide},
		{Name: Single, Label: "Pictures show the same document", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: Visible, Label: "Document not covered", Unit: "characters hidden", AuditAction: audit.DocumentProcess, Picture: HiddenSide},
		{Name: Unreflected, Label: "No reflection on the MRZ", Unit: Fact, Picture: MRZSide},
		{Name: MRZValid, Label: "Check digits", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MRZSide},
		{Name: MRZTrusted, Label: "MRZ read with certainty", Unit: "probability", AuditAction: audit.DocumentProcess, Picture: MRZSide},
		{Name: MRZStandard, Label: "MRZ follows the standard", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MRZSide},
		{Name: Dates, Label: "Dates plausible", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MRZSide},
		{Name: Century, Label: "Century of birth certain", Unit: Fact, Picture: MRZSide},
		{Name: ExpiryNamed, Label: "Document has an expiry date", Unit: Fact, Picture: MRZSide},
		{Name: Unexpired, Label: "Document not expired", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MRZSide},
		{Name: Print, Label: "Printed data matches the MRZ", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MRZSide, Suspicious: true},
		{Name: Portrait, Label: "Portrait found", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: PortraitSide},
		{Name: DocumentAccepted, Label: "Document type accepted", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: PrintConfirmed, Label: "Printed data confirms enough of the MRZ", Unit: "fields", AuditAction: audit.DocumentProcess,
			Picture: Document, Suspicious: true},
		{Name: PrintLegible, Label: "Printed data legible", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: Complete, Label: "Both sides of the card sent", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MissingSide},
		{Name: Ghost, Label: "Ghost portrait shows the same person", Unit: "cosine", AuditAction: audit.DocumentProcess,
			Picture: PortraitSide, Suspicious: true},
		{Name: NotPhotocopy, Label: "Not a photocopy", Unit: "score", AuditAction: audit.DocumentProcess, Picture: Document, Suspicious: true},
		{Name: Colour, Label: "Picture in colour", Unit: Fact, Picture: Document},
		{Name: NotScreen, Label: "Not a picture of a screen", Unit: "score", AuditAction: audit.DocumentProcess, Picture: Document, Suspicious: true},
		{Name: Validity, Label: "Validity period plausible", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: MRZSide, Suspicious: true},
		{Name: NotSpecimen, Label: "Not a specimen", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: NotSampleName, Label: "Not a specimen's name", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: MachineReadable, Label: "Kind of document has an MRZ", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: KnownLayout, Label: "Layout of the document known", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: Script, Label: "Script of the document supported", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: MinimumAge, Label: "Holder old enough", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: AdultPortrait, Label: "Portrait of an adult", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: ExpectedName, Label: "Name as expected", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},
		{Name: ExpectedBirth, Label: "Date of birth as expected", Unit: Fact, AuditAction: audit.DocumentProcess, Picture: Document},

		{Name: Chip, Label: "Document proven by its chip", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: ChipAuthentic, Label: "Chip signed by the issuer", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: ChipOriginal, Label: "Chip is not a copy", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: ChipData, Label: "Chip matches the MRZ", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: ChipPortrait, Label: "Chip's portrait matches the printed one", Unit: "cosine", AuditAction: audit.FaceProcess, Suspicious: true},
		{Name: ChipRequired, Label: "Required chip verified", Unit: Fact, AuditAction: audit.DocumentProcess},
		{Name: CodeAuthentic, Label: "Code signed by the issuer", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: CodePortrait, Label: "Code's portrait matches the printed one", Unit: "cosine", AuditAction: audit.FaceProcess, Suspicious: true},
		{Name: CodeFace, Label: "Face matches the code's portrait", Unit: "cosine", AuditAction: audit.FaceProcess, Suspicious: true},
		{Name: RegistryData, Label: "Registry confirms the data", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: RegistryFace, Label: "Registry confirms the face", Unit: Fact, AuditAction: audit.FaceProcess, Suspicious: true},
		{Name: WalletIssuer, Label: "Wallet's issuer trusted", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: WalletAuthentic, Label: "Wallet's data signed by the issuer", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: WalletKey, Label: "Wallet holds the credential's key", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: WalletRequest, Label: "Wallet answers this request", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: WalletStatus, Label: "Wallet's credential not revoked", Unit: Fact, AuditAction: audit.DocumentProcess, Suspicious: true},
		{Name: WalletPortrait, Label: "Wallet's portrait usable", Unit: Fact, AuditAction: audit.DocumentProcess},
		{Name: WalletComplete, Label: "Wallet gave all that was asked for", Unit: Fact, AuditAction: audit.DocumentProcess},
		{Name: BeyondPrint, Label: "Proven by more than MRZ and print", Unit: Fact},
		{Name: ProofFace, Label: "Proof bound to the face", Unit: Fact},

		{Name: SelfieFace, Label: "Face found in the selfie", Unit: Fact, AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: SingleFace, Label: "One face in the selfie", Unit: "faces", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: EyeDistance, Label: "Face large enough", Unit: "px", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: SelfieSharp, Label: "Selfie sharp", Unit: Fact, AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: Exposed, Label: "Selfie well lit", Unit: Fact, AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: Human, Label: "Human face", Unit: "probability", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: SelfieColour, Label: "Selfie in colour", Unit: "levels", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: Unmasked, Label: "Nose and mouth uncovered", Unit: "probability", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: EyesVisible, Label: "No dark glasses", Unit: "probability", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: Frontal, Label: "Head facing the camera", Unit: "degrees", AuditAction: audit.FaceProcess, Picture: Selfie},
		{Name: SamePerson, Label: "Same person in all pictures", Unit: "frames of others", AuditAction: audit.FaceProcess, Picture: Selfie, Suspicious: true},
		{Name: NotDocument, Label: "Selfie is not of the document", Unit: Fact, AuditAction: audit.FaceProcess, Picture: Selfie, Suspicious: true},
		{Name: PossibleFace, Label: "Faces possibly alike", Unit: "cosine", AuditAction: audit.FaceProcess, Picture: PortraitSide, Suspicious: true},
		{Name: Match, Label: "Face similarity", Unit: "cosine", AuditAction: audit.FaceProcess, Picture: PortraitSide, Suspicious: true},
		{Name: NoAttack, Label: "No print, screen or mask", Unit: "P(live)", AuditAction: audit.LivenessProcess, Picture: Selfie, Suspicious: true},
		{Name: Liveness, Label: "Live person", Unit: "P(live)", AuditAction: audit.LivenessProcess, Picture: Selfie, Suspicious: true},

		{Name: Challenge, Label: "Challenge passed", Unit: Fact, AuditAction: audit.LivenessProcess, Suspicious: true},
		{Name: ChallengePerson, Label: "Challenge shows the person of the selfie", Unit: "cosine", AuditAction: audit.LivenessProcess, Suspicious: true},
		{Name: Attended, Label: "Attended by staff", Unit: Fact, AuditAction: audit.LivenessProcess},
		{Name: PresenceSufficient, Label: "Required presence shown", Unit: Fact, AuditAction: audit.LivenessProcess},

		{Name: Unique, Label: "Face not on file as another customer", Unit: "persons", AuditAction: audit.DuplicateSearch, Suspicious: true},
		{Name: NotListed, Label: "Face not on the blocklist", Unit: "persons", AuditAction: audit.DuplicateSearch, Suspicious: true},
		{Name: Attempts, Label: "Face not tried with several documents", Unit: "documents", AuditAction: audit.DuplicateSearch, Suspicious: true},
		{Name: Reference, Label: "Reference of one person", Unit: Fact, AuditAction: audit.DuplicateSearch, Suspicious: true},
		{Name: SameIdentity, Label: "Name and date of birth as on file", Unit: Fact, AuditAction: audit.DuplicateSearch, Suspicious: true},
		{Name: SameFace, Label: "Face as on file", Unit: "cosine", AuditAction: audit.DuplicateSearch, Suspicious: true},
		{Name: FaceOnFile, Label: "Face on file to compare", Unit: Fact, AuditAction: audit.DuplicateSearch},

		{Name: Lists, Label: "Compared with the screening lists", Unit: Fact},
		{Name: NoHit, Label: "On no screening list", Unit: "hits", AuditAction: audit.ScreeningPerform, Suspicious: true},
		{Name: Sanctions, Label: "Not sanctioned", Unit: "hits", Suspicious: true},
		{Name: PEP, Label: "Not politically exposed", Unit: "hits", Suspicious: true},
		{Name: AdverseMedia, Label: "No adverse media", Unit: "hits", Suspicious: true},
		{Name: OwnList, Label: "Not listed by the bank for another reason", Unit: "hits", Suspicious: true},
	}
	for _, n := range documentQuality() {
		all = append(all, Signal{Name: n, Label: "Document: " + strings.TrimPrefix(n, "document.quality."), Picture: MRZSide})
	}
	for _, n := range face.QualityNames() {
		all = append(all, Signal{Name: "selfie.quality." + n, Label: "Selfie: " + strings.ReplaceAll(n, "_", " "), Picture: Selfie})
	}
	return all
}

// documentQuality returns the names of the document's quality measures. The engine supplies their units, as
// it does for faces.
func documentQuality() []string {
	return []string{
		"document.quality." + document.Resolution, "document.quality." + document.Sharpness, "document.quality." + document.Brightness,
	}
}

// Lookup returns the signal with that name, or the zero Signal.
func Lookup(name string) Signal {
	if c := ConnectorOf(name); c != "" {
		return Signal{Name: name, Label: "Connector " + c, Suspicious: true}
	}
	return signalsByName()[name]
}

// signalsByName indexes Signals, which a verification looks up hundreds of times.
var signalsByName = sync.OnceValue(func() map[string]Signal {
	all := map[string]Signal{}
	for _, s := range Signals() {
		all[s.Name] = s
	}
	return all
})

// signalNames returns the names that a rule may use.
func signalNames() []string {
	var names []string
	for _, s := range Signals() {
		names = append(names, s.Name)
	}
	return names
}

// RevealsSuspicion reports whether a signal may indicate fraud. Applicants and branches are never told which
// of these failed.
func RevealsSuspicion(signal string) bool { return Lookup(signal).Suspicious }

// Label returns the label of a signal, or its name if it has none, as with a signal of a newer release.
func Label(signal string) string { return cmp.Or(Lookup(signal).Label, signal) }

// signalPairs returns the pairs of signals that share one value, with the lower threshold first.
func signalPairs() [][2]string { return [][2]string{{PossibleFace, Match}, {NoAttack, Liveness}} }

func isKnown(name string) bool { return Lookup(name).Name != "" }
