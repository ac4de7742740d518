package console

import (
	"cmp"
	"errors"
	"fmt"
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

// assignCases assigns the selected cases. One that is refused does not keep the others back, and stays selected.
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

	var refused []string
	var first error
	for _, of := range selected {
		idem, err := v.stepKey("assign " + of)
		if err == nil {
			_, err = v.Reviews.Assign(v.ctx(), v.who, of, to, idem)
		}
		if err != nil {
			refused, first = append(refused, of), cmp.Or(first, err)
		}
	}
	if first == nil {
		return v.redirect("/console/queue", append(queueQuery(in), "done", "cases-assigned")...)
	}

	if why, ok := errors.AsType[*problem.Problem](first); ok {
		first = why.WithHeading(fmt.Sprintf("%d of %d selected cases could not be assigned", len(refused), len(selected)))
	}
	in["case"] = refused
	return first
}
