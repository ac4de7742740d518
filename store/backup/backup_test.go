package backup_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// The newest copy and the log after it rebuild the state, even if two nodes wrote overlapping pieces.
func TestRebuild(t *testing.T) {
	w := newWorld(t)
	w.record(3)
	w.copies()
	w.record(80)
	w.logs(3)
	w.record(5)
	w.logs(60)
	w.copies()
	w.record(5)
	w.logs(85)
	s, err := rebuilt(t, w.archive)
	must(t, err)
	index, hash := s.Applied()
	if i, h := w.state.Applied(); i != index || h != hash {
		t.Errorf("entry %d, want %d", index, i)
	}
	v, err := w.archive.VerifyPieces(t.Context())
	must(t, err)
	assert.Equal(t, 2, v.Copies, "Copies")
}

// The state can be restored to any time, also in the middle of a piece. Entry n has the timestamp n seconds.
func TestUntil(t *testing.T) {
	w := newWorld(t)
	w.record(3)
	w.copies()
	for first := uint64(5); first < 40; first += 10 {
		w.record(10)
		w.logs(first)
	}
	w.copies()
	w.record(5) // compacted entries
	w.copies()
	w.record(5)
	w.logs(50)
	must(t, w.archive.CreateBranch(t.Context(), 2, "two")) // and never wrote
	for at, want := range map[int64]uint64{3: 0, 4: 4, 5: 5, 17: 17, 24: 24, 44: 44, 46: 44, 49: 49, 51: 51, 54: 54, 1000: 54} {
		s, err := w.archive.RebuildAt(t.Context(), time.Unix(at, 5), filepath.Join(t.TempDir(), "state.db"))
		if want == 0 && errors.Is(err, backup.ErrTooEarly) {
			continue
		}
		must(t, err)
		if index, hash := s.Applied(); index != want || hash != w.hashes[want] {
			t.Errorf("second %d is that of entry %d, want %d", at, index, want)
		}
		must(t, s.Close())
	}
}

func piece(t *testing.T, w *world, pattern string, n int) string {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(w.dir, pattern))
	require.NoError(t, err)
	require.Greater(t, len(all), n, "length of Glob")
	return all[n]
}

// A damaged, missing or substituted piece is never used. An earlier copy of the state is used instead if
// possible.
func TestDamagedPieces(t *testing.T) {
	const logs, states = "log/*/*/*", "state/*/*"
	for name, c := range map[string]struct {
		damage func(t *testing.T, w *world)
		want   error
		good   uint64 // the entry up to which it can be salvaged
	}{
		"newest state": {func(t *testing.T, w *world) { must(t, os.Truncate(piece(t, w, states, 1), 1000)) }, nil, 21},
		"all states": {func(t *testing.T, w *world) {
			must(t, os.Truncate(piece(t, w, states, 0), 0))
			must(t, os.Truncate(piece(t, w, states, 1), 20))
		}, backup.ErrDamaged, 0},
		"newest state and the log before it": {func(t *testing.T, w *world) {
			must(t, os.Truncate(piece(t, w, states, 1), 1000))
			for _, n := range []int{3, 2, 1} {
				must(t, os.Remove(piece(t, w, logs, n)))
			}
		}, backup.ErrDamaged, 6},
		"missing log":   {func(t *testing.T, w *world) { must(t, os.Remove(piece(t, w, logs, 2))) }, backup.ErrMissing, 11},
		"truncated log": {func(t *testing.T, w *world) { must(t, os.Truncate(piece(t, w, logs, 3), 100)) }, backup.ErrDamaged, 16},
		"truncated log that another overlaps": {func(t *testing.T, w *world) {
			w.logs(12)
			must(t, os.Truncate(piece(t, w, logs, 3), 100))
		}, nil, 21},
		"swapped logs": {func(t *testing.T, w *world) {
			b, err := os.ReadFile(piece(t, w, logs, 2))
			must(t, err)
			must(t, os.WriteFile(piece(t, w, logs, 3), b, 0o600))
		}, backup.ErrDamaged, 16},
		"another history, as 0.3.0 appended it after a rollback": {func(t *testing.T, w *world) {
			o := newWorld(t)
			o.do(command.Type_RECORD, nil, "node.stop")
			o.record(30)
			o.archive = w.archive
			o.logs(22)
		}, backup.ErrDamaged, 21},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.copies()
			for i := range 4 {
				w.record(5)
				w.logs(uint64(2 + 5*i))
				if i == 1 {
					w.copies()
				}
			}
			c.damage(t, w)
			if _, err := rebuilt(t, w.archive); !errors.Is(err, c.want) {
				t.Errorf("%v, want %v", err, c.want)
			}
			if _, err := w.archive.VerifyPieces(t.Context()); err == nil && c.want == nil {
				t.Error("a damaged piece that no restore needs goes unnoticed")
			}
			s, stopped, err := w.archive.Salvage(t.Context(), 1, 0, filepath.Join(t.TempDir(), "state.db"))
			if c.good == 0 {
				if !errors.Is(err, c.want) {
					t.Errorf("salvaged without a copy: %v", err)
				}
				return
			}
			must(t, err)
			defer s.Close()
			if index, hash := s.Applied(); index != c.good || hash != w.hashes[index] || c.want != nil && !errors.Is(stopped, c.want) {
				t.Errorf("salvaged up to entry %d, want %d; stopped by %v", index, c.good, stopped)
			}
		})
	}
}

