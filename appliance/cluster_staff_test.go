package appliance_test

import (
	"encoding/base32"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/testtier"
)

// testSignIn checks that users can sign in at any node, and that a lockout applies to all nodes at once.
func (c *testCluster) testSignIn(t *testing.T) {
	testtier.Sequential(t)
	services := make([]*staff.Service, len(c.Nodes))
	for i, n := range c.Nodes {
		services[i] = n.Appliance().Staff()
	}
	home := c.Nodes[0].Home
	admins := c.clientPerNode(home.Admin)
	// at returns a node's service once it has applied all committed entries, as the API layer ensures.
	at := func(i int) *staff.Service {
		t.Helper()
		require.NoError(t, services[i].Cluster.Read(t.Context()))
		return services[i]
	}
	from := staff.Visitor{Caller: access.Caller{Authn: access.ByNothing, Request: "req-1"}, Address: "10.0.0.1", Origin: "https://idv.bank.test"}

	invited := admins[0].Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Anna","roles":["compliance"]}`)).Want(t, 201)
	user, link := invited.Text(t, "id"), strings.TrimPrefix(invited.Text(t, "link"), staff.LinkPath)
	in, err := at(1).AcceptInvitation(t.Context(), from, link)
	require.NoError(t, err)
	who, login, err := at(2).Authenticate(in.Cookie)
	require.NoError(t, err)
	require.Equal(t, user, who.Client, "who.Client")
	require.Empty(t, who.Roles, "who.Roles")
	made, err := at(0).NewAuthenticator(who, "")
	require.NoError(t, err)
	key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(made.Key)
	require.NoError(t, err)
	// Use the next period's code: each code is valid once, and a phone's clock may be ahead. The period may
	// end meanwhile.
	next := time.Now()
	code := func() string {
		text, err := totp.GenerateCode(base32.StdEncoding.EncodeToString(key), next)
		require.NoError(t, err)
		next = next.Add(30 * time.Second)
		return text
	}
	mine := from
	mine.Caller = who
	_, _, err = at(2).SetPassword(t.Context(), mine, login,
		staff.PasswordChange{Login: "anna", Password: "three nodes, one person", Ticket: made.Ticket, Code: code()})
	require.NoError(t, err)
	if _, _, err := at(0).Authenticate(in.Cookie); !errors.Is(err, problem.New(problem.SignedOut, "")) {
		t.Errorf("the first cookie still counts at another node: %v", err)
	}
	a := staff.SignInForm{Tenant: home.ID, Login: "anna", Password: "three nodes, one person", Code: code()}
	in, err = at(0).SignIn(t.Context(), from, a)
	require.NoError(t, err)
	if _, err := at(1).SignIn(t.Context(), from, a); !errors.Is(err, problem.New(problem.WrongSignIn, "")) {
		t.Errorf("a code counts again at another node: %v", err)
	}
	for i := range services {
		who, _, err := at(i).Authenticate(in.Cookie)
		require.NoError(t, err, "node %d", i)
		assert.True(t, who.HasRole(access.Compliance), "node %d: HasRole: %+v", i, who)
	}
	admins[2].Do(t, "DELETE", "/v1/users/"+user, nil).Want(t, 200)
	for i := range services {
		if _, _, err := at(i).Authenticate(in.Cookie); !errors.Is(err, problem.New(problem.SignedOut, "")) {
			t.Errorf("a disabled user is signed in at node %d: %v", i, err)
		}
	}
}
