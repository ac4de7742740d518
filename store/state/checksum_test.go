package state_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/transfer"
	"gatehouse/store/testtier"
)

func (w *world) checksumStep() *command.ChecksumRows {
	step, err := state.Read(w.s, (*state.View).NextChecksumStep)
	require.NoError(w.t, err, "the next step")
	return step
}

func (g *generator) checksumMove() {
	step := g.checksumStep()
	if step == nil || g.oneIn(5) {
		step = &command.ChecksumRows{Step: 1 << 40}
	}
	g.step(g.command(command.Type_CHECKSUM_ROWS, "", step))
}

// fork returns a second node with the same state, whose file change has altered.
func (w *world) fork(change func(file []byte)) *world {
	path, _ := copied(w.t, w.s)
	file, err := os.ReadFile(path)
	must(w.t, err)
	change(file)
	must(w.t, os.WriteFile(path, file, 0o600))
	other := &world{t: w.t, path: path}
	other.s, err = state.Open(path, false)
	must(w.t, err)
	w.t.Cleanup(func() { other.s.Close() })
	return other
}

func TestEarlierRowsGetChecksumsOnlyIfTheyMatch(t *testing.T) {
	w := foundedAt(t, 6)
	for i := range 1200 {
		w.ok(w.create(fmt.Sprint("ses_", i), fmt.Sprint("sub_", i), ""))
	}
	require.Nil(t, w.checksumStep(), "a step before finalisation")
	intact := w.fork(func([]byte) {})
	flipped := w.fork(func(file []byte) { copy(file, bytes.ReplaceAll(file, []byte(`"req_900"`), []byte(`"req_901"`))) })

	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 7}))
	steps := 0
	for step := w.checksumStep(); step != nil; step = w.checksumStep() {
		w.ok(w.command(command.Type_CHECKSUM_ROWS, "", step))
		w.ok(w.command(command.Type_CHECKSUM_ROWS, "", step)) // a new leader may repeat it
		for i := range 10 {                                   // on both sides of the boundary
			w.ok(w.create(fmt.Sprintf("ses_%d_%d", i, steps), fmt.Sprintf("sub_%d_%d", i, steps), ""))
		}
		require.NoError(t, w.s.InspectNow(), "the file after step %d", steps)
		steps++
	}
	assert.Greater(t, steps, 2, "steps")
	w.clean()

	require.NoError(t, intact.s.Replay(w.log), "the node with the same rows")
	assert.Nil(t, intact.checksumStep(), "its next step")
	assert.ErrorIs(t, flipped.s.Replay(w.log), state.ErrDamaged, "the node with a flipped bit")
}

func TestEveryReaderFailsTheStateAtDamage(t *testing.T) {
	read := func(v *state.View) error { _, err := v.Session("ten_a", "ses_1"); return err }
	for name, reader := range map[string]func(*world) error{
		"View":          func(w *world) error { return w.s.View(read) },
		"ViewCommitted": func(w *world) error { return w.s.ViewCommitted(read) },
		"Apply":         func(w *world) error { return w.s.Replay([]state.Entry{w.entry(w.create("ses_1", "sub_1", ""))}) },
		"Inspect":       func(w *world) error { return w.s.Inspect(always(new(int))) },
		"a transfer":    func(w *world) error { return w.s.InspectIfSmall() },
		"an export": func(w *world) error {
			c := taken(t, w.s)
			defer c.Close()
			return c.Read(func(v *state.View) error {
				return transfer.ExportRows(v, "ten_a", func(transfer.ExportedRow) error { return nil })
			})
		},
	} {
		w := foundedAt(t, 7)
		w.ok(w.create("ses_1", "sub_1", ""))
		must(t, w.s.Commit())
		file, err := os.ReadFile(w.path)
		must(t, err)
		flipBit(t, w.path, 8*bytes.Index(file, []byte("\x07created"))+24)
		assert.ErrorIs(t, reader(w), state.ErrDamaged, name)
		assert.ErrorIs(t, w.s.Commit(), state.ErrDamaged, "the commit after %s", name)
	}
}

// The damaged key misleads no search, but bbolt would keep the outdated page beside the new one.
func TestACommitRefusesADamagedBranchKey(t *testing.T) {
	w := foundedAt(t, 7)
	for i := range 100 {
		w.ok(w.create(fmt.Sprint("ses_", 100+i), fmt.Sprint("sub_", i), ""))
	}
	must(t, w.s.Commit())
	file, err := os.ReadFile(w.path)
	must(t, err)
	first := "ten_a\x00ses_100"
	at := bytes.Index(file, []byte(first+"ten_a\x00ses_")) // only a branch page has keys without values between them
	require.Positive(t, at, "offset of the key")
	flipBit(t, w.path, 8*(at+len(first)-1))
	w.ok(w.create("ses_102a", "sub_a", ""))
	assert.ErrorIs(t, w.s.Commit(), state.ErrDamaged, "the commit")
}

