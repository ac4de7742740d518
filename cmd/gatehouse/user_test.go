package main_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/store/testtier"
)

// An administrator invites users and configures their identity provider, with the real binary.
func TestUsersOfANode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t, "--provider-allow", "127.0.0.1")
	anna := runJSON[api.User](t, s, "admin", "user", "invite", "--role", "reviewer", "--name", "Анна Мейер")
	require.NotNil(t, anna.Link, "anna.Link")
	assert.True(t, strings.HasPrefix(*anna.Link, s.Address+"/console/invite/"), "start of anna.Link: %+v", anna)
	assert.EqualValues(t, "invited", anna.State, "anna.State")
	said := s.runAs(t, "admin", "user", "reset", anna.Id)
	assert.Zero(t, said.code, "exit code: %+v", said)
	assert.Contains(t, said.stdout, s.Address+"/console/invite/")
	assert.NotContains(t, said.stdout, *anna.Link)
	u := runJSON[api.User](t, s, "admin", "user", "change", anna.Id, "--role", "auditor", "--role", "monitor")
	assert.Len(t, u.Roles, 2, "Roles")
	runJSON[api.User](t, s, "admin", "user", "signout", anna.Id)
	u = runJSON[api.User](t, s, "admin", "user", "disable", anna.Id)
	assert.EqualValues(t, "disabled", u.State, "State")
	assert.NotNil(t, u.DisabledAt, "DisabledAt")
	all := runJSON[api.Users](t, s, "admin", "user", "list")
	require.Len(t, all.Users, 1, "runJSON.Users")
	assert.Nil(t, all.Users[0].Link, "runJSON.Users[0].Link")
	o := s.runAs(t, "admin", "user", "provider")
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "user provider set")
	secret := s.secretFile(t, "secret", "a shared secret")
	set := []string{"user", "provider", "set", "--issuer", "https://login.bank.test", "--client", "gatehouse", "--secret-file",
		secret, "--authority", s.CA, "--group", "a=b=reviewer"}
	p := runJSON[api.Provider](t, s, "admin", set...)
	assert.True(t, p.HasSecret, "HasSecret")
	assert.Equal(t, "a=b", p.Groups[0].Name, "Groups[0].Name")
	assert.Equal(t, "login.bank.test", p.Name, "Name")
	o = s.runAs(t, "admin", append(set[:len(set)-1:len(set)-1], "kyc=platform_admin")...)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "platform_admin")
	p = runJSON[api.Provider](t, s, "admin", append(set, "--scope", "profile allatclaims", "--scope", "email",
		"--form-post", "--name", "Bank", "--claim", "roles")...)
	assert.Equal(t, "openid profile allatclaims email", strings.Join(*p.Scopes, " "), "Scopes")
	assert.True(t, *p.FormPost, "FormPost: %+v", p)
	assert.Equal(t, "Bank", p.Name, "Name")
	assert.Equal(t, "roles", p.Claim, "Claim")
	// The node itself is a server without a discovery document, and the check stores nothing.
	check := []string{"user", "provider", "set", "--check", "--issuer", s.Address, "--client", "gatehouse", "--group", "a=reviewer"}
	for want, more := range map[string][]string{"does not trust": nil, "no OpenID Connect discovery document": {"--authority", s.CA}} {
		o := s.runAs(t, "admin", append(check, more...)...)
		assert.Equal(t, 1, o.code, "exit code: %+v", o)
		assert.Contains(t, o.stdout, want)
	}
	o = s.runAs(t, "admin", "user", "provider")
	assert.Contains(t, o.stdout, "form_post")
	assert.Contains(t, o.stdout, "allatclaims")
	runJSON[api.Provider](t, s, "admin", set...)
	o = s.runAs(t, "admin", "user", "provider", "remove")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "login.bank.test: removed")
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
	require.NoError(t, err)
	for _, text := range []string{"Анна", "a shared secret", (*anna.Link)[len(*anna.Link)-40:]} {
		assert.NotContains(t, string(state), text, "%q is in the clear", text)
		assert.NotContains(t, s.log.String(), text, "%q is in the clear", text)
	}
}
