package faces_test

import (
	"bytes"
	"compress/flate"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const unusable = "cannot be used"

// one reports whether got holds exactly want.
func one(got []string, want string) bool { return len(got) == 1 && got[0] == want }

// A snapshot restores the galleries, and later changes are applied.
func TestSnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.manyBlocked(home, 1000, 1050)
	w.many(other, 0, 3) // too few for a snapshot
	w.saved()
	if _, err := os.Stat(w.file(other, state.FaceListSubjects)); !os.IsNotExist(err) {
		t.Errorf("a snapshot of three templates: %v", err)
	}
	at := w.newest[home]
	k := w.loaded()
	k.whole(t, home, 300, 50)
	k.whole(t, other, 3, 0)
	if s, err := k.Stats(home); err != nil || s.Snapshot != at {
		t.Errorf("%+v, %v: want the snapshot of entry %d", s, err, at)
	}
	assert.NotContains(t, k.log.String(), unusable)
	k.Drop()

	w.many(home, 300, 310)
	w.manyBlocked(home, 1050, 1053)
	w.erase(home, subject(7))   // in the snapshot
	w.erase(home, subject(305)) // not in the snapshot
	w.unblock(home, blocked(1001))
	k = w.loaded()
	k.whole(t, home, 308, 52)
	for p, want := range map[uint64]bool{8: true, 304: true, 7: false, 305: false} {
		if got, _ := k.find(t, home, probe(p, 1), faces.Query{}); one(got, session(p)) != want {
			t.Errorf("person %d: found %v", p, got)
		}
	}
	if _, got := k.find(t, home, probe(1001, 1), faces.Query{}); slices.Contains(got, blocked(1001)) {
		t.Errorf("the unblocked: %v", got)
	}
	if _, got := k.find(t, home, probe(1052, 1), faces.Query{}); !one(got, blocked(1052)) {
		t.Errorf("the newly blocked: %v", got)
	}
}

// unopenable returns a state with the same enrolments but one damaged template, so a rebuild from templates
// has one face fewer.
func unopenable(w *world) *state.State {
	return w.again(func(_ int, c *command.Command) bool {
		p := &command.Complete{}
		if c.Type == command.Type_COMPLETE && proto.Unmarshal(c.Payload, p) == nil && p.Session == session(5) {
			p.Template.Sealed[0] ^= 1
			c.Payload, _ = proto.Marshal(p)
		}
		return true
	})
}

// Loading a snapshot decrypts no template. A search decrypts those that may match.
func TestSnapshotOpensNoTemplate(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.saved()
	k := w.loaded(over(unopenable(w)))
	if s, err := k.Stats(home); err != nil || s.Subjects.Templates != 300 || s.Subjects.Others != 0 {
		t.Errorf("from the snapshot: %+v, %v", s, err)
	}
	if got, _ := k.find(t, home, probe(6, 1), faces.Query{}); !one(got, session(6)) {
		t.Errorf("found %v", got)
	}
	// Every search that needs the damaged template says that a face could not be compared, whichever of them finds that out.
	var searches sync.WaitGroup
	for range 8 {
		searches.Go(func() {
			if r, err := k.Search(t.Context(), home, probe(5, 1), faces.Query{K: 10}); err != nil || r.Subjects.Others != 1 {
				t.Errorf("for the damaged face: %+v, %v", r, err)
			}
		})
	}
	searches.Wait()
	k.Drop()
	// Without a snapshot, the templates are decrypted.
	for _, list := range lists {
		if err := os.Remove(w.file(home, list)); err != nil {
			t.Fatal(err)
		}
	}
	k = w.loaded(over(unopenable(w)))
	if s, err := k.Stats(home); err != nil || s.Subjects.Templates != 299 || s.Subjects.Others != 1 {
		t.Errorf("from the templates: %+v, %v", s, err)
	}
}

