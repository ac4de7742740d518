package batch

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"gatehouse/appliance/base/subjectref"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/state"
)

// lookUp finds the subjects and monitoring records of the customers who are on file.
func (r *Run) lookUp(page []row) error {
	return r.s.store.State.View(func(v *state.View) error {
		for i := range page {
			if err := r.lookUpRow(v, &page[i]); err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
		}
		return nil
	})
}

func (r *Run) lookUpRow(v *state.View, c *row) error {
	indexes, err := r.blindIndexes(v, c.Customer)
	if err != nil {
		return err
	}
	c.index = indexes[0]
	known, err := subjectref.Find(v, r.caller.Tenant, indexes)
	if err != nil || len(known) == 0 {
		return err
	}
	c.subject = known[0]
	if c.record, err = v.MonitoringRecord(r.caller.Tenant, c.subject.Id); err != nil {
		return err
	}
	kept, err := v.Identity(r.caller.Tenant, c.record.Id)
	c.sealed = kept.GetSealed()
	return err
}

// blindIndexes returns the indexes under which a customer may be stored. A row without a reference is
// recognised by all of its data. No reference can equal that text, because it is not UTF-8.
func (r *Run) blindIndexes(v *state.View, c *list.Customer) ([][]byte, error) {
	if c.Reference != "" {
		return subjectref.BlindIndexes(v, r.tenant, c.Reference)
	}
	index, err := r.tenant.BlindIndex("subject_ref",
		fmt.Appendf(nil, "\xff%q%q%q%q%q%s", c.Kind, c.Names, births(c), c.Nationalities, c.Documents, strings.Join(c.Parties, "\n")))
	return [][]byte{index}, err
}

// findCases sets the open cases of the customers on file.
func (r *Run) findCases(page []row) error {
	return r.s.store.State.View(func(v *state.View) error {
		for i := range page {
			session := cmp.Or(page[i].openIn, page[i].record.GetId())
			if session == "" {
				continue
			}
			c, err := v.Case(r.caller.Tenant, session)
			if err != nil && !errors.Is(err, state.ErrNotFound) {
				return err
			}
			if err == nil && c.State != state.CaseDecided {
				page[i].caseID = state.DecidingCaseID(c)
			}
		}
		return nil
	})
}
