package tier_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/tier"
	"gatehouse/cluster/replica"
	"gatehouse/engine/face"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const day = 24 * time.Hour

// world is one node with a real state, blob store, backup and tier. The test takes the leader's steps.
type world struct {
	*kyctest.Cluster
	t        *testing.T
	tier     *tier.Service
	archiver *archiver.Archiver
	admin    access.Caller
	backup   string // its data
	pictures map[string][]byte
}

// applier removes the blobs that an entry releases, as a node does.
type applier struct{ *kyctest.Cluster }

func (a applier) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	answer, err := a.Cluster.Propose(ctx, c)
	if err == nil {
		_, err = a.Store.RemoveBlobs(answer.Blobs)
	}
	return answer, err
}

type noPeers struct{}

func (noPeers) Others() []string                                 { return nil }
func (noPeers) Do(string, *http.Request) (*http.Response, error) { return nil, errors.ErrUnsupported }

func newWorld(t *testing.T) *world {
	w := &world{Cluster: kyctest.New(t), t: t, admin: kyctest.Caller(kyctest.Bank, "admin"), pictures: map[string][]byte{}}
	s := w.Store
	s.Proposer.Cluster = applier{w.Cluster}
	w.archiver = archiver.New(archiver.Config{Proposer: s.Proposer, Cluster: "clu_a", State: s.State, Keys: s.Keys, Blobs: s.Blobs, Peers: noPeers{},
		Dir: filepath.Join(w.Dir, "backup"), Log: s.Log})
	w.elect(time.Hour)
	s.Copies = replica.New(replica.Config{Blobs: s.Blobs, Peers: noPeers{}, Log: s.Log,
		Tier: func(ctx context.Context, name string) ([]byte, error) { return w.tier.Fetch(ctx, name) }})
	return w
}

// elect replaces the service, as a change of the leader does.
func (w *world) elect(timeout time.Duration) {
	s := w.Store
	w.tier = tier.New(tier.Config{Proposer: s.Proposer, Cluster: "clu_a", Data: w.Dir, State: s.State, Keys: s.Keys, Blobs: s.Blobs, Backups: w.archiver,
		CatchUp: w.Read, HasSpace: func(uint64) bool { return true }, Timeout: timeout, Log: s.Log})
	w.archiver.Tier = w.tier
}

// tieredWorld has a backup, and a tier in the returned folder that holds the pictures of the returned session.
func tieredWorld(t *testing.T) (w *world, dir string, s *command.Session) {
	w, dir = newWorld(t), t.TempDir()
	w.enableBackup()
	w.enable(dir)
	s = w.verify(state.Approved)
	w.pass(31 * day)
	w.wantOnNode(s, false)
	return w, dir, s
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) enableBackup() {
	w.backup = w.t.TempDir()
	w.must(w.backUpTo(w.backup))
}

func (w *world) backUpTo(dir string) error {
	secret, err := backup.NewSecret(rand.Reader)
	w.must(err)
	to := archiver.Targets{Data: backup.Location{Address: dir}, Keys: backup.Location{Address: w.t.TempDir()}}
	_, err = w.archiver.Enable(w.t.Context(), w.admin, to, secret.Text(), false)
	return err
}

func (w *world) enable(dir string) {
	w.t.Helper()
	_, err := w.tier.Enable(w.t.Context(), w.admin, backup.Location{Address: dir}, 30)
	w.must(err)
}

// verify adds a person with a decided session and its pictures.
func (w *world) verify(outcome string) *command.Session {
	return w.verifyFace(outcome, []byte("picture "+rand.Text()), face.Template{})
}

