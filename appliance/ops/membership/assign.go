package membership

import (
	"cmp"
	"math"
	"time"
)

// Assign returns the node that will be done with its jobs first, among those that are up and accept jobs, so that each
// node's share follows its speed. This node wins a tie. It skips nodes with a full disk, which may have no space for the
// pictures, and lagging nodes, which may lack the keys.
func (s *Service) Assign() string { return s.leastLoadedNode(true) }

// AssignOther is like Assign, but returns this node only if no other is available.
func (s *Service) AssignOther() string { return s.leastLoadedNode(false) }

// TakesJobs reports whether this node may be given a job.
func (s *Service) TakesJobs() bool { return s.takesJobs(s.Local()) }

func (s *Service) takesJobs(local Report) bool {
	return !s.isDraining(s.Node) && !s.Keys.Sealed() && local.Workers > 0 && !local.Full
}

func (s *Service) leastLoadedNode(own bool) string {
	index, _ := s.State.Applied()
	local, backlog := s.Local(), time.Duration(math.MaxInt64)
	if own && s.takesJobs(local) {
		backlog = time.Duration(local.Waiting+local.Running) * local.timePerJob(0)
	}
	var able []string
	for _, node := range s.Directory.Others(s.Node) {
		if o := s.watch.get(node); o.missed == 0 && o.report.Applied+maxCaughtUpLag >= index && !s.isDraining(node) {
			able = append(able, node)
		}
	}
	return cmp.Or(s.watch.assign(able, backlog, local.Service, s.Now()), s.Node)
}

// timePerJob returns the interval at which the node finishes jobs while all its workers are busy. If it reports no
// service time, the assumed one applies.
func (r *Report) timePerJob(assumed time.Duration) time.Duration {
	return cmp.Or(r.Service, assumed, time.Second) / time.Duration(r.Workers)
}

// assign returns the node with the shortest backlog, the faster one in a tie, or "" if none has less than the given
// backlog. It adds the job to that node's backlog, because a burst between two polls would otherwise all go to one node.
func (w *peerTracker) assign(nodes []string, backlog, service time.Duration, now time.Time) (best string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var perJob time.Duration
	for _, node := range nodes {
		o := w.peers[node]
		if !o.report.CanVerify() {
			continue
		}
		each := o.report.timePerJob(service)
		theirs := time.Duration(o.report.Waiting+o.report.Running)*each + max(0, o.assignedUntil.Sub(now))
		if theirs < backlog || theirs == backlog && each < perJob {
			best, backlog, perJob = node, theirs, each
		}
	}
	if o := w.peers[best]; o != nil {
		o.assignedUntil = now.Add(max(0, o.assignedUntil.Sub(now)) + perJob)
	}
	return best
}

func (s *Service) isDraining(node string) bool {
	for _, m := range s.Directory.All() {
		if m.Node == node {
			return m.Draining
		}
	}
	return false
}
