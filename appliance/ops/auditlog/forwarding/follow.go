package forwarding

import (
	"fmt"
	"maps"
)

// Positions returns each sink's encoded cursor, for the nodes that are not forwarding. A node that takes over
// resends everything after the last positions that it received.
func (f *Forwarder) Positions() map[string][]byte {
	all := map[string][]byte{}
	for _, s := range f.sinks {
		s.mu.Lock()
		if s.initialised {
			all[s.target.Name] = encodeCursor(s.target.Name, s.confirmed)
		}
		s.mu.Unlock()
	}
	return all
}

// SetLeaderPositions records the positions of the node that is forwarding. Error: ErrCursor.
func (f *Forwarder) SetLeaderPositions(all map[string][]byte) error {
	for _, s := range f.sinks {
		b, ok := all[s.target.Name]
		if !ok {
			continue
		}
		at, err := parseCursor(b, s.target.Name)
		if err != nil {
			return fmt.Errorf("sink %s: %w", s.target.Name, err)
		}
		s.mu.Lock()
		s.fromLeader = at
		s.mu.Unlock()
	}
	return nil
}

// HasSinks reports whether any sink is configured.
func (f *Forwarder) HasSinks() bool { return len(f.sinks) > 0 }

// adoptLeaderPositions adopts the positions last received from the leader.
func (s *sink) adoptLeaderPositions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fromLeader != nil {
		s.at, s.confirmed, s.fromLeader, s.initialised, s.changed = s.fromLeader, maps.Clone(s.fromLeader), nil, true, true
	}
}
