package replica

import (
	"context"
	"slices"
	"sync"
)

// CountLastCopies counts the referenced blobs that would be out of reach without a node: no other node that responds has them,
// and that node has them or does not respond. An empty name stands for this node. If it fails, it returns the count so far.
func (r *Replica) CountLastCopies(ctx context.Context, node string) (count int, err error) {
	isLeaving := node == ""
	wanted := func(name string) (bool, error) {
		_, here, err := r.config.Blobs.Exists(name)
		return here == isLeaving, err
	}
	err = r.forEachBatch(ctx, wanted, func(names []string) error {
		holders, responses := r.findHolders(ctx, names)
		if err := ctx.Err(); err != nil {
			return err
		}
		isSilent := !slices.Contains(responses.answered, node)
		for _, name := range names {
			has := holders[name]
			if (isSilent && len(has) == 0) || slices.Equal(has, []string{node}) {
				count++
			}
		}
		return nil
	})
	return count, err
}

// forEachBatch calls do with the referenced blobs that wanted selects, up to maxNames at a time.
func (r *Replica) forEachBatch(ctx context.Context, wanted func(name string) (bool, error), do func(names []string) error) error {
	var names []string
	err := r.config.WalkReferenced(ctx, func(name string) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if ok, err := wanted(name); !ok || err != nil {
			return err
		}
		if names = append(names, name); len(names) < maxNames {
			return nil
		}
		full := names
		names = nil
		return do(full)
	})
	if err != nil || len(names) == 0 {
		return err
	}
	return do(names)
}

// responses holds how many other nodes there are, and those that responded.
type responses struct {
	nodes    int
	answered []string
}

// findHolders returns the nodes that have each blob, in the order to try them. Nodes that failed recently are
// not asked.
func (r *Replica) findHolders(ctx context.Context, names []string) (holders map[string][]string, all responses) {
	nodes := r.peersByHealth()
	have := make([][]string, len(nodes))
	good := make([]bool, len(nodes))
	var parts sync.WaitGroup
	for i, node := range nodes {
		if r.nodes.failedWithin(node, r.limits.penalty) {
			continue
		}
		parts.Go(func() {
			var err error
			have[i], err = r.queryNode(ctx, node, names)
			switch {
			case err == nil:
				good[i] = true
				r.nodes.markHealthy(node)
			case ctx.Err() == nil:
				r.nodes.markFailed(node)
				r.config.Log.Warn("cannot query a node for its blobs", "node", node, "error", err)
			}
		})
	}
	parts.Wait()
	all.nodes, holders = len(nodes), map[string][]string{}
	for i, node := range nodes {
		if good[i] {
			all.answered = append(all.answered, node)
		}
		for _, name := range have[i] {
			holders[name] = append(holders[name], node)
		}
	}
	return holders, all
}
