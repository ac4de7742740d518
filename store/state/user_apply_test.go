package state_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

func (w *world) user(id string) (u *command.User) {
	w.view(func(v *state.View) { u, _ = v.User("ten_a", id) })
	return u
}

// save returns the command that updates a user's row as do specifies.
func (w *world) save(id string, do func(*command.SaveUser)) *command.Command {
	p := &command.SaveUser{User: w.user(id)}
	if p.User == nil {
		p.User = &command.User{Id: id, Tenant: "ten_a", Roles: []string{"reviewer"}, Names: []byte("sealed"), CreatedNs: w.now}
	}
	p.Before = p.User.Revision
	do(p)
	return w.command(command.Type_SAVE_USER, "ten_a", p)
}

// logIn returns a login with a cookie whose hash is derived from its number.
func (w *world) logIn(id string, cookie int) *command.Command {
	return w.save(id, func(p *command.SaveUser) {
		p.Secret, p.Login = cookieHash(cookie), &command.Login{Authn: "passkey", CreatedNs: w.now, SeenNs: w.now, StrongNs: w.now}
	})
}

func cookieHash(n int) []byte { return hash(fmt.Sprint("cookie ", n)) }

func (w *world) login(id string, cookie int) (l *command.Login) {
	w.view(func(v *state.View) { l, _ = v.Login("ten_a", id, [32]byte(cookieHash(cookie))) })
	return l
}

func (w *world) seen(id string, cookie int) *command.Command {
	return w.command(command.Type_NOTE_LOGINS,
		"", &command.NoteLogins{Seen: []*command.Seen{{Tenant: "ten_a", User: id, Secret: cookieHash(cookie), AtNs: w.now}}})
}

// A login expires when idle, and after ten hours in any case. Recording its use writes one row.
func TestLoginsEnd(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.logIn("usr_1", 1))
	w.ok(w.logIn("usr_1", 2))
	began := w.now
	for w.now < began+int64(state.LoginLifetime)-int64(10*time.Minute) {
		w.now += int64(10 * time.Minute)
		w.ok(w.seen("usr_1", 2))
		w.ok(w.tick(w.now))
		if idle := w.now-began > int64(state.LoginIdle); (w.login("usr_1", 1) == nil) != idle || w.login("usr_1", 2) == nil {
			t.Fatalf("after %v: %v, %v", time.Duration(w.now-began), w.login("usr_1", 1), w.login("usr_1", 2))
		}
		w.clean()
	}
	before := w.size("ten_a")
	w.ok(w.tick(began + int64(state.LoginLifetime)))
	if w.login("usr_1", 2) != nil {
		t.Error("it lasts for longer than a day's work")
	}
	leaf := string(w.leaf("ten_a", before))
	assert.Contains(t, leaf, "auth.signout")
	assert.Contains(t, leaf, "usr_1")
	w.ok(w.seen("usr_1", 2)) // too late, so no effect
	if w.login("usr_1", 2) != nil {
		t.Error("what has ended is back")
	}
	w.clean()
}

func TestChangesOfAUserEndLogins(t *testing.T) {
	w := foundedAt(t, 4)
	for i := range state.MaxLogins + 1 {
		w.ok(w.logIn("usr_1", i))
	}
	if w.login("usr_1", 0) != nil || w.login("usr_1", 1) == nil {
		t.Error("one too many does not end the oldest")
	}
	w.ok(w.command(command.Type_END_LOGINS, "ten_a", &command.EndLogins{User: "usr_1", Secret: cookieHash(1)}))
	if w.login("usr_1", 1) != nil || w.login("usr_1", 2) == nil {
		t.Error("not the one that was meant")
	}
	before := w.size("ten_a")
	w.ok(w.command(command.Type_END_LOGINS, "ten_a", &command.EndLogins{User: "usr_1", Secret: cookieHash(1)}))
	if w.size("ten_a") != before {
		t.Error("who is signed out is signed out again")
	}
	w.ok(w.save("usr_1", func(p *command.SaveUser) {
		p.EndLogins, p.Secret, p.Login = true, cookieHash(99), &command.Login{Authn: "passkey", CreatedNs: w.now, SeenNs: w.now}
	}))
	if w.login("usr_1", 2) != nil || w.login("usr_1", 99) == nil {
		t.Error("the browser with the new password is not the only one")
	}
	w.ok(w.save("usr_1", func(p *command.SaveUser) { p.User.DisabledNs = w.now }))
	if w.login("usr_1", 99) != nil {
		t.Error("a disabled user is signed in")
	}
	if a := w.do(w.logIn("usr_1", 100)); a.Refusal != string(state.Malformed) {
		t.Errorf("a disabled user signs in: %v", a)
	}
	w.clean()
}

