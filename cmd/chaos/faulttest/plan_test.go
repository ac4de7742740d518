package faulttest_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/chaos/faulttest"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/store/disk/killpoint"
)

func rounds(t *testing.T, seed uint64, only string, able testbed.Abilities, n int) (all []faulttest.Round) {
	t.Helper()
	p, err := faulttest.NewPlan(seed, only, able)
	if err != nil {
		t.Fatal(err)
	}
	for range n {
		all = append(all, p.Next())
	}
	return all
}

func TestASeedGivesOnePlan(t *testing.T) {
	n := 3 * len(faulttest.Names())
	first := rounds(t, 7, "", nil, n)
	assert.Equal(t, rounds(t, 7, "", nil, n), first, "first")
	if other := rounds(t, 8, "", nil, n); reflect.DeepEqual(first, other) {
		t.Error("another seed, and the same plan")
	}
}

// Each nemesis comes once before any comes again, each time with other
// parameters.
func TestEachNemesisComes(t *testing.T) {
	names := faulttest.Names()
	all := rounds(t, 1, "", nil, 2*len(names))
	faults := map[string][][]faulttest.Fault{}
	for i, r := range all {
		if r.Number != i+1 {
			t.Errorf("round %d is number %d", i+1, r.Number)
		}
		faults[r.Nemesis] = append(faults[r.Nemesis], r.Faults)
	}
	same := 0
	for _, name := range names {
		if len(faults[name]) != 2 {
			t.Fatalf("%s came %d times", name, len(faults[name]))
		}
		if reflect.DeepEqual(faults[name][0], faults[name][1]) {
			same++
		}
	}
	if same > 3 { // the rollback of the cluster has none
		t.Errorf("%d came with the same parameters twice", same)
	}
}

func TestFaultsAreInRange(t *testing.T) {
	for _, r := range rounds(t, 3, "", nil, 500) {
		assert.Len(t, r.Faults, map[bool]int{true: 2, false: 1}[r.Nemesis == "two"], "Faults: %+v", r)
		for _, f := range r.Faults {
			slow := f.Kind == faulttest.SlowLink || f.Kind == faulttest.SlowDisk
			assert.GreaterOrEqual(t, f.For, time.Duration(0), "%s: For", r.Nemesis)
			assert.LessOrEqual(t, f.For, 20*time.Second, "%s: For", r.Nemesis)
			assert.LessOrEqual(t, f.After, 5*time.Second, "%s: After", r.Nemesis)
			assert.Equal(t, f.Rate > 0, slow, "%s: slow: %+v", r.Nemesis, f)
			assert.Equal(t, f.Offset != 0, f.Kind == faulttest.ClockStep, "%s: Kind == faulttest.ClockStep: %+v", r.Nemesis, f)
			if f.Which > 0 {
				assert.Equal(t, faulttest.Follower, f.On, "%s: On: %+v", r.Nemesis, f)
			}
		}
	}
}

// Every kill point is reached. If it needs a key change or an install, the fault includes that.
func TestNodesDieAtEveryPoint(t *testing.T) {
	needs := map[killpoint.Point]faulttest.Operation{
		killpoint.BlobKept: "", killpoint.BlobCopied: "", killpoint.Agreed: "", killpoint.Applying: "",
		killpoint.RingStaged: faulttest.KeyChange, killpoint.RingAgreed: faulttest.KeyChange, killpoint.RingKept: faulttest.KeyChange,
		killpoint.StateKept: faulttest.Install, killpoint.StateDurable: faulttest.Install,
	}
	at, amid := map[killpoint.Point]bool{}, map[faulttest.Operation]map[faulttest.Kind]bool{faulttest.KeyChange: {}, faulttest.Install: {}}
	for _, r := range rounds(t, 5, "", nil, 800) {
		for _, f := range r.Faults {
			if amid[f.During] != nil {
				amid[f.During][f.Kind] = true
			}
			if f.At == "" {
				continue
			}
			at[f.At] = true
			act, known := needs[f.At]
			follower := f.At == killpoint.StateKept || f.At == killpoint.StateDurable
			leader := f.At == killpoint.RingStaged || f.At == killpoint.RingAgreed
			require.True(t, known, "known")
			assert.Equal(t, act, f.During, "During")
			assert.Equal(t, faulttest.Kill, f.Kind, "Kind")
			if follower {
				assert.Equal(t, faulttest.Follower, f.On, "On: %+v", f)
			}
			if leader {
				assert.Equal(t, faulttest.Leader, f.On, "On: %+v", f)
			}
		}
	}
	if len(at) != len(needs) {
		t.Errorf("nodes die at %v alone", at)
	}
	for act, kinds := range amid {
		if !kinds[faulttest.Kill] || !kinds[faulttest.Pause] || !kinds[faulttest.Cut] {
			t.Errorf("amid a %s: %v alone", act, kinds)
		}
	}
}

func TestWhatCannotBeHadIsLeftOut(t *testing.T) {
	able := testbed.Abilities{testbed.Freeze: testbed.ErrAbsent}
	for _, r := range rounds(t, 1, "", able, 50) {
		for _, f := range r.Faults {
			assert.NotEqual(t, faulttest.Freeze, f.Kind, "Kind: %+v", r)
		}
	}
	_, err := faulttest.NewPlan(1, "freeze-leader", able)
	assert.ErrorIs(t, err, faulttest.ErrNemesis)
	_, err = faulttest.NewPlan(1, "meteor", nil)
	assert.ErrorIs(t, err, faulttest.ErrNemesis)
	for _, r := range rounds(t, 1, "power", nil, 5) {
		assert.Equal(t, "power", r.Nemesis, "Nemesis: %+v", r)
	}
}
