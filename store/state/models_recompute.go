package state

import (
	"errors"
	"slices"
	"strconv"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxRecomputed limits the faces of one RECOMPUTE_TEMPLATES command. With two templates of 1,024 numbers each, it
// then stays below command.MaxSize.
const MaxRecomputed = 24

// Recomputation returns how far a tenant's faces are recomputed. It is empty outside a migration.
func (v *View) Recomputation(tenant string) (*command.Recomputation, error) {
	return loadRecomputation(v, tenant)
}

func loadRecomputation(r db.Reader, tenant string) (*command.Recomputation, error) {
	c, err := db.Load[command.Recomputation](r, table.Meta, table.RecomputationKey(tenant))
	if errors.Is(err, ErrNotFound) {
		return &command.Recomputation{Sessions: &command.FaceCounts{}, Blocklist: &command.FaceCounts{}}, nil
	}
	return c, err
}

// WaitingFace is a face that lacks the template of one of a migration's packs.
type WaitingFace struct {
	NumberedEnrolment
	Template *command.Template
}

// WaitingFaces returns a tenant's next faces to recompute, and a command without faces that moves the cursor past
// them. Customers and blocked faces come before applicants. The command is nil if no face waits.
func (v *View) WaitingFaces(tenant string) ([]WaitingFace, *command.RecomputeTemplates, error) {
	m, err := loadMigration(v)
	if err != nil || m.Next == "" {
		return nil, nil, err
	}
	c, err := loadRecomputation(v, tenant)
	if err != nil || !m.Sweeping && c.Sessions.Waiting+c.Blocklist.Waiting == 0 {
		return nil, nil, err
	}
	for _, after := range []uint64{c.Enrolled, max(c.Applicant, firstApplicant)} {
		faces, until, err := waitingFaces(v, m, tenant, after, ^uint64(0))
		if err != nil || until > after {
			return faces, &command.RecomputeTemplates{Migration: m.Id, After: after, Until: until}, err
		}
	}
	return nil, nil, nil
}

// waitingFaces returns the waiting faces among a bounded number of enrolments, after one number and up to another.
// It also returns the last number that it has looked at.
func waitingFaces(r db.Scanner, m *command.Migration, tenant string, after, until uint64) (faces []WaitingFace, last uint64, err error) {
	of := enrolmentTable(after)
	prefix := table.TenantPrefix(tenant)
	looked := 0
	last = after
	r.Scan(of, prefix, table.Key(tenant, table.Uint64Key(after+1)), func(k, _ []byte) bool {
		n, ok := table.ParseKeyNumber(k, len(prefix))
		if !ok {
			err = db.CorruptRowError(of, k, db.ErrNoEntryIndex)
		}
		if !ok || n > until {
			return false
		}
		var e *command.Enrolment
		if e, err = db.Load[command.Enrolment](r, of, k); err != nil {
			return false
		}
		if !HasModel(e, m.Previous) || !HasModel(e, m.Next) {
			var t *command.Template
			if t, err = db.Load[command.Template](r, table.Templates, table.Key(tenant, e.Id)); err != nil {
				err = db.CorruptRowError(table.Templates, table.Key(tenant, e.Id), err)
				return false
			}
			if t.NoPicture != m.Id {
				faces = append(faces, WaitingFace{NumberedEnrolment{n, e}, t})
			}
		}
		last = n
		looked++
		return looked < maxRowsScanned && len(faces) < MaxRecomputed
	})
	return faces, last, err
}

// recomputeTemplates adds the missing templates of some faces, and moves the tenant's cursor past them. Faces that
// were removed or moved to another list meanwhile are ignored; the latter come up again under their new number.
func (a *applier) recomputeTemplates(p *command.RecomputeTemplates) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	m, err1 := loadMigration(a)
	c, err2 := loadRecomputation(a, a.Tenant)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	cursor, future := c.Enrolled, a.serial(a.Tenant)
	if enrolmentTable(p.After) == table.Applicants {
		cursor, future = max(c.Applicant, firstApplicant), applicantNumber(a.serial(a.Tenant), 0)
	}
	switch {
	case m.Next == "" || p.Migration != m.Id:
		return rule.Refuse(ModelsChanged)
	case p.After != cursor: // an earlier leader's command came first
		return rule.Refuse(StaleAttempt)
	case p.Until <= p.After || p.Until >= future || len(p.Faces) > MaxRecomputed:
		return rule.Refuse(Malformed)
	}
	faces, last, err := waitingFaces(a, m, a.Tenant, p.After, p.Until)
	if err != nil {
		return err
	}
	withoutPicture := 0
	for _, f := range faces {
		i := slices.IndexFunc(p.Faces, func(r *command.Recomputed) bool { return r.Enrolled == f.Index })
		if i < 0 {
			return rule.Refuse(Malformed) // the cursor must not pass a waiting face
		}
		if err := a.addTemplates(m, f, p.Faces[i].Templates); err != nil {
			return err
		}
		if f.Template.NoPicture == m.Id {
			withoutPicture++
		}
	}
	if c, err = loadRecomputation(a, a.Tenant); err != nil { // the counters have changed
		return err
	}
	if enrolmentTable(p.After) == table.Applicants {
		c.Applicant = last
	} else {
		c.Enrolled = last
	}
	e := a.Events[0]
	e.Models = []string{m.Previous, m.Next}
	rule.AddFact(e, "recomputed", strconv.Itoa(len(faces)-withoutPicture))
	rule.AddFact(e, "without_picture", strconv.Itoa(withoutPicture))
	a.Answer.Id = a.Tenant
	return a.Store(table.Meta, table.RecomputationKey(a.Tenant), c)
}

// addTemplates completes a face's templates, which replace those of an unknown third model. If there are none, or
// the person was erased and the face is about to be deleted, it marks the face as without a picture.
func (a *applier) addTemplates(m *command.Migration, f WaitingFace, added []*command.Embedding) error {
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, f.Subject))
	if err != nil {
		return db.CorruptRowError(table.Subjects, table.Key(a.Tenant, f.Subject), err)
	}
	t := f.Template
	if len(added) == 0 || a.isErased(u) {
		t.NoPicture = m.Id
		return a.updateTemplate(a.Tenant, t, f.Enrolment)
	}
	find := func(model string) []byte {
		if stored := SealedTemplate(t, model); stored != nil {
			return stored
		}
		if i := slices.IndexFunc(added, func(e *command.Embedding) bool { return e.Model == model }); i >= 0 {
			return added[i].Sealed
		}
		return nil
	}
	previous, next := find(m.Previous), find(m.Next)
	if len(previous) == 0 || len(next) == 0 {
		return rule.Refuse(Malformed)
	}
	t.Model, t.Sealed, t.Second, t.NoPicture = m.Previous, previous, &command.Embedding{Model: m.Next, Sealed: next}, 0
	return a.updateTemplate(a.Tenant, t, f.Enrolment)
}
