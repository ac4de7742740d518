package appliance_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/records"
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
	c := in.KYCConfig()
	c.Store = copyOfStore(in)
	c.Store.Proposer.Cluster = propose
	return kyc.New(c)
}

// copyOfStore returns the node's store with a proposer that a test may change.
func copyOfStore(in *appliance.Node) *records.Store {
	store, p := *in.Records(), in.Records().Proposer
	store.Proposer = &proposal.Proposer{Node: p.Node, Cluster: p.Cluster, Now: p.Now, Rand: p.Rand, Location: p.Location}
	return &store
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
		s := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		assert.Equal(t, "approved", s.Text(t, "state"), "state")
		assert.Equal(t, "1", s.Text(t, "attempt"), "attempt")
	}
	t.Run("the caller leaves", func(t *testing.T) {
		id := op.FilledOf(t, "customer 1")
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		s, _ := servicesWithHook(in, func(*command.Command) { leave() })
		assert.NoError(t, s.Sessions.Submit(ctx, c, id, nil))
		decided(id)
	})
	t.Run("somebody else has submitted it", func(t *testing.T) {
		id := op.FilledOf(t, "customer 1")
		e := proposal.Event(c, audit.SessionSubmit, "session", id)
		s := in.Records()
		_, err := s.Propose(t.Context(), c, command.Type_SUBMIT, &command.Submit{Session: id, Node: s.Node}, nil, e)
		require.NoError(t, err)
		for range 2 { // idempotent
			require.NoError(t, in.Pipeline().Reconcile())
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
		_, err := s.Propose(t.Context(), c, command.Type_SUBMIT, &command.Submit{Session: id, Node: s.Node}, nil, e)
		require.NoError(t, err)
		if err := deaf.Work(t.Context(), jobs.Job{Tenant: n.Home.ID, Session: id, Attempt: 1}); err != nil {
			t.Errorf("the job is blamed: %v", err)
		}
		a := op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
		assert.Equal(t, "submitted", a.Text(t, "state"), "state: %s", a.Body)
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
			something, err := r.read(in.KYC(), r.of)
			require.NoError(t, err, "before")
			require.True(t, something, "before: something")
			erased := false
			s, _ := servicesWithHook(in, func(cmd *command.Command) {
				if cmd.Type != command.Type_RECORD || erased {
					return
				}
				erased = true
				_, _, err := in.KYC().Subjects.Erase(t.Context(), c, r.of.Text(t, "subject"), "legal")
				assert.NoError(t, err)
			})
			something, err = r.read(s, r.of)
			var told *problem.Problem
			require.False(t, something, "something left: something")
			require.ErrorAs(t, err, &told, "something left")
			assert.Equal(t, 410, told.Kind.Status(), "something left: Status")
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
	require.NoError(t, err)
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
	require.Len(t, first, 1, "a picture that was replaced stays: first")
	require.Len(t, second, 1, "a picture that was replaced stays: second")
	for path := range first {
		if second[path] {
			t.Errorf("%s is still there", path)
		}
	}
	pass := func(d time.Duration) {
		t.Helper()
		n.Clock.Advance(d)
		require.NoError(t, in.AdvanceClock(t.Context()))
	}
	pass(31 * time.Minute)
	s := op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
	assert.Equal(t, "expired", s.Text(t, "state"), "state")
	assert.Len(t, blobPaths(t, n), 1, "blobPaths")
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
	require.NoError(t, in.AdvanceClock(t.Context()))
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
			require.NoError(t, err)
			var b []byte
			for _, part := range parts {
				of, err := os.ReadFile(part)
				require.NoError(t, err)
				b = append(b, of...)
			}
			text := string(b)
			lower := strings.ToLower(text)
			assert.Contains(t, text, id, "%s does not hold what was done: the test looks in the wrong place", file)
			assert.Contains(t, text, whole.Text(t, "id"), "%s does not hold what was done: the test looks in the wrong place", file)
			for what, s := range secret {
				assert.NotContains(t, text, string(s), "%s, %s", file, what)
				assert.NotContains(t, lower, hex.EncodeToString(s), "%s, %s", file, what)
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
	assert.Equal(t, "unavailable", a.Problem(t), "Problem")
	assert.NotEmpty(t, a.Header.Get("Retry-After"), "Retry-After")
}
