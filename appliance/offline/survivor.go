package offline

import (
	"bufio"
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"gatehouse/cluster"
	"gatehouse/store/id"
	"gatehouse/store/state/roster"
	"gatehouse/store/textfile"
)

// Survivor identifies a remaining node of a cluster that has lost its quorum, and its log position.
type Survivor struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Term    uint64 `json:"term"`  // term of the newest entry
	Index   uint64 `json:"index"` // index of the newest entry, committed or not
	Applied uint64 `json:"applied_index"`
}

func (s Survivor) history() cluster.History {
	return cluster.History{Term: s.Term, Index: s.Index, Applied: s.Applied}
}

// String returns the survivor's line in a peers file.
func (s Survivor) String() string {
	return fmt.Sprintf("%s %s %d %d %d", s.Cluster, s.Node, s.Term, s.Index, s.Applied)
}

// MaxPeersFileSize is the size limit of a peers file in bytes. A node's line has at most 120 bytes, and may
// have a comment above it.
const MaxPeersFileSize = 4 << 10

// ParsePeers parses a peers file, which has one line per survivor in the format of Survivor.String. It skips
// empty lines and lines that begin with #. Error: ErrRecovery.
func ParsePeers(b []byte) ([]Survivor, error) {
	if len(b) > MaxPeersFileSize {
		return nil, fmt.Errorf("%w: the peers file has more than %d bytes", ErrRecovery, MaxPeersFileSize)
	}
	var all []Survivor
	seen := map[string]bool{}
	lines := bufio.NewScanner(bytes.NewReader(textfile.Decode(b)))
	for n := 1; lines.Scan(); n++ {
		text := strings.TrimSpace(lines.Text())
		if text == "" || strings.HasPrefix(text, "#") {
			continue
		}
		s, err := parseSurvivor(text)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%w: line %d of the peers file: %v", ErrRecovery, n, err)
		case seen[s.Node]:
			return nil, fmt.Errorf("%w: %s appears twice in the peers file", ErrRecovery, s.Node)
		case len(all) > 0 && s.Cluster != all[0].Cluster:
			return nil, fmt.Errorf("%w: the peers file names two clusters, %s and %s", ErrRecovery, all[0].Cluster, s.Cluster)
		case len(all) == roster.MaxMembers+roster.MaxInferenceNodes:
			return nil, fmt.Errorf("%w: the peers file has more than %d nodes", ErrRecovery, len(all))
		}
		seen[s.Node] = true
		all = append(all, s)
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("%w: cannot read the peers file: %v", ErrRecovery, err)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w: the peers file names no node", ErrRecovery)
	}
	return all, nil
}

func parseSurvivor(text string) (s Survivor, err error) {
	f := strings.Fields(text)
	if len(f) != 5 {
		return s, fmt.Errorf("found %d fields, expected CLUSTER NODE TERM INDEX APPLIED", len(f))
	}
	s.Cluster, s.Node = f[0], f[1]
	if id.Check(id.Cluster, s.Cluster) != nil || id.Check(id.Node, s.Node) != nil {
		return s, fmt.Errorf("%.100q %.100q are not the ids of a cluster and a node", s.Cluster, s.Node)
	}
	for i, n := range []*uint64{&s.Term, &s.Index, &s.Applied} {
		if *n, err = strconv.ParseUint(f[2+i], 10, 63); err != nil {
			return s, fmt.Errorf("%.100q is not a number", f[2+i])
		}
	}
	if s.Applied > s.Index || s.Term == 0 {
		return s, fmt.Errorf("index %d, term %d and applied index %d are inconsistent: the term must not be 0, and the applied index must not exceed the index",
			s.Index, s.Term, s.Applied)
	}
	return s, nil
}
