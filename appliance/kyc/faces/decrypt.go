package faces

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// decryptBatch is the number of faces whose rows a worker reads per view, in about a millisecond.
const decryptBatch = 64

// sealedFace holds the rows that are needed to decrypt a face's template.
type sealedFace struct {
	template *command.Template
	subject  *command.Subject
}

// readSealedFace returns errRemoved if the face is no longer enrolled, or its subject is erased.
func readSealedFace(v *state.View, tenant string, e state.NumberedEnrolment) (f sealedFace, err error) {
	if _, err := v.Enrolment(tenant, e.Index); errors.Is(err, state.ErrNotFound) {
		return f, errRemoved
	}
	if f.template, err = v.Template(tenant, e.Id); err != nil {
		return f, err
	}
	if f.subject, err = v.Subject(tenant, e.Subject); err == nil && f.subject.ErasedNs != 0 {
		err = errRemoved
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

// damagedError names a template that is in a gallery, but cannot be decrypted.
type damagedError struct {
	number uint64
	id     string
	cause  error
}

func (e *damagedError) Error() string { return fmt.Sprintf("template of %s: %v", e.id, e.cause) }

// vectorsOf returns the source of a tenant's galleries of one model. Its errors are keys.ErrSealed, *damagedError and
// those of the state.
func (m *Manager) vectorsOf(tenant, model string, dimension int) func(uint64) ([]float32, error) {
	of := &modelGalleries{id: tenant, model: model, dimension: dimension}
	return func(number uint64) ([]float32, error) {
		e, err := state.Read(m.State, func(v *state.View) (*command.Enrolment, error) { return v.Enrolment(tenant, number) })
		if err != nil {
			return nil, ignoreGone(err)
		}
		switch v, err := m.decryptTemplate(of, state.NumberedEnrolment{Index: number, Enrolment: e}); {
		case errors.Is(err, errRemoved):
			return nil, nil
		case v != nil, errors.Is(err, keys.ErrSealed), errors.Is(err, state.ErrUnusable), errors.Is(err, state.ErrClosed):
			return v, err
		default:
			return nil, &damagedError{number, e.Id, cmp.Or(err, state.ErrNotFound)}
		}
	}
}

// decryptedFaces holds what decryptTemplate has returned for each of some faces.
type decryptedFaces struct {
	enrolled []state.NumberedEnrolment
	vectors  [][]float32
	errs     []error
}

// decryptTemplates is decryptTemplate for many faces, on all cores.
func (m *Manager) decryptTemplates(t *modelGalleries, enrolled []state.NumberedEnrolment) decryptedFaces {
	vectors, errs := make([][]float32, len(enrolled)), make([]error, len(enrolled))
	var next atomic.Int64
	work := func() {
		for {
			from := int(next.Add(decryptBatch)) - decryptBatch
			if from >= len(enrolled) {
				return
			}
			to := min(from+decryptBatch, len(enrolled))
			if len(enrolled) > decryptBatch { // the newest few are rarely committed yet
				m.decryptCommitted(t, enrolled[from:to], vectors[from:to])
			}
			for i := from; i < to; i++ {
				if vectors[i] == nil {
					vectors[i], errs[i] = m.decryptTemplate(t, enrolled[i])
				}
			}
		}
	}
	var group sync.WaitGroup
	// A node sets GOMAXPROCS above its cores, so that others decrypt while one worker waits for the disk.
	for range min(runtime.GOMAXPROCS(0)-1, (len(enrolled)-1)/decryptBatch) {
		group.Go(work)
	}
	work()
	group.Wait()
	return decryptedFaces{enrolled, vectors, errs}
}

// decryptCommitted decrypts the templates of some faces without the state's lock. The committed rows may be outdated, and
// a rotation may replace a key, so a failure proves nothing: the face's vector stays nil, and decryptTemplate must decide.
func (m *Manager) decryptCommitted(t *modelGalleries, enrolled []state.NumberedEnrolment, vectors [][]float32) {
	faces := make([]sealedFace, len(enrolled))
	var key *keys.Tenant
	if err := m.State.ViewCommitted(func(v *state.View) (err error) {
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
