package auditlog

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
	"gatehouse/store/audit/index"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// SignLog returns the checkpoint of a log at a size, with the cosignatures that are stored for it.
func (s *Service) SignLog(name, origin string, size int64) ([]byte, error) {
	signed, err := s.signCheckpointAt(name, origin, size)
	return signed.note, err
}

// SignText signs a text that is not a checkpoint with the keys of a log.
func (s *Service) SignText(origin, text string) ([]byte, error) {
	s.signing.Lock() // keeps the keys from being retired during signing
	defer s.signing.Unlock()
	return s.signer.SignText(origin, text)
}

// Erasures lists the subjects that were erased after some point of a tenant's log.
type Erasures struct {
	Subjects []string // sorted
	// Expired counts the people who are left out because they were erased for the reason retention.
	Expired int
	// Unnamed counts linked subjects that are missing, because neither the events nor the rows name them any more.
	Unnamed int
}

// reasonRetention is the reason of an erasure at the end of the retention periods.
const reasonRetention = "retention"

// ErasuresSince reads the erasures after a point from a tenant's log, which outlasts the tenant. It records the access in
// the system log before it returns.
func (s *Service) ErasuresSince(ctx context.Context, c access.Caller, tenant string, since *command.ExportPoint, expired bool) (*Erasures, error) {
	out, found := &Erasures{}, map[string]bool{}
	present, err := state.Read(s.State, func(v *state.View) (uint64, error) { return v.Epoch(), nil })
	if err != nil {
		return nil, err
	}
	for epoch, from := since.GetEpoch(), int64(since.GetLogSize()); epoch <= present; epoch, from = epoch+1, 0 {
		name, err := s.LogNameInEpoch(tenant, int64(epoch))
		if err != nil {
			return nil, err
		}
		err = s.eachErasure(ctx, name, from, func(e *audit.Leaf) error {
			if e.Reason == reasonRetention && !expired {
				out.Expired++
				return nil
			}
			linked, err := s.linkedSubjects(tenant, e)
			for _, subject := range append(linked, e.Object.ID) {
				found[subject] = true
			}
			erased, _ := strconv.Atoi(textFact(e, "linked")) // absent if there were none
			out.Unnamed += max(0, erased-len(linked))
			return err
		})
		if err != nil {
			return nil, damagedError(err, name)
		}
	}
	out.Subjects = slices.Sorted(maps.Keys(found))
	return out, s.recordAccess(ctx, withoutTenant(c), tenant, map[string]string{"erasures": fmt.Sprint(len(out.Subjects))})
}

// eachErasure calls do for the erasures in a log, from sequence number from on.
func (s *Service) eachErasure(ctx context.Context, name string, from int64, do func(*audit.Leaf) error) error {
	h, err := s.State.Log(name).Head()
	if err != nil || h.Size <= from {
		return err
	}
	all, err := s.finder.findAll(ctx, name, h, index.NewTerm(index.Action, string(audit.SubjectEraseRestrict)))
	if err != nil {
		return err
	}
	for _, seq := range all {
		if seq < from {
			continue
		}
		e, err := s.readLeaf(name, seq)
		if err == nil && e.Action == audit.SubjectEraseRestrict && e.Result == audit.OK {
			err = do(e)
		}
		if err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// linkedSubjects returns the subjects that were erased together with the object of an event.
func (s *Service) linkedSubjects(tenant string, e *audit.Leaf) ([]string, error) {
	all := strings.Fields(textFact(e, "linked_subjects"))
	err := s.State.View(func(v *state.View) error {
		all = append(all, v.LinkedSubjects(tenant, e.Object.ID)...)
		return nil
	})
	slices.Sort(all)
	return slices.Compact(all), err
}

func textFact(e *audit.Leaf, name string) string {
	text, _ := e.Data[name].(string)
	return text
}
