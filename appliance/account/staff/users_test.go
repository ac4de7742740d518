package staff_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestAdministration(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	u, err := w.ChangeRoles(t.Context(), w.admin(), c.id, []access.Role{access.Auditor, access.Auditor})
	must(t, err)
	assert.Len(t, u.Roles, 1, "Roles")
	assert.Zero(t, u.Logins, "Logins")
	_, _, err = w.Authenticate(c.in.Cookie)
	refused(t, err, problem.SignedOut)
	c.in, err = c.signIn()
	must(t, err)
	v, _ := c.from()
	assert.True(t, v.HasRole(access.Auditor), "HasRole: %+v", v.Caller)
	assert.False(t, v.HasRole(access.Reviewer), "HasRole: %+v", v.Caller)
	u, err = w.EndLogins(t.Context(), w.admin(), c.id)
	require.NoError(t, err)
	assert.Zero(t, u.Logins, "Logins")
	u, err = w.Disable(t.Context(), w.admin(), c.id)
	require.NoError(t, err)
	assert.Equal(t, staff.IsDisabled, u.State, "State")
	assert.NotZero(t, u.DisabledNs, "DisabledNs")
	_, err = w.ChangeRoles(t.Context(), w.admin(), c.id, []access.Role{access.Reviewer})
	refused(t, err, problem.Exists)
	_, err = c.signIn()
	refused(t, err, problem.WrongSignIn)
	u, err = w.Reset(t.Context(), w.admin(), c.id, nil)
	require.NoError(t, err)
	assert.Equal(t, staff.IsInvited, u.State, "State")
	assert.Equal(t, "anna", u.Login, "Login")
	_, err = c.signIn() // the old password is gone
	refused(t, err, problem.WrongSignIn)
	c.in, err = w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
	must(t, err)
	c.set("") // the name stays
	all, err := w.Users(t.Context(), w.admin(), "", 10)
	require.NoError(t, err)
	require.Len(t, all, 1, "Users")
	assert.Equal(t, staff.IsActive, all[0].State, "Users[0].State")
	assert.Equal(t, "anna", all[0].Login, "Users[0].Login")
	assert.Empty(t, all[0].Link, "Users[0].Link")
}

// A tenant administrator cannot gain control of the cluster.
func TestAdministratorsStayInTheirPlace(t *testing.T) {
	w := found(t)
	boss := w.join("boss", access.PlatformAdmin)
	tenant := w.admin()
	tenant.Roles = []access.Role{access.TenantAdmin}
	_, err := w.Invite(t.Context(), tenant, staff.Invitee{Name: "Ada", Roles: []access.Role{access.PlatformAdmin}}, nil)
	refused(t, err, problem.Forbidden)
	_, err = w.Reset(t.Context(), tenant, boss.id, nil)
	refused(t, err, problem.Forbidden)
	_, err = w.Disable(t.Context(), tenant, boss.id)
	refused(t, err, problem.Forbidden)
	_, err = w.ChangeRoles(t.Context(), tenant, boss.id, []access.Role{access.Auditor})
	refused(t, err, problem.Forbidden)
	other := w.admin()
	other.Tenant = found(t).tenant
	_, err = w.Disable(t.Context(), other, boss.id)
	refused(t, err, problem.NotFound)
	boss.from()
}

// A repeated request has the same response and one effect.
func TestInvitationsComeAgain(t *testing.T) {
	w := found(t)
	once := &proposal.Idempotency{Key: sum("key"), Request: sum("request")}
	n := staff.Invitee{Name: "Anna", Login: "anna", Roles: []access.Role{access.Reviewer}}
	first, err := w.Invite(t.Context(), w.admin(), n, once)
	must(t, err)
	again, err := w.Invite(t.Context(), w.admin(), n, once)
	require.NoError(t, err)
	assert.Equal(t, first.Id, again.Id, "again.Id")
	assert.Equal(t, first.Link, again.Link, "again.Link")
	_, err = w.Invite(t.Context(), w.admin(), n, &proposal.Idempotency{Key: sum("key"), Request: sum("another")})
	refused(t, err, problem.KeyReused)
	_, err = w.Invite(t.Context(), w.admin(), n, nil)
	refused(t, err, problem.Exists)
	reset := &proposal.Idempotency{Key: sum("reset"), Request: sum("reset")}
	two, err := w.Reset(t.Context(), w.admin(), first.Id, reset)
	must(t, err)
	same, err := w.Reset(t.Context(), w.admin(), first.Id, reset)
	require.NoError(t, err)
	assert.Equal(t, two.Link, same.Link, "same.Link")
	assert.NotEqual(t, first.Link, two.Link, "two.Link")
	_, err = w.AcceptInvitation(t.Context(), w.visitor(), two.Link)
	must(t, err)
	_, err = w.Reset(t.Context(), w.admin(), first.Id, reset)
	refused(t, err, problem.NotFound)
}