// verifyFace is verify with a given selfie, and with its template unless that is empty.
func (w *world) verifyFace(outcome string, selfie []byte, t face.Template) *command.Session {
	session := w.Store.NewID(id.Session)
	key := w.CreateSession(w.Store.NewID(id.Subject), session)
	for _, slot := range state.RequiredSlots(state.KindIdentity) {
		e, picture := &command.Evidence{Id: w.Store.NewID(id.Evidence), Slot: slot, Class: "image/jpeg"}, []byte("picture "+rand.Text())
		if slot == state.SlotSelfie {
			picture = selfie
		}
		ref, err := w.Store.Blobs.Put(w.t.Context(), key, records.BlobHeader(w.Session(session), e), bytes.NewReader(picture), 1<<20)
		w.must(err)
		e.Blob, e.Stored, e.Size, w.pictures[ref.Name] = ref.Name, ref.Stored, ref.Size, picture
		w.Do(command.Type_ADD_EVIDENCE, kyctest.Bank, &command.AddEvidence{Session: session, Evidence: e})
	}
	w.Do(command.Type_SUBMIT, kyctest.Bank, &command.Submit{Session: session, Node: w.Store.Node})
	done := &command.Complete{Session: session, Attempt: 1, Outcome: outcome,
		Result: &command.Result{Session: session, Summary: []byte("sealed"), Detail: []byte("sealed")}}
	if t.Vector != nil {
		sealed, err := faces.SealTemplates(key, session, t, face.Template{})
		w.must(err)
		done.Template, done.Searched = sealed, 1<<62
	}
	w.Do(command.Type_COMPLETE, kyctest.Bank, done)
	return w.Session(session)
}

func (w *world) erase(s *command.Session) {
	w.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: s.Subject, Reason: "withdrawn"})
}

// pass lets time pass, and takes steps until none is due.
func (w *world) pass(d time.Duration) {
	w.t.Helper()
	w.Advance(d)
	for n, more := 0, true; more; n++ {
		var err error
		more, err = w.tier.Step(w.t.Context())
		if w.must(err); n == 100 {
			w.t.Fatal("the steps do not end")
		}
	}
}

func (w *world) status() tier.Status {
	s, err := w.tier.Check(w.t.Context())
	w.must(err)
	return s
}

// wantProblem checks that the status has one line with some text, or no problem if that is empty.
func (w *world) wantProblem(text string) {
	w.t.Helper()
	if got := w.status().Problem; !strings.Contains(got, text) || text == "" && got != "" || strings.Contains(got, "\n") {
		w.t.Fatalf("the problem is %q, want %q", got, text)
	}
}

// wantReadable reads a session's pictures as the use cases do.
func (w *world) wantReadable(s *command.Session) {
	w.t.Helper()
	for _, e := range s.Evidence {
		if got, err := w.Store.ReadEvidence(w.t.Context(), s, e); err != nil || !bytes.Equal(got, w.pictures[e.Blob]) {
			w.t.Fatalf("%s is %q: %v", e.Slot, got, err)
		}
	}
}

// wantOnNode checks that a session's pictures are readable, and whether the node has them afterwards.
func (w *world) wantOnNode(s *command.Session, want bool) {
	w.t.Helper()
	w.wantReadable(s)
	for _, e := range s.Evidence {
		if _, here, err := w.Store.Blobs.Exists(e.Blob); here != want || err != nil {
			w.t.Fatalf("%s is on the node: %v, %v; %+v", e.Slot, here, err, w.status())
		}
	}
}

// wantFiles checks the number of pictures in a tier or a backup.
func (w *world) wantFiles(dir string, want int) {
	w.t.Helper()
	if all, err := filepath.Glob(filepath.Join(dir, "pictures", "*", "*")); len(all) != want || err != nil {
		w.t.Fatalf("%d pictures, want %d: %v; %+v", len(all), want, err, w.status())
	}
}

func fileOf(dir string, e *command.Evidence) string {
	return filepath.Join(dir, "pictures", e.Blob[:2], e.Blob)
}

func (w *world) damage(file string) {
	b, err := os.ReadFile(file)
	w.must(err)
	b[len(b)/2] ^= 1
	w.must(os.WriteFile(file, b, 0o600))
}

// unmount leaves an empty folder in place of dir, and returns a function that undoes that.
func (w *world) unmount(dir string) (mount func()) {
	away := fmt.Sprint(w.t.TempDir(), "/away")
	w.must(errors.Join(os.Rename(dir, away), os.Mkdir(dir, 0o700)))
	return func() { w.must(errors.Join(os.Remove(dir), os.Rename(away, dir))) }
}
