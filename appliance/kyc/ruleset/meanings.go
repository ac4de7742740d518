package ruleset

import (
	"cmp"

	"gatehouse/engine/document"
	"gatehouse/engine/face"
)

// Meanings returns, by name, what each signal says if it passes. The console's rule editor and the manual show it.
func Meanings() map[string]string {
	const page, selfie = "document.quality.", "selfie.quality."
	return map[string]string{
		MRZ:              "A machine-readable zone (MRZ) was found",
		DocumentSharp:    "The page and its portrait are sharp",
		Single:           "The portrait, the MRZ and the printed data belong to one document",
		Visible:          "No glare, finger or edge of the picture hides a character of the MRZ, a printed field or a portrait",
		Unreflected:      "No reflection hides the MRZ",
		MRZValid:         "The check digits of the MRZ are right",
		MRZTrusted:       "The MRZ was read with enough certainty",
		MRZStandard:      "Only present as a failure: the MRZ is clear and confirmed, but a check digit, a code or a character departs from the standard",
		Dates:            "The dates of birth and of expiry are possible",
		Century:          "The century of birth is certain",
		ExpiryNamed:      "The document states when it expires, or that it never does",
		Unexpired:        "The document has not expired",
		Print:            "No printed field contradicts the MRZ or the barcode",
		Portrait:         "A portrait was found on the document",
		DocumentAccepted: "The tenant accepts this type of document from this issuer",
		PrintConfirmed:   "Enough fields of the MRZ were found in the printed text",
		PrintLegible:     "The picture is good enough to read the printed text",
		Complete:         "Both sides of a card were sent",
		Ghost:            "The ghost portrait shows the person of the portrait",
		NotPhotocopy:     "The picture does not look like one of a photocopy",
		Colour:           "The picture was taken in colour",
		NotScreen:        "The picture is not one of a screen. That cannot be shown, so it is unavailable unless it fails",
		Validity:         "The validity period is plausible for the type of document and the holder's age",
		NotSpecimen:      "The document has no fictional issuer, specimen overprint or all-zero number",
		NotSampleName:    "The name is not one that issuers print on specimens",
		MachineReadable:  "Only present as a failure: the document has no MRZ, so its data is from the print or a barcode",
		KnownLayout:      "Only present as a failure: the document has no MRZ, and no layout finds its fields",
		Script:           "Only present as a failure: the holder's name is in a script that cannot be read",
		MinimumAge:       "The holder has reached the tenant's minimum age",
		ExpectedName:     "The name is the one that the session expects, if it expects one",
		ExpectedBirth:    "The date of birth is the one that the session expects, if it expects one",

		Chip:          "The chip proves the document, so the decision has the assurance “chip”",
		ChipAuthentic: "The issuer signed the chip's data (passive authentication); unavailable if its CSCA is unknown",
		ChipOriginal:  "The chip is not a copy (chip authentication, PACE-CAM or active authentication); unavailable if it has no such proof, or gave none",
		ChipData:      "The chip's data agrees with the pictured MRZ",
		ChipPortrait:  "The chip's portrait shows the person of the printed one",
		ChipRequired:  "A chip was verified, if the tenant requires one for this document",
		CodeAuthentic: "The issuer signed the data in Aadhaar's code; unavailable if no such code was read, or its signer is unknown",
		CodePortrait:  "The portrait in the signed code shows the person of the printed one",
		CodeFace:      "The selfie matches the portrait in the signed code; in a document check, the printed portrait does",
		RegistryData:  "The document's registry confirms its number, name and date of birth",
		RegistryFace:  "The document's registry confirms the selfie against its own portrait",

		SelfieFace:    "A face was found in the selfie",
		SingleFace:    "The selfie shows exactly one face",
		EyeDistance:   "The face in the selfie is large enough to be compared",
		SelfieSharp:   "The face in the selfie is sharp enough to be judged",
		Exposed:       "The face in the selfie is neither too dark nor too bright",
		Human:         "The selfie shows a human face, not an animal's or a pattern",
		SelfieColour:  "The selfie is in colour, and not grey or tinted",
		Unmasked:      "No mask covers the nose and mouth",
		EyesVisible:   "No dark glasses hide the eyes",
		Frontal:       "The head is not turned away from the camera",
		AdultPortrait: "The holder was an adult when the portrait was taken; only present if that is doubtful and the faces do not match",
		SamePerson:    "All liveness frames show the person of the selfie",
		NotDocument:   "The selfie is not the document, or a copy of its portrait",
		PossibleFace:  "The selfie is not clearly of another person",
		Match:         "The selfie matches the portrait",
		NoAttack:      "The selfie is not clearly a print, a screen or a mask",
		Liveness:      "The selfie is clearly of a live person",

		WalletIssuer:    "The signer of a wallet's credential chains to a PID issuer in the trust store",
		WalletAuthentic: "That signer has signed the credential and each of its disclosures",
		WalletKey:       "The credential's own key has signed the presentation",
		WalletRequest:   "The presentation was made for this bank and this session's nonce",
		WalletStatus:    "The issuer has neither revoked nor suspended the credential; unavailable without a current status list",
		WalletPortrait:  "A face was found in the credential's picture; absent if that is empty or withheld, or there is no selfie",
		WalletComplete:  "The wallet gave every attribute that was asked for; otherwise unavailable, with a note that names the others",
		BeyondPrint:     "Only present as a pass, and only in rules: a chip, a signed code, a registry or a wallet proves the holder",
		ProofFace:       "Only present as a pass, and only in rules: the proof holds, and the selfie matches its portrait",

		Challenge:          "The customer passed the liveness challenge; unavailable if no try was judged",
		ChallengePerson:    "The passed challenge shows the person of the selfie",
		Attended:           "The credential that uploaded the selfie may vouch, and claims that the customer was there",
		PresenceSufficient: "The customer passed the challenge, where a capture link or the settings require it",

		Unique:       "The face is not on file as another customer",
		NotListed:    "The face is not on the blocklist",
		Attempts:     "The face has not been tried with too many documents",
		Reference:    "Only present as a failure: two people on file have the session's reference",
		SameIdentity: "A returning customer has the name and the date of birth that are on file",
		SameFace:     "A returning customer's selfie matches the face on file; unavailable if no template or picture of that is left",
		FaceOnFile:   "A returning customer's selfie was compared with a face on file; only with `returning_customers.require_face_on_file`",

		Lists:        "The tenant has an active screening list",
		NoHit:        "No screening list raises an alert",
		Sanctions:    "There is no alert from a sanctions list",
		PEP:          "There is no alert for a politically exposed person, and the customer is not a confirmed one",
		AdverseMedia: "There is no alert for adverse media",
		OwnList:      "There is no alert from the bank's other entries",

		page + document.Resolution: "The MRZ is large enough, in pixels per character",
		page + document.Sharpness:  "The page has enough detail, as the variance of the Laplacian",
		page + document.Brightness: "The page is neither dark nor washed out, as its mean grey from 0 to 255",

		selfie + face.InterEyeDistance:  "The eyes are far enough apart for full accuracy, in pixels",
		selfie + face.HeadSize:          "The face is large enough, as a share of the picture's height",
		selfie + face.PoseYaw:           "The head is not turned far to a side, in degrees",
		selfie + face.PosePitch:         "The head is not raised or lowered far, in degrees",
		selfie + face.PoseRoll:          "The head is not tilted far, in degrees",
		selfie + face.Sharpness:         "The face has enough detail, as the variance of the Laplacian",
		selfie + face.Blur:              "The face is not blurred, from 0 (sharp) to 1",
		selfie + face.IlluminationRange: "Both halves of the face are lit alike, from 0 to 1 (the same)",
		selfie + face.UnderExposure:     "Little of the face is nearly black, as a share of its pixels",
		selfie + face.OverExposure:      "Little of the face is nearly white, as a share of its pixels",
		selfie + face.EyesOpen:          "Both eyes are open, as the probability for the less open one",
	}
}

// describeUnit says what value() returns for a signal with that unit.
func describeUnit(unit string) string {
	return cmp.Or(map[string]string{Fact: "1 if passed, 0 if failed", "cosine": "similarity, -1 to 1", "probability": "probability, 0 to 1",
		"P(live)": "probability of a live person, 0 to 1", "px": "pixels between the eyes", "score": "the detector's score",
		"": "a measure of picture quality"}[unit], "number of "+unit)
}
