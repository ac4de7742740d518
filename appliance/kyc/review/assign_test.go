package review_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

func TestOnlyAnActiveReviewerCanBeAssigned(t *testing.T) {
	b := banktest.New(t)
	open := b.OpenCase("K-1", emeka).Case
	newClient := func(role string) string {
		key := make([]byte, 32)
		copy(key, role)
		c := &command.Client{Id: b.Cluster.Store.NewID(id.Client), Tenant: kyctest.Bank, Name: role, Roles: []string{role}, Key: key, CreatedNs: 1}
		b.Cluster.Do(command.Type_CREATE_CLIENT, kyctest.Bank, &command.CreateClient{Client: c})
		return c.Id
	}
	assign := func(to string) error {
		_, err := b.Reviews.Assign(t.Context(), b.Officer, open, to, nil)
		return err
	}
	reviewer := newClient("reviewer")
	require.NoError(t, assign(reviewer), "assigning to a reviewer")
	require.NoError(t, assign(""), "withdrawing the assignment")

	b.Cluster.Do(command.Type_REVOKE_CLIENT, kyctest.Bank, &command.RevokeClient{Client: reviewer})
	for name, to := range map[string]string{"revoked": reviewer, "operator": newClient("operator"), "unknown": b.Cluster.Store.NewID(id.User)} {
		t.Run(name, func(t *testing.T) { kyctest.WantProblem(t, assign(to), problem.BadValue) })
	}
}
