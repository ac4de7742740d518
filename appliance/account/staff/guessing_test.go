package staff_test

import (
	"encoding/base32"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pquerna/otp/totp"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/testtier"
)

// eventsFrom returns the action, reason and object of the tenant's events from an index on.
func (w *world) eventsFrom(from int) (all []string) {
	for _, l := range w.leaves(int64(from)) {
		all = append(all, fmt.Sprint(l.Action, " ", l.Reason, " ", l.Object.ID))
	}
	return all
}

// A code is valid for one period before and after its own, and not after it or a later one was used.
func TestCodeWindow(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	w.pass(time.Hour)
	for _, step := range []struct {
		periods int
		works   bool
	}{{-2, false}, {2, false}, {-1, true}, {-1, false}, {1, true}, {1, false}, {0, false}} {
		code, err := totp.GenerateCode(base32.StdEncoding.EncodeToString(c.key), w.clock().Add(time.Duration(step.periods)*30*time.Second))
		must(t, err)
		before := len(w.leaves(0))
		_, err = w.SignIn(t.Context(), w.visitor(), staff.SignInForm{Login: c.login, Password: c.password, Code: code})
		if step.works {
			must(t, err)
			continue
		}
		refused(t, err, problem.WrongSignIn)
		if got := w.eventsFrom(before); !slices.Equal(got, []string{"auth.deny code " + c.id}) {
			t.Errorf("%+d periods: the log has %q", step.periods, got)
		}
	}
}

// Somebody who has the password, or a signed-in browser, gets six guesses at the code before a wait. Each is audited, and
// the owner gets in afterwards.
func TestCodeGuessesWait(t *testing.T) {
	for name, try := range map[string]func(c *colleague, code string) error{
		"sign-in": func(c *colleague, code string) error {
			_, err := c.w.SignIn(t.Context(), c.w.visitor(), staff.SignInForm{Login: c.login, Password: c.password, Code: code})
			return err
		},
		"step-up": func(c *colleague, code string) error {
			v, l := c.from()
			return c.w.Confirm(t.Context(), v.Caller, l, code)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := found(t)
			c := w.join("anna", access.TenantAdmin)
			used, before := c.code(), len(w.leaves(0))
			w.pass(time.Minute)
			for range 6 {
				refused(t, try(c, used), problem.WrongSignIn)
			}
			for _, code := range []string{used, used, used, c.code()} { // even the right one is not looked at
				refused(t, try(c, code), problem.TooMany)
			}
			if got := w.eventsFrom(before); !slices.Equal(got, slices.Repeat([]string{"auth.deny code " + c.id}, 6)) {
				t.Errorf("the log has %q", got)
			}
			w.pass(time.Second)
			must(t, try(c, c.code()))
		})
	}
}

// One address cannot try a password on a thousand names, and locks none of them by trying.
func TestPasswordSpray(t *testing.T) {
	testtier.Full(t)
	w := found(t)
	c := w.join("name999", access.TenantAdmin)
	from, before, tried := w.visitor(), len(w.leaves(0)), 0
	from.Address = "10.0.9.9"
	for i := range 1000 {
		_, err := w.SignIn(t.Context(), from, staff.SignInForm{Login: fmt.Sprint("name", i), Password: "spring 2026, always"})
		if errors.Is(err, problem.New(problem.WrongSignIn, "")) {
			tried++
		} else {
			refused(t, err, problem.TooMany)
		}
	}
	if got := w.eventsFrom(before); tried != 21 || !slices.Equal(got, slices.Repeat([]string{"auth.deny password "}, tried)) {
		t.Errorf("%d names were tried, and the log has %q", tried, got)
	}
	_, err := c.signIn()
	must(t, err)
}

func TestWrongPasskeyIsAudited(t *testing.T) {
	w := found(t)
	c := w.join("anna", access.Reviewer)
	v, l := c.from()
	mine, other := newPhone(v.Origin, "idv.bank.test"), newPhone(v.Origin, "idv.bank.test")
	asked, err := w.BeginPasskeyRegistration(v.Caller, v.Origin)
	must(t, err)
	c.in, err = w.AddPasskey(t.Context(), v, l, "telephone", mine.make(t, asked))
	must(t, err)
	v, l = c.from()
	other.Options.UserHandle = mine.Options.UserHandle
	before := len(w.leaves(0))
	_, err = w.SignInPasskey(t.Context(), w.visitor(), other.use(t, w.ask()))
	refused(t, err, problem.WrongSignIn)
	refused(t, w.ConfirmPasskey(t.Context(), v, l, other.use(t, w.ask())), problem.WrongSignIn)
	if got := w.eventsFrom(before); !slices.Equal(got, slices.Repeat([]string{"auth.deny passkey " + c.id}, 2)) {
		t.Errorf("the log has %q", got)
	}
}

// A known, a disabled and an unknown name cause the same work: a password hash, and a wait until the same deadline. The
// clock is simulated, so this checks the structure and measures nothing.
func TestUnknownNamesCostTheSame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := found(t)
		c, gone := w.join("anna", access.Reviewer), w.join("bert", access.Reviewer)
		_, err := w.Disable(t.Context(), w.admin(), gone.id)
		must(t, err)
		forms := []staff.SignInForm{{Login: "nobody", Password: c.password}, {Login: c.login, Password: "a wrong password"},
			{Login: c.login, Password: c.password}, {Login: gone.login, Password: gone.password}}
		w.Pause = time.Second
		for _, form := range forms {
			start := time.Now()
			_, err := w.SignIn(t.Context(), w.visitor(), form)
			refused(t, err, problem.WrongSignIn)
			if waited := time.Since(start); waited != w.Pause {
				t.Errorf("%+v: answered after %v", form, waited)
			}
		}
		w.FillHashQueue()
		for _, form := range forms {
			_, err := w.SignIn(t.Context(), w.visitor(), form)
			refused(t, err, problem.Overloaded)
		}
	})
}
