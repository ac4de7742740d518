package watch_test

import (
	"slices"
	"testing"

	"gatehouse/cluster/watch"
	"gatehouse/store/state"
)

// marks returns one state mark per letter, at 1,000, 2,000 …; "." skips one.
func marks(hashes string) (all []state.StateHash) {
	for i, h := range hashes {
		if h != '.' {
			all = append(all, state.StateHash{Index: uint64(i+1) * 1000, Hash: [32]byte{byte(h)}})
		}
	}
	return all
}

func TestCompare(t *testing.T) {
	for _, c := range []struct {
		name, own string
		others    map[string]string
		voters    int
		outcome   watch.Outcome
		index     uint64
		nodes     []string
	}{
		{"alone", "ab", nil, 1, watch.Unknown, 0, nil},
		{"nothing marked here", "", map[string]string{"b": "ab", "c": "ab"}, 3, watch.Unknown, 0, nil},
		{"nothing in common", "..c", map[string]string{"b": "ab", "c": "ab"}, 3, watch.Unknown, 0, nil},
		{"all equal", "abc", map[string]string{"b": "abc", "c": "abc"}, 3, watch.Equal, 3000, nil},
		{"one is behind", "abc", map[string]string{"b": "abc", "c": "a"}, 3, watch.Equal, 3000, nil},
		{"this one is behind", "ab", map[string]string{"b": "abc", "c": "abcd"}, 3, watch.Equal, 2000, nil},
		{"one is silent", "abc", map[string]string{"b": "abc"}, 3, watch.Equal, 3000, nil},
		{"this one is wrong", "abx", map[string]string{"b": "abc", "c": "abc"}, 3, watch.Minority, 3000, []string{"b", "c"}},
		{"another is wrong", "abc", map[string]string{"b": "abx", "c": "abc"}, 3, watch.OthersDiverged, 3000, []string{"b"}},
		{"two differ, one is silent", "abx", map[string]string{"b": "abc"}, 3, watch.Tie, 3000, []string{"b"}},
		{"two differ, one is not there yet", "abx", map[string]string{"b": "abc", "c": "ab"}, 3, watch.Tie, 3000, []string{"b"}},
		{"it arrives", "abx", map[string]string{"b": "abc", "c": "abc"}, 3, watch.Minority, 3000, []string{"b", "c"}},
		{"all differ", "abx", map[string]string{"b": "aby", "c": "abz"}, 3, watch.Tie, 3000, []string{"b", "c"}},
		{"two differ of two", "x", map[string]string{"b": "a"}, 2, watch.Tie, 1000, []string{"b"}},
		{"an older entry has decided", "axy", map[string]string{"b": "abc", "c": "ab"}, 3, watch.Minority, 2000, []string{"b", "c"}},
		{"an older entry has decided for this one", "abc", map[string]string{"b": "axy", "c": "ab"}, 3, watch.OthersDiverged, 2000, []string{"b"}},
		{"a majority of those who answer is none of the cluster", "x", map[string]string{"b": "a", "c": "a"}, 5, watch.Tie, 1000, []string{"b", "c"}},
		{"three of five", "x", map[string]string{"b": "a", "c": "a", "d": "a"}, 5, watch.Minority, 1000, []string{"b", "c", "d"}},
		{"half of four", "x", map[string]string{"b": "a", "c": "a", "d": "x"}, 4, watch.Tie, 1000, []string{"b", "c"}},
		{"two of five are wrong in the same way", "x", map[string]string{"b": "a", "c": "a", "d": "x", "e": "x"}, 5,
			watch.OthersDiverged, 1000, []string{"b", "c"}},
	} {
		others := map[string][]state.StateHash{}
		for node, hashes := range c.others {
			others[node] = marks(hashes)
		}
		v := watch.CompareStateHashes(marks(c.own), others, c.voters, true)
		if v.Outcome != c.outcome || v.Index != c.index || !slices.Equal(v.Nodes, c.nodes) {
			t.Errorf("%s: %v at %d, %v; want %v at %d, %v", c.name, v.Outcome, v.Index, v.Nodes, c.outcome, c.index, c.nodes)
		}
	}
}

func TestInferenceNodeHasNoVoteOnHashes(t *testing.T) {
	for name, c := range map[string]struct {
		others string // one hash for each voter that responds; this node's is x
		voters int
		want   watch.Outcome
	}{
		"the only voter agrees":      {"x", 1, watch.Equal},
		"the only voter differs":     {"a", 1, watch.Minority},
		"two of three differ":        {"aa", 3, watch.Minority},
		"two of three agree":         {"xxa", 3, watch.OthersDiverged},
		"it does not break a tie":    {"xa", 3, watch.Tie},
		"no voter has been compared": {"", 3, watch.Unknown},
	} {
		others := map[string][]state.StateHash{}
		for i, hash := range c.others {
			others[string(rune('a'+i))] = marks(string(hash))
		}
		if got := watch.CompareStateHashes(marks("x"), others, c.voters, false).Outcome; got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// Among three nodes that disagree, at most one majority exists.
func TestNoTwoNodesAreBothWrong(t *testing.T) {
	for _, all := range [][]string{{"aa", "aa", "ax"}, {"aa", "ax", "ax"}, {"aa", "ax", "ay"}, {"aa", "ax", "a."}, {"a.", ".a", ".x"}} {
		wrong := 0
		for i := range all {
			others := map[string][]state.StateHash{}
			for j, hashes := range all {
				if i != j {
					others[string(rune('a'+j))] = marks(hashes)
				}
			}
			if watch.CompareStateHashes(marks(all[i]), others, 3, true).Outcome == watch.Minority {
				wrong++
			}
		}
		if wrong > 1 {
			t.Errorf("of %v %d are wrong", all, wrong)
		}
	}
}
