package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/store/blob"
)

const (
	// While customers are served, each transfer is followed by a rest of servingRest times its length. So the network and the
	// other nodes' disks are free of transfers for half of the time.
	servingRest = 2*pulls - 1
	// maxServingRest keeps a transfer that has hung from holding up the next.
	maxServingRest = 10 * time.Second
)

// batch is a set of missing blobs, and what the other nodes have said about them.
type batch struct {
	names     []string
	holders   map[string][]string
	responses responses

	worker Worker
	yields bool   // it slows down while customers are served
	pulled func() // is called for each blob that has arrived, concurrently
}

// pullBatch pulls the blobs that can be had. An error ends the pass.
func (r *Replica) pullBatch(ctx context.Context, b batch) error {
	transfers, going := errgroup.WithContext(ctx)
	transfers.SetLimit(pulls)
	for i := range b.names {
		transfers.Go(func() error {
			if going.Err() != nil {
				return nil
			}
			begun := time.Now()
			switch err := r.pullOne(going, b, i); {
			case err == nil:
				b.pulled()
			case errors.Is(err, blob.ErrSync), errors.Is(err, blob.ErrFull):
				return err
			case errors.Is(err, ErrNoCopy):
				r.reportAbsent(b.names[i])
			default:
				r.config.Log.Debug("a blob could not be pulled", "error", err)
			}
			if b.yields && r.config.IsServing() {
				sleep(going, min(servingRest*time.Since(begun), maxServingRest))
			}
			return nil
		})
	}
	return errors.Join(transfers.Wait(), ctx.Err())
}

// pullOne pulls the i-th blob of a batch from the nodes that have it, or else from the backup.
func (r *Replica) pullOne(ctx context.Context, b batch, i int) error {
	name := b.names[i]
	well := slices.DeleteFunc(slices.Clone(b.holders[name]), func(node string) bool { return r.nodes.failedWithin(node, r.limits.penalty) })
	if len(well) == 0 {
		err := r.healFrom(ctx, name, nil, b.worker)
		mayExist := len(b.holders[name]) > 0 || len(b.responses.answered) < b.responses.nodes
		if mayExist && errors.Is(err, ErrNoCopy) {
			return ErrUnreached
		}
		return err
	}

	// Spread the load over the holders.
	from := slices.Concat(well[i%len(well):], well[:i%len(well)])
	for _, node := range r.peersByHealth() {
		if !slices.Contains(from, node) {
			from = append(from, node)
		}
	}
	return r.healFrom(ctx, name, from, b.worker)
}

func (r *Replica) reportAbsent(name string) {
	if r.damaged.markAbsent(name, r.limits.passInterval) {
		r.reportEvent(event{name: name})
	}
}
