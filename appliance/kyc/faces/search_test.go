package faces_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
)

// The next search reflects every enrolment, erasure, block and unblock, without a notification.
func TestNextSearchKnows(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 20)
	k := w.loaded()
	const p, q = 100, 200
	found := func(person uint64) (bool, bool) {
		t.Helper()
		s, b := k.find(t, home, probe(person, 1), faces.Query{})
		return slices.Contains(s, session(person)), slices.Contains(b, blocked(person))
	}
	if s, b := found(p); s || b {
		t.Fatal("found before")
	}
	w.enrol(home, session(p), subject(p), probe(p, 0))
	w.block(home, blocked(q), probe(q, 0))
	w.flush()
	if s, b := found(p); !s || b {
		t.Errorf("enrolled: %v %v", s, b)
	}
	if s, b := found(q); s || !b {
		t.Errorf("blocked: %v %v", s, b)
	}
	if s, b := k.find(t, other, probe(p, 1), faces.Query{}); len(s)+len(b) > 0 {
		t.Errorf("another tenant finds %v %v", s, b)
	}
	w.erase(home, subject(p))
	w.unblock(home, blocked(q))
	if s, _ := found(p); s {
		t.Error("found after the erasure")
	}
	if _, b := found(q); b {
		t.Error("found after it was unblocked")
	}
	k.whole(t, home, 20, 0)
	// Nor does a repeated search find it.
	w.enrol(home, session(p+1), subject(p+1), probe(p, 0))
	w.flush()
	was, err := k.Identify(t.Context(), home, "sub_x", probe(p, 1))
	require.NoError(t, err)
	require.Len(t, was.Subjects.Candidates, 1, "was.Subjects.Candidates")
	w.erase(home, subject(p+1))
	is, err := k.UpdateSearch(t.Context(), home, "sub_x", probe(p, 1), was)
	require.NoError(t, err)
	assert.Empty(t, is.Subjects.Candidates, "Subjects.Candidates")
}

// A person with several faces is erased with all of them.
func TestErasureTakesAllFaces(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	for i := range uint64(5) {
		w.enrol(home, fmt.Sprintf("ses_own_%d", i), subject(7), probe(7, 10+i))
	}
	w.flush()
	w.saved()
	k := w.loaded()
	k.whole(t, home, 305, 0)
	w.erase(home, subject(7))
	if got, _ := k.find(t, home, probe(7, 10), faces.Query{K: 100, FPIR: 0.99}); slices.ContainsFunc(got,
		func(id string) bool { return id == session(7) || id[:7] == "ses_own" }) {
		t.Errorf("found %v", got)
	}
	if left, err := os.ReadDir(w.dir); err != nil || len(left) != 0 {
		t.Errorf("the search left %v on the disk, %v", left, err)
	}
	k.whole(t, home, 299, 0)
}

// Templates that cannot be compared are counted, in their list.
func TestOthers(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 4)
	strange := face.Template{Model: "other", Vector: persons.Template(50, 0)}
	w.enrol(home, session(50), subject(50), strange)
	w.enrol(home, session(51), subject(51), strange)
	w.block(home, blocked(52), strange)
	w.flush()
	k := w.loaded()
	f, err := k.Identify(t.Context(), home, "sub_x", probe(50, 0))
	require.NoError(t, err)
	assert.Equal(t, 2, f.Subjects.Others, "Subjects.Others")
	assert.Equal(t, 1, f.Blocklist.Others, "Blocklist.Others")
	assert.Equal(t, 4, f.Subjects.Compared, "Subjects.Compared")
	assert.Zero(t, f.Blocklist.Compared, "Blocklist.Compared")
	assert.Empty(t, f.Subjects.Candidates, "Subjects.Candidates")
	w.erase(home, subject(50))
	w.unblock(home, blocked(52))
	if f, err = k.Identify(t.Context(), home, "sub_x", probe(50, 0)); err != nil || f.Subjects.Others != 1 || f.Blocklist.Others != 0 {
		t.Errorf("after a removal: %+v, %v", f, err)
	}
	w.block(home, blocked(53), strange) // while the galleries are in memory
	w.flush()
	if f, err = k.Identify(t.Context(), home, "sub_x", probe(50, 0)); err != nil || f.Subjects.Others != 1 || f.Blocklist.Others != 1 {
		t.Errorf("after another: %+v, %v", f, err)
	}
	k.whole(t, home, 4, 0)
}

