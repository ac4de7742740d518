package state

import (
	"bytes"
	"errors"
	"slices"
	"strconv"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// SealedTemplate returns a face's encrypted template by a model, or nil. Either slot may hold either model.
func SealedTemplate(t *command.Template, model string) []byte {
	switch model {
	case t.GetModel():
		return t.GetSealed()
	case t.GetSecond().GetModel():
		return t.GetSecond().GetSealed()
	}
	return nil
}

// HasModel reports whether an enrolled face has a template by a model.
func HasModel(e *command.Enrolment, model string) bool {
	return model != "" && (e.Model == model || e.Second == model)
}

// IsRetired reports whether a face was given up when a pack was retired. It counts as removed from then on,
// although its rows are deleted in steps. After a promotion that includes faces of an unknown third model,
// whose pictures the recomputation did not find.
func IsRetired(m *command.Migration, e *command.Enrolment) bool {
	return m.Retired != "" && m.Sweeping && !HasModel(e, m.Kept) && (m.Promoted || HasModel(e, m.Retired))
}

// Migration returns the state of the stored templates in the current or last model migration. It is empty if
// there has been none.
func (v *View) Migration() (*command.Migration, error) { return loadMigration(v) }

func loadMigration(r db.Reader) (*command.Migration, error) {
	m, err := db.Load[command.Migration](r, table.Meta, table.MetaMigration)
	if errors.Is(err, ErrNotFound) {
		return &command.Migration{}, nil
	}
	return m, err
}

// newEnrolment returns the enrolment of a template.
func newEnrolment(list, subject string, t *command.Template) *command.Enrolment {
	return &command.Enrolment{List: list, Id: t.Session, Subject: subject, Model: t.Model, Second: t.Second.GetModel(), HasMeans: hasAllMeans(t)}
}

// checkDecidingPack refuses a decision by a pack that a promotion or a rollback has stopped from deciding. The
// active pack may decide any session, because it stands in for a failing canary.
func (a *applier) checkDecidingPack(name string) error {
	m, err := LoadModels(a)
	if err != nil || name == "" || m.Active == nil || name == m.Active.Name || m.Stage == StageCanary && name == m.Other.Name {
		return err
	}
	return rule.Refuse(ModelsChanged)
}

// CheckTemplateModels keeps templates of packs that are not in use out of the state. It refuses a first
// template, which the caller has relied on, and drops a second.
func (a *applier) CheckTemplateModels(t *command.Template) error {
	if t.NoPicture != 0 || t.Second != nil && (t.Second.Model == "" || t.Second.Model == t.Model || len(t.Second.Sealed) == 0) {
		return rule.Refuse(Malformed)
	}
	m, err := LoadModels(a)
	if err != nil {
		return err
	}
	inUse := []string{m.Active.GetModel(), m.Other.GetModel()}
	if m.Active != nil && !slices.Contains(inUse, t.Model) {
		return rule.Refuse(ModelsChanged)
	}
	if t.Second != nil && !slices.Contains(inUse, t.Second.Model) {
		t.Second = nil
	}
	return nil
}

// beginRecomputation starts to give every stored face the templates of both packs. m holds the imported pack.
func (a *applier) beginRecomputation(m *command.Models) error {
	switch last, err := loadMigration(a); {
	case err != nil:
		return err
	case last.Sweeping:
		return rule.Refuse(OldTemplatesLeft)
	case m.Active.Model == m.Other.Model:
		return nil
	}
	return a.beginSweep(&command.Migration{Previous: m.Active.Model, Next: m.Other.Model})
}

// requireRecomputed refuses a step while faces of real tenants wait for their second template. It leaves out the
// locked tenants, whose faces stay searchable with the other pack until they are recomputed.
func (a *applier) requireRecomputed(locked []string) error {
	p, byTenant, err := templateProgress(a)
	for _, t := range byTenant {
		if err == nil && !t.Test && slices.Contains(locked, t.Tenant) {
			p.Waiting -= t.Waiting
		}
	}
	if err == nil && !p.Finished() {
		return rule.Refuse(Recomputing)
	}
	return err
}

// retireTemplates starts to delete the templates of m's other pack, and returns how many faces of real tenants
// are lost with them. It refuses to lose a blocked face, a face under a legal hold, or more faces than confirmed.
func (a *applier) retireTemplates(m *command.Models, confirmed uint64) (lost uint64, err error) {
	if m.Active.Model == m.Other.Model {
		return 0, nil
	}
	switch p, _, err := templateProgress(a); {
	case err != nil:
		return 0, err
	case p.BlockedNeedOther > 0:
		return 0, rule.Refuse(BlocklistNeedsPack)
	case p.HeldNeedOther > 0:
		return 0, rule.Refuse(OnHold)
	case p.NeedOther > confirmed:
		return 0, rule.Refuse(FacesNeedPack)
	default:
		lost = p.NeedOther
	}
	a.Scan(table.Meta, table.RecomputationKey(""), nil, func(k, _ []byte) bool {
		a.Del(table.Meta, bytes.Clone(k))
		return true
	})
	return lost, a.beginSweep(&command.Migration{Kept: m.Active.Model, Retired: m.Other.Model, Promoted: m.Stage == StagePromoted})
}

// beginSweep starts a pass over all templates. The first step runs at once, which is all that a small cluster needs.
func (a *applier) beginSweep(m *command.Migration) error {
	m.Id = a.Index
	m.BegunNs = a.ProposedAtNs
	m.Sweeping = true
	if err := a.Store(table.Meta, table.MetaMigration, m); err != nil {
		return err
	}
	return a.sweepTemplates()
}

func isSweeping(v *View, _ int64) bool {
	m, err := loadMigration(v)
	return err == nil && m.Sweeping
}

// sweepTemplates takes one bounded step of the pass over all templates, which counts them after an import and
// deletes those of a retired pack.
func (a *applier) sweepTemplates() error {
	m, err := loadMigration(a)
	if err != nil || !m.Sweeping {
		return err
	}
	limit, visit := maxRowsScanned, a.countTemplates
	if m.Retired != "" {
		limit, visit = maxPerTick, a.deleteRetiredTemplates
	}
	var tenant string
	var ids []string
	looked := 0
	flush := func() {
		if err == nil && len(ids) > 0 && !rule.IsTenantDeleted(a, tenant) {
			err = visit(m, tenant, ids)
		}
		ids = nil
	}
	a.Scan(table.Templates, nil, m.Swept, func(k, _ []byte) bool {
		if bytes.Equal(k, m.Swept) {
			return true
		}
		parts := table.SplitKey(k, 2)
		if parts[0] != tenant {
			flush()
		}
		tenant, ids, m.Swept = parts[0], append(ids, parts[1]), bytes.Clone(k)
		looked++
		return err == nil && looked < limit
	})
	if flush(); err != nil {
		return err
	}
	if looked < limit {
		m.Swept, m.Sweeping = nil, false
	}
	return a.Store(table.Meta, table.MetaMigration, m)
}

// deleteRetiredTemplates deletes the retired pack's templates of some faces of one tenant, and the faces that have
// no other. One event counts the templates; each face that is lost has its own.
func (a *applier) deleteRetiredTemplates(m *command.Migration, tenant string, ids []string) error {
	deleted := 0
	for _, id := range ids {
		t, err := db.Load[command.Template](a, table.Templates, table.Key(tenant, id))
		if err != nil {
			return db.CorruptRowError(table.Templates, table.Key(tenant, id), err)
		}
		e, err := a.loadEnrolment(tenant, t)
		if err != nil {
			return err
		}
		switch kept := SealedTemplate(t, m.Kept); {
		case IsRetired(m, newEnrolment("", "", t)):
			err = a.removeRetiredFace(m, tenant, id, e)
		case kept != nil && t.Second != nil:
			deleted++
			t.Model, t.Sealed, t.Second, t.NoPicture = m.Kept, kept, nil, 0
			err = a.updateTemplate(tenant, t, e)
		}
		if err != nil {
			return err
		}
	}
	if deleted == 0 {
		return nil
	}
	_, err := eventlog.Append(&a.Context, tenant, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.TemplateDelete),
		ObjectType: "gallery",
		ObjectId:   tenant,
		Result:     string(audit.OK),
		Reason:     "model_retired",
		Models:     []string{m.Retired},
		Facts:      map[string]string{"templates": strconv.Itoa(deleted)},
	})
	return err
}