func TestRefusedUsers(t *testing.T) {
	w := foundedAt(t, 4)
	named := func(login, external string) func(*command.SaveUser) {
		return func(p *command.SaveUser) {
			p.User.Login, p.User.External = nil, nil
			if login != "" {
				p.User.Login = hash(login)
			}
			if external != "" {
				p.User.External = hash(external)
			}
		}
	}
	w.ok(w.save("usr_1", named("anna", "")))
	w.ok(w.save("usr_2", named("", "subject")))
	refused := func(c *command.Command, want state.Refusal) {
		t.Helper()
		refusedWith(t, w, c, want, "ten_a")
	}
	refused(w.save("usr_3", named("anna", "")), state.NameTaken)
	refused(w.save("usr_3", named("", "subject")), state.NameTaken)
	refused(w.save("usr_1", func(p *command.SaveUser) { p.Before-- }), state.UserChanged)
	refused(w.save("usr_3", func(p *command.SaveUser) { p.Before = 7 }), state.NoUser)
	refused(w.save("usr_1", func(p *command.SaveUser) { p.User.Tenant = "ten_b" }), state.Malformed)
	refused(w.save("usr_1", func(p *command.SaveUser) { p.User.Link = []byte("plain") }), state.Malformed)
	refused(w.save("usr_1", func(p *command.SaveUser) { p.Login = &command.Login{} }), state.Malformed)
	refused(w.save("usr_1", func(p *command.SaveUser) { p.Secret, p.Login, p.Confirm = hash("x"), &command.Login{}, true }), state.NoLogin)
	refused(w.command(command.Type_END_LOGINS, "ten_a", &command.EndLogins{User: "usr_3"}), state.NoUser)
	refused(w.command(command.Type_SLOW_SIGNIN, "ten_a", &command.SlowSignin{Name: []byte("anna"), UntilNs: 1}), state.Malformed)
	refused(w.command(command.Type_SET_PROVIDER, "ten_a", &command.SetProvider{Provider: &command.Provider{Tenant: "ten_b", Issuer: "i", Client: "c"}}),
		state.Malformed)
	w.ok(w.save("usr_1", named("bert", ""))) // the old name is free
	w.ok(w.save("usr_3", named("anna", "")))
	w.view(func(v *state.View) {
		u, err := v.UserByName("ten_a", hash("bert"))
		require.NoError(t, err)
		assert.Equal(t, "usr_1", u.Id, "Id")
		if u, err := v.UserByName("ten_b", hash("bert")); err == nil {
			t.Errorf("another tenant finds %v", u)
		}
	})
	w.clean()
}

// Nobody can sign in before all members support users.
func TestNoUserBeforeItsVersion(t *testing.T) {
	w := foundedAt(t, 3)
	a := w.do(w.logIn("usr_1", 1))
	assert.Equal(t, string(state.VersionUnsupported), a.Refusal, "Refusal")
	w.ok(w.finalise(4))
	w.ok(w.logIn("usr_1", 1))
}

func TestAnotherProviderSignsOut(t *testing.T) {
	w := foundedAt(t, 4)
	set := func(p *command.Provider) *command.Command {
		return w.command(command.Type_SET_PROVIDER, "ten_a", &command.SetProvider{Provider: p})
	}
	w.ok(set(&command.Provider{Tenant: "ten_a", Issuer: "https://login.test", Client: "gatehouse", CreatedNs: 7}))
	w.ok(w.logIn("usr_1", 1))
	by := func(set int64) *command.Command {
		return w.save("usr_1", func(p *command.SaveUser) {
			p.Secret, p.Login, p.ProviderNs = cookieHash(2), &command.Login{Authn: state.AuthnOIDC, CreatedNs: w.now, SeenNs: w.now}, set
		})
	}
	refusedWith(t, w, by(6), state.ProviderChanged, "ten_a")
	w.ok(by(7))
	w.ok(set(nil))
	if w.login("usr_1", 1) == nil || w.login("usr_1", 2) != nil {
		t.Error("not whom the provider had signed in")
	}
	refusedWith(t, w, by(7), state.ProviderChanged, "ten_a")
	before := w.size("ten_a")
	w.ok(set(nil))
	if w.size("ten_a") != before {
		t.Error("it was removed twice")
	}
	w.clean()
}

