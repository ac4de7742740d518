package main_test

import (
	"bytes"
	encoding "encoding/binary"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// benchResult is what bench gallery prints with --json.
type benchResult struct {
	Engine      string   `json:"engine"`
	Kernel      string   `json:"kernel"`
	Rows        int      `json:"rows"`
	Dimension   int      `json:"dimension"`
	Threads     int      `json:"threads"`
	Queries     int      `json:"queries"`
	BuildS      float64  `json:"build_s"`
	QPS         float64  `json:"qps"`
	P50         float64  `json:"p50_ms"`
	P99         float64  `json:"p99_ms"`
	VectorBytes float64  `json:"vector_bytes"`
	RecallAt1   *float64 `json:"recall_at_1"`
	RecallAtK   *float64 `json:"recall_at_k"`
}

// readVectors returns the rows of an .fvecs or .ivecs file.
func readVectors(t *testing.T, file string) [][]uint32 {
	t.Helper()
	b, err := os.ReadFile(file)
	require.NoError(t, err)
	var rows [][]uint32
	for len(b) > 0 {
		row := make([]uint32, encoding.LittleEndian.Uint32(b))
		require.NoError(t, encoding.Read(bytes.NewReader(b[4:]), encoding.LittleEndian, row))
		rows, b = append(rows, row), b[4+4*len(row):]
	}
	return rows
}

func fvecs(t *testing.T, name string, rows ...[]float32) string {
	t.Helper()
	var b []byte
	for _, row := range rows {
		b = encoding.LittleEndian.AppendUint32(b, uint32(len(row)))
		for _, x := range row {
			b = encoding.LittleEndian.AppendUint32(b, math.Float32bits(x))
		}
	}
	return saveFile(t, name, b)
}

func ivecs(t *testing.T, name string, rows ...[]int32) string {
	t.Helper()
	var b []byte
	for _, row := range rows {
		b = encoding.LittleEndian.AppendUint32(b, uint32(len(row)))
		for _, x := range row {
			b = encoding.LittleEndian.AppendUint32(b, uint32(x))
		}
	}
	return saveFile(t, name, b)
}

// generateVectors has the program generate synthetic vectors.
func generateVectors(t *testing.T, count, picture int) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "invented.fvecs")
	mustRun(t, "bench", "vectors", "--dimension", "48", "--seed", "7", "--count", strconv.Itoa(count), "--picture", strconv.Itoa(picture), "--out", file)
	return file
}

// nearest is a brute-force search in float64.
func nearest(base, query [][]uint32, k int) [][]uint32 {
	var all [][]uint32
	for _, q := range query {
		type near struct {
			row        uint32
			similarity float64
		}
		var rows []near
		for i, b := range base {
			var sum, squares float64
			for j := range b {
				x := float64(math.Float32frombits(b[j]))
				sum += x * float64(math.Float32frombits(q[j]))
				squares += x * x
			}
			rows = append(rows, near{uint32(i), sum / math.Sqrt(squares)})
		}
		slices.SortStableFunc(rows, func(a, b near) int {
			if a.similarity > b.similarity {
				return -1
			}
			return 1
		})
		var best []uint32
		for _, r := range rows[:k] {
			best = append(best, r.row)
		}
		all = append(all, best)
	}
	return all
}

func TestBenchGalleryFindsTheNearest(t *testing.T) {
	t.Parallel()
	base, query := generateVectors(t, 3000, 0), generateVectors(t, 60, 1)
	want := nearest(readVectors(t, base), readVectors(t, query), 10)
	truth := filepath.Join(t.TempDir(), "truth.ivecs")
	for _, args := range [][]string{
		{"--out", truth}, {"--truth", truth, "--threads", "2", "--batch", "7"}, {"--truth", truth, "--kernel", "portable", "--threads", "1"},
	} {
		out := filepath.Join(t.TempDir(), "found.ivecs")
		r := decodeOne[benchResult](t,
			mustRun(t, append([]string{"bench", "gallery", "--json", "--base", base, "--query", query, "--k", "10", "--out", out}, args...)...))
		if slices.Contains(args, "--out") {
			out = truth // the last --out wins
		}
		if found := readVectors(t, out); !slices.EqualFunc(found, want, slices.Equal[[]uint32]) {
			t.Errorf("%q: found %v, want %v", args, found[0], want[0])
		}
		assert.Equal(t, "exact", r.Engine, "%q: Engine", args)
		assert.Equal(t, 3000, r.Rows, "%q: Rows", args)
		assert.Equal(t, 48, r.Dimension, "%q: Dimension", args)
		assert.Equal(t, 60, r.Queries, "%q: Queries", args)
		assert.Positive(t, r.BuildS, "%q: BuildS", args)
		assert.Positive(t, r.QPS, "%q: QPS", args)
		assert.Positive(t, r.P50, "%q: P50", args)
		assert.GreaterOrEqual(t, r.P99, r.P50, "%q: P99", args)
		assert.GreaterOrEqual(t, r.VectorBytes, 48.0, "%q: VectorBytes", args)
		judged := slices.Contains(args, "--truth")
		assert.Equal(t, r.RecallAt1 != nil, judged, "%q: judged: %v, %v", args, r.RecallAt1, r.RecallAtK)
		if judged {
			assert.Equal(t, 1.0, *r.RecallAt1, "%q: RecallAt1", args)
			assert.Equal(t, 1.0, *r.RecallAtK, "%q: RecallAtK", args)
		}
		if i := slices.Index(args, "--kernel"); i >= 0 && (r.Kernel != args[i+1] || r.Threads != 1) {
			t.Errorf("kernel %s, %d threads", r.Kernel, r.Threads)
		}
	}
}