func flipBit(t *testing.T, path string, bit int) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	b := []byte{0}
	_, err = f.ReadAt(b, int64(bit/8))
	must(t, err)
	_, err = f.WriteAt([]byte{b[0] ^ 1<<(bit%8)}, int64(bit/8))
	must(t, errors.Join(err, f.Close()))
}

// Each answer is judged by itself, because a later read that finds the damage would not take it back.
func TestAFlippedBitGivesTheRightAnswerOrAnError(t *testing.T) {
	testtier.Sequential(t)
	w := foundedAt(t, 7)
	create := func(from, to int) {
		for i := from; i < to; i++ {
			w.ok(w.create(fmt.Sprint("ses_", i*7%60), fmt.Sprint("sub_", i), ""))
			must(t, w.s.Commit())
		}
	}
	create(0, 45)
	path, _ := copied(t, w.s)
	good, err := os.ReadFile(path)
	must(t, err)
	before := answersOf(w)
	create(45, 60)
	w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_b", &command.RevokeClient{Client: "cli_b"}))
	after := answersOf(w)

	rounds, found := testtier.Sweep(400, 1500), 0
	if testing.Short() {
		rounds = 100
	}
	dir, page := t.TempDir(), os.Getpagesize()
	for seed := range rounds {
		r := rand.New(rand.NewPCG(uint64(seed), 4))
		start, offset := page*r.IntN(len(good)/page), r.IntN([]int{16, 128, 512, page}[r.IntN(4)]) // favours headers and lengths
		bit := 8*(start+offset) + r.IntN(8)
		running := r.IntN(3) > 0 && !isPagePointer(good[start:][:page], offset)
		path := filepath.Join(dir, fmt.Sprint(seed))
		must(t, os.WriteFile(path, good, 0o600))
		if !running {
			flipBit(t, path, bit)
		}
		s, err := state.Open(path, false)
		if err == nil {
			s.DisableSync()
			if running {
				flipBit(t, path, bit)
			}
			err = errors.Join(before.compare(t, s, seed), s.Replay(w.log), s.Commit(), after.compare(t, s, seed), s.InspectNow())
			s.Close()
		}
		if err != nil {
			require.ErrorIs(t, err, state.ErrDamaged, "seed %d", seed)
			found++
		}
		must(t, os.Remove(path))
	}
	assert.Greater(t, found, rounds/4, "flips that hit bytes in use")
}

// isPagePointer reports whether a byte may be the low byte of a page's number in its parent. A flip there can lead to an
// outdated copy of the page, which only an inspection tells from the current one.
func isPagePointer(page []byte, offset int) bool {
	if isBranch := page[8] == 1; isBranch {
		return offset > 16 && offset%16 == 8 && offset/16 <= int(page[10])
	}
	return slices.ContainsFunc(state.Tables(), func(name string) bool { return bytes.HasSuffix(page[:offset], []byte(name)) })
}

// answers holds the result of each of state.Questions.
type answers struct {
	questions []state.Question
	right     []string
}

func answersOf(w *world) (a answers) {
	w.view(func(v *state.View) {
		a.questions = v.Questions()
		for _, q := range a.questions {
			answer, _ := q.Ask(v)
			a.right = append(a.right, answer)
		}
	})
	return a
}

func (a answers) compare(t *testing.T, s *state.State, seed int) error {
	return s.View(func(v *state.View) error {
		for i, q := range a.questions {
			if got, damaged := q.Ask(v); !damaged && got != a.right[i] {
				require.Equal(t, a.right[i], got, "seed %d: answer %d", seed, i)
			}
		}
		return nil
	})
}

func FuzzDamagedFile(f *testing.F) {
	w := foundedAt(f, 7)
	for i := range 45 { // enough for a branch page
		w.ok(w.create(fmt.Sprint("ses_", i), fmt.Sprint("sub_", i), ""))
	}
	must(f, w.s.Commit())
	path, _ := copied(f, w.s)
	good, err := os.ReadFile(path)
	must(f, err)
	right, pageSize := answersOf(w), os.Getpagesize()
	for page := range uint8(8) {
		f.Add(page, 32+uint16(page/2)*160, []byte{1})
	}
	f.Fuzz(func(t *testing.T, page uint8, offset uint16, damage []byte) {
		file := bytes.Clone(good)
		copy(file[(int(page)*pageSize+int(offset))%len(file):], damage)
		must(t, os.WriteFile(path, file, 0o600))
		if state.Verify(path) != nil {
			return
		}
		s, err := state.Open(path, false)
		if err != nil {
			return
		}
		defer s.Close()
		assert.NoError(t, right.compare(t, s, 0), "reading a verified file")
	})
}
