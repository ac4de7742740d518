package faces

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"gatehouse/appliance/base/task"
	"gatehouse/store/state"
)

// hashEnrolments returns the SHA-256 and the counts of the enrolments that a tenant had at a log index. The
// hash covers each enrolment's number, list, ID and model, in order. The model is t's if the face has
// that template, so the other templates of a migration do not change the hash. The enrolments are reconstructed
// from the current ones and the later removals.
func (m *Manager) hashEnrolments(ctx context.Context, t *modelGalleries, index uint64) ([]byte, *enrolmentCounts, error) {
	tenant, c := t.id, &enrolmentCounts{missing: newMissingFaces()}
	migration, err := state.Read(m.State, (*state.View).Migration)
	if err != nil {
		return nil, nil, err
	}
	var gone []state.Removal
	for after := index; ; {
		page, err := state.Read(m.State, func(v *state.View) ([]state.Removal, error) { return v.Removals(tenant, after, batchSize) })
		if err != nil {
			return nil, nil, err
		}
		if len(page) == 0 {
			break
		}
		after = page[len(page)-1].Index
		for _, r := range page {
			if r.Enrolled <= index {
				gone = append(gone, r)
			}
		}
	}
	slices.SortFunc(gone, func(a, b state.Removal) int { return cmp.Compare(a.Enrolled, b.Enrolled) })
	sum := sha256.New()
	var b []byte
	add := func(number uint64, list, id, model, second string) {
		if model == t.model || second == t.model {
			model = t.model
			c.perList[listIndex(list)]++
		}
		b = binary.BigEndian.AppendUint64(b[:0], number)
		for _, p := range []string{list, id, model} {
			b = append(append(b, p...), 0)
		}
		sum.Write(b)
	}
	before := func(number uint64) {
		for len(gone) > 0 && gone[0].Enrolled < number {
			add(gone[0].Enrolled, gone[0].List, gone[0].ID, gone[0].Model, gone[0].Second)
			gone = gone[1:]
		}
	}
	for after := uint64(0); after < index; {
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		page, err := state.Read(m.State, func(v *state.View) ([]state.NumberedEnrolment, error) { return v.Enrolments(tenant, after, batchSize) })
		if err != nil {
			return nil, nil, err
		}
		if len(page) == 0 {
			break
		}
		task.NoteProgress(ctx)
		after = page[len(page)-1].Index
		for _, e := range page {
			if e.Index > index {
				break
			}
			before(e.Index)
			add(e.Index, e.List, e.Id, e.Model, e.Second)
			c.count++
			if !state.HasModel(e.Enrolment, t.model) && !state.IsRetired(migration, e.Enrolment) {
				c.missing.add(e.Index, listIndex(e.List))
			}
		}
	}
	before(index + 1)
	return sum.Sum(nil), c, nil
}

// enrolmentCounts holds the counts of a tenant's enrolments.
type enrolmentCounts struct {
	count   int                 // enrolments that still exist
	missing *missingFaces       // those of them without a template of the model
	perList [persistedLists]int // enrolments with a template of the model at that index, per list
}
