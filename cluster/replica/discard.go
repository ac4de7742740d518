package replica

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/store/blob"
)

// discardTimeout is short, because a client waits too. A node that has got the names removes them all the same.
const discardTimeout = 2 * time.Second

// Names returns the names of blobs.
func Names(refs []blob.Ref) (names []string) {
	for _, ref := range refs {
		names = append(names, ref.Name)
	}
	return names
}

// Discard removes blobs from this node and the others. The caller must be sure that no command names them, or ever will. It returns
// only a blob.ErrSync, because the sweep collects whatever else stays, such as on a node that is down.
func (r *Replica) Discard(names ...string) error {
	others, _ := r.config.CopyTargets()
	var asking sync.WaitGroup
	defer asking.Wait()
	for _, node := range others {
		if r.nodes.failedWithin(node, r.limits.penalty) {
			continue
		}
		asking.Go(func() {
			for some := range slices.Chunk(names, maxNames) {
				if err := r.discardOn(node, some); err != nil {
					r.config.Log.Debug("unused blobs stay on another node until its sweep", "node", node, "error", err)
					return
				}
			}
		})
	}
	return r.removeHere(names)
}

func (r *Replica) removeHere(names []string) error {
	for _, name := range names {
		if err := r.config.Blobs.Remove(name); errors.Is(err, blob.ErrSync) {
			return err
		}
	}
	return nil
}

func (r *Replica) discardOn(node string, names []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), discardTimeout)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, "/blobs/discard", strings.NewReader(formatNames(names)))
	if err != nil {
		return err
	}
	q.Header["Idempotency-Key"] = nil // lets net/http retry; the header is not sent
	a, err := r.config.Peers.Do(node, q)
	if err != nil {
		return err
	}
	defer a.Body.Close()
	if a.StatusCode != http.StatusNoContent { // release 0.7.0 lacks the route
		return responseError(a)
	}
	return nil
}

func (r *Replica) handleDiscard(w http.ResponseWriter, q *http.Request) error {
	if err := r.setDeadline(w, false); err != nil {
		return err
	}
	names, err := readNames(q.Body)
	if err != nil {
		return err
	}
	if err := errors.Join(r.removeHere(slices.DeleteFunc(names, r.config.IsReferenced)), r.setDeadline(w, true)); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