func TestCheckKnowsUsers(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(*testing.T, *bolt.Tx)
		what string
	}{
		"a user is gone": {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "users", k("ten_a", "usr_1")) }, "the login's user is missing"},
		"a name is gone": {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "user_names", k("ten_a", string(hash("anna")))) }, "missing from the name index"},
		"a login is gone": {func(t *testing.T, tx *bolt.Tx) {
			remove(t, tx, "logins", k("ten_a", "usr_1", string(cookieHash(1))))
		}, "the deadline matches no row"},
		"a deadline is gone": {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "deadlines", first(t, tx, "deadlines", "")) }, "has no expiry deadline"},
		"a slow name":        {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "slowed", k("ten_a", string(hash("anna")))) }, "the deadline matches no row"},
		"a provider moved": {func(t *testing.T, tx *bolt.Tx) {
			change(t, tx, "providers", k("ten_a"), func(p *command.Provider) { p.Tenant = "ten_b" })
		}, "does not match its content"},
	} {
		t.Run(name, func(t *testing.T) {
			w := foundedAt(t, 4)
			w.ok(w.save("usr_1", func(p *command.SaveUser) { p.User.Login = hash("anna") }))
			w.ok(w.logIn("usr_1", 1))
			w.ok(w.command(command.Type_SLOW_SIGNIN, "ten_a", &command.SlowSignin{Name: hash("anna"), UntilNs: w.now + int64(time.Hour)}))
			w.ok(w.command(command.Type_SET_PROVIDER, "ten_a", &command.SetProvider{Provider: &command.Provider{Tenant: "ten_a", Issuer: "i", Client: "c"}}))
			w.clean()
			must(t, w.s.Close())
			alter(t, w.path, func(tx *bolt.Tx) { c.do(t, tx) })
			assert.Contains(t, fmt.Sprint(checked(t, w, nil)), c.what)
		})
	}
}

// The same log gives the same users and logins in any batching, and an ended login never comes back.
func TestLoginsAreAFunctionOfTheLog(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	r := rand.New(rand.NewPCG(6, 6))
	w := foundedAt(t, 4)
	ended, done := map[string]bool{}, map[command.Type]int{}
	for cookies := 0; len(w.log) < length()/3; {
		user, cookie := fmt.Sprint("usr_", r.IntN(4)), max(0, cookies-r.IntN(30))
		name := hash(fmt.Sprint("name ", r.IntN(6)))
		var c *command.Command
		switch r.IntN(16) {
		case 0:
			c = w.save(user, func(p *command.SaveUser) { p.User.Login, p.EndLogins = name, r.IntN(2) == 0 })
		case 1:
			c = w.save(user, func(p *command.SaveUser) {
				if p.User.DisabledNs == 0 {
					p.User.DisabledNs = w.now
				} else {
					p.User.DisabledNs = 0
				}
			})
		case 2:
			c = w.command(command.Type_END_LOGINS, "ten_a", &command.EndLogins{User: user})
		case 3:
			c = w.command(command.Type_END_LOGINS, "ten_a", &command.EndLogins{User: user, Secret: cookieHash(cookie)})
		case 4, 5:
			c = w.seen(user, cookie)
		case 6:
			c = w.command(command.Type_SLOW_SIGNIN, "ten_a", &command.SlowSignin{Name: name, UntilNs: w.now + int64(r.IntN(600))*int64(time.Second)})
		case 7:
			c = w.command(command.Type_SET_PROVIDER, "ten_a", &command.SetProvider{Provider: &command.Provider{Tenant: "ten_a", Issuer: "i", Client: "c"}})
		case 8, 9:
			c = w.tick(w.now + int64(r.IntN(600))*int64(time.Second))
		case 10:
			c = w.save(user, func(p *command.SaveUser) {
				p.Secret, p.Login, p.Confirm = cookieHash(cookie), &command.Login{CreatedNs: w.now, SeenNs: w.now}, true
			})
		default:
			cookies++
			c = w.logIn(user, cookies)
		}
		if w.do(c).Refusal == "" {
			done[c.Type]++
		}
		for i := range cookies + 1 {
			for u := range 4 {
				of := fmt.Sprint("usr_", u, " ", i)
				switch l := w.login(fmt.Sprint("usr_", u), i); {
				case l != nil && ended[of]:
					t.Fatalf("entry %d, %v: %s is back", len(w.log), c.Type, of)
				case l == nil && i < cookies:
					ended[of] = true
				}
			}
			if i > 60 { // the oldest ones stay as they are
				break
			}
		}
	}
	for _, typ := range []command.Type{command.Type_SAVE_USER, command.Type_END_LOGINS, command.Type_NOTE_LOGINS,
		command.Type_SLOW_SIGNIN, command.Type_SET_PROVIDER} {
		if done[typ] == 0 {
			t.Errorf("the story has no %v", typ)
		}
	}
	w.clean()
	again := empty(t)
	_, err := again.s.Apply(w.log)
	must(t, err)
	if got, want := markOf(t, again.s), markOf(t, w.s); got != want {
		t.Errorf("state %x, want %x", got.hash, want.hash)
	}
	findings, err := again.s.Check(context.Background(), nil, nil)
	require.NoError(t, err)
	assert.Empty(t, findings, "findings")
}