// They are counted from a snapshot too.
func TestOthersFromASnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.enrol(home, session(500), subject(500), face.Template{Model: "other", Vector: persons.Template(500, 0)})
	w.block(home, blocked(501), face.Template{Model: "other", Vector: persons.Template(501, 0)})
	w.flush()
	w.saved()
	k := w.loaded()
	s, err := k.Stats(home)
	require.NoError(t, err)
	require.Equal(t, 1, s.Subjects.Others, "Subjects.Others")
	require.Equal(t, 1, s.Blocklist.Others, "Blocklist.Others")
	require.Equal(t, 300, s.Subjects.Templates, "Subjects.Templates")
	require.NotZero(t, s.Snapshot, "Snapshot")
	w.unblock(home, blocked(501))
	f, err := k.Identify(t.Context(), home, "sub_x", probe(1, 1))
	require.NoError(t, err)
	assert.Equal(t, 1, f.Subjects.Others, "Subjects.Others")
	assert.Zero(t, f.Blocklist.Others, "Blocklist.Others")
}

func TestProbeOfAnotherModel(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 2)
	k := w.loaded()
	for name, c := range map[string]struct {
		probe face.Template
		want  error
	}{
		"model":     {face.Template{Model: "other", Vector: persons.Template(0, 0)}, face.ErrModelMismatch},
		"dimension": {face.Template{Model: model, Vector: persons.Template(0, 0)[:64]}, gallery.ErrDimension},
		"length":    {face.Template{Model: model, Vector: make([]float32, dimension)}, gallery.ErrNotUnit},
	} {
		f, err := k.Identify(t.Context(), home, "sub_x", c.probe)
		assert.ErrorIs(t, err, c.want, name)
		assert.Nil(t, f, "%s: Identify", name)
	}
	if _, err := k.Search(t.Context(), home, probe(0, 0), faces.Query{K: 0}); !errors.Is(err, gallery.ErrQuery) {
		t.Errorf("no candidates wanted: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := k.Identify(ctx, home, "sub_x", probe(0, 0)); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	if _, err := k.Identify(t.Context(), "ten_x", "sub_x", probe(0, 0)); err == nil {
		t.Error("a tenant that is not there has a gallery")
	}
}

// A subject's own faces are not candidates and mask no others, however many there are.
func TestOwnFaces(t *testing.T) {
	testtier.Sequential(t)
	for _, own := range []int{1, 60, 1100} { // 10 candidates are asked for first, gallery.MaxK is the most
		t.Run(fmt.Sprint(own), func(t *testing.T) {
			w := founded(t)
			const p = 7
			for i := range own { // nearest to the probe
				w.enrol(home, fmt.Sprintf("ses_own_%d", i), subject(p), probe(p, 1))
			}
			w.enrol(home, "ses_same", "sub_same", probe(p, 2))
			w.many(home, 100, 120)
			w.flush()
			k := w.loaded()
			f, err := k.Identify(t.Context(), home, subject(p), probe(p, 1))
			if err != nil {
				t.Fatal(err)
			}
			if c := f.Subjects.Candidates; len(c) != 1 || c[0].ID != "ses_same" || c[0].Subject != "sub_same" {
				t.Errorf("own faces %d: candidates %+v", own, c)
			}
			if f.Subjects.Compared != own+21 {
				t.Errorf("compared with %d", f.Subjects.Compared)
			}
			// For any other subject, all are candidates.
			all, _ := k.find(t, home, probe(p, 1), faces.Query{K: 5})
			if len(all) != 5 || all[0] != "ses_own_0" || all[4] != "ses_own_"+fmt.Sprint(min(own-1, 4)) && own >= 5 {
				if own > 1 {
					t.Errorf("to others %v", all)
				}
			}
		})
	}
}

