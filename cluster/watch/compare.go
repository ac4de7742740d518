package watch

import (
	"maps"
	"slices"

	"gatehouse/store/state"
)

// Outcome is the result of comparing state hashes between nodes.
type Outcome int

const (
	// Unknown means that no other node has a state hash for the same entry as this node.
	Unknown Outcome = iota
	// Equal means that all comparable hashes match.
	Equal
	// Minority means that this node has diverged and must stop with ErrDiffers.
	Minority
	// OthersDiverged means that other nodes have diverged; a majority matches this node.
	OthersDiverged
	// Tie means that some hashes differ and no majority is known.
	Tie
)

func (o Outcome) String() string {
	switch o {
	case Equal:
		return "equal"
	case Minority:
		return "minority"
	case OthersDiverged:
		return "others"
	case Tie:
		return "tie"
	}
	return "unknown"
}

// Verdict is the result of CompareStateHashes.
type Verdict struct {
	Outcome Outcome
	Index   uint64   // the deciding entry; 0 if there is none
	Nodes   []string // nodes whose hash at Index differs from this node's, sorted
}

// CompareStateHashes compares this node's state hashes with the other voters' hashes. A majority is counted
// among all voters, including unreachable ones; this node's hash counts only if isVoter. The hashes are chained,
// so a difference at one entry persists in all later entries. The most conclusive entry decides.
func CompareStateHashes(own []state.StateHash, others map[string][]state.StateHash, voters int, isVoter bool) Verdict {
	best := Verdict{}
	for _, m := range own {
		if v := compareHashesAt(m, others, voters, isVoter); precedence(v.Outcome) >= precedence(best.Outcome) {
			best = v
		}
	}
	return best
}

// precedence ranks outcomes. A majority outranks a tie, which another entry may resolve, and any difference
// outranks an earlier match.
func precedence(o Outcome) int {
	return slices.Index([]Outcome{Unknown, Equal, Tie, OthersDiverged, Minority}, o)
}

// compareHashesAt compares the state hashes at one entry.
func compareHashesAt(own state.StateHash, others map[string][]state.StateHash, voters int, isVoter bool) Verdict {
	v := Verdict{Index: own.Index}
	votes := map[[32]byte]int{}
	for _, node := range slices.Sorted(maps.Keys(others)) {
		i := slices.IndexFunc(others[node], func(m state.StateHash) bool { return m.Index == own.Index })
		if i < 0 {
			continue
		}
		hash := others[node][i].Hash
		votes[hash]++
		if hash != own.Hash {
			v.Nodes = append(v.Nodes, node)
		}
	}
	switch {
	case len(votes) == 0:
		return Verdict{}
	case len(v.Nodes) == 0:
		v.Outcome = Equal
		return v
	}
	if isVoter {
		votes[own.Hash]++
	}
	v.Outcome = Tie
	for hash, n := range votes {
		if 2*n > voters && hash == own.Hash {
			v.Outcome = OthersDiverged
		} else if 2*n > voters {
			v.Outcome = Minority
		}
	}
	return v
}