// A full, read-only or vanished target fails at once, and keeps no partial file.
func TestFailingTargets(t *testing.T) {
	whole := func(t *testing.T, dir string) {
		t.Helper()
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				t.Errorf("it left %s", path)
			}
			return nil
		})
		must(t, err)
	}
	t.Run("full", func(t *testing.T) {
		dir := mounted(t, "-t", "tmpfs", "-o", "size=64k", "tmpfs")
		d, err := backup.OpenDir(dir, "nod_a")
		must(t, err)
		assert.ErrorIs(t, d.Put(t.Context(), "a/b", bytes.NewReader(make([]byte, 1<<20))), unix.ENOSPC)
		whole(t, dir)
		must(t, d.Put(t.Context(), "a/b", strings.NewReader("small")))
	})
	t.Run("read-only", func(t *testing.T) {
		dir := mounted(t, "-t", "tmpfs", "-o", "size=64k", "tmpfs")
		if out, err := exec.Command("mount", "-o", "remount,ro", dir).CombinedOutput(); err != nil {
			t.Skipf("%v: %s", err, out)
		}
		d, err := backup.OpenDir(dir, "nod_a")
		must(t, err)
		assert.ErrorIs(t, d.Put(t.Context(), "a/b", strings.NewReader("x")), unix.EROFS)
	})
	t.Run("gone in the middle", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "target")
		must(t, os.Mkdir(dir, 0o700))
		d, err := backup.OpenDir(dir, "nod_a")
		must(t, err)
		if err := d.Put(t.Context(), "a/b", io.MultiReader(strings.NewReader("x"), after(func() { must(t, os.RemoveAll(dir)) }))); err == nil {
			t.Error("it was kept nowhere")
		}
		if _, err := os.Stat(dir); err == nil {
			t.Error("what was not mounted was made anew")
		}
		assert.ErrorIs(t, d.Put(t.Context(), "a/c", strings.NewReader("x")), fs.ErrNotExist)
	})
	t.Run("a crash", func(t *testing.T) {
		dir := t.TempDir()
		must(t, os.MkdirAll(filepath.Join(dir, "incoming", "nod_a"), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, "incoming", "nod_a", "piece-1"), []byte("half"), 0o600))
		d, err := backup.OpenDir(dir, "nod_a")
		must(t, err)
		must(t, d.Clean())
		whole(t, dir)
	})
}

// after is a reader that calls a function once the preceding data has been read.
type after func()

func (a after) Read([]byte) (int, error) { a(); return 0, io.EOF }

