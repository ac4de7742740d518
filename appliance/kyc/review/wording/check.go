package wording

import (
	"cmp"
	"strings"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// alerts is the unit of the screening signals.
const alerts = "hits"

// Finding says what a check has found, as in "Sanctions: 1 alert". A signal's label will not do, because it states
// the rule, which is the opposite of what a failed check found.
func Finding(s *engine.Signal) string {
	c := checkOf(s.Name)
	switch {
	case IsWaived(s):
		return c.topic + ": " + c.failed + ", waived"
	case s.Status == engine.Passed:
		return c.topic + ": " + c.passed
	case s.Status != engine.Failed && s.Name == ruleset.NotScreen && s.Value != nil:
		return c.topic + ": " + c.passed + ", but not ruled out"
	case s.Status != engine.Failed:
		return c.topic + ": not checked"
	case s.Unit == alerts && s.Value != nil:
		return c.topic + ": " + formatQuantity(*s.Value, 0, "alerts")
	}
	return c.topic + ": " + c.failed
}

// check is what a signal is about, and what it has found if it passes or fails.
type check struct{ topic, passed, failed string }

func checkOf(signal string) check {
	other := check{ruleset.Label(signal), "passed", "failed"} // a connector's, or a later release's
	if kind, measure, ok := strings.Cut(signal, ".quality."); ok && ruleset.ConnectorOf(signal) == "" {
		other = check{Capitalise(kind + " " + strings.ReplaceAll(measure, "_", " ")), "in range", "out of range"}
	}
	return cmp.Or(map[string]check{
		ruleset.MRZ:                {"MRZ", "found", "not found"},
		ruleset.DocumentSharp:      {"Document picture", "sharp", "blurred"},
		ruleset.Single:             {"Documents pictured", "one", "several"},
		ruleset.Visible:            {"Document view", "unobstructed", "partly hidden"},
		ruleset.Unreflected:        {"Reflection on the MRZ", "none", "found"},
		ruleset.MRZValid:           {"Check digits", "right", "wrong"},
		ruleset.MRZStandard:        {"Form of the MRZ", "standard", "not standard"},
		ruleset.MRZTrusted:         {"MRZ reading", "certain", "uncertain"},
		ruleset.Dates:              {"Dates", "plausible", "impossible"},
		ruleset.Century:            {"Century of birth", "certain", "uncertain"},
		ruleset.ExpiryNamed:        {"Expiry date", "stated", "not stated"},
		ruleset.Unexpired:          {"Document validity", "current", "expired"},
		ruleset.Print:              {"Printed data", "no conflict", "conflict found"},
		ruleset.Portrait:           {"Portrait", "found", "not found"},
		ruleset.DocumentAccepted:   {"Document type", "accepted", "not accepted"},
		ruleset.PrintConfirmed:     {"MRZ fields in the print", "enough", "too few"},
		ruleset.PrintLegible:       {"Printed text", "legible", "illegible"},
		ruleset.Complete:           {"Document sides", "complete", "one is missing"},
		ruleset.Ghost:              {"Ghost portrait", "same person", "another person"},
		ruleset.NotPhotocopy:       {"Photocopy", "no sign", "suspected"},
		ruleset.Colour:             {"Document colour", "in colour", "grey"},
		ruleset.NotScreen:          {"Picture of a screen", "no sign", "suspected"},
		ruleset.Validity:           {"Validity period", "plausible", "implausible"},
		ruleset.NotSpecimen:        {"Specimen marks", "none", "found"},
		ruleset.NotSampleName:      {"Specimen name", "none", "found"},
		ruleset.MachineReadable:    {"Kind of document", "has an MRZ", "has no MRZ"},
		ruleset.KnownLayout:        {"Document layout", "known", "unknown"},
		ruleset.Script:             {"Document script", "supported", "not supported"},
		ruleset.MinimumAge:         {"Minimum age", "reached", "not proven"},
		ruleset.AdultPortrait:      {"Age in the portrait", "adult", "possibly a minor"},
		ruleset.ExpectedName:       {"Name", "as expected", "not as expected"},
		ruleset.ExpectedBirth:      {"Date of birth", "as expected", "not as expected"},
		ruleset.Chip:               {"Proof by chip", "given", "not given"},
		ruleset.ChipAuthentic:      {"Chip signature", "valid", "not valid"},
		ruleset.ChipOriginal:       {"Chip cloning", "excluded", "suspected"},
		ruleset.ChipData:           {"Chip data", "matches the MRZ", "differs from the MRZ"},
		ruleset.ChipPortrait:       {"Chip portrait", "matches the print", "differs from the print"},
		ruleset.ChipRequired:       {"Required chip", "verified", "not verified"},
		ruleset.CodeAuthentic:      {"Code signature", "valid", "not valid"},
		ruleset.CodePortrait:       {"Code portrait", "matches the print", "differs from the print"},
		ruleset.CodeFace:           {"Similarity to the code portrait", "match", "too low"},
		ruleset.RegistryData:       {"Data in the registry", "confirmed", "differs"},
		ruleset.RegistryFace:       {"Face in the registry", "confirmed", "differs"},
		ruleset.WalletIssuer:       {"Wallet's issuer", "trusted", "unknown"},
		ruleset.WalletAuthentic:    {"Wallet's data", "signed by the issuer", "not as signed"},
		ruleset.WalletKey:          {"Wallet's key", "the credential's", "another"},
		ruleset.WalletRequest:      {"Wallet's answer", "to this request", "to another request"},
		ruleset.WalletStatus:       {"Wallet's credential", "not revoked", "revoked"},
		ruleset.WalletPortrait:     {"Wallet's portrait", "usable", "unusable"},
		ruleset.WalletComplete:     {"Wallet's attributes", "complete", "incomplete"},
		ruleset.BeyondPrint:        {"Proof beyond MRZ and print", "given", "not given"},
		ruleset.ProofFace:          {"Proof of the face", "given", "not given"},
		ruleset.SelfieFace:         {"Face in the selfie", "found", "not found"},
		ruleset.SingleFace:         {"People in the selfie", "one", "several"},
		ruleset.EyeDistance:        {"Face size", "large enough", "too small"},
		ruleset.SelfieSharp:        {"Selfie picture", "sharp", "blurred"},
		ruleset.Exposed:            {"Selfie light", "good", "too dark or too bright"},
		ruleset.Human:              {"Human face", "recognised", "not recognised"},
		ruleset.SelfieColour:       {"Selfie colour", "in colour", "grey or tinted"},
		ruleset.Unmasked:           {"Nose and mouth", "visible", "covered"},
		ruleset.EyesVisible:        {"Eyes", "visible", "behind dark glasses"},
		ruleset.Frontal:            {"Head", "facing the camera", "turned away"},
		ruleset.SamePerson:         {"Video frames", "same person", "another person"},
		ruleset.NotDocument:        {"Selfie source", "not the document", "copied from the document"},
		ruleset.PossibleFace:       {"Different person", "no clear sign", "faces clearly differ"},
		ruleset.Match:              {"Face similarity", "match", "too low"},
		ruleset.NoAttack:           {"Print, screen or mask", "no clear sign", "suspected"},
		ruleset.Liveness:           {"Liveness", "confirmed", "not confirmed"},
		ruleset.Challenge:          {"Challenge", "passed", "not passed"},
		ruleset.ChallengePerson:    {"Person in the challenge", "as in the selfie", "not clearly as in the selfie"},
		ruleset.Attended:           {"Staff", "attended", "do not vouch"},
		ruleset.PresenceSufficient: {"Required presence", "shown", "not shown"},
		ruleset.Unique:             {"Duplicate face", "none", "on file as another customer"},
		ruleset.NotListed:          {"Blocklist", "no match", "match"},
		ruleset.Attempts:           {"Documents tried", "within the limit", "too many"},
		ruleset.Reference:          {"Reference", "of one person", "shared by two people"},
		ruleset.SameIdentity:       {"Identity on file", "same", "other name or date of birth"},
		ruleset.SameFace:           {"Face on file", "match", "too different"},
		ruleset.FaceOnFile:         {"Earlier face", "available", "not available"},
		ruleset.Lists:              {"Screening lists", "active", "none active"},
		ruleset.NoHit:              {"Screening", "no alert", "alert"},
		ruleset.Sanctions:          {"Sanctions", "no alert", "alert"},
		ruleset.PEP:                {"PEP", "no alert", "alert"},
		ruleset.AdverseMedia:       {"Adverse media", "no alert", "alert"},
		ruleset.OwnList:            {"Bank's own list", "no alert", "alert"},
	}[signal], other)
}

// Needless returns the signals that staff are not shown. One row says that a kind of document has no MRZ, and the checks of the MRZ
// would only repeat it. If something else proves the document, that row is no failure either.
func Needless(hasNoMRZ bool, proof string) (signals []string) {
	if hasNoMRZ {
		signals = []string{ruleset.MRZ, ruleset.Visible, ruleset.MRZValid, ruleset.MRZTrusted}
	}
	if proof != "" {
		signals = append(signals, ruleset.MachineReadable)
	}
	return signals
}
