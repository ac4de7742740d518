package webhook_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

const bank = "ten_a"

// world is a state with its keys. Proposals commit at once.
type world struct {
	t        testing.TB
	s        *state.State
	keys     *keys.Store
	noQuorum atomic.Bool // applies to delivery records

	mu sync.Mutex
	n  uint64
}

func (w *world) Read(ctx context.Context) error { return ctx.Err() }

func (w *world) Propose(_ context.Context, c *command.Command) (*command.Answer, error) {
	if c.Type == command.Type_SETTLE_NOTICES && w.noQuorum.Load() {
		return nil, errors.New("no quorum")
	}
	b, err := command.Encode(c)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.n++
	a, err := w.s.Apply([]state.Entry{{Index: w.n, Term: 1, Data: b}})
	if err != nil {
		return nil, err
	}
	return a[0], nil
}

func (w *world) proposer() *proposal.Proposer {
	return &proposal.Proposer{Node: "nod_a", Cluster: w, Now: time.Now, Rand: rand.Reader}
}

func admin() access.Caller {
	return access.Caller{Tenant: bank, Client: "cli_admin", Authn: access.ByKey, Request: "req_1"}
}

func (w *world) do(typ command.Type, action audit.Action, payload proto.Message) {
	w.t.Helper()
	c := admin()
	if typ == command.Type_FOUND || typ == command.Type_SETUP {
		c.Tenant = ""
	}
	_, err := w.proposer().Propose(context.Background(), c, typ, payload, nil, proposal.Event(c, action, "session", "x"))
	require.NoError(w.t, err, "%v", typ)
}

func sum(s string) []byte {
	h := sha256.Sum256([]byte(s))
	return h[:]
}

func found(t testing.TB) *world {
	t.Helper()
	return foundAs(t, false)
}

func foundAs(t testing.TB, isTrial bool) *world {
	t.Helper()
	w, dir := &world{t: t}, t.TempDir()
	var err error
	w.keys, err = keys.Create(dir, "clu_a", rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(dir, "seal"))
		return err
	})
	must(t, err)
	w.s, err = state.Open(filepath.Join(dir, "state.db"), true)
	must(t, err)
	t.Cleanup(func() { w.s.Close() })
	found := &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: sum("code"), Version: command.Version, Trial: isTrial}
	w.do(command.Type_FOUND, audit.ClusterFound, found)
	key, err := w.keys.NewTenant(bank)
	must(t, err)
	w.do(command.Type_SETUP, audit.SetupComplete,
		&command.Setup{SetupCode: sum("code"), Tenant: &command.Tenant{Id: bank, Name: "Bank", Key: key, CreatedNs: 1},
			Admin: &command.Client{Id: "cli_admin", Tenant: bank, Name: "x", Roles: []string{state.PlatformAdmin}, Key: sum("key"), CreatedNs: 1}})
	return w
}

func (w *world) picture(id, slot string, n int) {
	w.t.Helper()
	what := fmt.Sprint(id, slot, n)
	w.do(command.Type_ADD_EVIDENCE, audit.SessionEvidenceAdd, &command.AddEvidence{Session: id,
		Evidence: &command.Evidence{Id: "evd_" + what, Slot: slot, Blob: fmt.Sprintf("%x", sum(what)), Request: sum(what)}})
}

// submitted adds a session that waits for its verification.
func (w *world) submitted(id string) {
	w.t.Helper()
	now := time.Now().UnixNano()
	w.do(command.Type_CREATE_SESSION, audit.SessionCreate, &command.CreateSession{
		Session: &command.Session{Id: id, Tenant: bank, Kind: "identity", CreatedNs: now, ExpiresNs: now + int64(time.Hour), TtlNs: int64(time.Hour)},
		Subject: &command.Subject{Id: "sub_" + id, Tenant: bank, Key: []byte("wrapped"), CreatedNs: now}})
	w.picture(id, "document_front", 1)
	w.picture(id, "selfie", 1)
	w.do(command.Type_SUBMIT, audit.SessionSubmit, &command.Submit{Session: id, Node: "nod_a"})
}

