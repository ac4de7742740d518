package state

import (
	"bytes"
	"errors"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// TemplateProgress describes the stored faces during a model migration. All counts are 0 without one, and if both
// packs have the same template space.
type TemplateProgress struct {
	Tenant string // empty for the total
	Test   bool   // a test tenant, which is not part of the total

	// Faces is the sum of the next three. It includes applicants and blocked faces.
	Faces          uint64
	Done           uint64 // have both templates
	Waiting        uint64
	WithoutPicture uint64 // cannot be recomputed, and are searched with the template that they have
	// BlockedWithoutPicture counts the blocklist entries among WithoutPicture.
	BlockedWithoutPicture uint64

	// NeedOther counts the faces of customers and applicants that retiring the other pack would remove.
	NeedOther        uint64
	HeldNeedOther    uint64 // those of them under a legal hold
	BlockedNeedOther uint64 // the same for blocklist entries

	Counting bool // the faces are still being counted after the import, so the counts are too low
	Deleting bool // the templates of a retired pack are still being deleted
}

// Finished reports whether every face has both templates or cannot get them.
func (p *TemplateProgress) Finished() bool { return !p.Counting && p.Waiting == 0 }

// TemplateProgress returns the total over all real tenants, and the progress of each tenant. Its cost does not depend
// on the number of faces.
func (v *View) TemplateProgress() (total *TemplateProgress, byTenant []*TemplateProgress, err error) {
	return templateProgress(v)
}

func templateProgress(r db.Scanner) (total *TemplateProgress, byTenant []*TemplateProgress, err error) {
	m, err1 := loadMigration(r)
	models, err2 := LoadModels(r)
	if err := errors.Join(err1, err2); err != nil {
		return nil, nil, err
	}
	total = &TemplateProgress{Counting: m.Sweeping && m.Next != "", Deleting: m.Sweeping && m.Retired != ""}
	if m.Next == "" {
		return total, nil, nil
	}
	r.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		if rule.IsTenantDeleted(r, string(k)) {
			return true
		}
		var p *TemplateProgress
		if p, err = tenantProgress(r, m, string(k), models.Stage == StagePromoted); err != nil {
			return false
		}
		if byTenant = append(byTenant, p); !p.Test {
			total.add(p)
		}
		return true
	})
	return total, byTenant, err
}

func (p *TemplateProgress) add(o *TemplateProgress) {
	p.Faces += o.Faces
	p.Done += o.Done
	p.Waiting += o.Waiting
	p.WithoutPicture += o.WithoutPicture
	p.BlockedWithoutPicture += o.BlockedWithoutPicture
	p.NeedOther += o.NeedOther
	p.HeldNeedOther += o.HeldNeedOther
	p.BlockedNeedOther += o.BlockedNeedOther
}

func tenantProgress(r db.Scanner, m *command.Migration, tenant string, promoted bool) (*TemplateProgress, error) {
	row, err1 := db.Load[command.Tenant](r, table.Tenants, table.Key(tenant))
	c, err2 := loadRecomputation(r, tenant)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	s, b := c.Sessions, c.Blocklist
	p := &TemplateProgress{Tenant: tenant, Test: row.Test != "", Counting: m.Sweeping, Done: uint64(s.Done + b.Done), Waiting: uint64(s.Waiting + b.Waiting),
		WithoutPicture: uint64(s.WithoutPicture + b.WithoutPicture), BlockedWithoutPicture: uint64(b.WithoutPicture)}
	p.Faces = p.Done + p.Waiting + p.WithoutPicture
	retirement := &command.Migration{Kept: m.Previous, Retired: m.Next, Promoted: promoted, Sweeping: true}
	p.NeedOther, p.BlockedNeedOther = uint64(s.OnlyNext), uint64(b.OnlyNext)
	if promoted {
		retirement.Kept, retirement.Retired = m.Next, m.Previous
		p.NeedOther, p.BlockedNeedOther = uint64(s.LackNext), uint64(b.LackNext)
	}
	var err error
	if p.NeedOther > 0 {
		p.HeldNeedOther, err = countHeldFaces(r, tenant, retirement)
	}
	return p, err
}

// countHeldFaces counts a tenant's faces under a legal hold that a retirement would remove.
func countHeldFaces(r db.Scanner, tenant string, retirement *command.Migration) (n uint64, err error) {
	held := map[string]bool{}
	under := func(t table.Table, first string) (all []string) {
		prefix := append(table.Key(tenant, first), 0)
		r.Scan(t, prefix, nil, func(k, _ []byte) bool { all = append(all, string(k[len(prefix):])); return true })
		return all
	}
	r.Scan(table.Holds, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		parts := table.SplitKey(k, 3)
		person, ids := parts[1], parts[2:]
		if ids[0] == person {
			for _, subject := range append(under(table.Links, person), person) {
				ids = append(ids, under(table.SessionsBySubject, subject)...)
			}
		}
		for _, id := range ids {
			var t *command.Template
			if t, err = db.LoadOptional[command.Template](r, table.Templates, table.Key(tenant, id)); err != nil {
				return false
			}
			if t.GetModel() != "" && IsRetired(retirement, newEnrolment("", "", t)) {
				held[id] = true
			}
		}
		return true
	})
	return uint64(len(held)), err
}

