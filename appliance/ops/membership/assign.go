package membership

// Assign returns the node with the lowest load per worker among those that are up and accept jobs. This node
// wins a tie. It skips nodes with a full disk, which may have no space for the pictures, and lagging nodes,
// which may lack the keys.
func (s *Service) Assign() string { return s.leastLoadedNode(true) }

// AssignOther is like Assign, but returns this node only if no other is available.
func (s *Service) AssignOther() string { return s.leastLoadedNode(false) }

func (s *Service) leastLoadedNode(own bool) string {
	index, _ := s.State.Applied()
	best, load := s.Node, float64(1<<30)
	if own && !s.isDraining(s.Node) {
		r := s.Local()
		if !s.Keys.Sealed() && r.Workers > 0 && !r.Full {
			load = float64(r.Waiting+r.Running) / float64(r.Workers)
		}
	}
	for _, node := range s.Directory.Others(s.Node) {
		o := s.watch.get(node)
		if o.missed > 0 || !o.report.CanVerify() || o.report.Applied+maxCaughtUpLag < index || s.isDraining(node) {
			continue
		}
		if l := float64(o.report.Waiting+o.report.Running) / float64(o.report.Workers); l < load {
			best, load = node, l
		}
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