func TestWhoseTargetItIs(t *testing.T) {
	w := newWorld(t)
	open := func(dir string) backup.Target {
		d, err := backup.OpenDir(dir, "nod_b")
		must(t, err)
		return d
	}
	if _, err := backup.Init(t.Context(), open(w.dir), "clu_b", w.key); !errors.Is(err, backup.ErrCluster) {
		t.Errorf("another cluster: %v", err)
	}
	if _, err := backup.Init(t.Context(), open(w.dir), cluster, [32]byte{1}); !errors.Is(err, backup.ErrSecret) {
		t.Errorf("another secret: %v", err)
	}
	if _, err := backup.InitKeys(t.Context(), open(w.dir), cluster); !errors.Is(err, backup.ErrSwapped) {
		t.Errorf("keys beside the data: %v", err)
	}
	must(t, os.WriteFile(filepath.Join(w.dir, "archive.json"), []byte(`{"format":2}`), 0o600))
	if _, err := backup.Open(t.Context(), open(w.dir), w.key); !errors.Is(err, backup.ErrFormat) {
		t.Errorf("a newer format: %v", err)
	}
	if err := w.archive.CreateBranch(t.Context(), 1, "another"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("two begin one branch: %v", err)
	}
	owner, err := w.archive.BranchOwner(t.Context(), 1)
	assert.Equal(t, "one", owner, "owner: %v", err)
}

// Copies of the keys are deleted after thirty days, except the newest.
func TestKeysGrowOld(t *testing.T) {
	dir, k := t.TempDir(), newKeys(t)
	d, err := backup.OpenDir(dir, "nod_a")
	must(t, err)
	copies, err := backup.InitKeys(t.Context(), d, cluster)
	must(t, err)
	secret, err := backup.NewSecret(rand.Reader)
	must(t, err)
	r, err := secret.Receiver()
	must(t, err)
	first := time.Unix(1_700_000_000, 0)
	count := func(after time.Duration, want int) {
		t.Helper()
		to := backup.Recipient{Public: r.Public()}
		must(t, copies.Save(t.Context(), k, to, first.Add(after)))
		must(t, copies.Expire(t.Context(), to, first.Add(after)))
		all, err := filepath.Glob(filepath.Join(dir, "keyring", "*"))
		if must(t, err); len(all) != want {
			t.Errorf("after %v there are %d copies, not %d", after, len(all), want)
		}
	}
	day := 24 * time.Hour
	count(0, 1)
	count(time.Hour, 1)
	if _, err := k.NewTenant("ten_a"); err != nil {
		t.Fatal(err)
	}
	count(2*time.Hour, 2)
	count(2*day, 3)
	count(30*day+3*time.Hour, 2) // this, and that of the second day
	count(100*day, 1)
	must(t, copies.CheckSecret(t.Context(), secret))
	other, err := backup.NewSecret(rand.Reader)
	must(t, err)
	assert.ErrorIs(t, copies.CheckSecret(t.Context(), other), backup.ErrSecret)
	sum := k.RingSum()
	back, err := copies.Restore(t.Context(), secret, sum[:], t.TempDir(), rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(t.TempDir(), "key"))
		return err
	})
	must(t, err)
	if back.RingSum() != sum {
		t.Error("another key-ring came back")
	}
	back.Seal()
}

