package appliance_test

import (
	"crypto/sha256"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// A node that is sealed or lacks the committed key-ring cannot decrypt pictures, so it reports zero workers.
func TestNoWorkersWithoutTheKeys(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	var in *appliance.Node
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) { in = n }), appliancetest.Port())
	workers := func(when string, some bool) {
		t.Helper()
		if got := in.Report().Workers; got > 0 != some {
			t.Errorf("%s: %d workers", when, got)
		}
	}
	workers("at first", true)
	var ring *command.Ring
	require.NoError(t, in.State().View(func(v *state.View) (err error) { ring, err = v.KeyRing(); return err }))
	other := sha256.Sum256([]byte("another key-ring"))
	set := func(serial uint64, before, sum []byte) {
		t.Helper()
		_, err := in.Records().Propose(t.Context(), access.Caller{}, command.Type_SET_RING,
			&command.SetRing{Ring: &command.Ring{Serial: serial, Sum: sum}, Before: before}, nil,
			&command.Event{Action: string(audit.KeyRotate), ObjectType: "keyring", Result: string(audit.OK)})
		require.NoError(t, err)
	}
	set(ring.Serial+1, ring.Sum, other[:])
	workers("without the key-ring that is active", false)
	set(ring.Serial+2, other[:], ring.Sum)
	workers("with it", true)
	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	workers("sealed", false)
}
