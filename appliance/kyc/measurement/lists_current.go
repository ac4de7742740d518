package measurement

import (
	"slices"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine"
)

// WithListsTakenAsCurrent returns measurements whose rules do not see that a list is too old or missing, because the caller acts on
// that itself. The result's signals still say so.
func (m *Measurements) WithListsTakenAsCurrent() *Measurements {
	own := *m
	own.takesListsAsCurrent = true
	return &own
}

// signalsForRules returns the signals that the rules decide on.
func (m *Measurements) signalsForRules(all []engine.Signal) []engine.Signal {
	if !m.takesListsAsCurrent || !m.work.v.scope.hasDocument() {
		return all
	}

	var found screening.Result
	if r := m.result.Screening; r != nil {
		if r.Missing == "" || r.Missing == screening.NoName || r.Missing == screening.Unloaded {
			return all
		}
		found = *r
		found.Missing = ""
	}
	current := &signalList{}
	current.addScreening(&found)

	others := slices.DeleteFunc(slices.Clone(all), func(s engine.Signal) bool {
		return slices.ContainsFunc(current.signals, func(c engine.Signal) bool { return c.Name == s.Name })
	})
	return append(others, current.signals...)
}
