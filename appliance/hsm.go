package appliance

import (
	"context"
	"path/filepath"
	"time"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/watch"
	"gatehouse/store/keys/hsm"
)

// firstUnsealWait is how long the start waits for the HSM. After that, the node starts sealed and keeps trying.
const firstUnsealWait = 10 * time.Second

func (n *Node) loginCounter() hsmseal.Counter {
	return hsmseal.Counter{Proposer: n.proposer, Cluster: n.raft, State: n.state, Peers: &peerClient{n, peer.RPC}}
}

func (n *Node) hsmLoginFile() string { return filepath.Join(n.Data, datadir.HSMLoginFile) }

// openHSM creates the node's client, if it has an HSM. It needs Raft, which counts the logins.
func (n *Node) openHSM() (err error) {
	if c := n.HSM; c.IsSet() {
		c.LoginFile, c.Counter = n.hsmLoginFile(), n.loginCounter()
		n.hsm, err = hsm.New(c)
	}
	return err
}

// openHSMSlots creates the background work for the HSM slots, which unseals the node through a.
func (n *Node) openHSMSlots(a *admin.Service) {
	n.hsmSlots = hsmseal.New(hsmseal.Config{Counter: n.loginCounter(), Keys: n.seal, Settings: n.HSM, Client: n.hsm, Unseal: a.AutoUnseal,
		Alarm: func(problem string) { n.watchdog.SetAlarm(watch.HSMFailing, problem != "", problem) }, Fatal: n.fail, Log: n.Log})
}

// unsealAtStart lets a node whose HSM works finish its start unsealed.
func (n *Node) unsealAtStart(ctx context.Context) {
	if n.seal.Sealed() {
		ctx, cancel := context.WithTimeout(ctx, firstUnsealWait)
		defer cancel()
		n.hsmSlots.Step(ctx)
	}
}
