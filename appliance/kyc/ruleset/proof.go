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
	ByWallet     = "wallet" // it has a setting of its own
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

// Statement is what a proof that holds says about a session.
type Statement struct {
	Identity string   `json:"identity"` // what vouches for the name and the date of birth
	Validity string   `json:"validity"` // what shows that it still counts
	Binding  []string `json:"binding"`  // what ties it to whoever presented it; empty if nothing does
}

// boundByFace is the binding of a selfie that matches the proof's portrait.
const boundByFace = "face"

// proofTerms holds the signals that must pass for each part of a proof's statement.
type proofTerms struct {
	Statement
	validity, identity, binding []string
}

// termsOf returns the terms of a proof. Apart from them, all proofs are alike.
func (r *Rules) termsOf(by string, f signalSet) proofTerms {
	t := proofTerms{Statement: Statement{Identity: "issuer_signature", Validity: "expiry", Binding: []string{}}}
	switch {
	case by == ByWallet:
		t.validity = []string{Dates, DocumentAccepted, WalletStatus}
	case by != ByMRZ && f.hasFailed(MachineReadable): // only a sharp, complete and uncovered document has that signal
		t.validity = []string{Dates, Unexpired, DocumentAccepted}
	default:
		t.validity = []string{MRZ, MRZValid, Dates}
	}

	face := Match
	switch by {
	case ByMRZ:
		t.Identity, face = "mrz_and_print", PossibleFace // a set may accept a weaker match than ours
	case ByChip:
		t.identity = []string{Chip}
		t.binding, t.Binding = []string{ChipOriginal}, []string{"chip_key"} // whoever has once read a chip has its files, but not its key
	case BySignedCode:
		t.identity, t.binding = []string{CodeAuthentic}, []string{CodeFace}
	case ByRegistry:
		t.Identity, t.identity = "registry", []string{RegistryData}
		t.binding = []string{RegistryFace, ConnectorPrefix + r.proofs.Registry()}
	case ByWallet:
		t.Validity, t.identity = "issuer_status", []string{WalletIssuer, WalletAuthentic}
		t.binding, t.Binding = []string{WalletKey, WalletRequest}, []string{"wallet_key"}
	}
	if !r.lacks(Match) {
		t.binding, t.Binding = append(t.binding, face), append(t.Binding, boundByFace)
	}
	return t
}

// findGap returns the first signal that the terms need and that has not passed, or "". Those that operators may see come first, so
// that a gap tells them nothing about the others.
func (t proofTerms) findGap(f signalSet) string {
	needed := slices.Concat(t.validity, t.identity, t.binding)
	if i := slices.IndexFunc(needed, func(name string) bool { return f[name].Status != engine.Passed }); i >= 0 {
		return needed[i]
	}
	return ""
}

// findProof is the one rule about proofs. It returns the strongest whose identity, validity and binding all hold, or "". None holds
// if the document has expired, or another proof has failed.
func (r *Rules) findProof(f signalSet) (by string, says *Statement) {
	if f.hasFailed(Unexpired, Print, ChipAuthentic, ChipOriginal, ChipData, ChipPortrait, CodeAuthentic, CodePortrait, RegistryData, RegistryFace) {
		return "", nil
	}
	candidates := slices.DeleteFunc(OptionalProofs(), func(by string) bool { return !r.proofs.Has(by) })
	if r.isOfWallet() {
		candidates = []string{ByWallet}
	} else if !f.hasFailed(MachineReadable, PrintConfirmed) {
		candidates = append(candidates, ByMRZ)
	}
	for _, by := range candidates {
		if t := r.termsOf(by, f); t.findGap(f) == "" {
			return by, &t.Statement
		}
	}
	return "", nil
}

// withProof returns the signals as the rules see them, with those that say what is proven.
func (r *Rules) withProof(signals []engine.Signal, by string, says *Statement) []engine.Signal {
	signals = slices.DeleteFunc(slices.Clone(signals), func(s engine.Signal) bool { return s.Name == BeyondPrint || s.Name == ProofFace })
	if says != nil && slices.Contains(says.Binding, boundByFace) {
		signals = append(signals, boolSignal(ProofFace, true))
	}
	if by == "" || by == ByMRZ {
		return signals
	}
	signals = append(signals, boolSignal(BeyondPrint, true))
	if r.isReleasedFormat && by != ByWallet {
		return standIn(signals, by)
	}
	return signals
}

// standIn passes the signals that a proof replaces. Sets of format 1 are written for an MRZ with agreeing print, and many of their
// rules apply only if one was read.
func standIn(signals []engine.Signal, proof string) []engine.Signal {
	replaced := []string{PrintConfirmed, PrintLegible, Script}
	if findSignal(signals, MachineReadable).Status == engine.Failed {
		replaced = append(replaced, MachineReadable, MRZ, Visible, MRZValid, MRZTrusted)
	}
	if findSignal(signals, Single).Status == engine.Unavailable && (proof != ByChip || findSignal(signals, ChipPortrait).Status == engine.Passed) {
		replaced = append(replaced, Single) // the face links the sides, where the print does not
	}
	signals = slices.DeleteFunc(signals, func(s engine.Signal) bool { return slices.Contains(replaced, s.Name) })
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
		switch gap := findSignal(signals, r.termsOf(p.By, f).findGap(f)); {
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
		text = "a chip replaces the print only if it has proven that it is no copy"
	}
	if s.Status == engine.Unavailable && s.Note != "" {
		text += ": " + s.Note
	}
	return text
}
