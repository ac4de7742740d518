package staff_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// From the invitation to the sign-in of the next day.
func TestAReviewersFirstDays(t *testing.T) {
	w := found(t)
	u := w.invite("Анна <b>Мейер</b>", access.Reviewer)
	assert.Equal(t, staff.IsInvited, u.State, "State")
	assert.NotEmpty(t, u.Link, "Link")
	for range 3 { // a mail scanner opens it first
		i, err := w.LookupInvitation(u.Link)
		must(t, err)
		assert.Equal(t, "First Bank", i.Organisation, "Organisation")
		assert.Equal(t, "Анна <b>Мейер</b>", i.Name, "Name")
		assert.Equal(t, []access.Role{access.Reviewer}, i.Roles, "Roles")
	}
	in, err := w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
	must(t, err)
	_, err = w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
	refused(t, err, problem.NotFound)
	c := &colleague{w: w, id: u.Id, login: "anna@bank.test", password: "пароль с пробелом", in: in}
	who, l, err := w.Authenticate(in.Cookie)
	require.NoError(t, err)
	require.Equal(t, u.Id, who.Client, "who.Client")
	require.Equal(t, w.tenant, who.Tenant, "who.Tenant")
	require.True(t, who.HasRole(access.Reviewer), "HasRole: %+v", who)
	require.Equal(t, access.ByLink, who.Authn, "who.Authn")
	require.True(t, l.Unset, "Unset")
	c.set("  Anna@Bank.Test ") // as a phone writes it
	if _, _, err := w.Authenticate(in.Cookie); !errors.Is(err, problem.New(problem.SignedOut, "")) {
		t.Errorf("the browser keeps its first cookie: %v", err)
	}
	v, l := c.from()
	a, err := w.Account(v.Caller)
	require.NoError(t, err)
	assert.Equal(t, "anna@bank.test", a.Login, "Login")
	assert.Equal(t, len(c.codes), a.Codes, "Codes")
	assert.NotZero(t, a.Codes, "Codes")
	assert.True(t, a.Password, "Password")
	assert.Equal(t, 1, a.Logins, "Logins")
	assert.False(t, l.Unset, "Unset")
	must(t, w.SignOut(t.Context(), v.Caller, l))
	_, _, err = w.Authenticate(c.in.Cookie)
	refused(t, err, problem.SignedOut)

	w.pass(20 * time.Hour)
	in, err = c.signIn()
	must(t, err)
	who, l, err = w.Authenticate(in.Cookie)
	require.NoError(t, err)
	assert.Equal(t, access.ByAuthenticator, who.Authn, "who.Authn")
	assert.True(t, l.HasRecentStepUp(w.clock()), "HasRecentStepUp: %+v", l)
	if name := w.Name(w.tenant, u.Id); name != "Анна <b>Мейер</b>" {
		t.Errorf("called %q", name)
	}
	last := w.leaves(0)
	one := last[len(last)-1]
	assert.Equal(t, audit.AuthSignin, one.Action, "one.Action")
	assert.Equal(t, audit.Actor{Type: "user", ID: u.Id, Authn: "password+totp"}, one.Actor, "one.Actor")
	if strings.Contains(w.log.String(), "nna") || strings.Contains(fmt.Sprintf("%+v", l), strings.TrimLeft(in.Cookie, "0123456789")[60:]) {
		t.Errorf("a name or a secret is in the log: %s", &w.log)
	}
	findings, err := w.s.Check(t.Context(), nil, nil)
	require.NoError(t, err)
	assert.Empty(t, findings, "findings")
}

// A privileged user has no roles until two factors are set up.
func TestAnAdministratorsLink(t *testing.T) {
	w := found(t)
	for _, role := range []access.Role{access.PlatformAdmin, access.TenantAdmin, access.Compliance} {
		u := w.invite("Ada", role)
		first, err := w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
		must(t, err)
		_, err = w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
		refused(t, err, problem.NotFound)
		if who, _, err := w.Authenticate(first.Cookie); err != nil || len(who.Roles) > 0 || !first.Unset {
			t.Errorf("%s has %v by a link alone, %v", role, who.Roles, err)
		}
		c := &colleague{w: w, id: u.Id, password: "long enough, this", in: first}
		c.set("boss." + string(role))
		who, _, err := w.Authenticate(c.in.Cookie)
		require.NoError(t, err)
		assert.True(t, who.HasRole(role), "HasRole: %+v", who)
		_, _, err = w.Authenticate(first.Cookie)
		refused(t, err, problem.SignedOut)
		_, err = w.AcceptInvitation(t.Context(), w.visitor(), u.Link)
		refused(t, err, problem.NotFound)
	}
}

