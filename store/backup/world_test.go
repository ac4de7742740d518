package backup_test

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const cluster = "clu_a"

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is a state, the log that made it, and an archive.
type world struct {
	testing.TB
	dir     string
	state   *state.State
	log     []state.Entry
	hashes  map[uint64][32]byte // of the state, by entry
	archive *backup.Archive
	key     [32]byte
}

func newWorld(t testing.TB) *world {
	dir := t.TempDir()
	d, err := backup.OpenDir(dir, "nod_a")
	must(t, err)
	w := newWorldIn(t, d)
	w.dir = dir
	return w
}

func newWorldIn(t testing.TB, in backup.Target) *world {
	w := &world{TB: t, key: sha256.Sum256([]byte("archive")), hashes: map[uint64][32]byte{}}
	var err error
	w.state, err = state.Open(filepath.Join(t.TempDir(), "state.db"), true)
	must(t, err)
	t.Cleanup(func() { w.state.Close() })
	w.archive, err = backup.Init(t.Context(), in, cluster, w.key)
	must(t, err)
	must(t, w.archive.CreateBranch(t.Context(), 1, "one"))
	w.do(command.Type_FOUND, &command.Found{Cluster: cluster, Node: "nod_a", SetupCode: make([]byte, 32), Version: 4}, "cluster.found")
	return w
}

func (w *world) do(typ command.Type, payload proto.Message, action string) {
	w.Helper()
	c, err := command.New(typ, payload)
	must(w, err)
	n := len(w.log) + 1
	c.Id, c.ProposedAtNs, c.Proposer, c.Actor = fmt.Sprint("cmd_", n), int64(n)*1e9, "nod_a", &command.Actor{Type: "node", Id: "nod_a"}
	c.Events = []*command.Event{{Id: fmt.Sprint("evt_", n), Action: action, Result: "ok"}}
	b, err := command.Encode(c)
	must(w, err)
	e := state.Entry{Index: uint64(n), Term: 1, Data: b}
	answers, err := w.state.Apply([]state.Entry{e})
	must(w, err)
	require.Empty(w, answers[0].Refusal, "answers[0].Refusal")
	w.log = append(w.log, e)
	_, w.hashes[e.Index] = w.state.Applied()
}

// record records n events.
func (w *world) record(n int) {
	w.Helper()
	for range n {
		w.do(command.Type_RECORD, nil, "node.start")
	}
}

// copies writes a copy of the state to the archive.
func (w *world) copies() {
	w.Helper()
	c, err := w.state.Snapshot()
	must(w, err)
	path := filepath.Join(w.TempDir(), "copy")
	f, err := os.Create(path)
	must(w, err)
	defer f.Close()
	_, err = c.WriteTo(f)
	must(w, err)
	must(w, c.Close())
	_, err = f.Seek(0, 0)
	must(w, err)
	must(w, w.archive.PutState(w.Context(), 1, backup.Tip{Index: c.Index, Hash: c.Hash, Command: w.log[c.Index-1].Data}, backup.File{Reader: f, Size: c.Size}))
}

// logs writes the entries from first on to the archive.
func (w *world) logs(first uint64) {
	w.Helper()
	last, hash := w.state.Applied()
	must(w, w.archive.PutLog(w.Context(), 1, backup.LogPart{First: first, Last: last, Hash: hash, Entries: func(do func(state.Entry) error) error {
		for _, e := range w.log[first-1 : last] {
			if err := do(e); err != nil {
				return err
			}
		}
		return nil
	}}))
}

// rebuilt rebuilds the state from an archive.
func rebuilt(t testing.TB, a *backup.Archive) (*state.State, error) {
	t.Helper()
	branch, _, err := a.LatestRestorableBranch(t.Context())
	must(t, err)
	s, err := a.Rebuild(t.Context(), branch, filepath.Join(t.TempDir(), "state.db"))
	if s != nil {
		t.Cleanup(func() { s.Close() })
	}
	return s, err
}

func newKeys(t testing.TB) *keys.Store {
	t.Helper()
	k, err := keys.Create(t.TempDir(), cluster, rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(t.TempDir(), "key"))
		return err
	})
	must(t, err)
	t.Cleanup(k.Seal)
	return k
}

// mounted returns a folder on its own file system.
func mounted(t testing.TB, args ...string) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("mount", append(args, dir)...).CombinedOutput(); err != nil {
		t.Skipf("nothing can be mounted here: %v: %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "-l", dir).CombinedOutput(); err != nil {
			t.Errorf("umount: %v: %s", err, out)
		}
	})
	return dir
}

// picture stores a picture and returns its name.
func (w *world) picture(content string) string {
	w.Helper()
	name := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	must(w, w.archive.PutPicture(w.Context(), name, backup.File{Reader: strings.NewReader(content), Size: int64(len(content))}))
	return name
}

// litter puts what file managers and NAS boxes leave into a folder and every folder below it.
func litter(t testing.TB, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	for _, e := range entries {
		if e.IsDir() {
			litter(t, filepath.Join(dir, e.Name()))
		}
	}
	for _, name := range []string{".DS_Store", "Thumbs.db", "._00000000000000000001", "@eaDir/00000000000000000001", "lost+found/#12", "#recycle/desktop.ini"} {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, []byte("stray"), 0o600))
	}
}
