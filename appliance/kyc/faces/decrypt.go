package faces

import (
	"errors"
	"sync"
	"sync/atomic"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// decryptBatch is the number of faces whose rows a worker reads per view, in well under a millisecond.
const decryptBatch = 32

// sealedFace holds the rows that are needed to decrypt a face's template.
type sealedFace struct {
	template *command.Template
	subject  *command.Subject
}

// readSealedFace returns errRemoved if the face is no longer enrolled, and keys.ErrErased if its subject is erased.
func readSealedFace(v *state.View, tenant string, e state.NumberedEnrolment) (f sealedFace, err error) {
	if _, err := v.Enrolment(tenant, e.Index); errors.Is(err, state.ErrNotFound) {
		return f, errRemoved
	}
	if f.template, err = v.Template(tenant, e.Id); err != nil {
		return f, err
	}
	if f.subject, err = v.Subject(tenant, e.Subject); err == nil && f.subject.ErasedNs != 0 {
		err = keys.ErrErased
	}
	return f, err
}

// unwrapTenantKey returns the key of a tenant as the view has it.
func (m *Manager) unwrapTenantKey(v *state.View, tenant string) (*keys.Tenant, error) {
	row, err := v.Tenant(tenant)
	if err != nil {
		return nil, err
	}
	return m.Keys.Tenant(tenant, row.Key)
}

// decryptTemplate decrypts a face's template by t's model. It returns nil if the face has none, and errRemoved if the
// face is no longer enrolled.
func (m *Manager) decryptTemplate(t *modelGalleries, e state.NumberedEnrolment) ([]float32, error) {
	if !state.HasModel(e.Enrolment, t.model) {
		return nil, nil
	}
	var f sealedFace
	var u *keys.Subject
	err := m.State.View(func(v *state.View) (err error) {
		if f, err = readSealedFace(v, t.id, e); err != nil {
			return err
		}
		key, err := m.unwrapTenantKey(v, t.id)
		if err != nil {
			return err
		}
		u, err = key.Subject(e.Subject, f.subject.Key)
		return err
	})
	if err != nil {
		return nil, err
	}
	opened, err := OpenTemplate(u, f.template, t.model, t.dimension)
	return opened.Vector, err
}

// decryptTemplates is decryptTemplate for many faces, on all workers.
func (m *Manager) decryptTemplates(t *modelGalleries, enrolled []state.NumberedEnrolment) ([][]float32, []error) {
	vectors, errs := make([][]float32, len(enrolled)), make([]error, len(enrolled))
	var next atomic.Int64
	work := func() {
		for {
			from := int(next.Add(decryptBatch)) - decryptBatch
			if from >= len(enrolled) {
				return
			}
			to := min(from+decryptBatch, len(enrolled))
			m.decryptUnlocked(t, enrolled[from:to], vectors[from:to])
			for i := from; i < to; i++ {
				if vectors[i] == nil {
					vectors[i], errs[i] = m.decryptTemplate(t, enrolled[i])
				}
			}
		}
	}
	var group sync.WaitGroup
	for range min(m.Workers-1, (len(enrolled)-1)/decryptBatch) {
		group.Go(work)
	}
	work()
	group.Wait()
	return vectors, errs
}

// decryptUnlocked reads the rows of some faces in one view, and unwraps their keys after it, because views exclude each
// other. A rotation may replace a key in between, so a failure proves nothing: the face's vector stays nil, and
// decryptTemplate must decide.
func (m *Manager) decryptUnlocked(t *modelGalleries, enrolled []state.NumberedEnrolment, vectors [][]float32) {
	faces := make([]sealedFace, len(enrolled))
	var key *keys.Tenant
	if err := m.State.View(func(v *state.View) (err error) {
		for i, e := range enrolled {
			if !state.HasModel(e.Enrolment, t.model) {
				continue
			}
			if f, err := readSealedFace(v, t.id, e); err == nil {
				faces[i] = f
			}
		}
		key, err = m.unwrapTenantKey(v, t.id)
		return err
	}); err != nil {
		return
	}
	for i, f := range faces {
		if f.template == nil {
			continue
		}
		if u, err := key.Subject(enrolled[i].Subject, f.subject.Key); err == nil {
			opened, _ := OpenTemplate(u, f.template, t.model, t.dimension)
			vectors[i] = opened.Vector
		}
	}
}