func TestBenchGalleryGraph(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	base, query, truth := generateVectors(t, 3000, 0), generateVectors(t, 60, 1), filepath.Join(t.TempDir(), "truth.ivecs")
	mustRun(t, "bench", "gallery", "--base", base, "--query", query, "--out", truth)
	r := decodeOne[benchResult](t, mustRun(t, "bench", "gallery", "--json", "--base", base, "--query", query, "--truth", truth,
		"--engine", "graph", "--m", "16", "--construction", "100", "--effort", "200"))
	for flag, says := range map[string]string{"--m": "links", "--construction": "candidates", "--effort": "effort"} {
		gatehouse(t, "bench", "gallery", "--json", "--base", query, "--query", query, "--engine", "graph", flag, "1").assertProblem(t, 2, "", says)
	}
	require.Equal(t, "graph", r.Engine, "Engine")
	require.NotNil(t, r.RecallAt1, "RecallAt1")
	assert.GreaterOrEqual(t, *r.RecallAt1, 0.95, "RecallAt1")
	assert.GreaterOrEqual(t, *r.RecallAtK, 0.9, "RecallAtK")
}

// Vector length does not matter, and there may be fewer rows than k.
func TestBenchGalleryFewRowsOfAnyLength(t *testing.T) {
	t.Parallel()
	base := fvecs(t, "base.fvecs", []float32{0, 1e-30}, []float32{3e30, 0}, []float32{5, 5})
	query := fvecs(t, "query.fvecs", []float32{9, 0}, []float32{-1, -1})
	out := filepath.Join(t.TempDir(), "out.ivecs")
	said := mustRun(t, "bench", "gallery", "--base", base, "--query", query, "--k", "4", "--out", out)
	const none = math.MaxUint32 // -1
	if found, want := readVectors(t, out), [][]uint32{{1, 2, 0, none}, {0, 1, 2, none}}; !slices.EqualFunc(found, want, slices.Equal[[]uint32]) {
		t.Errorf("found %v, want %v", found, want)
	}
	for _, w := range []string{"3 rows of 2 dimensions", "per second", "p99"} {
		if !strings.Contains(said, w) {
			t.Errorf("lacks %q: %q", w, said)
		}
	}
	// Half of this ground truth is found, and every second top result.
	truth := ivecs(t, "truth.ivecs", []int32{1, 0}, []int32{2, 1})
	r := decodeOne[benchResult](t, mustRun(t, "bench", "gallery", "--json", "--base", base, "--query", query, "--k", "2", "--truth", truth))
	require.NotNil(t, r.RecallAt1, "RecallAt1")
	assert.Equal(t, 0.5, *r.RecallAt1, "RecallAt1")
	assert.Equal(t, 0.5, *r.RecallAtK, "RecallAtK")
}