// The threshold rises with the list's size, to keep the false positive rate. Each candidate reports the false
// positive rate at its score.
func TestThreshold(t *testing.T) {
	testtier.Sequential(t)
	w := founded(t)
	c := calibration()
	var last float64
	for _, to := range []uint64{1, 30, 300, 1200} {
		w.many(home, w.count(home), to)
		k := w.loaded()
		f, err := k.Identify(t.Context(), home, "sub_x", probe(0, 1))
		if err != nil {
			t.Fatal(err)
		}
		s := f.Subjects
		want, beyond := c.SearchThreshold(pack.DefaultFPIR, int(to))
		assert.Equal(t, want, s.Threshold, "%d: Threshold", to)
		assert.Equal(t, beyond, s.Beyond, "%d: Beyond", to)
		assert.Greater(t, s.Threshold, last, "%d: Threshold", to)
		assert.Equal(t, pack.DefaultFPIR, s.FPIR, "%d: FPIR", to)
		assert.Equal(t, int(to), s.Compared, "%d: Compared", to)
		assert.Equal(t, "exact", s.Engine, "%d: Engine", to)
		if got := pack.FPIR(s.ThresholdFMR, int(to)); math.Abs(got-pack.DefaultFPIR) > 1e-6 {
			t.Errorf("%d: the threshold's FMR %g makes an FPIR of %g", to, s.ThresholdFMR, got)
		}
		if f.Blocklist.Compared != 0 || f.Blocklist.Threshold > s.Threshold {
			t.Errorf("%d: the blocklist has a threshold of its own: %+v", to, f.Blocklist)
		}
		require.NotEmpty(t, s.Candidates, "%d: Candidates", to)
		require.Equal(t, session(0), s.Candidates[0].ID, "%d: Candidates[0].ID", to)
		for _, one := range s.Candidates {
			fmr, _ := c.SearchFMR(one.Similarity)
			assert.GreaterOrEqual(t, one.Similarity, s.Threshold, "%d: one.Similarity", to)
			assert.Equal(t, fmr, one.FMR, "%d: one.FMR", to)
			assert.LessOrEqual(t, one.FMR, s.ThresholdFMR, "%d: one.FMR", to)
			assert.Equal(t, pack.FPIR(fmr, int(to)), one.FPIR, "%d: one.FPIR", to)
			assert.LessOrEqual(t, one.FPIR, pack.DefaultFPIR+1e-6, "%d: one.FPIR", to)
		}
		last = s.Threshold
	}
	// A laxer query returns more candidates, up to the limit, most similar first.
	k := w.loaded()
	for _, fpir := range []float64{1e-6, 0.01, 0.5, 0.999999} {
		for _, n := range []int{1, 3, 1000} {
			f, err := k.Search(t.Context(), home, probe(0, 1), faces.Query{K: n, FPIR: fpir})
			if err != nil {
				t.Fatal(err)
			}
			s := f.Subjects
			want, _ := c.SearchThreshold(fpir, 1200)
			if s.Threshold != want || s.FPIR != fpir || len(s.Candidates) > n || !slices.IsSortedFunc(s.Candidates, falling) {
				t.Errorf("FPIR %g, %d: %+v", fpir, n, s)
			}
			if s.Candidates[0].ID != session(0) || len(s.Candidates) != min(n, k.above(t, s.Threshold)) {
				t.Errorf("FPIR %g, %d: %d candidates of %d above %.3f", fpir, n, len(s.Candidates), k.above(t, s.Threshold), s.Threshold)
			}
		}
	}
}

func falling(a, b measurement.Candidate) int { return cmp.Compare(b.Similarity, a.Similarity) }

// above counts by brute force the faces that reach threshold against TestThreshold's probe.
func (k *testManager) above(t *testing.T, threshold float64) (n int) {
	t.Helper()
	a := persons.Template(0, 1)
	for p := range uint64(1200) {
		var dot float64
		for i, x := range persons.Template(p, 0) {
			dot += float64(x) * float64(a[i])
		}
		if dot >= threshold {
			n++
		}
	}
	return n
}

// count returns the number of enrolments in the subjects list.
func (w *world) count(tenant string) (n uint64) {
	for _, c := range w.log {
		if c.Tenant == tenant && c.Type == command.Type_COMPLETE {
			n++
		}
	}
	return n
}

