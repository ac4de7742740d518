package faces_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/engine/face"
	"gatehouse/store/state"
)

// testManager is a gallery manager on the world's state, with its log and callbacks recorded.
type testManager struct {
	*faces.Manager
	log    *lines
	loaded chan struct{}
}

// lines that were logged.
type lines struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func (w *world) newManager(change ...func(*faces.ManagerConfig)) *testManager {
	w.t.Helper()
	k := &testManager{log: &lines{}, loaded: make(chan struct{}, 1000)}
	c := faces.ManagerConfig{State: w.state, Keys: w.keys, Dir: w.dir, HasSpace: func(uint64) bool { return true },
		Spaces: spaces(model, dimension), Workers: 2,
		Log: slog.New(slog.NewTextHandler(k.log, nil)), Rand: rand.Reader, Fatal: func(err error) { w.t.Error(err) }, Loaded: func() { k.loaded <- struct{}{} }}
	for _, f := range change {
		f(&c)
	}
	k.Manager = faces.NewManager(c)
	w.t.Cleanup(k.Drop)
	return k
}

// spaces returns the Config.Spaces for one model.
func spaces(model string, dimension int) func() ([]faces.Space, error) {
	all := []faces.Space{{Model: model, Dimension: dimension, Calibration: calibration()}}
	return func() ([]faces.Space, error) { return all, nil }
}

// Search and the next three methods take a probe with a single template.
func (k *testManager) Search(ctx context.Context, tenant string, t face.Template, q faces.Query) (*faces.Result, error) {
	return k.Manager.Search(ctx, tenant, faces.Probe{Template: t}, q)
}

func (k *testManager) Identify(ctx context.Context, tenant, subject string, t face.Template) (*faces.Result, error) {
	return k.Manager.Identify(ctx, tenant, subject, faces.Probe{Template: t})
}

func (k *testManager) UpdateSearch(ctx context.Context, tenant, subject string, t face.Template, was *faces.Result) (*faces.Result, error) {
	return k.Manager.UpdateSearch(ctx, tenant, subject, faces.Probe{Template: t}, was)
}

func (k *testManager) RecogniseReturning(ctx context.Context, tenant, subject string, t face.Template, was *faces.Result,
	document []byte) (*faces.Result, error) {
	return k.Manager.RecogniseReturning(ctx, tenant, subject, faces.Probe{Template: t}, was, document)
}

func over(s *state.State) func(*faces.ManagerConfig) {
	return func(c *faces.ManagerConfig) { c.State = s }
}

// load waits until the galleries are complete.
func (k *testManager) load(t testing.TB) *testManager {
	t.Helper()
	k.Load()
	select {
	case <-k.loaded:
	case <-time.After(time.Minute):
		ok, why := k.Ready()
		t.Fatalf("the galleries are not complete: %v %s\n%s", ok, why, k.log)
	}
	return k
}

// loaded returns a fully loaded gallery manager.
func (w *world) loaded(change ...func(*faces.ManagerConfig)) *testManager {
	w.t.Helper()
	return w.newManager(change...).load(w.t)
}

// saved writes a snapshot, as at shutdown.
func (w *world) saved() {
	w.t.Helper()
	k := w.loaded()
	k.Close(context.Background())
	for _, list := range lists {
		if _, err := os.Stat(w.file(home, list)); err != nil {
			w.t.Fatalf("no snapshot was written: %v\n%s", err, k.log)
		}
	}
}

var lists = []string{state.FaceListSubjects, state.FaceListBlocklist}

func (w *world) file(tenant, list string) string { return filepath.Join(w.dir, tenant+"."+list) }

// Verify verifies a gallery on an idle node.
func (k *testManager) Verify(ctx context.Context, tenant string) (*faces.Report, error) {
	return k.Manager.Verify(ctx, walk.New(walk.Config{}).Worker(tenant, walk.Normal), tenant)
}

// whole checks that a tenant's gallery matches its state.
func (k *testManager) whole(t testing.TB, tenant string, subjects, blocklist int) {
	t.Helper()
	r, err := k.Verify(context.Background(), tenant)
	if err != nil {
		t.Fatal(err)
	}
	s, err := k.Stats(tenant)
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() || s.Subjects.Templates != subjects || s.Blocklist.Templates != blocklist || r.Templates-r.Others != subjects+blocklist {
		t.Fatalf("%+v, %d subjects, %d blocked, want %d and %d", r, s.Subjects.Templates, s.Blocklist.Templates, subjects, blocklist)
	}
}

// find returns the ids that a search finds in both lists.
func (k *testManager) find(t testing.TB, tenant string, f face.Template, q faces.Query) (subjects, blocklist []string) {
	t.Helper()
	if q.K == 0 {
		q.K = 10
	}
	found, err := k.Search(context.Background(), tenant, f, q)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range found.Subjects.Candidates {
		subjects = append(subjects, c.ID)
	}
	for _, c := range found.Blocklist.Candidates {
		blocklist = append(blocklist, c.ID)
	}
	return subjects, blocklist
}
