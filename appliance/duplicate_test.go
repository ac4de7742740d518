package appliance_test

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/engine/specimen"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// submitUnstartedJob submits a session for a new person that no worker starts.
func submitUnstartedJob(t *testing.T, in *appliance.Node, home *appliancetest.Tenant) jobs.Job {
	t.Helper()
	op := home.Key(t, access.Operator, access.Reviewer)
	id := op.Filled(t)
	s := in.Records()
	c := callerOf(home, op)
	_, err := s.Propose(t.Context(), c, command.Type_SUBMIT, &command.Submit{Session: id, Node: s.Node}, nil,
		proposal.Event(c, audit.SessionSubmit, "session", id))
	require.NoError(t, err)
	return jobs.Job{Tenant: home.ID, Session: id, Attempt: 1}
}

// waitForOutcome returns a decided session's outcome and the rules that led to it.
func waitForOutcome(t *testing.T, op *appliancetest.Client, id string) (string, []string) {
	t.Helper()
	var s struct {
		State    string
		Decision struct{ Reasons []struct{ Rule string } }
	}
	op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200).JSON(t, &s)
	var rules []string
	for _, r := range s.Decision.Reasons {
		rules = append(rules, r.Rule)
	}
	return s.State, rules
}

func isDuplicate(state string, rules []string) bool {
	return state == "review" && slices.Equal(rules, []string{"face.unique.failed"})
}

// When one new face is verified concurrently under different names, one is first and all others find it.
func TestTwoAtOnce(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, in := startWithInternals(t)
	in.Jobs().Pause() // the test runs the jobs itself
	rounds, together := 6, 3
	for round := range rounds {
		home := n.Tenant(t) // an empty gallery
		op := home.Key(t, access.Operator, access.Reviewer)
		var all []jobs.Job
		for range together {
			all = append(all, submitUnstartedJob(t, in, home))
		}
		var group sync.WaitGroup
		for _, j := range all {
			group.Go(func() {
				assert.NoError(t, in.Pipeline().Work(t.Context(), j))
			})
		}
		group.Wait()
		approved, duplicates := 0, 0
		for _, j := range all {
			switch state, rules := waitForOutcome(t, op, j.Session); {
			case state == "approved":
				approved++
			case isDuplicate(state, rules):
				duplicates++
			default:
				t.Errorf("round %d: %s %v", round, state, rules)
			}
		}
		assert.Equal(t, 1, approved, "round %d: approved", round)
		assert.Equal(t, together-1, duplicates, "round %d: duplicates", round)
	}
}

// A face enrolled outside the tenant lock, after the last search, is found too: the state requires another
// search.
func TestSearchAgain(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	in.Jobs().Pause()
	home := n.Tenant(t)
	op := home.Key(t, access.Operator, access.Reviewer)
	first, second := submitUnstartedJob(t, in, home), submitUnstartedJob(t, in, home)
	c := in.KYCConfig()
	loaded := make(chan struct{}, 1)
	beyond := faces.NewManager(faces.ManagerConfig{State: c.Store.State, Keys: c.Store.Keys, Dir: t.TempDir(), HasSpace: func(uint64) bool { return true },
		Spaces: faces.SpacesOf(c.Models), Log: c.Store.Log, Rand: rand.Reader,
		Fatal: func(err error) { t.Error(err) }, Loaded: func() { loaded <- struct{}{} }})
	beyond.Load()
	<-loaded
	defer beyond.Drop()
	c.Galleries = beyond // with its own tenant lock, as on another node
	_, other := kyc.New(c)
	proposals := 0
	_, s := servicesWithHook(in, func(cmd *command.Command) {
		if cmd.Type != command.Type_COMPLETE {
			return
		}
		if proposals++; proposals == 1 {
			assert.NoError(t, other.Work(t.Context(), first))
		}
	})
	require.NoError(t, s.Work(t.Context(), second))
	if state, rules := waitForOutcome(t, op, first.Session); state != "approved" {
		t.Errorf("the first: %s %v", state, rules)
	}
	state, rules := waitForOutcome(t, op, second.Session)
	assert.True(t, isDuplicate(state, rules), "the second, proposed %d times: isDuplicate: %s, %v", proposals, state, rules)
	assert.Equal(t, 2, proposals, "the second, proposed %d times: proposals", proposals)
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 2, counts["decision.make"], "counts[decision.make]")
	assert.Equal(t, 2, counts["template.enrol"], "counts[template.enrol]")
}

// verifyNewCustomer verifies the face under a new name.
func verifyNewCustomer(t *testing.T, op *appliancetest.Client) (string, []string) {
	t.Helper()
	id := op.Filled(t)
	op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
	return waitForOutcome(t, op, id)
}

