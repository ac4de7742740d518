package ruleset

import (
	"maps"
	"slices"
	"strings"

	"gatehouse/store/state"

	"github.com/google/cel-go/common/ast"

	"gatehouse/engine"
)

// ConnectorPrefix is followed by a connector's name in the name of its signal.
const ConnectorPrefix = "connector."

// MaxConnectorName keeps the name of a connector's signal well below maxName.
const MaxConnectorName = 32

// IsConnectorName reports whether name is a lower-case letter followed by such letters, digits and underscores.
func IsConnectorName(name string) bool {
	return name != "" && len(name) <= MaxConnectorName && name[0] >= 'a' && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// ConnectorOf returns the connector whose answer a signal holds, or "" if it is another signal.
func ConnectorOf(signal string) string {
	if name, ok := strings.CutPrefix(signal, ConnectorPrefix); ok && IsConnectorName(name) {
		return name
	}
	return ""
}

// Connectors returns the sorted names of the connectors that the rules use.
func (r *Rules) Connectors() []string {
	var all []string
	for _, c := range r.rules {
		all = append(all, c.connectors...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// usedConnectors returns the connectors that a condition names.
func usedConnectors(a *ast.AST) (all []string) {
	ast.PreOrderVisit(a.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.LiteralKind {
			return
		}
		if text, _ := e.AsLiteral().Value().(string); ConnectorOf(text) != "" {
			all = append(all, ConnectorOf(text))
		}
	}))
	return all
}

// ConnectorScope names the parts of a session that a connector is about.
type ConnectorScope struct{ Document, Selfie bool }

// Covers reports whether the connector is asked in a kind of session. The zero scope is that of the document.
func (s ConnectorScope) Covers(kind string) bool {
	return s.Selfie && state.NeedsSelfie(kind) || (s.Document || !s.Selfie) && state.NeedsDocument(kind)
}

// RulesFor returns the policy's rules for a kind of session and a holder.
func (p *Policy) RulesFor(kind string, of Attributes) *Rules {
	of.HasRecording = of.HasRecording || !state.NeedsDocument(kind) // a rule that demands one is about the onboarding
	own := *p.Rules.WithAttributes(of)
	own.scopes, own.proofs = p.ConnectorScopes, p.Proofs.For(of)
	return own.ForKind(kind)
}

// WithConnectorAnswers appends a signal for each connector of the kind of session that the settings or the rules name. It is
// unavailable if there is no answer, so that removing a connector cannot turn a rule about it into a pass.
func (p *Policy) WithConnectorAnswers(signals, answers []engine.Signal, kind string) []engine.Signal {
	for _, name := range p.Connectors {
		s := *findSignal(answers, ConnectorPrefix+name)
		if s.Name == "" {
			s = engine.Signal{Name: ConnectorPrefix + name, Status: engine.Unavailable, Note: "the connector was added during this verification"}
		}
		if p.ConnectorScopes[name].Covers(kind) {
			signals = append(signals, s)
		}
	}
	for _, name := range p.Rules.Connectors() {
		if !slices.Contains(p.Connectors, name) && state.NeedsDocument(kind) {
			signals = append(signals, engine.Signal{Name: ConnectorPrefix + name, Status: engine.Unavailable,
				Note: "the rules use this connector, but the settings do not have it"})
		}
	}
	return signals
}

// WithRegistryAnswers appends what the document's registry has said about the data and the face. The answers name their connector
// as their model, and those of any other connector count for nothing.
func (p *Policy) WithRegistryAnswers(signals, answers []engine.Signal, of Attributes) []engine.Signal {
	for _, s := range answers {
		if (s.Name == RegistryData || s.Name == RegistryFace) && s.Model == p.Proofs.For(of).Registry() {
			signals = append(signals, s)
		}
	}
	return signals
}

// applyConnectors adds a review for each connector that did not pass, unless a rule has given a reason for it.
// It is not a rule of the default set, because a tenant's own set must not be able to leave it out.
func (r *Rules) applyConnectors(reasons []Reason, signals []engine.Signal) []Reason {
	for _, s := range signals {
		name := ConnectorOf(s.Name)
		if name == "" || s.Status == engine.Passed || slices.ContainsFunc(reasons, func(r Reason) bool { return r.Signal == s.Name && r.Class != Retake }) {
			continue
		}
		e := explanation{Reason: "connector.unavailable", Text: "there is no answer from the connector " + name}
		if s.Status == engine.Failed {
			e = explanation{Reason: "connector.failed", Text: "the connector " + name + " gave a negative answer"}
		}
		reasons = append(reasons, r.newReason(e, "duty.connector", s.Name, Review))
	}
	return reasons
}

// connectorSignals returns the signals of the given connectors, which pass, and of those that the example names.
func (e *Example) connectorSignals(connectors []string) (all []engine.Signal) {
	says := map[string]any{}
	for _, name := range connectors {
		says[ConnectorPrefix+name] = string(engine.Passed)
	}
	maps.Copy(says, e.Signals)
	for _, name := range slices.Sorted(maps.Keys(says)) {
		if ConnectorOf(name) == "" {
			continue
		}
		s := engine.Signal{Name: name, Status: engine.Passed}
		switch is := says[name].(type) {
		case float64:
			s.Value = &is
		case string:
			s.Status = engine.Status(is)
		}
		all = append(all, s)
	}
	return all
}
