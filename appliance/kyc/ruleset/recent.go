package ruleset

import (
	"bytes"
	"regexp"
	"slices"
)

// Feature is a signal or attribute, with the command version of the release that brought it.
type Feature struct {
	Name  string
	Since uint64
}

// namesPID matches that type of document in a condition or a case.
var namesPID = regexp.MustCompile(`document_type\b.*\bpid\b`)

// FindRecentFeature returns the newest feature of the set, or zero if 0.3.0 had them all. document is the set's source,
// where cases and "without" may name signals too. Nodes of earlier releases cannot compile such a set, and would stop
// deciding for the tenant.
func (r *Rules) FindRecentFeature(document []byte) Feature {
	if !r.isReleasedFormat {
		return Feature{"format 2", 8}
	}
	for _, name := range []string{walletPrefix, BeyondPrint, ProofFace, varCodeAge, varHasRecording} {
		if bytes.Contains(document, []byte(name)) {
			return Feature{name, 8}
		}
	}
	if namesPID.Match(document) {
		return Feature{"the document type pid", 8}
	}
	for _, signal := range []string{CodeAuthentic, CodePortrait, CodeFace, RegistryData, RegistryFace} {
		if bytes.Contains(document, []byte(signal)) {
			return Feature{signal, 7}
		}
	}
	if r.risk.Sum() != nil {
		return Feature{"the section risk", 6}
	}
	for _, signal := range append(VisibilitySignals(), SameFace, FaceOnFile, AdultPortrait) {
		if bytes.Contains(document, []byte(signal)) {
			return Feature{signal, 6}
		}
	}
	for _, signal := range []string{
		PrintConfirmed, PrintLegible, Complete, Ghost, NotPhotocopy, Colour, NotScreen, Validity,
		NotSpecimen, NotSampleName, MinimumAge, ExpectedName, ExpectedBirth, SameIdentity,
		Chip, // which begins the names of all signals of the chip
		MachineReadable, KnownLayout, Script, "driving_licence",
		Sanctions, PEP, AdverseMedia, OwnList,
		Challenge, ChallengePerson, Attended, PresenceSufficient,
	} {
		if bytes.Contains(document, []byte(signal)) {
			return Feature{signal, 5}
		}
	}
	if len(r.Connectors()) > 0 || slices.ContainsFunc(r.examples, func(e Example) bool { return len(e.connectorSignals(nil)) > 0 }) {
		return Feature{"a connector", 5}
	}
	if i := slices.IndexFunc(r.rules, func(c compiledRule) bool { return !c.inherited && c.attribute != "" }); i >= 0 {
		return Feature{r.rules[i].attribute, 5}
	}
	return Feature{}
}