func TestNamesOfPeople(t *testing.T) {
	w := found(t)
	for _, c := range []struct {
		n    staff.Invitee
		good bool
	}{
		{staff.Invitee{Name: `<script>alert("1")</script>`}, true},
		{staff.Invitee{Name: "=cmd|' /C calc'!A0"}, true},
		{staff.Invitee{Name: "Nguyễn Thị Minh Khai", Login: "minh.khai"}, true},
		{staff.Invitee{Login: "ANNA+kyc@bank.test"}, true},
		{staff.Invitee{Login: "Ånna"}, true},
		{staff.Invitee{Name: "two\nlines"}, false},
		{staff.Invitee{Name: "right\u202eleft"}, false},
		{staff.Invitee{Name: strings.Repeat("a", 129)}, false},
		{staff.Invitee{Name: "\xff"}, false},
		{staff.Invitee{Login: "anna meyer"}, false},
		{staff.Invitee{Login: "anna\x00"}, false},
	} {
		c.n.Roles = []access.Role{access.Reviewer}
		u, err := w.Invite(t.Context(), w.admin(), c.n, nil)
		if !c.good {
			refused(t, err, problem.BadValue)
			continue
		}
		require.NoError(t, err, "%+v", c.n)
		assert.Equal(t, c.n.Name, u.Name, "%+v: Name", c.n)
	}
	for _, roles := range [][]access.Role{nil, {"root"}, {""}} {
		_, err := w.Invite(t.Context(), w.admin(), staff.Invitee{Name: "Ada", Roles: roles}, nil)
		assert.ErrorIs(t, err, problem.New(problem.BadValue, ""), "%v", roles)
	}
}

// Passwords have a minimum length and are Unicode-normalised.
func TestPasswords(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	for password, good := range map[string]bool{"eleven byte": false, "": false, "twelve bytes": true, "пароль пароль": true,
		"密码密码密码密码密码密码": true, "密码密码密码": false,
		strings.Repeat("a", 2000): false, "a\x00bcdefghijklm": false} {
		v, l := c.from()
		in, _, err := w.SetPassword(t.Context(), v, l, staff.PasswordChange{Password: password})
		assert.Equal(t, good, err == nil, "%q: whether SetPassword succeeds: %v", password, err)
		if err == nil {
			c.in = in
		}
	}
	v, l := c.from()
	in, _, err := w.SetPassword(t.Context(), v, l, staff.PasswordChange{Password: "Ame\u0301lie aime les mangues"})
	must(t, err)
	c.in, c.password = in, "Am\u00e9lie aime les mangues"
	_, err = c.signIn()
	must(t, err)
}

// Each tenant has its own staff, and a test tenant's staff act in test mode.
func TestStaffOfAnotherTenant(t *testing.T) {
	w := found(t)
	home := w.join("anna", access.Reviewer)
	w.pass(time.Minute)
	test := w.newTenant("Test")
	test.Test = state.SpecimenTenant
	w.do(command.Type_CREATE_TENANT, audit.TenantCreate,
		&command.CreateTenant{Tenant: test, Admin: &command.Client{Id: "cli_test", Tenant: test.Id, Name: "x", Key: sum("test"), CreatedNs: 1}})
	first := w.tenant
	w.tenant = test.Id
	there := w.join("anna", access.Reviewer) // the name is free there
	v, _ := there.from()
	assert.Equal(t, state.SpecimenTenant, v.Test, "Test")
	assert.Equal(t, test.Id, v.Tenant, "Tenant")
	v, _ = home.from()
	assert.Empty(t, v.Test, "Test")
	assert.Equal(t, first, v.Tenant, "Tenant")
	w.pass(30 * time.Second)
	for _, a := range []staff.SignInForm{{Login: "anna", Password: there.password, Code: there.code()},
		{Tenant: first, Login: "anna", Password: there.password, Code: there.code()}} {
		_, err := w.SignIn(t.Context(), w.visitor(), a)
		refused(t, err, problem.WrongSignIn)
	}
	_, err := w.SignIn(t.Context(), w.visitor(), staff.SignInForm{Tenant: test.Id, Login: "anna", Password: there.password, Code: there.code()})
	must(t, err)
}

// The inviter cannot become a platform_admin through the invitee's promotion.
func TestLinksAfterAPromotion(t *testing.T) {
	w := found(t)
	tenant := w.admin()
	tenant.Roles = []access.Role{access.TenantAdmin}
	once, n := &proposal.Idempotency{Key: sum("key"), Request: sum("request")}, staff.Invitee{Name: "Ada", Roles: []access.Role{access.Reviewer}}
	u, err := w.Invite(t.Context(), tenant, n, once)
	must(t, err)
	_, err = w.ChangeRoles(t.Context(), w.admin(), u.Id, []access.Role{access.PlatformAdmin})
	must(t, err)
	_, err = w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
	refused(t, err, problem.NotFound)
	_, err = w.Reset(t.Context(), w.admin(), u.Id, nil)
	must(t, err)
	_, err = w.Invite(t.Context(), tenant, n, once)
	refused(t, err, problem.Forbidden)
}

// A request that came before a reset sets no password after it.
func TestResetEndsRequestsUnderWay(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	from, login := c.from()
	_, err := w.Reset(t.Context(), w.admin(), c.id, nil)
	must(t, err)
	_, _, err = w.SetPassword(t.Context(), from, login, staff.PasswordChange{Password: "long enough, this"})
	refused(t, err, problem.SignedOut)
}