// Prune removes only what no restore needs.
func TestPrune(t *testing.T) {
	const day = 24 * time.Hour
	w, dir := newWorld(t), t.TempDir()
	d, err := backup.OpenDir(w.dir, "elsewhere")
	must(t, err)
	ring, err := backup.OpenDir(dir, "elsewhere")
	must(t, err)
	if _, err := backup.InitKeys(t.Context(), ring, cluster); err != nil {
		t.Fatal(err)
	}
	begin := time.Unix(1_700_000_000, 0).UTC().Truncate(day)
	seen := map[string]bool{}
	is := func(at time.Time) { // is sets the time of all new files.
		must(t, filepath.WalkDir(w.dir, func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && !seen[path] {
				seen[path], err = true, os.Chtimes(path, at, at)
			}
			return err
		}))
	}
	gone, kept := w.picture("gone"), w.picture("kept")
	w.copies()
	is(begin)
	for hour := 6; hour <= 10*24; hour += 6 {
		w.record(1)
		last, _ := w.state.Applied()
		if hour != 6*24+6 { // after it was compacted
			w.logs(last)
		}
		w.copies()
		if hour%24 == 0 {
			names := []string{gone}
			if hour < 9*24 { // then the bank restored to a time when it was still referenced
				names = append(names, kept)
			}
			must(t, w.archive.PutUnreferenced(t.Context(), 1, last, names))
		}
		is(begin.Add(time.Duration(hour) * time.Hour))
	}
	// Neither stray files nor files dated in the future change what is pruned.
	now, future := begin.Add(10*day), begin.Add(1000*day)
	must(t, os.Chtimes(piece(t, w, "state/*/*", 40), future, future))
	must(t, os.Chtimes(piece(t, w, "state/*/*", 2), future, future))
	must(t, w.archive.RecordDrill(t.Context(), future))
	litter(t, w.dir)
	prune := func(remove bool) backup.PruneStats {
		t.Helper()
		p, err := backup.Prune(t.Context(), d, ring, 7*day, remove, now)
		must(t, err)
		return *p
	}
	if _, err := backup.Prune(t.Context(), d, ring, 7*day, true, now); !errors.Is(err, backup.ErrNoRecentDrill) {
		t.Errorf("without a drill: %v", err)
	}
	must(t, w.archive.RecordDrill(t.Context(), begin.Add(8*day)))
	would := prune(false)
	if p := prune(true); p != would || p.Copies != 26 || p.Log != 12 || p.Pictures != 1 {
		t.Errorf("%+v, would be %+v", p, would)
	}
	if again := prune(true); again != (backup.PruneStats{}) {
		t.Errorf("and again %+v", again)
	}
	if err := w.archive.ReadPicture(t.Context(), kept, func(f backup.File) error { _, err := io.Copy(io.Discard, f); return err }); err != nil {
		t.Error(err)
	}
	if _, err := w.archive.VerifyPieces(t.Context()); err != nil {
		t.Error(err)
	}
	for second, back := range map[int64]bool{12: false, 13: true, 20: true, 26: true, 41: true} { // entry n is of second n, four a day
		s, err := w.archive.RebuildAt(t.Context(), time.Unix(second, 0), filepath.Join(t.TempDir(), "state.db"))
		if (err == nil) != back || err != nil && !errors.Is(err, backup.ErrTooEarly) {
			t.Errorf("back to %d: %v", second, err)
		}
		if err == nil {
			if at, _ := s.Applied(); at != uint64(second) {
				t.Errorf("back to %d: %d", second, at)
			}
			must(t, s.Close())
		}
	}
}

// What the newest pieces held is noted beside the keys.
func TestCutOff(t *testing.T) {
	w, dir := newWorld(t), t.TempDir()
	d, err := backup.OpenDir(dir, "nod_a")
	must(t, err)
	k, err := backup.InitKeys(t.Context(), d, cluster)
	must(t, err)
	w.copies()
	for range 3 {
		w.record(2)
		last, _ := w.state.Applied()
		w.logs(last - 1)
		must(t, k.PutEndMarker(t.Context(), w.archive, 1, last))
	}
	must(t, k.CheckEndMarker(t.Context(), w.archive))
	notes, err := filepath.Glob(filepath.Join(dir, "end", "*"))
	if must(t, err); len(notes) != 1 {
		t.Errorf("notes %q", notes)
	}
	must(t, os.WriteFile(notes[0][:len(notes[0])-1]+"9", []byte("GHPIECE1"), 0o600)) // written without the key
	must(t, k.CheckEndMarker(t.Context(), w.archive))
	must(t, os.Remove(notes[0][:len(notes[0])-1]+"9"))
	must(t, os.Remove(piece(t, w, "log/*/*/*", 2)))
	litter(t, dir)
	must(t, w.archive.RecordDrill(t.Context(), time.Now()))
	now := time.Now()
	data, err := backup.OpenDir(w.dir, "prune")
	must(t, err)
	_, err = backup.Prune(t.Context(), data, d, backup.KeyRetention, true, now) // it keeps the note, not the stray files after it
	must(t, err)
	assert.ErrorIs(t, k.CheckEndMarker(t.Context(), w.archive), backup.ErrTruncated)
}

