package console

import (
	"cmp"
	"slices"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const usersPerPage = 50 // as in the API

func (v *requestContext) staffPage() (*ui.Staff, error) {
	after := v.r.URL.Query().Get("after")
	if after != "" && id.Check(id.User, after) != nil {
		return nil, problem.New(problem.BadValue, "invalid pagination link")
	}
	all, err := v.Staff.Users(v.ctx(), v.who, after, usersPerPage)
	if err != nil {
		return nil, err
	}
	p := &ui.Staff{Roles: v.roleOptions(nil)}
	for _, u := range all {
		if u.DeletedNs != 0 {
			continue
		}
		p.People = append(p.People, ui.Person{
			ID:                 u.Id,
			Login:              u.Login,
			Name:               u.Name,
			State:              u.State,
			Roles:              v.roleOptions(u.Roles),
			Branch:             u.Branch,
			Logins:             u.Logins,
			Disabled:           u.State == staff.IsDisabled,
			DeletionProposed:   u.Deletion != nil,
			MayApproveDeletion: u.Deletion != nil && v.whyNotApprove(state.ProposedUserDeletion, u.Id) == "",
		})
	}
	if len(all) == usersPerPage {
		p.Next = "/console/staff?after=" + all[usersPerPage-1].Id
	}
	return p, nil
}

// roleOptions returns the roles that the user may grant, plus those in has, which are selected.
func (v *requestContext) roleOptions(has []string) (all []ui.Option) {
	for _, r := range access.Roles() {
		if chosen := slices.Contains(has, string(r)); chosen || r != access.PlatformAdmin || v.who.HasRole(r) {
			all = append(all, ui.Option{Value: string(r), Text: roleName(r), Chosen: chosen})
		}
	}
	return all
}

func (v *requestContext) chosenRoles() []access.Role {
	return opt.Strings[access.Role](v.r.PostForm["role"])
}

func (v *requestContext) inviteUser() error {
	in := v.r.PostForm
	return v.finishUserAction(v.Staff.Invite(v.ctx(), v.who, staff.Invitee{Login: in.Get("login"), Name: in.Get("name"), Roles: v.chosenRoles(),
		Branch: access.Branch{Label: in.Get("branch")}}, v.idem))
}

func (v *requestContext) changeRoles() error {
	return v.finishUserAction(v.Staff.ChangeRoles(v.ctx(), v.who, v.r.PathValue("user"), v.chosenRoles()))
}

func (v *requestContext) changeUserBranch() error {
	return v.finishUserAction(v.Staff.ChangeBranch(v.ctx(), v.who, v.r.PathValue("user"), v.typed("branch"), nil))
}

func (v *requestContext) resetUser() error {
	return v.finishUserAction(v.Staff.Reset(v.ctx(), v.who, v.r.PathValue("user"), v.idem))
}

func (v *requestContext) signOutUser() error {
	return v.finishUserAction(v.Staff.EndLogins(v.ctx(), v.who, v.r.PathValue("user")))
}

func (v *requestContext) disableUser() error {
	return v.finishUserAction(v.Staff.Disable(v.ctx(), v.who, v.r.PathValue("user")))
}

// finishUserAction shows the staff page after an action on an account. A new invitation link is shown only this once.
func (v *requestContext) finishUserAction(u *staff.User, err error) error {
	if err != nil || u.Link == "" {
		return v.back(v.operation, err)
	}
	p, err := v.staffPage()
	if err != nil {
		return err
	}
	p.Link, p.For = v.visitor().Origin+staff.LinkPath+u.Link, cmp.Or(u.Name, u.Login, u.Id)
	return v.render("Staff and roles", p)
}

func (v *requestContext) deleteUser() error {
	_, err := v.Staff.Delete(v.ctx(), v.who, v.r.PathValue("user"), v.typed("step"), v.idem)
	return v.back("user-"+v.stepTaken(v.typed("step")), err)
}
