package appliance_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
)

// startWithInternals starts a node and also returns its internals.
func startWithInternals(t *testing.T) (*appliancetest.Node, *appliance.Node) {
	t.Helper()
	var in *appliance.Node
	return appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) { in = n })), in
}

// proposeFunc adapts a function to the proposal interface.
type proposeFunc func(context.Context, *command.Command) (*command.Answer, error)

func (f proposeFunc) Propose(ctx context.Context, c *command.Command) (*command.Answer, error) {
	return f(ctx, c)
}

// servicesWithHook returns a copy of the node's services that calls before ahead of each proposal.
func servicesWithHook(in *appliance.Node, before func(*command.Command)) (kyc.Services, *verification.Pipeline) {
	return servicesWithProposer(in, func(ctx context.Context, cmd *command.Command) (*command.Answer, error) {
		before(cmd)
		return in.Records().Proposer.Cluster.Propose(ctx, cmd)
	})
}

// servicesWithProposer returns a copy of the node's services that sends its proposals to propose.
func servicesWithProposer(in *appliance.Node, propose proposeFunc) (kyc.Services, *verification.Pipeline) {
	c, store, proposer := in.KYCConfig(), *in.Records(), *in.Records().Proposer
	proposer.Cluster, store.Proposer, c.Store = propose, &proposer, &store
	return kyc.New(c)
}

func callerOf(home *appliancetest.Tenant, c *appliancetest.Client) access.Caller {
	return access.Caller{Tenant: home.ID, Client: c.ID, Authn: access.ByKey, Request: "req-1", Purpose: "review"}
}

// A submitted session is decided even if the caller has disconnected.
func TestSubmittedIsDecided(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	op := n.Home.Key(t, access.Operator)
	c := callerOf(n.Home, op)
	decided := func(id string) {
		t.Helper()
		if s := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200); s.Text(t, "state") != "approved" || s.Text(t, "attempt") != "1" {
			t.Errorf("%s", s.Body)
		}
	}
	t.Run("the caller leaves", func(t *testing.T) {
		id := op.FilledOf(t, "customer 1")
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		s, _ := servicesWithHook(in, func(*command.Command) { leave() })
		if err := s.Sessions.Submit(ctx, c, id, nil); err != nil {
			t.Error(err)
		}
		decided(id)
	})
	t.Run("somebody else has submitted it", func(t *testing.T) {
		id := op.FilledOf(t, "customer 1")
		e := proposal.Event(c, audit.SessionSubmit, "session", id)
		s := in.Records()
		if _, err := s.Propose(t.Context(), c, command.Type_SUBMIT, &command.Submit{Session: id, Node: s.Node}, nil, e); err != nil {
			t.Fatal(err)
		}
		for range 2 { // idempotent
			if err := in.Pipeline().Reconcile(); err != nil {
				t.Fatal(err)
			}
		}
		decided(id)
	})
	t.Run("the log does not answer", func(t *testing.T) {
		id := op.FilledOf(t, "customer 1")
		s := in.Records()
		_, deaf := servicesWithProposer(in, func(context.Context, *command.Command) (*command.Answer, error) {
			return nil, fmt.Errorf("%w: it stalls", cluster.ErrUnavailable)
		})
		e := proposal.Event(c, audit.SessionSubmit, "session", id)
		in.Jobs().Pause() // the test runs the job itself
		if _, err := s.Propose(t.Context(), c, command.Type_SUBMIT, &command.Submit{Session: id, Node: s.Node}, nil, e); err != nil {
			t.Fatal(err)
		}
		if err := deaf.Work(t.Context(), jobs.Job{Tenant: n.Home.ID, Session: id, Attempt: 1}); err != nil {
			t.Errorf("the job is blamed: %v", err)
		}
		if a := op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200); a.Text(t, "state") != "submitted" {
			t.Errorf("%s", a.Body)
		}
		in.Jobs().Resume()
		decided(id)
	})
	if got := appliancetest.Counts(n.Home.Leaves(t))["decision.make"]; got != 3 {
		t.Errorf("%d decisions of 3 sessions", got)
	}
}

