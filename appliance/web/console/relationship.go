package console

import (
	"cmp"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const relationshipTitle = "Business relationship"

func (v *requestContext) relationshipPage(purpose string) (*ui.Relationship, error) {
	if err := v.requirePurpose(cmp.Or(purpose, "compliance")); err != nil {
		return nil, err
	}
	u, err := v.Subjects.Profile(v.ctx(), v.who, v.r.PathValue("subject"))
	if err != nil {
		return nil, err
	}
	if u.ErasedNs != 0 {
		return nil, problem.New(problem.SubjectErased, "the person was erased")
	}
	p := &ui.Relationship{Form: newForm(), ID: u.Id, Name: u.Label.Name, Reference: u.Reference, Purpose: v.who.Purpose, Now: relationshipText(u),
		State: v.r.PostForm.Get("state"), Since: v.r.PostForm.Get("since")}
	if u.Periods != nil {
		p.Kept = periodsText(u.Periods)
	}
	return p, nil
}

func (v *requestContext) showRelationship() error {
	if err := v.requireRecentAuth(); err != nil {
		return err
	}
	p, err := v.relationshipPage(v.r.URL.Query().Get("purpose"))
	if err != nil {
		return err
	}
	return v.render(relationshipTitle, p)
}

func (v *requestContext) setRelationship() error {
	p, err := v.relationshipPage(v.r.PostForm.Get("purpose"))
	if err != nil {
		return err
	}
	since, err := parseDay("since", p.Since)
	if err == nil && p.State == state.RelationshipEnded && v.r.PostForm.Get("confirm") == "" {
		err = problem.New(problem.BadValue, "confirm that the retention periods may begin").WithField("confirm")
	}
	if err == nil {
		_, err = v.Retention.SetRelationship(v.ctx(), v.who, p.ID, p.State, since)
	}
	if err != nil {
		return &formError{relationshipTitle, p, err}
	}
	return v.redirect("/console/customers/"+p.ID, "purpose", p.Purpose, "done", "relationship")
}
