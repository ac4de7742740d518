package rest_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/client/relay"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

// europeanChip has no proof but chip authentication, which no upload can carry.
func europeanChip(t *testing.T) chip.Files {
	return appliancetest.ChipLike(t, testissuer.Document{PACE: true, Passive: true, ChipAuthentication: true})
}

func submitted(t *testing.T, op *appliancetest.Client, id string) *appliancetest.Response {
	t.Helper()
	return op.Decided(t, op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil))
}

// The MRZ in the picture opens the chip, a lifted card is read again, and staff and auditors learn the proof.
func TestChipIsReadThroughARelay(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	id, isLifted := op.Filled(t), false
	card := &appliancetest.Card{Files: europeanChip(t), Before: func(n int, _ []byte) error {
		if n == 10 && !isLifted {
			isLifted = true
			return errors.New("no card")
		}
		return nil
	}}
	require.NoError(t, op.ReadChip(t, id, card, relay.Options{}))

	a := submitted(t, op, id)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	assert.Equal(t, "chip", a.Text(t, "decision.assurance.document"), "the assurance")
	assert.Equal(t, "chip_authentication", a.Text(t, "decision.assurance.chip_proof"), "the proof")
	report := home.Key(t, access.Compliance).Do(t, "GET", "/v1/sessions/"+id+"/report", nil, purpose).Want(t, 200)
	assert.Contains(t, string(report.Body), `"chip_proof": "chip_authentication"`, "the report")
	leaves := home.Leaves(t)
	assert.Equal(t, 2, appliancetest.Counts(leaves)["session.chip.read"], "the readings in the audit log")
	assert.True(t, slices.ContainsFunc(leaves, func(l appliancetest.Leaf) bool { return l.Data["chip_proof"] == "chip_authentication" }), "the logged proof")
	assert.ErrorContains(t, op.ReadChip(t, id, card, relay.Options{}), "current state", "a reading after the decision")
}

func TestWhatIsNoOriginalChip(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	read := func(card *appliancetest.Card) func(*testing.T, *appliancetest.Tenant, *appliancetest.Client, string) {
		return func(t *testing.T, _ *appliancetest.Tenant, op *appliancetest.Client, id string) {
			require.NoError(t, op.ReadChip(t, id, card, relay.Options{MaxAnswer: chiprelay.ExtendedAnswer}))
		}
	}
	for name, c := range map[string]struct {
		send   func(t *testing.T, home *appliancetest.Tenant, op *appliancetest.Client, id string)
		reason string
	}{
		"a clone":                           {read(&appliancetest.Card{Files: europeanChip(t), Options: simulated.Options{Clone: true}}), "chip.copy"},
		"a clone, and then its files alone": {hideClone, "chip.copy"},
		"another person's chip":             {read(&appliancetest.Card{Files: appliancetest.ChipShowing(t, "samples/biden.jpg")}), "chip.other_person"},
		"the archive of a reading":          {uploadAnotherReading, "chip.required"},
	} {
		t.Run(name, func(t *testing.T) {
			home, op := newOperator(t)
			settings := appliancetest.JSON(map[string]string{"document": "format: 1\nrequire_chip: [{type: passport}]"})
			home.Admin.Do(t, "POST", "/v1/settings", settings).Want(t, 200)
			id := op.Filled(t)
			c.send(t, home, op, id)
			a := submitted(t, op, id)
			assert.Equal(t, "review", a.Text(t, "state"), "state")
			assert.Equal(t, "visual", a.Text(t, "decision.assurance.document"), "the assurance")
			found := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/cases/"+a.Text(t, "case"), nil, purpose).Want(t, 200)
			assert.Contains(t, string(found.Body), c.reason, "the case")
		})
	}
}

// uploadAnotherReading uploads what a node has stored of a genuine reading in another session.
func hideClone(t *testing.T, _ *appliancetest.Tenant, op *appliancetest.Client, id string) {
	files := europeanChip(t)
	require.NoError(t, op.ReadChip(t, id, &appliancetest.Card{Files: files, Options: simulated.Options{Clone: true}}, relay.Options{}))
	op.PutChip(t, id, files).Want(t, 200)
}

func uploadAnotherReading(t *testing.T, home *appliancetest.Tenant, op *appliancetest.Client, id string) {
	other := op.Create(t)
	card := &appliancetest.Card{Files: europeanChip(t), Options: simulated.Options{CAN: "123456"}}
	require.NoError(t, op.ReadChip(t, other, card, relay.Options{CAN: "123456"}))
	archive := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+other+"/chip", nil, purpose).Want(t, 200).Body
	require.Contains(t, string(archive), "chip_authentication", "the archive")
	files, err := chip.ReadDir(openZIP(t, archive))
	require.NoError(t, err)

	op.PutChip(t, id, files, appliancetest.Part{Name: "chip", Bytes: []byte("chip_authentication")}).Refused(t, "not-a-chip")
	op.PutChip(t, id, files).Want(t, 200)
}

func TestRelayIsRefusedBeforeItConnects(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	op, card := home.Key(t, access.Operator), &appliancetest.Card{Files: appliancetest.Chip(t)}
	id := op.Create(t)
	op.Do(t, "GET", "/v1/sessions/"+id+"/chip/relay", nil).Refused(t, "malformed")

	tester := n.TestTenant(t, "specimens").Key(t, access.Operator)
	assert.ErrorContains(t, tester.ReadChip(t, tester.Create(t), card, relay.Options{}), "accepts no chip data", "in a test tenant")
	assert.ErrorContains(t, tester.ReadChip(t, id, card, relay.Options{}), "does not exist", "in another tenant's session")
}