// Nothing is returned if the subject is erased between a read and its audit event.
func TestErasedWhileItIsRead(t *testing.T) {
	t.Parallel()
	n, in := startWithInternals(t)
	op := n.Home.Key(t, access.Operator)
	c := callerOf(n.Home, n.Home.Key(t, access.Reviewer))
	p := appliancetest.Evidence(t)
	decided := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Want(t, 200)
	filled := op.Do(t, "GET", "/v1/sessions/"+op.Filled(t), nil).Want(t, 200)
	named := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 1"))).Want(t, 201)
	for _, r := range []struct {
		name string
		of   *appliancetest.Response
		read func(s kyc.Services, of *appliancetest.Response) (something bool, err error)
	}{
		{"result", decided, func(s kyc.Services, of *appliancetest.Response) (bool, error) {
			b, err := s.Sessions.Result(t.Context(), c, of.Text(t, "id"))
			return err == nil && len(b) > 0, err
		}},
		{"evidence", filled, func(s kyc.Services, of *appliancetest.Response) (bool, error) {
			_, r, err := s.Sessions.Evidence(t.Context(), c, of.Text(t, "id"), "selfie")
			if r != nil {
				r.Close()
			}
			return r != nil, err
		}},
		{"subject", named, func(s kyc.Services, of *appliancetest.Response) (bool, error) {
			u, err := s.Subjects.Subject(t.Context(), c, of.Text(t, "subject"))
			return err == nil && u.Reference != "", err
		}},
	} {
		t.Run(r.name, func(t *testing.T) {
			if something, err := r.read(in.KYC(), r.of); err != nil || !something {
				t.Fatalf("before: %v", err)
			}
			erased := false
			s, _ := servicesWithHook(in, func(cmd *command.Command) {
				if cmd.Type != command.Type_RECORD || erased {
					return
				}
				erased = true
				if _, _, err := in.KYC().Subjects.Erase(t.Context(), c, r.of.Text(t, "subject"), "legal"); err != nil {
					t.Error(err)
				}
			})
			something, err := r.read(s, r.of)
			var told *problem.Problem
			if something || !errors.As(err, &told) || told.Kind.Status() != 410 {
				t.Errorf("something left: %v; %v", something, err)
			}
			if !erased {
				t.Error("no access event was proposed")
			}
		})
	}
}

// blobPaths returns the files of evidence on the disk.
func blobPaths(t *testing.T, n *appliancetest.Node) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	err := filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			all[path] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Pictures that are no longer needed are deleted at once, however many there are.
func TestPicturesGoAtOnce(t *testing.T) {
	t.Parallel()
	n, in := startWithInternals(t)
	op := n.Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	first := blobPaths(t, n)
	op.Put(t, id, "selfie", p.Stranger).Want(t, 200)
	second := blobPaths(t, n)
	if len(first) != 1 || len(second) != 1 {
		t.Fatalf("a picture that was replaced stays: %v, %v", first, second)
	}
	for path := range first {
		if second[path] {
			t.Errorf("%s is still there", path)
		}
	}
	pass := func(d time.Duration) {
		t.Helper()
		n.Clock.Advance(d)
		if err := in.AdvanceClock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	pass(31 * time.Minute)
	if s := op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200); s.Text(t, "state") != "expired" || len(blobPaths(t, n)) != 1 {
		t.Errorf("%s", s.Body)
	}
	pass(24 * time.Hour)
	if left := blobPaths(t, n); len(left) != 0 {
		t.Errorf("evidence of an expired session is left: %v", left)
	}
}