func TestLinksThatLeadNowhere(t *testing.T) {
	w := found(t)
	u := w.invite("Ada", access.Reviewer)
	other := found(t).invite("Ada", access.Reviewer)
	reset, err := w.Reset(t.Context(), w.admin(), w.invite("Ada", access.Reviewer).Id, nil)
	must(t, err)
	replaced, err := w.Reset(t.Context(), w.admin(), reset.Id, nil)
	must(t, err)
	late := w.invite("Ada", access.Reviewer)
	for name, link := range map[string]string{
		"none": "", "text": "hello", "long": strings.Repeat("a", 1<<20), "another cluster's": other.Link, "another secret": u.Link[:len(u.Link)-4] + "AAAA",
		"another tenant's": other.Link[:26] + u.Link[26:], "another user's": u.Link[:26] + late.Link[26:52] + u.Link[52:], "replaced": reset.Link,
	} {
		_, err := w.AcceptInvitation(t.Context(), w.visitor(), link)
		_, looked := w.LookupInvitation(link)
		assert.ErrorIs(t, err, problem.New(problem.NotFound, ""), name)
		assert.ErrorIs(t, looked, problem.New(problem.NotFound, ""), name)
	}
	w.pass(24 * time.Hour)
	_, err = w.AcceptInvitation(t.Context(), w.visitor(), late.Link)
	refused(t, err, problem.NotFound)
	replaced, err = w.Reset(t.Context(), w.admin(), replaced.Id, nil)
	must(t, err)
	_, err = w.AcceptInvitation(t.Context(), w.visitor(), replaced.Link)
	must(t, err)
}

// All failed sign-ins get the same error, and are audited.
func TestWrongSignIns(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	gone := w.join("bert", access.Reviewer)
	_, err := w.Disable(t.Context(), w.admin(), gone.id)
	must(t, err)
	in, err := c.signIn()
	must(t, err)
	used := c.code()
	texts := map[string]bool{}
	for name, a := range map[string]staff.SignInForm{
		"no name":          {Login: "nobody", Password: c.password, Code: c.code()},
		"no tenant":        {Tenant: "ten_", Login: c.login, Password: c.password, Code: c.code()},
		"wrong password":   {Login: c.login, Password: c.password + " ", Code: c.code()},
		"wrong code":       {Login: c.login, Password: c.password, Code: "000000"},
		"no code":          {Login: c.login, Password: c.password},
		"a code again":     {Login: c.login, Password: c.password, Code: used},
		"a disabled user":  {Login: gone.login, Password: gone.password, Code: gone.code()},
		"hostile text":     {Login: "anna' OR 1=1 --\x00\xff", Password: "\xff\x00", Code: "\x00"},
		"a huge password":  {Login: c.login, Password: strings.Repeat("a", 1<<20), Code: c.code()},
		"nothing whatever": {},
	} {
		w.pass(time.Hour) // clears the backoff
		if name == "a code again" {
			w.pass(-time.Hour)
		}
		_, err := w.SignIn(t.Context(), w.visitor(), a)
		refused(t, err, problem.WrongSignIn)
		if err != nil {
			texts[err.Error()] = true
		}
		if name == "a code again" {
			w.pass(time.Hour)
		}
	}
	if len(texts) != 1 {
		t.Errorf("the answers differ: %v", texts)
	}
	denied := 0
	for _, l := range w.leaves(0) {
		if l.Action == audit.AuthDeny && l.Result == audit.Denied && l.Actor.Type == "anonymous" {
			denied++
		}
	}
	if denied != 9 { // an unknown tenant has no log
		t.Errorf("%d events", denied)
	}
	// hours have passed
	_, _, err = w.Authenticate(in.Cookie)
	assert.ErrorIs(t, err, problem.New(problem.SignedOut, ""))
}

func TestRecoveryCodesWorkOnce(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	for _, typed := range []string{c.codes[0], strings.ToLower(strings.ReplaceAll(c.codes[1], "-", " "))} {
		a := staff.SignInForm{Login: c.login, Password: c.password, Code: typed}
		in, err := w.SignIn(t.Context(), w.visitor(), a)
		must(t, err)
		who, _, _ := w.Authenticate(in.Cookie)
		assert.Equal(t, access.ByRecovery, who.Authn, "who.Authn")
		_, err = w.SignIn(t.Context(), w.visitor(), a)
		refused(t, err, problem.WrongSignIn)
	}
	v, l := c.from()
	fresh, err := w.RegenerateRecoveryCodes(t.Context(), v.Caller, l)
	must(t, err)
	_, err = w.SignIn(t.Context(), w.visitor(), staff.SignInForm{Login: c.login, Password: c.password, Code: c.codes[2]})
	refused(t, err, problem.WrongSignIn)
	_, err = w.SignIn(t.Context(), w.visitor(), staff.SignInForm{Login: c.login, Password: c.password, Code: fresh[0]})
	must(t, err)
}

