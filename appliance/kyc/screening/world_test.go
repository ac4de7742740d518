package screening_test

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"testing"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const bank, other = kyctest.Bank, kyctest.OtherBank

// world is a cluster with a screening service. It stands in for the tenants' policies and results.
type world struct {
	*kyctest.Cluster
	t        testing.TB
	lists    *screening.Service
	settings screening.Settings
	screened map[string]*screening.Result // by session
}

func officer(tenant, name string) access.Caller { return kyctest.Caller(tenant, name) }

func sum(s string) []byte { h := sha256.Sum256([]byte(s)); return h[:] }

func founded(t testing.TB) *world {
	t.Helper()
	w := &world{Cluster: kyctest.New(t), t: t}
	w.lists = w.service()
	return w
}

// service returns the service of another node with the same state.
func (w *world) service() *screening.Service {
	s := w.Store
	return screening.New(screening.Config{Backend: s.Backend, Blobs: s.Blobs, Copies: s.Copies,
		Policies: w, Results: w, Leading: func() bool { return true }})
}

func (w *world) Screening(string) (screening.Settings, error) { return w.settings, nil }
func (w *world) Holder(string, string) (match.Query, error)   { return anna(), nil }

func (w *world) Screened(_ *keys.Subject, _, session string) (*screening.Result, error) {
	return w.screened[session], nil
}

func (w *world) HitTriage(_, _ string) (*command.Triage, error) {
	return &command.Triage{Priority: 1, Desk: state.QueueCompliance}, nil
}

// customer adds an approved customer. A nil query simulates an earlier release's approval.
func (w *world) customer(id string, q *match.Query) {
	w.t.Helper()
	session := "ses_" + id
	u := w.CreateSession("sub_"+id, session)
	w.Submit(session)
	p := &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved, Result: &command.Result{Session: session}}
	if q != nil {
		var err error
		p.Identity, err = screening.SealIdentities(u, session, *q)
		must(w.t, err)
	}
	w.Do(command.Type_COMPLETE, bank, p)
}

// person adds a subject.
func (w *world) person(id string) { w.CreateSession("sub_"+id, "ses_"+id) }

// file reads one of the importers' sample files.
func file(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("list", "testdata", name))
	must(t, err)
	return b
}

// deliver imports files, given by name and content, as one list.
func (w *world) deliver(c access.Caller, name string, files map[string][]byte, sums ...[32]byte) (*command.List, error) {
	w.t.Helper()
	d, err := w.lists.NewUpload(c)
	must(w.t, err)
	defer d.Drop()
	for name, content := range files {
		if err := d.Add(w.t.Context(), name, bytes.NewReader(content)); err != nil {
			return nil, err
		}
	}
	return d.Import(w.t.Context(), name, sums, nil)
}

// activated imports and activates a list.
func (w *world) activated(tenant, name string, files map[string][]byte) *command.List {
	w.t.Helper()
	l, err := w.deliver(officer(tenant, "a"), name, files)
	must(w.t, err)
	if l.Waiting == nil {
		w.t.Fatalf("nothing waits: %v", l)
	}
	l, err = w.lists.Activate(w.t.Context(), officer(tenant, "b"), l.Name, l.Waiting.Id, nil)
	must(w.t, err)
	return l
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
