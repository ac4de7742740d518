package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/cluster/peer"
)

const (
	// maxRoundTrip is the longest round trip between voters that causes no warning. A verification makes several
	// writes in sequence, and each waits for a round trip.
	maxRoundTrip = 10 * time.Millisecond
	// roundTripProbes is the number of recent probes whose minimum counts as the round trip. Load can only delay a
	// probe, so the minimum shows the network even if both nodes are busy.
	roundTripProbes = 30
	// pingPath does no work and takes no lock.
	pingPath = "/member/ping"
)

// roundTrips holds the durations of the latest probes of each other member, oldest first.
type roundTrips struct {
	mu     sync.Mutex
	probes map[string][]time.Duration
}

func (r *roundTrips) add(node string, took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.probes == nil {
		r.probes = map[string][]time.Duration{}
	}
	all := append(r.probes[node], took)
	r.probes[node] = all[max(0, len(all)-roundTripProbes):]
}

// forgetExcept drops the probes of all other members than these, which may come back by another route.
func (r *roundTrips) forgetExcept(nodes []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for node := range r.probes {
		if !slices.Contains(nodes, node) {
			delete(r.probes, node)
		}
	}
}

// measured returns the round trip to each member for which it is known. One fast probe proves a fast link, whereas
// it takes roundTripProbes slow ones to show a slow link.
func (r *roundTrips) measured() map[string]time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := map[string]time.Duration{}
	for node, probes := range r.probes {
		if least := slices.Min(probes); least <= maxRoundTrip || len(probes) == roundTripProbes {
			all[node] = least
		}
	}
	return all
}

// probePeers measures the round trip to the members that are up, until ctx ends.
func (s *Service) probePeers(ctx context.Context) {
	if s.Port == nil {
		return
	}
	for task.Sleep(ctx, cmp.Or(s.ProbeInterval, pollInterval)) == nil {
		up := slices.DeleteFunc(s.Directory.Others(s.Node), func(node string) bool { return !s.watch.isUp(node) })
		s.roundTrips.forgetExcept(up)
		var all sync.WaitGroup
		for _, node := range up {
			all.Go(func() {
				if took, err := s.ping(ctx, node); err == nil { // the polls report a member that does not answer
					s.roundTrips.add(node, took)
				}
			})
		}
		all.Wait()
	}
}

func (s *Service) ping(ctx context.Context, node string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	began := time.Now()
	_, _, err := peer.Call(ctx, s.Port.On(peer.RPC), node, peer.Request{Method: http.MethodGet, Path: pingPath, Limit: maxReport})
	if status, ok := errors.AsType[*peer.StatusError](err); ok && status.Code == http.StatusNoContent { // the normal answer
		err = nil
	}
	return time.Since(began), err
}

// roundTrip returns the round trip between two members, or 0 if it is not known. If both have measured it, the shorter
// time counts.
func roundTrip(a, b *MemberStatus) time.Duration {
	if !a.Up || !b.Up {
		return 0
	}
	there, back := a.Report.RoundTrips[b.Node], b.Report.RoundTrips[a.Node]
	return min(cmp.Or(there, back), cmp.Or(back, there))
}

// SlowLinks describes the pairs of members whose round trip is too long, or returns "" if there are none. It leaves out
// inference nodes, for which no write waits.
func (o *Overview) SlowLinks() string {
	var slow []string
	for i := range o.Members {
		for j := i + 1; j < len(o.Members); j++ {
			a, b := &o.Members[i], &o.Members[j]
			if took := roundTrip(a, b); took > maxRoundTrip && !a.NoVote && !b.NoVote {
				slow = append(slow, fmt.Sprintf("%v between %s and %s", took.Round(100*time.Microsecond), cmp.Or(a.Name, a.Node), cmp.Or(b.Name, b.Node)))
			}
		}
	}
	return strings.Join(slow, ", ")
}