// session adds a session that needs another picture, fails, and is erased: three events.
func (w *world) session(id string) {
	w.t.Helper()
	w.submitted(id)
	w.do(command.Type_RETURN, audit.SessionReturn, &command.Return{Session: id, Attempt: 1, Slot: "selfie", Reason: "blurred"})
	w.picture(id, "selfie", 2)
	w.do(command.Type_SUBMIT, audit.SessionSubmit, &command.Submit{Session: id, Node: "nod_a"})
	w.do(command.Type_FAIL, audit.SessionFail, &command.Fail{Session: id, Attempt: 2, Reason: "x"})
	w.do(command.Type_ERASE_SUBJECT, audit.SubjectEraseRestrict, &command.EraseSubject{Subject: "sub_" + id, Reason: "x"})
}

// notifier returns a leading notifier for local receivers that gives up quickly.
func (w *world) notifier(options ...func(*webhook.Config)) *webhook.Notifier {
	c := webhook.Config{Backend: proposal.Backend{Proposer: w.proposer(), Cluster: w, State: w.s, Keys: w.keys, Log: slog.New(slog.DiscardHandler)},
		IsLeader: func() bool { return true },
		Allow:    egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}, RetryDelays: []time.Duration{time.Millisecond, 2 * time.Millisecond},
		RetryInterval: time.Millisecond, GiveUp: time.Nanosecond, Timeout: time.Hour}
	for _, o := range options {
		o(&c)
	}
	return webhook.New(c)
}

// run runs the notifier until the test ends or stop is called.
func run(t testing.TB, n *webhook.Notifier) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// request is a request that a receiver got.
type request struct {
	header http.Header
	body   []byte
	Type   string
	Data   struct{ Session, State, Outcome, Webhook string }
}

// receiver is a bank's own server.
type receiver struct {
	*httptest.Server
	mu  sync.Mutex
	got []request
}

// receive starts a receiver that responds with answer's status, or with what answer writes.
func receive(t testing.TB, answer func(w http.ResponseWriter, r request)) *receiver {
	t.Helper()
	r := &receiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, in *http.Request) {
		one := request{header: in.Header}
		one.body, _ = io.ReadAll(in.Body)
		assert.NoError(t, json.Unmarshal(one.body, &one), "%q", one.body)
		r.mu.Lock()
		r.got = append(r.got, one)
		r.mu.Unlock()
		answer(w, one)
	}))
	t.Cleanup(r.Close)
	return r
}

func ok(w http.ResponseWriter, _ request) { w.WriteHeader(http.StatusNoContent) }

func (r *receiver) all() []request {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.got)
}

// of returns the event types received for a session, in order, without consecutive duplicates.
func (r *receiver) of(session string) string {
	var all []string
	for _, one := range r.all() {
		if one.Data.Session == session {
			all = append(all, strings.TrimPrefix(one.Type, "session."))
		}
	}
	return strings.Join(slices.Compact(all), " ")
}

func (w *world) add(n *webhook.Notifier, url string, types ...string) *api.Webhook {
	w.t.Helper()
	h, err := n.Add(w.t.Context(), admin(), url, webhook.Subscription{Types: types}, nil)
	must(w.t, err)
	return h
}

func (w *world) backlog(h *api.Webhook) (b *command.Backlog) {
	w.t.Helper()
	must(w.t, w.s.View(func(v *state.View) (err error) { b, err = v.Backlog(bank, h.Id); return err }))
	return b
}

// settled waits until a webhook's queue is empty.
func (w *world) settled(h *api.Webhook) {
	w.t.Helper()
	testwait.For(w.t, "an empty outbox", func() bool { return w.backlog(h).Waiting == 0 })
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