func TestSecretText(t *testing.T) {
	s, err := backup.NewSecret(rand.Reader)
	must(t, err)
	text := s.Text()
	again, err := backup.ParseSecret(" " + strings.ToUpper(strings.ReplaceAll(text[5:], "-", " ")))
	if err == nil {
		t.Errorf("without its beginning: %v", again)
	}
	again, err = backup.ParseSecret(" " + strings.ToUpper(text) + "\n")
	if must(t, err); again.Text() != text {
		t.Error("another secret")
	}
	utf16 := "\xff\xfe" + strings.Join(strings.Split(text+"\r\n", ""), "\x00") + "\x00"
	for _, typed := range []string{"\ufeff" + text + "\r\n", strings.ReplaceAll(text, "-", " "), strings.ReplaceAll(text, "-", "\u2013"), utf16} {
		again, err := backup.ParseSecret(typed)
		require.NoError(t, err, "%q", typed)
		assert.Equal(t, text, again.Text(), "%q: Text", typed)
	}
	wrong := []byte(text)
	wrong[20] = map[bool]byte{true: 'b', false: 'a'}[wrong[20] == 'a']
	for _, text := range []string{"", "ghr1-", string(wrong), text + "a", strings.Repeat("a", 1000)} {
		_, err := backup.ParseSecret(text)
		assert.ErrorIs(t, err, backup.ErrMalformedSecret, "%q", text)
		assert.NotContains(t, err.Error(), string(wrong[5:15]), "%q", text)
	}
}

// The golden format 1 archive stays readable.
func TestGoldenArchive(t *testing.T) {
	const golden = "testdata/v1"
	const want = "249be18e9d23d6c5"
	w := newWorld(t)
	d, err := backup.OpenDir(golden, "test")
	must(t, err)
	a, err := backup.Open(t.Context(), d, w.key)
	must(t, err)
	s, err := rebuilt(t, a)
	must(t, err)
	if index, hash := s.Applied(); index != 7 || hex.EncodeToString(hash[:8]) != want {
		t.Errorf("entry %d, %x", index, hash[:8])
	}
	must(t, a.ReadPicture(t.Context(), "ab", func(f backup.File) error {
		b, err := io.ReadAll(f)
		assert.Equal(t, "picture", string(b), "ReadAll")
		return err
	}))
}

// FuzzPiece uses untrusted input as a piece, and as a piece's contents.
func FuzzPiece(f *testing.F) {
	f.Add([]byte("GHPIECE1"))
	b, err := os.ReadFile("testdata/v1/test")
	must(f, err)
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		a := backup.NewArchive(only(b), cluster, [32]byte{1})
		err := a.ReadPicture(context.Background(), "ab", func(p backup.File) error { _, err := io.Copy(io.Discard, p); return err })
		assert.ErrorIs(t, err, backup.ErrDamaged)
	})
}

func FuzzLog(f *testing.F) {
	f.Add(make([]byte, 48))
	f.Add(append([]byte{0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 'x'}, make([]byte, 48)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		before := uint64(0)
		last, _, err := backup.ReadLog(bytes.NewReader(b), func(e state.Entry) error {
			if e.Index <= before {
				t.Errorf("entry %d behind %d", e.Index, before)
			}
			before = e.Index
			return nil
		})
		if err != nil {
			assert.ErrorIs(t, err, backup.ErrDamaged)
		}
		if err == nil {
			assert.GreaterOrEqual(t, last, before, "last")
		}
	})
}

// only is a target that returns the same bytes for every piece.
type only []byte

func (o only) Get(context.Context, string) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(o)), nil
}
func (only) Put(context.Context, string, io.Reader) error         { return errors.ErrUnsupported }
func (only) List(context.Context, string) ([]backup.Entry, error) { return nil, nil }
func (only) Remove(context.Context, string) error                 { return errors.ErrUnsupported }
func (only) Replace(context.Context, string, []byte) error        { return errors.ErrUnsupported }
func (only) Clean() error                                         { return nil }