// removeRetiredFace removes a face that has no template of the active pack. e is its enrolment, or nil.
func (a *applier) removeRetiredFace(m *command.Migration, tenant, id string, e *command.Enrolment) (err error) {
	event := &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.TemplateDelete),
		ObjectType: "session",
		ObjectId:   id,
		Subject:    e.GetSubject(),
		Result:     string(audit.OK),
		Reason:     "no_picture",
		Models:     []string{m.Retired},
		Facts:      map[string]string{"templates": "1"},
	}
	if e.GetList() == FaceListBlocklist { // of a test tenant; any other entry prevents the retirement
		event.ObjectType = "blocklist_entry"
		own, answer := a.Tenant, a.Answer.Id
		a.Tenant = tenant
		defer func() { a.Tenant, a.Answer.Id = own, answer }()
		err = a.UnblockFace(&command.Unblock{Blocked: id})
	} else {
		err = a.unenrolFace(tenant, id)
	}
	if err == nil {
		_, err = eventlog.Append(&a.Context, tenant, event)
	}
	return err
}

// updateTemplate stores a face's changed templates under the same enrolment, which is nil if it is missing.
func (a *applier) updateTemplate(tenant string, t *command.Template, e *command.Enrolment) error {
	if err := a.storeTemplate(tenant, e.GetList(), t); err != nil || e == nil {
		return err
	}
	return a.Store(enrolmentTable(t.Enrolled), table.Key(tenant, table.Uint64Key(t.Enrolled)), newEnrolment(e.List, e.Subject, t))
}