// Failed attempts cause a growing backoff on every node. The account's owner is not delayed in a known
// browser, and no lockout is permanent.
func TestGuessersWait(t *testing.T) {
	testtier.Full(t)
	for _, name := range []string{"anna", "nobody"} {
		t.Run(name, func(t *testing.T) {
			w := found(t)
			c := w.join("anna", access.TenantAdmin)
			guess := func(s *staff.Service, address string) error {
				v := w.visitor()
				v.Address = address
				_, err := s.SignIn(t.Context(), v, staff.SignInForm{Login: name, Password: "a guess, one of many", Code: "123456"})
				return err
			}
			tries, waited := 0, time.Duration(0)
			for waited < time.Hour {
				err := guess(w.Service, fmt.Sprint("10.0.1.", tries))
				var p *problem.Problem
				if errors.As(err, &p) && p.Kind == problem.TooMany {
					waited += p.After
					w.pass(p.After)
					continue
				}
				refused(t, err, problem.WrongSignIn)
				tries++
			}
			if tries < 8 || tries > 25 {
				t.Errorf("%d tries in an hour", tries)
			}
			refused(t, guess(w.Service, "10.0.2.1"), problem.WrongSignIn)
			refused(t, guess(w.node(), "10.0.2.1"), problem.TooMany) // another node has heard of it
			v := w.visitor()
			v.Device = c.in.Device
			a := staff.SignInForm{Login: c.login, Password: c.password, Code: c.code()}
			if _, err := w.SignIn(t.Context(), v, a); err != nil {
				t.Errorf("the owner waits for guessers: %v", err)
			}
			w.pass(15 * time.Minute)
			a.Code = c.code()
			if _, err := w.node().SignIn(t.Context(), w.visitor(), a); err != nil {
				t.Errorf("the owner is shut out: %v", err)
			}
			locks := 0
			for _, l := range w.leaves(0) {
				if l.Action == audit.AuthLock {
					locks++
				}
			}
			if locks == 0 || locks > 6 {
				t.Errorf("%d events of locks", locks)
			}
		})
	}
}

// One address that tries many names waits too.
func TestOneAddressManyNames(t *testing.T) {
	testtier.Full(t)
	w := found(t)
	for i := 0; ; i++ {
		_, err := w.SignIn(t.Context(), w.visitor(), staff.SignInForm{Login: fmt.Sprint("name", i), Password: "spring 2026, always"})
		if errors.Is(err, problem.New(problem.TooMany, "")) {
			if i < 15 {
				t.Errorf("a branch of people who mistype is slowed after %d", i)
			}
			return
		}
		refused(t, err, problem.WrongSignIn)
		if i > 50 {
			t.Fatal("an address may try as many names as it likes")
		}
	}
}

func TestConfirm(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Compliance)
	v, l := c.from()
	w.pass(6 * time.Minute)
	if l.HasRecentStepUp(w.clock()) {
		t.Error("six minutes are fresh")
	}
	_, err := w.RegenerateRecoveryCodes(t.Context(), v.Caller, l)
	refused(t, err, problem.ConfirmFirst)
	refused(t, w.Confirm(t.Context(), v.Caller, l, "000000"), problem.WrongSignIn)
	code := c.code()
	must(t, w.Confirm(t.Context(), v.Caller, l, code))
	refused(t, w.Confirm(t.Context(), v.Caller, l, code), problem.WrongSignIn)
	v, l = c.from()
	_, err = w.RegenerateRecoveryCodes(t.Context(), v.Caller, l)
	must(t, err)
	must(t, w.SignOut(t.Context(), v.Caller, l))
	w.pass(30 * time.Second)
	refused(t, w.Confirm(t.Context(), v.Caller, l, c.code()), problem.SignedOut) // this does not revive it
	_, _, err = w.Authenticate(c.in.Cookie)
	refused(t, err, problem.SignedOut)
}

// An active login stays valid, and its use is rarely written to the state.
func TestUseOfLoginsIsNoted(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	before := w.n
	for range 50 {
		c.from()
	}
	if seen := w.Uses(); len(seen) > 0 {
		t.Errorf("%v within the first minute", seen)
	}
	for range 4 {
		w.pass(10 * time.Minute)
		for range 50 {
			c.from()
		}
		if seen := w.Uses(); len(seen) != 1 {
			t.Fatalf("uses %v, want one", seen)
		} else {
			w.Tell(t.Context(), seen)
		}
	}
	if w.n != before+4 {
		t.Errorf("%d entries", w.n-before)
	}
	w.pass(state.LoginIdle)
	_, _, err := w.Authenticate(c.in.Cookie)
	refused(t, err, problem.SignedOut)
}

// Staff actions in a test tenant are marked as tests.
func TestStaffOfATestTenant(t *testing.T) {
	w := found(t)
	made := w.newTenant("Developers")
	made.Test = state.SpecimenTenant
	w.do(command.Type_CREATE_TENANT, audit.TenantCreate,
		&command.CreateTenant{Tenant: made, Admin: &command.Client{Id: "cli_2", Tenant: made.Id, Name: "x", Key: sum("2"), CreatedNs: 1}})
	w.tenant = made.Id
	in, err := w.AcceptInvitation(t.Context(), w.visitor(), w.invite("Somebody", access.Reviewer).Link)
	must(t, err)
	who, _, err := w.Authenticate(in.Cookie)
	require.NoError(t, err)
	assert.Equal(t, state.SpecimenTenant, who.Test, "who.Test")
}
