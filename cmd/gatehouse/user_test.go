package main_test

import (
	"os"
	"strings"
	"testing"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
)

// An administrator invites users and configures their identity provider, with the real binary.
func TestUsersOfANode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--provider-allow", "127.0.0.1")
	anna := runJSON[api.User](t, s, "admin", "user", "invite", "--role", "reviewer", "--name", "Анна Мейер")
	if anna.Link == nil || !strings.HasPrefix(*anna.Link, s.Address+"/console/invite/") || anna.State != "invited" {
		t.Errorf("%+v", anna)
	}
	said := s.runAs(t, "admin", "user", "reset", anna.Id)
	if said.code != 0 || !strings.Contains(said.stdout, s.Address+"/console/invite/") || strings.Contains(said.stdout, *anna.Link) {
		t.Errorf("%+v", said)
	}
	if u := runJSON[api.User](t, s, "admin", "user", "change", anna.Id, "--role", "auditor", "--role", "monitor"); len(u.Roles) != 2 {
		t.Errorf("%+v", u)
	}
	runJSON[api.User](t, s, "admin", "user", "signout", anna.Id)
	if u := runJSON[api.User](t, s, "admin", "user", "disable", anna.Id); u.State != "disabled" || u.DisabledAt == nil {
		t.Errorf("%+v", u)
	}
	if all := runJSON[api.Users](t, s, "admin", "user", "list"); len(all.Users) != 1 || all.Users[0].Link != nil {
		t.Errorf("%+v", all)
	}
	if o := s.runAs(t, "admin", "user", "provider"); o.code != 3 || !strings.Contains(o.stderr, "user provider set") {
		t.Errorf("%+v", o)
	}
	secret := s.secretFile(t, "secret", "a shared secret")
	set := []string{"user", "provider", "set", "--issuer", "https://login.bank.test", "--client", "gatehouse", "--secret-file",
		secret, "--authority", s.CA, "--group", "a=b=reviewer"}
	if p := runJSON[api.Provider](t, s, "admin", set...); !p.HasSecret || p.Groups[0].Name != "a=b" || p.Name != "login.bank.test" {
		t.Errorf("%+v", p)
	}
	if o := s.runAs(t, "admin", append(set[:len(set)-1:len(set)-1], "kyc=platform_admin")...); o.code != 3 || !strings.Contains(o.stderr, "platform_admin") {
		t.Errorf("%+v", o)
	}
	p := runJSON[api.Provider](t, s, "admin", append(set, "--scope", "profile allatclaims", "--scope", "email",
		"--form-post", "--name", "Bank", "--claim", "roles")...)
	if strings.Join(*p.Scopes, " ") != "openid profile allatclaims email" || !*p.FormPost || p.Name != "Bank" || p.Claim != "roles" {
		t.Errorf("%+v", p)
	}
	// The node itself is a server without a discovery document, and the check stores nothing.
	check := []string{"user", "provider", "set", "--check", "--issuer", s.Address, "--client", "gatehouse", "--group", "a=reviewer"}
	for want, more := range map[string][]string{"does not trust": nil, "no OpenID Connect discovery document": {"--authority", s.CA}} {
		if o := s.runAs(t, "admin", append(check, more...)...); o.code != 1 || !strings.Contains(o.stdout, want) {
			t.Errorf("%+v", o)
		}
	}
	if o := s.runAs(t, "admin", "user", "provider"); !strings.Contains(o.stdout, "form_post") || !strings.Contains(o.stdout, "allatclaims") {
		t.Errorf("%+v", o)
	}
	runJSON[api.Provider](t, s, "admin", set...)
	if o := s.runAs(t, "admin", "user", "provider", "remove"); o.code != 0 || !strings.Contains(o.stdout, "login.bank.test: removed") {
		t.Errorf("%+v", o)
	}
	branch := runJSON[api.Enrolled](t, s, "admin", "client", "create", "--name", "branch", "--role", "monitor", "--out", s.profile("old")).Client.Id
	s.runAs(t, "admin", "client", "rotate", branch, "--overlap-hours", "2", "--out", s.profile("new")).requireSuccess(t)
	s.runAs(t, "old", "cluster", "status").requireSuccess(t)
	s.runAs(t, "admin", "client", "rotate", branch, "--end").requireSuccess(t)
	s.runAs(t, "new", "cluster", "status").requireSuccess(t)
	if o := s.runAs(t, "old", "cluster", "status"); o.code == 0 {
		t.Errorf("the old key works after its overlap: %+v", o)
	}
	s.stop(t)
	state, err := os.ReadFile(s.Data + "/state.db")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"Анна", "a shared secret", (*anna.Link)[len(*anna.Link)-40:]} {
		if strings.Contains(string(state), text) || strings.Contains(s.log.String(), text) {
			t.Errorf("%q is in the clear", text)
		}
	}
}