// A sealed node has no gallery. Once unsealed, it finds earlier enrolments.
func TestDuplicateAfterTheSeal(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, in := startWithInternals(t)
	op := n.Home.Key(t, access.Operator, access.Reviewer)
	state, rules := verifyNewCustomer(t, op)
	require.Equal(t, "approved", state, "state: %v", rules)
	ready := func(want bool) {
		t.Helper()
		if ok, why := in.KYCConfig().Galleries.Ready(); ok != want {
			t.Errorf("ready %v: %s", ok, why)
		}
	}
	ready(true)
	late := op.Filled(t)
	in.Jobs().Pause() // else it is decided before the seal is closed
	op.Do(t, "POST", "/v1/sessions/"+late+"/submit", nil).Want(t, 202)
	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	ready(false)
	templates, bytes := in.KYCConfig().Galleries.Size()
	assert.Zero(t, templates, "templates")
	assert.Zero(t, bytes, "bytes")
	n.Home.Admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(`{"file":true}`)).Want(t, 200)
	// the pool resumes by itself
	state, rules = waitForOutcome(t, op, late)
	assert.True(t, isDuplicate(state, rules), "isDuplicate: %s, %v", state, rules)
	ready(true)
	state, rules = verifyNewCustomer(t, op)
	assert.True(t, isDuplicate(state, rules), "isDuplicate: %s, %v", state, rules)
}

// A restarted node finds earlier enrolments, both from the templates and from a snapshot.
func TestDuplicateAfterAStart(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	var in *appliance.Node // the running instance
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) { in = n }))
	op := n.Home.Key(t, access.Operator, access.Reviewer)
	state, rules := verifyNewCustomer(t, op)
	require.Equal(t, "approved", state, "state: %v", rules)
	folder := filepath.Join(n.Data, "gallery")
	n.Restart(t, func() {
		files, err := os.ReadDir(folder)
		require.NoError(t, err, "a snapshot of one face")
		assert.Empty(t, files, "a snapshot of one face: files")
	})
	if state, rules := verifyNewCustomer(t, op); !isDuplicate(state, rules) {
		t.Errorf("from the templates: %s %v", state, rules)
	}
	blockMany(t, in, n.Home, 300) // enough to trigger a snapshot
	n.Restart(t, func() {
		files, err := os.ReadDir(folder)
		require.NoError(t, err)
		assert.Len(t, files, 2, "files")
	})
	if state, rules := verifyNewCustomer(t, op); !isDuplicate(state, rules) {
		t.Errorf("from the snapshot: %s %v", state, rules)
	}
	if strings.Contains(n.Log(), "cannot be used") {
		t.Error("the snapshot was not used")
	}
	s, err := in.KYCConfig().Galleries.Stats(n.Home.ID)
	require.NoError(t, err)
	assert.NotZero(t, s.Snapshot, "Snapshot")
	assert.Equal(t, 300, s.Blocklist.Templates, "Blocklist.Templates")
	assert.Equal(t, 1, s.Subjects.Templates, "Subjects.Templates")
	assert.Equal(t, 2, s.Applicants.Templates, "Applicants.Templates")
}

// blockMany puts invented faces on the blocklist.
func blockMany(t *testing.T, in *appliance.Node, home *appliancetest.Tenant, many int) {
	t.Helper()
	s := in.Records()
	invented := specimen.NewTemplateGenerator(1, in.Builtin[0].Dimension())
	model := in.Builtin[0].Calibration.Match.EmbeddingID
	var row *command.Tenant
	require.NoError(t, s.State.View(func(v *state.View) (err error) { row, err = v.Tenant(home.ID); return err }))
	owner, err := s.Keys.Tenant(home.ID, row.Key)
	require.NoError(t, err)
	c := callerOf(home, home.Key(t, access.Operator))
	var group sync.WaitGroup
	for part := range 20 { // concurrently, since each waits for the disk
		group.Go(func() {
			for i := part; i < many; i += 20 {
				if err := blockOne(t.Context(), s, c, owner, model, invented.Template(uint64(i), 0)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	group.Wait()
}

func blockOne(ctx context.Context, s *records.Store, c access.Caller, owner *keys.Tenant, model string, vector []float32) error {
	now := time.Now()
	b := &command.Blocked{Id: id.New(id.Block, now, rand.Reader), Tenant: c.Tenant, Subject: id.New(id.Subject, now, rand.Reader),
		CreatedBy: c.Client, CreatedNs: now.UnixNano(), Sealed: []byte("why")}
	u, wrapped, err := owner.NewSubject(b.Subject)
	if err != nil {
		return err
	}
	sealed, err := u.Seal(faces.TemplatePlace(model, b.Id), faces.EncodeVector(vector))
	if err != nil {
		return err
	}
	_, err = s.Propose(ctx, c, command.Type_BLOCK,
		&command.Block{Blocked: b, Subject: &command.Subject{Id: b.Subject, Tenant: c.Tenant, Key: wrapped, CreatedNs: b.CreatedNs},
			Template: &command.Template{Session: b.Id, Model: model, Sealed: sealed}}, nil, proposal.Event(c, audit.BlocklistAdd, "blocklist_entry", b.Id))
	return err
}