// storeTemplate writes a face's template row, and keeps a migration's counters in step.
func (a *applier) storeTemplate(tenant, list string, t *command.Template) error {
	dropStrayMeans(t)
	if err := a.recount(tenant, list, t.Session, t); err != nil {
		return err
	}
	return a.Store(table.Templates, table.Key(tenant, t.Session), t)
}

// recount updates a migration's counters before a template row is replaced by t, or deleted if t is nil. It skips rows
// that sweepTemplates has yet to count.
func (a *applier) recount(tenant, list, id string, t *command.Template) error {
	k := table.Key(tenant, id)
	m, err := loadMigration(a)
	if err != nil || !isCounted(m, k) {
		return err
	}
	c, err := loadRecomputation(a, tenant)
	if err != nil {
		return err
	}
	switch was, err := db.Load[command.Template](a, table.Templates, k); {
	case err == nil:
		countFace(c, m, list == FaceListBlocklist, was, -1)
	case !errors.Is(err, ErrNotFound):
		return err
	}
	if t != nil {
		countFace(c, m, list == FaceListBlocklist, t, 1)
	}
	return a.Store(table.Meta, table.RecomputationKey(tenant), c)
}

// isCounted reports whether the counters include the template row with key k.
func isCounted(m *command.Migration, k []byte) bool {
	return m.Next != "" && (!m.Sweeping || bytes.Compare(k, m.Swept) <= 0)
}

// countTemplates adds some faces of one tenant to its counters.
func (a *applier) countTemplates(m *command.Migration, tenant string, ids []string) error {
	c, err := loadRecomputation(a, tenant)
	if err != nil {
		return err
	}
	for _, id := range ids {
		k := table.Key(tenant, id)
		t, err := db.Load[command.Template](a, table.Templates, k)
		if err != nil {
			return db.CorruptRowError(table.Templates, k, err)
		}
		countFace(c, m, a.Get(table.Blocked, k) != nil, t, 1)
	}
	return a.Store(table.Meta, table.RecomputationKey(tenant), c)
}

func countFace(c *command.Recomputation, m *command.Migration, isBlocked bool, t *command.Template, by int64) {
	counts := c.Sessions
	if isBlocked {
		counts = c.Blocklist
	}
	previous, next := SealedTemplate(t, m.Previous) != nil, SealedTemplate(t, m.Next) != nil
	switch {
	case previous && next:
		counts.Done += by
	case t.NoPicture == m.Id:
		counts.WithoutPicture += by
	default:
		counts.Waiting += by
	}
	if !next {
		counts.LackNext += by
	} else if !previous {
		counts.OnlyNext += by
	}
}

// checkMigration checks a tenant's templates against the model migration: the counters match them, no waiting face is
// behind a cursor, and nothing is left of a retired pack.
func (c *checker) checkMigration(tenant string) error {
	at := table.DescribeRow(table.Meta, table.RecomputationKey(tenant))
	m, err1 := loadMigration(c)
	stored, err2 := loadRecomputation(c, tenant)
	if err := errors.Join(err1, err2); err != nil {
		return c.AddFinding("row", at, "the model migration cannot be read: %v", err)
	}
	if m.Id == 0 {
		return nil
	}
	want := &command.Recomputation{Enrolled: stored.Enrolled, Applicant: stored.Applicant, Sessions: &command.FaceCounts{}, Blocklist: &command.FaceCounts{}}
	var err error
	c.Scan(table.Templates, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		t, unreadable := db.Load[command.Template](c, table.Templates, k)
		if unreadable != nil { // checkTemplates reports it
			return true
		}
		if isCounted(m, k) {
			countFace(want, m, c.Get(table.Blocked, k) != nil, t, 1)
		}
		if m.Retired != "" && (!m.Sweeping || bytes.Compare(k, m.Swept) <= 0) {
			err = c.Expect(t.Second == nil && t.Model != m.Retired, "enrolment",
				table.DescribeRow(table.Templates, k), "the template of a retired model is still there")
		}
		cursor := stored.Enrolled
		if enrolmentTable(t.Enrolled) == table.Applicants {
			cursor = stored.Applicant
		}
		if m.Next != "" && t.Enrolled <= cursor && c.Get(enrolmentTable(t.Enrolled), table.Key(tenant, table.Uint64Key(t.Enrolled))) != nil {
			done := t.NoPicture == m.Id || SealedTemplate(t, m.Previous) != nil && SealedTemplate(t, m.Next) != nil
			err = c.Expect(done, "enrolment", table.DescribeRow(table.Templates, k), "the recomputation has passed over the face")
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return c.Expect(proto.Equal(stored, want), "enrolment", at, "the counters of the model migration are {%v}, but the templates give {%v}", stored, want)
}
