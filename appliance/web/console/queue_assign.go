package console

import (
	"errors"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// nobody is the choice that withdraws an assignment. It is not empty, so that the form can require a choice.
const nobody = "nobody"

// addQueueAssignees adds the colleagues to whom the user can assign the cases of a page.
func (v *requestContext) addQueueAssignees(p *ui.Queue) error {
	if p.Decided || p.View == string(review.Waiting) || len(p.Cases) == 0 {
		return nil
	}

	all, err := v.Reviews.Colleagues(v.who.Tenant, state.QueueReview)
	p.Assignees = append(v.peopleOptions("Choose", "", all), ui.Option{Value: nobody, Text: "Nobody"})
	return err
}

// assignCases assigns the selected cases. If one would be refused, none is assigned.
func (v *requestContext) assignCases() error {
	in := v.r.PostForm
	selected, to := slices.Compact(slices.Sorted(slices.Values(in["case"]))), in.Get("to")
	switch {
	case len(selected) == 0 || len(selected) > casesPerPage:
		return problem.New(problem.BadValue, "select 1 to %d cases", casesPerPage).WithField("case")
	case to == "":
		return problem.New(problem.BadValue, "choose to whom the cases go").WithField("to")
	case to == nobody:
		to = ""
	}

	for _, of := range selected {
		if err := v.Reviews.CheckAssignment(v.ctx(), v.who, of, to); err != nil {
			if why, ok := errors.AsType[*problem.Problem](err); ok {
				return why.WithHeading("No case was assigned, because of case …" + of[max(0, len(of)-8):])
			}
			return err
		}
	}
	for _, of := range selected {
		idem, err := v.stepKey("assign " + of)
		if err == nil {
			_, err = v.Reviews.Assign(v.ctx(), v.who, of, to, idem)
		}
		if err != nil {
			return err
		}
	}
	return v.redirect("/console/queue", append(queueQuery(in), "done", "cases-assigned")...)
}
