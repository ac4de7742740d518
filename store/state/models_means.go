package state

import (
	"slices"
	"strconv"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// sinceMeans is the version from which a face may have the mean of its selfie and its portrait.
const sinceMeans = 9

// SupportsMeans reports whether the active version stores means.
func (v *View) SupportsMeans() bool { return v.Version() >= sinceMeans }

// MeanOf returns a face's mean by a model, or nil if nobody has looked for its portrait with that model.
func MeanOf(t *command.Template, model string) *command.Mean {
	if i := slices.IndexFunc(t.GetMeans(), func(m *command.Mean) bool { return m.Model == model }); i >= 0 {
		return t.Means[i]
	}
	return nil
}

// hasAllMeans reports whether each of a face's templates has its mean, or is known to have none.
func hasAllMeans(t *command.Template) bool {
	return MeanOf(t, t.Model) != nil && (t.Second == nil || MeanOf(t, t.Second.Model) != nil)
}

// dropStrayMeans keeps a mean from outliving the template of its model.
func dropStrayMeans(t *command.Template) {
	t.Means = slices.DeleteFunc(t.Means, func(m *command.Mean) bool { return len(SealedTemplate(t, m.Model)) == 0 })
}

// addMeans gives some customers' faces the means that they lack. It ignores a face that was removed, replaced or moved to another
// list meanwhile, and replaces no mean, so two leaders may send the same.
func (a *applier) addMeans(p *command.AddMeans) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if len(p.Faces) == 0 || len(p.Faces) > MaxRecomputed {
		return rule.Refuse(Malformed)
	}

	changed := 0
	for _, f := range p.Faces {
		isChanged, err := a.addMeansOf(f)
		if err != nil {
			return err
		}
		if isChanged {
			changed++
		}
	}
	rule.AddFact(a.Events[0], "means", strconv.Itoa(changed))
	a.Answer.Id = a.Tenant
	return nil
}

func (a *applier) addMeansOf(f *command.FaceMeans) (isChanged bool, err error) {
	e, err := db.LoadOptional[command.Enrolment](a, table.Enrolments, table.Key(a.Tenant, table.Uint64Key(f.Enrolled)))
	if err != nil || e.GetList() != FaceListSubjects {
		return false, err
	}
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, e.Subject))
	if err != nil {
		return false, db.CorruptRowError(table.Subjects, table.Key(a.Tenant, e.Subject), err)
	}
	t, err := db.Load[command.Template](a, table.Templates, table.Key(a.Tenant, e.Id))
	if err != nil {
		return false, db.CorruptRowError(table.Templates, table.Key(a.Tenant, e.Id), err)
	}

	for _, mean := range f.Means {
		if HasModel(e, mean.Model) && MeanOf(t, mean.Model) == nil {
			t.Means = append(t.Means, mean)
			isChanged = true
		}
	}
	if !isChanged || a.isErased(u) {
		return false, nil
	}
	return true, a.updateTemplate(a.Tenant, t, e)
}
