package state

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Edit is a change that no command makes, for the offline work on a state that no other node shares: packages restore and
// transfer. Its methods are the rules that they need. It has no legacy defects regardless of the active version, and may
// delete any number of rows.
type Edit struct{ *applier }

// NewEdit begins a change of the file that w has locked. c gives its tenant and its time, and w.Flush writes it.
func (s *State) NewEdit(w db.Writer, c *command.Command) Edit {
	index, term := w.Position()
	a := newApplier(db.Tx{Tables: w.Tables()}, c, Entry{Index: index, Term: term})
	a.Segments, a.rowBudget = s.segments, math.MaxInt
	return Edit{a}
}

// LimitDeletions makes a purge stop after as many rows as it would in an entry, so that the change fits into memory.
func (e Edit) LimitDeletions() { e.rowBudget = maxDeletedRows }

// Redate moves the rows from the time from back to the edit's, as RESET_TIME does.
func (e Edit) Redate(from int64) error {
	return redater{e.applier, from, e.ProposedAtNs, e.ProposedAtNs}.run()
}

// DropProposals discards every open proposal with its draft, and returns the tenants that had any. The rows may be from
// before the table of proposals, or from another time than the table, so their drafts decide what there is to discard.
func (e Edit) DropProposals() (homes []string, _ error) {
	if rule.IsLegacy(e, sinceProposalTable) {
		return nil, nil
	}

	stored, err := allProposals(e)
	if err != nil {
		return nil, err
	}
	for _, open := range onlyKinds(stored, ProposedTrust, ProposedListVersion, ProposedImport) {
		e.Del(table.Proposals, keyOfProposal(open))
		homes = append(homes, open.Home)
	}
	if err := e.moveLegacyProposals(); err != nil {
		return nil, err
	}

	all, err := allProposals(e)
	for _, open := range all {
		e.Tenant = open.Home
		homes = append(homes, open.Home)
		err = cmp.Or(err, e.discardProposal(open))
	}
	return slices.Compact(slices.Sorted(slices.Values(homes))), err
}