// If two verifications of a new face run concurrently, the state rejects the later one, whose retry finds the
// earlier.
func TestTwoAtOnce(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 50)
	one, two := w.loaded(), w.loaded() // two nodes, or no tenant lock
	for round := range uint64(20) {
		p := 1000 + round
		first, second := fmt.Sprintf("first_%d", p), fmt.Sprintf("second_%d", p)
		w.submitted(home, "ses_"+first, "sub_"+first)
		w.submitted(home, "ses_"+second, "sub_"+second)
		w.flush()
		a, errA := one.Identify(t.Context(), home, "sub_"+first, probe(p, 0))
		b, errB := two.Identify(t.Context(), home, "sub_"+second, probe(p, 1))
		if err := errors.Join(errA, errB); err != nil {
			t.Fatal(err)
		}
		if len(a.Subjects.Candidates)+len(b.Subjects.Candidates) > 0 {
			continue // like somebody else: that is another test
		}
		w.decided(home, "ses_"+first, "sub_"+first, probe(p, 0), a.Searched)
		if got := w.try(); got != "" {
			t.Fatalf("the first: %s", got)
		}
		w.decided(home, "ses_"+second, "sub_"+second, probe(p, 1), b.Searched)
		if got := w.try(); got != "search_again" {
			t.Fatalf("the second: %q", got)
		}
		c, err := two.UpdateSearch(t.Context(), home, "sub_"+second, probe(p, 1), b)
		require.NoError(t, err)
		require.Len(t, c.Subjects.Candidates, 1, "Subjects.Candidates")
		require.Equal(t, "ses_"+first, c.Subjects.Candidates[0].ID, "Subjects.Candidates[0].ID")
		require.Greater(t, c.Searched, b.Searched, "Searched")
		require.Equal(t, a.Subjects.Compared+1, c.Subjects.Compared, "Subjects.Compared")
		w.decided(home, "ses_"+second, "sub_"+second, probe(p, 1), c.Searched)
		if got := w.try(); got != "" {
			t.Fatalf("the second, again: %s", got)
		}
	}
}

// Again matches a fresh search without repeating it: it accounts for later enrolments and removals, and for
// the list's current size.
func TestAgainIsAsASearchAnew(t *testing.T) {
	testtier.Sequential(t)
	const p, before = 9, 200
	between := func() uint64 { // a person whose similarity exceeds only a small list's threshold
		c := calibration()
		low, _ := c.SearchThreshold(pack.DefaultFPIR, 20)
		high, _ := c.SearchThreshold(pack.DefaultFPIR, before)
		a := persons.Template(p, 0)
		for q := uint64(10_000); ; q++ {
			var dot float64
			for i, x := range persons.Template(q, 0) {
				dot += float64(x) * float64(a[i])
			}
			if dot > low+0.01 && dot < high-0.01 {
				return q
			}
		}
	}()
	for name, since := range map[string]func(w *world){
		"nothing": func(*world) {},
		"one more": func(w *world) {
			w.enrol(home, "ses_after", "sub_after", probe(p, 0))
			w.block(home, "blk_after", probe(p, 2))
		},
		"one less": func(w *world) { w.erase(home, "sub_before") },
		"many more": func(w *world) {
			w.many(home, 1000, 1600)
		},
		"many less": func(w *world) {
			for q := range uint64(before - 20) {
				w.add(command.Type_ERASE_SUBJECT, home, "subject.erase.restrict", &command.EraseSubject{Subject: subject(100 + q), Reason: "withdrawn"})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := founded(t)
			w.enrol(home, "ses_before", "sub_before", probe(p, 1))
			w.enrol(home, "ses_between", "sub_between", probe(between, 0))
			w.many(home, 100, 100+before-2)
			k := w.loaded()
			was, err := k.Identify(t.Context(), home, "sub_x", probe(p, 0))
			require.NoError(t, err)
			require.NotEmpty(t, was.Subjects.Candidates, "was.Subjects.Candidates")
			since(w)
			w.flush()
			is, err := k.UpdateSearch(t.Context(), home, "sub_x", probe(p, 0), was)
			if err != nil {
				t.Fatal(err)
			}
			now, err := k.Identify(t.Context(), home, "sub_x", probe(p, 0))
			if err != nil {
				t.Fatal(err)
			}
			assert.Equal(t, now.SearchResult, is.SearchResult, "the updated search")
		})
	}
}
