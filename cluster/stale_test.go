package cluster_test

import (
	"context"
	"testing"
	"time"

	"gatehouse/cluster/peer"
)

// A heartbeat response sent before a leader change, and delivered after a read began on the old leader, does
// not confirm that read.
func TestAnAnswerThatIsLate(t *testing.T) {
	t.Parallel()
	c, said := networked(t), &told{}
	tried := 0
	for range 6 { // two leaders do not overlap every time
		if tried == 2 {
			break
		}
		old := c.leader(t)
		rest := c.others(old)
		said.insist(t, old)
		c.lose(rest[1], old)
		time.Sleep(120 * time.Millisecond) // a heartbeat is answered, and the answer held back
		c.lose(rest[0], old)
		ctx, stop := context.WithTimeout(t.Context(), patience)
		old.node.TransferUnchecked(rest[0].id)
		for !rest[0].node.IsLeader() && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		index := said.propose(t, rest[0])
		if old.node.IsLeader() && index > 0 {
			tried++
			read := make(chan error, 1)
			go func() { read <- old.node.Read(ctx) }()
			time.Sleep(20 * time.Millisecond)
			c.network.link(old.id, rest[1].id).gate(peer.Raft, true).open()
			err := <-read
			if i, _ := old.state.Applied(); err == nil && i < index {
				t.Errorf("read entry %d when %d was answered", i, index)
			}
		}
		stop()
		c.heal()
	}
	t.Logf("two led %d times", tried)
	said.check(t, c)
}
