package appliance_test

import (
	"encoding/pem"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/client"
	"gatehouse/appliance/client/relay"
	"gatehouse/store/testtier"
)

// The picture has arrived at one node, the reading begins at a second, which stops, and starts again at the third.
func TestReadingStartsAgainOnAnotherNode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	home, followers := c.Nodes[0].Home, c.Followers(t)
	op := home.Key(t, access.Operator)
	id := op.Filled(t)
	if followers[0] == c.Nodes[0] { // op needs that one
		slices.Reverse(followers)
	}

	config := client.Config{Server: "https://" + followers[0].Address() + ",https://" + followers[1].Address(), Key: op.Key}
	for _, n := range followers {
		config.CA = append(config.CA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.Certificate(t).Raw})...)
	}
	both, err := client.New(config)
	require.NoError(t, err)
	stop := sync.OnceFunc(func() { c.Stop(t, followers[0]) })
	card := &appliancetest.Card{Files: appliancetest.Chip(t), Before: func(n int, _ []byte) error {
		if n == 8 {
			stop()
		}
		return nil
	}}
	require.NoError(t, relay.Read(t.Context(), both, id, card, relay.Options{}))

	a := op.Decided(t, op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil))
	assert.Equal(t, "active_authentication", a.Text(t, "decision.assurance.chip_proof"), "the proof")
	assert.Equal(t, 2, appliancetest.Counts(home.Leaves(t))["session.chip.read"], "the readings of both nodes")
}
