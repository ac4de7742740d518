package faulttest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/history"
	"gatehouse/cmd/internal/process"
)

const (
	// flipBits is the number of a session row's bits, from its state on, among which one is flipped.
	flipBits = 8 * 16
	// rowHead is how far before its state a session's row has the ID, at most.
	rowHead = 200
)

func (t *testCluster) clientsOf(n *node) target { return t.targets[slices.Index(t.nodes, n)] }

// flipBit flips a bit in a session's row on a running node, which must repair itself and never serve the damage.
func (t *testCluster) flipBit(ctx context.Context, f Fault, n *node) error {
	key, branch := fmt.Sprintf("r%d-flipped", t.result.Number), t.clientsOf(n).branch
	var made history.Answer
	err := process.Await(ctx, "a row on the disk", reachTime, func(ctx context.Context) (err error) {
		if made, err = t.create(ctx, branch, checkerClient, key); err != nil {
			return err
		}
		// The pause keeps the row in its place between finding and changing it.
		return t.during(ctx, Pause, []*node{n}, func() error { return flipInRow(filepath.Join(n.Data, "state.db"), made.ID, f.Bit) })
	})
	if err != nil {
		return err
	}
	return process.Await(ctx, n.Name+" to serve the session again", recoveryTime, func(ctx context.Context) error {
		a, err := t.read(ctx, branch, checkerClient, key, made.ID, 0)
		if err == nil && a.State != string(api.SessionStateCreated) {
			t.found(WrongValue, "%s serves session %s as %q", n.Name, made.ID, a.State)
		}
		return err
	})
}

// flipInRow flips a bit in every copy of a new session's row, because only the program knows which is live.
func flipInRow(path, session string, bit int) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	err = fmt.Errorf("%s has no row of %s", path, session)
	for _, state := range regexp.MustCompile("\x07created").FindAllIndex(b, -1) {
		head := b[max(0, state[0]-rowHead):state[0]]
		if id := bytes.LastIndex(head, []byte("ses_")); id < 0 || !bytes.HasPrefix(head[id:], []byte(session)) {
			continue
		}
		at := state[0] + bit/8
		if _, err = f.WriteAt([]byte{b[at] ^ 1<<(bit%8)}, int64(at)); err != nil {
			break
		}
	}
	return err
}

// loseKeyFile deletes a node's key file, repairs that as the runbook says, and cuts the node's power.
func (t *testCluster) loseKeyFile(ctx context.Context, f Fault, n *node) error {
	admin := t.clientsOf(n).admin
	seal, err := admin.SealStatus(ctx)
	if err != nil {
		return err
	}
	lost := seal.Slots[0] // the only one
	if err := os.Remove(text(lost.Path)); err != nil {
		return err
	}
	t.expectProblem(ctx, n, "key_file_failing")
	if _, err := admin.AddSlot(ctx, api.SlotRequest{Kind: lost.Kind, Path: lost.Path}); err != nil {
		return fmt.Errorf("adding a key file: %w", err)
	}
	if _, err := admin.RemoveSlot(ctx, lost.Id); err != nil {
		return fmt.Errorf("removing the lost slot: %w", err)
	}
	return t.takeDown(ctx, f.For, []*node{n}, kill)
}
