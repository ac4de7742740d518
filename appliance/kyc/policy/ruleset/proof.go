package ruleset

import (
	"cmp"
	"slices"

	"gatehouse/engine"
)

// These are the proofs of a holder's data and face. Nobody is approved without one.
const (
	ByMRZ        = "mrz" // with agreeing print; it needs no setting
	ByChip       = "chip"
	BySignedCode = "signed_code"
	ByRegistry   = "registry"
)

// OptionalProofs returns the proofs that a tenant may enable, the strongest first.
func OptionalProofs() []string { return []string{ByChip, BySignedCode, ByRegistry} }

// Proof enables one of the OptionalProofs for some documents.
type Proof struct {
	By      string   `json:"by"`
	Type    string   `json:"type"`
	Issuers []string `json:"issuers"` // empty means all
	// Connector names the registry.
	Connector string `json:"connector"`
}

// Proofs is a tenant's setting.
type Proofs []Proof

// For returns the proofs of a document. One whose type or issuer is not known has none.
func (all Proofs) For(of Attributes) Proofs {
	return slices.DeleteFunc(slices.Clone(all), func(p Proof) bool {
		return p.Type != of.DocumentType || of.Issuer == "" || len(p.Issuers) > 0 && !slices.Contains(p.Issuers, of.Issuer)
	})
}

// Has reports whether a kind of proof is among them.
func (all Proofs) Has(by string) bool {
	return slices.ContainsFunc(all, func(p Proof) bool { return p.By == by })
}

// Registry returns the first authoritative connector, or "".
func (all Proofs) Registry() (name string) {
	for _, p := range all {
		name = cmp.Or(name, p.Connector)
	}
	return name
}

func (f signalSet) hasFailed(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return f[name].Status == engine.Failed })
}

// findProof returns the strongest proof that holds, or "". None holds if another has failed.
func (r *Rules) findProof(f signalSet) string {
	if f.hasFailed(Print, ChipAuthentic, ChipOriginal, ChipData, ChipPortrait, CodeAuthentic, CodePortrait, RegistryData, RegistryFace) {
		return ""
	}
	for _, by := range OptionalProofs() {
		if r.proofs.Has(by) && r.findGap(by, f) == "" {
			return by
		}
	}
	if f.countPassed(MRZ, MRZValid) == 2 && !f.hasFailed(MachineReadable, PrintConfirmed) {
		return ByMRZ
	}
	return ""
}

// findGap returns the first signal that an optional proof needs and that has not passed, or "". Those that operators may see come
// first, so that a gap tells them nothing about the others.
func (r *Rules) findGap(by string, f signalSet) string {
	needed := []string{MRZ, MRZValid}
	if f.hasFailed(MachineReadable) { // only a sharp, complete and uncovered document has that signal
		needed = []string{Dates, Unexpired, DocumentAccepted}
	}
	needed = append(needed, map[string][]string{
		ByChip:       {Chip, ChipOriginal}, // whoever has once read a chip has its files, but cannot answer a nonce
		BySignedCode: {CodeAuthentic, CodeFace},
		ByRegistry:   {RegistryData, RegistryFace, ConnectorPrefix + r.proofs.Registry()},
	}[by]...)
	if !r.lacks(Match) {
		needed = append(needed, Match)
	}
	if i := slices.IndexFunc(needed, func(name string) bool { return f[name].Status != engine.Passed }); i >= 0 {
		return needed[i]
	}
	return ""
}

// standIn returns the signals as the rules see them. Sets are written for an MRZ with agreeing print, and many of their rules apply
// only if one was read. So an optional proof passes the signals that it replaces, and every other rule applies as to a passport.
func standIn(signals []engine.Signal, proof string) []engine.Signal {
	if proof == "" || proof == ByMRZ {
		return signals
	}
	replaced := []string{PrintConfirmed, PrintLegible, Script}
	if findSignal(signals, MachineReadable).Status == engine.Failed {
		replaced = append(replaced, MachineReadable, MRZ, Visible, MRZValid, MRZTrusted)
	}
	if findSignal(signals, Single).Status == engine.Unavailable && (proof != ByChip || findSignal(signals, ChipPortrait).Status == engine.Passed) {
		replaced = append(replaced, Single) // the face links the sides, where the print does not
	}
	signals = slices.DeleteFunc(slices.Clone(signals), func(s engine.Signal) bool { return slices.Contains(replaced, s.Name) })
	for _, name := range replaced {
		signals = append(signals, boolSignal(name, true))
	}
	return signals
}

const (
	proofDuty      = "duty.proof"
	unprovenReason = "document.unproven"
)

// Notes of an unavailable CodeAuthentic that another picture may change.
const (
	CodeNotSent = "the side with the signed code was not sent"
	CodeNotRead = "no code could be read"
)

// explainUnproven adds why nothing proves a document, unless another picture of it is needed first.
func (r *Rules) explainUnproven(held []Reason, signals []engine.Signal) []Reason {
	if slices.ContainsFunc(held, func(h Reason) bool { return h.Signal == Script }) { // which is no sign of a forgery
		held = slices.DeleteFunc(held, func(h Reason) bool { return h.Code == "document.unconfirmed" && h.Outcome == Review })
	}
	if slices.ContainsFunc(held, retakesDocument) {
		return held
	}
	rule := proofDuty
	add := func(signal string, e explanation) {
		if slices.ContainsFunc(held, func(h Reason) bool { return h.Signal == signal }) {
			return
		}
		at := len(held)
		if signal == MachineReadable { // it explains the other reasons
			at = 0
		}
		held = slices.Insert(held, at, r.newReason(e, rule, signal, Review))
	}
	f := collectSignals(signals)
	switch {
	case f.hasFailed(MachineReadable):
		add(MachineReadable, explanation{Reason: "document.no_mrz",
			Text: "the document has no MRZ, so its data was read from the print or a barcode; compare the data with the picture"})
	case f.hasFailed(PrintConfirmed) && !f.hasFailed(Print, Script):
		add(PrintConfirmed, explanation{Reason: "document.unconfirmed",
			Text: "too little of the MRZ was found in the printed text; this may not be a document"})
	}
	code := findSignal(signals, CodeAuthentic)
	for _, p := range r.proofs {
		if slices.ContainsFunc(held, func(h Reason) bool { return h.Rule == proofDuty }) { // a decision names each rule once
			rule = proofDuty + "." + p.By
		}
		switch gap := findSignal(signals, r.findGap(p.By, f)); {
		case p.By == BySignedCode && code.Note == CodeNotSent:
			add(Complete, explanation{Reason: "document.back_missing", Class: Retake, Text: code.Note})
		case p.By == BySignedCode && code.Note == CodeNotRead:
			add(Complete, explanation{Reason: "document.illegible", Class: Retake, Text: code.Note + "; take a sharper picture of it"})
		case gap.Name != "" && ConnectorOf(gap.Name) == "" && f.hasFailed(MachineReadable, PrintConfirmed):
			add(gap.Name, explanation{Reason: unprovenReason, Text: describeGap(gap)})
		}
	}
	return held
}

func describeGap(s *engine.Signal) string {
	text := "the proof is incomplete, because the check “" + Label(s.Name) + "” did not pass"
	if s.Name == ChipOriginal {
		text = "a chip replaces the print only if it has answered the nonce"
	}
	if s.Status == engine.Unavailable && s.Note != "" {
		text += ": " + s.Note
	}
	return text
}
