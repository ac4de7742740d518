package access

import (
	"strings"
	"sync"

	"gatehouse/store/id"
	"gatehouse/store/state"
)

// Seen is the version of an object on which a request rests. The request changes nothing if somebody has changed the object since.
type Seen struct {
	State  *state.State
	Tenant string
	Object state.Object

	// The lock is held while a command of the request is on its way, because each may move the version for the next.
	sync.Mutex
	Version string
}

// Current returns the version that the object has now on this node.
func (s *Seen) Current() (string, error) {
	return state.Read(s.State, func(v *state.View) (string, error) { return v.VersionOf(s.Tenant, s.Object) })
}

// Unconditional returns the caller for a step that does not rest on what they have seen, such as confirming who they are.
func (c Caller) Unconditional() Caller {
	c.Seen = nil
	return c
}

// ObjectOf returns the object with a version that a path of the API or the console is about, and whether there is one. It goes by the
// path alone, so that a new route is covered. The object of a path that lists several has no id.
func ObjectOf(path string) (state.Object, bool) {
	nested := strings.NewReplacer("/integrations/", "/", "/settings/trust", "/trust", "/reports/tariff", "/tariff", "/backups/tier", "/tier")
	parts := append(strings.Split(nested.Replace(path), "/"), "", "", "")
	section, name := parts[2], parts[3]
	named := func(kind state.ObjectKind, of id.Kind) (state.Object, bool) {
		if id.Check(of, name) != nil {
			return state.Object{Kind: kind}, false
		}
		return state.Object{Kind: kind, ID: name}, true
	}

	switch section {
	case "cases":
		if id.Check(id.Case, name) != nil {
			return state.Object{}, false
		}
		return state.Object{Kind: state.ObjectCase, ID: id.WithKind(id.Session, name)}, true
	case "sessions":
		return named(state.ObjectSession, id.Session)
	case "subjects", "customers":
		return named(state.ObjectCustomer, id.Subject)
	case "users", "staff":
		return named(state.ObjectUser, id.User)
	case "clients":
		return named(state.ObjectClient, id.Client)
	case "webhooks":
		return named(state.ObjectWebhook, id.Webhook)
	case "lists":
		return state.Object{Kind: state.ObjectList, ID: name}, name != ""
	case "holds":
		return state.Object{Kind: state.ObjectHold, ID: name}, name != ""
	case "retention":
		if name == "hold" || name == "lift" { // the console's forms name the hold in a field
			return state.Object{Kind: state.ObjectHolds}, true
		}
	}

	kind, isKnown := map[string]state.ObjectKind{
		"retention":    state.ObjectRetention,
		"rules":        state.ObjectRules,
		"settings":     state.ObjectSettings,
		"trust":        state.ObjectTrust,
		"tariff":       state.ObjectTariff,
		"provider":     state.ObjectProvider,
		"sso":          state.ObjectProvider,
		"token-issuer": state.ObjectTokenIssuer,
		"rescreening":  state.ObjectRescreening,
		"backup":       state.ObjectBackup,
		"backups":      state.ObjectBackup,
		"tier":         state.ObjectTier,
	}[section]
	return state.Object{Kind: kind}, isKnown
}