func TestBenchGalleryRefuses(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	good := fvecs(t, "good.fvecs", []float32{1, 0}, []float32{0, 1})
	whole, err := os.ReadFile(good)
	require.NoError(t, err)
	nan := float32(math.NaN())
	for _, c := range []struct {
		flag, file string // the bad input
		says       []string
	}{
		{"--base", fvecs(t, "zero.fvecs", []float32{1, 0}, []float32{0, 0}), []string{"row 1", "no direction"}},
		{"--base", fvecs(t, "nan.fvecs", []float32{1, 0}, []float32{0, 1}, []float32{nan, 1}), []string{"row 2", "NaN"}},
		{"--query", fvecs(t, "infinite.fvecs", []float32{float32(math.Inf(1)), 0}), []string{"row 0", "no direction"}},
		{"--base", fvecs(t, "wide.fvecs", []float32{1, 0, 0}), []string{"3 dimensions", "the same model"}},
		{"--base", fvecs(t, "uneven.fvecs", []float32{1, 0}, []float32{1, 0, 0, 1, 0}), []string{"different numbers"}},
		{"--base", saveFile(t, "cut.fvecs", whole[:len(whole)-1]), []string{"cut off", "copy the file again"}},
		{"--base", saveFile(t, "empty.fvecs", nil), []string{"no vectors"}},
		{"--query", saveFile(t, "text.csv", []byte("0.1,0.2\n0.3,0.4\n")), []string{"is it an .fvecs"}},
		{"--query", filepath.Join(t.TempDir(), "missing.fvecs"), []string{"check the path"}},
		{"--base", t.TempDir(), []string{"not a regular file"}},
		{"--truth", ivecs(t, "narrow.ivecs", []int32{0}, []int32{1}), []string{"1 results", "--k 2"}},
		{"--truth", ivecs(t, "short.ivecs", []int32{0, 1}), []string{"results for 1 queries"}},
		{"--truth", ivecs(t, "beyond.ivecs", []int32{0, 1}, []int32{1, 2}), []string{"row 1", "row 2, but the base has only 2"}},
	} {
		t.Run(filepath.Base(c.file), func(t *testing.T) {
			dir := t.TempDir()
			args := []string{"bench", "gallery", "--json", "--k", "2", "--out", filepath.Join(dir, "out.ivecs"), "--base",
				good, "--query", good, c.flag, c.file}
			gatehouse(t, args...).assertProblem(t, 3, c.file, c.says...)
			left, err := os.ReadDir(dir)
			require.NoError(t, err, "left behind")
			assert.Empty(t, left, "left behind: left")
		})
	}
}

func TestBenchVectors(t *testing.T) {
	t.Parallel()
	a, b, other := generateVectors(t, 1500, 0), generateVectors(t, 1500, 0), generateVectors(t, 1500, 1)
	rows, again, next := readVectors(t, a), readVectors(t, b), readVectors(t, other)
	require.Len(t, rows, 1500, "the same flags do not give the same vectors, or another picture does: rows")
	assert.True(t, slices.EqualFunc(rows, again, slices.Equal[[]uint32]), "the same flags do not give the same vectors, or another picture does: rows")
	assert.NotEqual(t, next[0], rows[0], "the same flags do not give the same vectors, or another picture does: rows[0]")
	later := filepath.Join(t.TempDir(), "later.fvecs")
	mustRun(t, "bench", "vectors", "--dimension", "48", "--seed", "7", "--count", "2", "--first", "1400", "--out", later)
	l := readVectors(t, later)
	require.Len(t, l, 2, "--first does not begin with that person: readVectors")
	assert.True(t, slices.EqualFunc(l, rows[1400:1402], slices.Equal[[]uint32]), "--first does not begin with that person: readVectors")
}

func TestBenchUsage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, says string }{
		{"bench frobnicate", "bench gallery, bench vectors"},
		{"bench gallery --base x.fvecs", "--query FILE"},
		{"bench gallery --base x --query y extra", "--query FILE"},
		{"bench gallery --base x --query y --k 0", "--k must be"},
		{"bench gallery --base x --query y --engine tree", `"tree"`},
		{"bench gallery --base x --query y --kernel abacus", `"abacus"`},
		{"bench gallery --base x --query y --batch 0", "--batch"},
		{"bench gallery --base x --query y --effort 10", "--engine graph"},
		{"bench vectors --count 5", "--out FILE"},
		{"bench vectors --count -5 --out x.fvecs", "not -5"},
		{"bench vectors --count 5 --dimension 1025 --out x.fvecs", "not 1025"},
	} {
		o := gatehouse(t, strings.Fields(c.args)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %q", c.args, o.stdout)
		assert.Empty(t, o.stdout, "%s: stdout", c.args)
		o.assertErrorLine(t, c.says, "gatehouse help")
	}
	dir := t.TempDir()
	gatehouse(t, "bench", "vectors", "--json", "--count", "5", "--out", filepath.Join(dir, "missing", "x.fvecs")).assertProblem(t,
		1, "", "missing/x.fvecs", "an existing directory")
	gatehouse(t, "bench", "vectors", "--json", "--count", "5", "--out", dir).assertProblem(t, 1, "", dir, "an existing directory")
	left, err := os.ReadDir(dir)
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
}
