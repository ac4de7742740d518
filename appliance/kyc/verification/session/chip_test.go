package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/engine/chip"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Until the upgrade is finalised, a session has no nonce and accepts no chip.
func TestChipBeforeTheUpgrade(t *testing.T) {
	cluster := kyctest.NewAt(t, 4)
	policies, err := policy.New(policy.Config{Backend: cluster.Store.Backend})
	if err != nil {
		t.Fatal(err)
	}
	s, c := New(Config{Store: cluster.Store, Policies: policies}), kyctest.Caller(kyctest.Bank, "branch", access.Operator)
	made, err := s.Create(t.Context(), c, Request{Kind: "identity", Consent: &command.Consent{}}, nil)
	require.NoError(t, err)
	require.Nil(t, made.ChipNonce, "made.ChipNonce")
	_, err = s.Put(t.Context(), c, Upload{Session: made.Id, Slot: state.SlotChip, Chip: &chip.Files{}})
	kyctest.WantProblem(t, err, problem.ClusterState)
}

// The table of slots cannot import the engine's limits, so this test keeps them in step.
func TestSlotLimits(t *testing.T) {
	if got, want := state.LookupSlot(state.SlotFront).MaxBytes, int64(picture.DefaultLimits().Bytes); got != want {
		t.Errorf("a picture may have %d bytes, but the engine decodes %d", got, want)
	}
	if got := state.LookupSlot(state.SlotChip).MaxBytes; got <= chip.MaxSize {
		t.Errorf("%d bytes do not fit the archive of the largest chip", got)
	}
}
