package staff_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
)

func (w *world) pairingCode(teller access.Caller) string {
	w.t.Helper()
	code, err := w.NewPairingCode(teller)
	require.NoError(w.t, err)
	return code
}

// pairReader pairs a reader at another node than the teller's, and returns its credential.
func (w *world) pairReader(teller access.Caller) string {
	w.t.Helper()
	credential, _, err := w.node().PairReader(w.t.Context(), w.visitor().Caller, w.pairingCode(teller))
	require.NoError(w.t, err)
	return credential
}

func TestReaderActsOnlyAsItsTeller(t *testing.T) {
	w := found(t)
	teller, _ := w.join("otto", access.Operator, access.Compliance).from()
	credential := w.pairReader(teller.Caller)

	reader, err := w.AuthenticateReader(credential)
	require.NoError(t, err)
	assert.Equal(t, teller.Client, reader.Client, "the user")
	assert.Equal(t, []access.Role{access.Operator}, reader.Roles, "the roles")
	_, _, err = w.Authenticate(credential)
	refused(t, err, problem.SignedOut)
	_, err = w.AuthenticateReader(credential[:len(credential)-20] + "AAAAAAAAAAAAAAAAAAAA")
	refused(t, err, problem.Unauthorized)

	require.NoError(t, w.UnpairReader(t.Context(), teller.Caller))
	leaves := w.leaves(0)
	for i, change := range []string{"reader paired", "reader unpaired"} {
		leaf := leaves[len(leaves)-2+i]
		assert.Equal(t, change, leaf.Data["change"], "the audit event")
		assert.Equal(t, teller.Client, leaf.Actor.ID, "who has %s", change)
	}
}

func TestPairingCodeWorksOnceAndBriefly(t *testing.T) {
	w := found(t)
	teller, _ := w.join("otto", access.Operator).from()
	redeem := func(code string) error {
		_, _, err := w.PairReader(t.Context(), w.visitor().Caller, code)
		return err
	}

	code := w.pairingCode(teller.Caller)
	for _, guess := range []string{"", w.tenant, code[:len(code)-8] + "AAAAAAAA"} {
		refused(t, redeem(guess), problem.Unauthorized)
	}
	require.NoError(t, redeem(code))
	refused(t, redeem(code), problem.Unauthorized)

	code = w.pairingCode(teller.Caller)
	w.pass(staff.PairingTTL + time.Second)
	refused(t, redeem(code), problem.Unauthorized)

	reviewer, _ := w.join("rita", access.Reviewer).from()
	refused(t, redeem(w.pairingCode(reviewer.Caller)), problem.Unauthorized)
}

func TestReadersCredentialEnds(t *testing.T) {
	w := found(t)
	setRoles := func(teller access.Caller, roles ...access.Role) {
		_, err := w.ChangeRoles(t.Context(), w.admin(), teller.Client, roles)
		require.NoError(t, err)
	}
	for name, end := range map[string]func(access.Caller){
		"unpaired": func(teller access.Caller) { require.NoError(t, w.UnpairReader(t.Context(), teller)) },
		"replaced": func(teller access.Caller) { w.pairReader(teller) },
		"demoted":  func(teller access.Caller) { setRoles(teller, access.Monitor) },
		"reinstated": func(teller access.Caller) {
			setRoles(teller, access.Monitor)
			setRoles(teller, access.Operator)
		},
		"disabled": func(teller access.Caller) {
			_, err := w.Disable(t.Context(), w.admin(), teller.Client)
			require.NoError(t, err)
		},
		"reset": func(teller access.Caller) {
			_, err := w.Reset(t.Context(), w.admin(), teller.Client, nil)
			require.NoError(t, err)
		},
	} {
		teller, _ := w.join(name, access.Operator).from()
		credential := w.pairReader(teller.Caller)
		_, err := w.EndLogins(t.Context(), w.admin(), teller.Client)
		require.NoError(t, err)
		_, err = w.AuthenticateReader(credential)
		require.NoError(t, err, "after a mere sign-out")

		end(teller.Caller)
		_, err = w.AuthenticateReader(credential)
		assert.ErrorIs(t, err, problem.New(problem.Unauthorized, ""), name)
	}
}
