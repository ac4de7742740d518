package ruleset

import (
	"bytes"
	"slices"
)

// FindRecentFeature returns a signal or attribute of release 0.4.0 that the set uses, or "". document is the
// set's source, where cases and "without" may name signals too. Nodes of earlier releases cannot compile such
// a set, and would stop deciding for the tenant.
func (r *Rules) FindRecentFeature(document []byte) string {
	for _, signal := range []string{
		PrintConfirmed, PrintLegible, Complete, Ghost, NotPhotocopy, Colour, NotScreen, Validity,
		NotSpecimen, NotSampleName, MinimumAge, ExpectedName, ExpectedBirth, SameIdentity,
		Chip, // which begins the names of all signals of the chip
		MachineReadable, KnownLayout, Script, "driving_licence",
		Sanctions, PEP, AdverseMedia, OwnList,
		Challenge, ChallengePerson, Attended, PresenceSufficient,
	} {
		if bytes.Contains(document, []byte(signal)) {
			return signal
		}
	}
	if len(r.Connectors()) > 0 || slices.ContainsFunc(r.examples, func(e Example) bool { return len(e.connectorSignals(nil)) > 0 }) {
		return "a connector"
	}
	if i := slices.IndexFunc(r.rules, func(c compiledRule) bool { return !c.inherited && c.attribute != "" }); i >= 0 {
		return r.rules[i].attribute
	}
	return ""
}