// A snapshot is encrypted after its header, and readable only by its owner.
func TestSnapshotIsSealed(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.manyBlocked(home, 1000, 1300)
	w.saved()
	for _, list := range lists {
		b, err := os.ReadFile(w.file(home, list))
		if err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(w.file(home, list))
		require.NoError(t, err, list)
		assert.EqualValues(t, 0o600, info.Mode().Perm(), "%s: Perm", list)
		for p := range uint64(1300) {
			if bytes.Contains(b, faces.EncodeVector(persons.Template(p, 0)[:4])) || bytes.Contains(b, []byte(session(p))) ||
				bytes.Contains(b, []byte(subject(p))) {
				t.Fatalf("%s has something of person %d", list, p)
			}
		}
		_, at := first(b)
		var small bytes.Buffer
		z, err := flate.NewWriter(&small, flate.BestCompression)
		if err == nil {
			_, err = z.Write(b[at:])
		}
		if err := errors.Join(err, z.Close()); err != nil {
			t.Fatal(err)
		}
		if small.Len() < len(b)-at { // plaintext rows would compress
			t.Errorf("%s: %d bytes can be compressed to %d", list, len(b)-at, small.Len())
		}
	}
}

// Leftovers of an interrupted save are deleted at the next start.
func TestPartOfASnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 5)
	for _, list := range lists {
		if err := os.WriteFile(w.file(home, list)+".new", []byte("part"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w.loaded().whole(t, home, 5, 0)
	left, err := os.ReadDir(w.dir)
	require.NoError(t, err)
	assert.Empty(t, left, "left")
}

func TestSavingShowsProgress(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	isNoted := false
	w.loaded().Close(task.WithProgress(t.Context(), func() { isNoted = true }))
	assert.True(t, isNoted, "whether saving has noted progress")
}

// A full disk leaves no snapshot, not even a partial one.
func TestNoRoomForASnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	k := w.loaded(func(c *faces.ManagerConfig) { c.HasSpace = func(uint64) bool { return false } })
	k.Close(context.Background())
	left, err := os.ReadDir(w.dir)
	require.NoError(t, err)
	assert.Empty(t, left, "left")
}

// A removal deletes the snapshot at once. Shutdown writes a new one without the removed face.
func TestRemovalTakesTheSnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.manyBlocked(home, 1000, 1002)
	for name, remove := range map[string]func(){
		"erasure":   func() { w.erase(home, subject(5)) },
		"unblocked": func() { w.unblock(home, blocked(1000)) },
	} {
		w.saved()
		k := w.loaded()
		remove()
		if err := k.Sync(home); err != nil {
			t.Fatal(err)
		}
		left, err := os.ReadDir(w.dir)
		require.NoError(t, err, name)
		assert.Empty(t, left, "%s: left", name)
		k.Close(t.Context())
	}
	k := w.loaded()
	k.whole(t, home, 299, 1)
	if s, err := k.Stats(home); err != nil || s.Snapshot == 0 || strings.Contains(k.log.String(), unusable) {
		t.Errorf("%+v, %v; the log says %s", s, err, k.log)
	}
	// A node whose galleries are not in memory keeps none on its disk.
	k.Drop()
	w.erase(home, subject(6))
	if err := k.SyncRemoval(home); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(w.dir)
	require.NoError(t, err)
	assert.Empty(t, left, "left")
}

// A snapshot from before an erasure cannot be decrypted once the erasure key is destroyed. The galleries are
// rebuilt from the templates and saved again.
func TestSnapshotEndsWithAnErasure(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.saved()
	of, err := w.keys.Tenant(home, w.wraps[home])
	if err != nil {
		t.Fatal(err)
	}
	c, err := w.keys.PrepareErasureKeyRotation([]keys.ShardEpochs{{Tenant: of, Epochs: map[byte]uint32{3: 1}}})
	if err == nil {
		err = w.keys.Adopt(c.File, c.Sum)
	}
	if err != nil {
		t.Fatal(err)
	}
	k := w.loaded()
	k.whole(t, home, 300, 0)
	log := k.log.String()
	assert.Contains(t, log, "an erasure invalidated")
	assert.NotContains(t, log, unusable)
	k.Drop()
	w.saved()
	k = w.loaded()
	k.whole(t, home, 300, 0)
	assert.NotContains(t, k.log.String(), "an erasure invalidated")
}