// All due sessions expire together, even if they need more than one command.
func TestManyExpireAtOnce(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	op := n.Home.Key(t, access.Operator)
	const many = 300 // a tick does 256
	for range many {
		op.Create(t)
	}
	n.Clock.Advance(31 * time.Minute)
	if err := in.AdvanceClock(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := appliancetest.Counts(n.Home.Leaves(t))["session.expire"]; got != many {
		t.Errorf("%d of %d sessions expired", got, many)
	}
}

// No request is stored as a guessable hash.
func TestRequestsCannotBeGuessed(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	op := n.Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	const name = "branch 7, 2026-01-24, 0001"
	request := appliancetest.Request("customer 4711")
	sum := func(b []byte) []byte { s := sha256.Sum256(b); return s[:] }
	asked := func(path string, body []byte) []byte { return sum([]byte("POST " + path + "\n" + string(sum(body)))) }
	form := appliancetest.VerificationForm(t, p.Document, p.Selfie)
	first := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(request), "Idempotency-Key: "+name).Want(t, 201)
	id := first.Text(t, "id")
	op.Put(t, id, "selfie", p.Stranger).Want(t, 200)
	whole := op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: form "+name).Want(t, 200)
	secret := map[string][]byte{
		"the key": []byte(name), "the reference": []byte("customer 4711"), "its hash": sum([]byte("customer 4711")),
		"the key's hash": sum([]byte(name)), "the other key's hash": sum([]byte("form " + name)),
		"the body's hash": sum([]byte(request)), "the form's hash": sum(form.Bytes), "the request's hash": asked("/v1/sessions", []byte(request)),
		"the verification's hash": asked("/v1/verifications", []byte(appliancetest.Request(""))),
		"the document's hash":     sum(p.Document), "the selfie's hash": sum(p.Selfie), "the other selfie's hash": sum(p.Stranger),
		"the slot's hash": sum(append([]byte(id+"selfie"), sum(p.Stranger)...)),
	}
	n.Restart(t, func() {
		for _, file := range []string{"state.db", filepath.Join("raft", "log", "*.log")} {
			parts, err := filepath.Glob(filepath.Join(n.Data, file))
			if err != nil {
				t.Fatal(err)
			}
			var b []byte
			for _, part := range parts {
				of, err := os.ReadFile(part)
				if err != nil {
					t.Fatal(err)
				}
				b = append(b, of...)
			}
			text := string(b)
			lower := strings.ToLower(text)
			if !strings.Contains(text, id) || !strings.Contains(text, whole.Text(t, "id")) {
				t.Errorf("%s does not hold what was done: the test looks in the wrong place", file)
			}
			for what, s := range secret {
				if strings.Contains(text, string(s)) || strings.Contains(lower, hex.EncodeToString(s)) {
					t.Errorf("%s holds %s", file, what)
				}
			}
		}
	})
	if again := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(request), "Idempotency-Key: "+name).Want(t, 201); string(again.Body) != string(first.Body) {
		t.Errorf("%s, first %s", again.Body, first.Body)
	}
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("")), "Idempotency-Key: "+name).Want(t, 422).Refused(t, "idempotency-key-reused")
	if again := op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: form "+name).Want(t, 200); again.Text(t, "id") != whole.Text(t, "id") {
		t.Errorf("%s, first %s", again.Body, whole.Body)
	}
}

// A timeout between nodes is not reported as the caller's fault.
func TestSlowInside(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) {
		n.WrapCluster(func(c proposal.Cluster) proposal.Cluster {
			return proposeFunc(func(ctx context.Context, cmd *command.Command) (*command.Answer, error) {
				if cmd.Type == command.Type_CREATE_SESSION {
					return nil, fmt.Errorf("to another node: %w", os.ErrDeadlineExceeded)
				}
				return c.Propose(ctx, cmd)
			})
		})
	}))
	op := n.Home.Key(t, access.Operator)
	a := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 1"))).Want(t, 503)
	if a.Problem(t) != "unavailable" || a.Header.Get("Retry-After") == "" {
		t.Errorf("%v %s", a.Header, a.Body)
	}
}
