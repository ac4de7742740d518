package screening

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// WhyFourEyes returns why the pending version of l needs a second approver, or "" if it needs none.
func WhyFourEyes(l *command.List) string {
	switch v := l.Waiting; {
	case !v.GetSecond():
		return ""
	case v.FirstSanctions:
		return "a list of your own would be your only sanctions list"
	case l.Active == nil || l.Active.ActivatedNs > v.ImportedNs:
		return "the list was undone after this version was imported"
	}
	return describeRisks(state.ActivationRisks(l), l.Active, l.Waiting)
}

// whyUndoNeedsFourEyes returns why an undo needs a second approver. loss is nil if it is unknown.
func whyUndoNeedsFourEyes(l *command.List, loss *command.ListLoss) string {
	switch {
	case l.Active == nil || l.Before == nil:
		return "no version of the list would be active"
	case loss == nil:
		return "one of the two versions cannot be read, so the loss is unknown"
	}
	return describeRisks(state.UndoRisks(l, loss), l.Active, l.Before)
}

func describeRisks(r state.ListRisks, active, next *command.ListVersion) string {
	var all []string
	switch {
	case r.Entries:
		all = append(all, fmt.Sprintf("the list would shrink from %d to %d entries, by more than a tenth", active.Entries, next.Entries))
	case r.Lost != nil:
		all = append(all, fmt.Sprintf("%d of %d entries, more than a tenth, would be gone or harder to match since the list began or two people "+
			"last approved it", r.Lost.Entries, r.Lost.Of))
	case r.Names:
		all = append(all, fmt.Sprintf("the list would shrink from %d to %d names, by more than a tenth", active.Names, next.Names))
	case r.OwnEntries > 0:
		all = append(all, fmt.Sprintf("%d of the entries in your own list would be gone or harder to match", r.OwnEntries))
	}
	if r.Older {
		all = append(all, "the list would go back to older content")
	}
	if r.Own {
		all = append(all, "a list of your own would replace a published one")
	}
	// What remains is the removal of expired entries, which the state counts although they are no loss.
	return cmp.Or(strings.Join(all, ", and "), "more than a tenth of the entries would be removed")
}

// withFourEyesCause puts the cause into err if that is the refusal of a change by one person alone.
func withFourEyesCause(err error, cause string) error {
	var p *problem.Problem
	if errors.As(err, &p) && errors.Is(p.Cause, proposal.RefusalError{Refusal: state.SecondPerson}) && cause != "" {
		p.Detail = "this change needs four eyes: " + cause
	}
	return err
}
