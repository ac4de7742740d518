package archiver_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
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

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// threeNodes is a cluster with one log and shared keys. The first node is the leader.
type threeNodes struct {
	testing.TB
	nodes  []*node
	keys   *keys.Store
	secret *backup.Secret
	from   [2]string // data, keys

	drill func() error

	mu        sync.Mutex
	log       []state.Entry
	forgotten uint64 // compacted entries
}

type node struct {
	*archiver.Archiver
	state *state.State
	stop  func()
}

func newThreeNodes(t testing.TB) *threeNodes {
	c := &threeNodes{TB: t, drill: func() error { return nil }, from: [2]string{t.TempDir(), t.TempDir()}}
	var err error
	c.keys, err = keys.Create(t.TempDir(), "clu_a", rand.Reader, func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(t.TempDir(), "key"))
		return err
	})
	must(t, err)
	t.Cleanup(c.keys.Seal)
	c.secret, err = backup.NewSecret(rand.Reader)
	must(t, err)
	for _, id := range []string{"nod_a", "nod_b", "nod_c"} {
		n := &node{}
		dir := t.TempDir()
		n.state, err = state.Open(filepath.Join(dir, "state.db"), true)
		must(t, err)
		t.Cleanup(func() { n.state.Close() })
		blobs, err := blob.Open(dir, blob.Config{})
		must(t, err)
		n.Archiver = archiver.New(archiver.Config{
			Proposer: &proposal.Proposer{Node: id, Cluster: c, Now: time.Now, Rand: rand.Reader}, Cluster: "clu_a", State: n.state, Keys: c.keys, Blobs: blobs,
			Raft: c, Peers: c, Voters: func() []string { return []string{"nod_a", "nod_b", "nod_c"} }, Dir: filepath.Join(dir, "backup"),
			HasSpace:   func(uint64) bool { return true },
			Checkpoint: func(_ context.Context, log string) ([]byte, error) { return []byte("signed " + log), nil },
			Drill: func(context.Context, *backup.Archive, *backup.KeyArchive, uint64, string) (map[string]string, error) {
				return map[string]string{"by": id}, c.drill()
			},
			Every: 20 * time.Millisecond, Log: slog.New(slog.DiscardHandler),
		})
		c.nodes = append(c.nodes, n)
	}
	c.do(command.Type_FOUND, &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: make([]byte, 32), Version: command.Version}, "cluster.found")
	to := archiver.Targets{Data: backup.Location{Address: c.from[0]}, Keys: backup.Location{Address: c.from[1]}}
	_, err = c.nodes[0].Enable(t.Context(), access.Caller{Client: "cli_a", Authn: access.ByKey}, to, c.secret.Text(), false)
	must(t, err)
	return c
}

// Propose applies an entry on all nodes at once.
func (c *threeNodes) Propose(_ context.Context, cmd *command.Command) (a *command.Answer, err error) {
	b, err := command.Encode(cmd)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := state.Entry{Index: uint64(len(c.log)) + 1, Term: 1, Data: b}
	c.log = append(c.log, e)
	for _, n := range c.nodes {
		all, err := n.state.Apply([]state.Entry{e})
		if err != nil {
			return nil, err
		}
		a = all[0]
	}
	return a, nil
}

// Others returns no nodes: the tests of package appliance cover the probes.
func (c *threeNodes) Others() []string { return nil }

func (c *threeNodes) Do(string, *http.Request) (*http.Response, error) {
	return nil, errors.ErrUnsupported
}

func (c *threeNodes) Status() cluster.Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cluster.Status{Leader: "nod_a", Index: uint64(len(c.log))}
}

func (c *threeNodes) ForEachEntry(from, to uint64, do func(state.Entry) error) error {
	c.mu.Lock()
	log, forgotten := c.log, c.forgotten
	c.mu.Unlock()
	if from <= forgotten {
		return cluster.ErrCompacted
	}
	for _, e := range log[from-1 : to] {
		if err := do(e); err != nil {
			return err
		}
	}
	return nil
}

// forget compacts the log of every node.
func (c *threeNodes) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forgotten = uint64(len(c.log))
}

func (c *threeNodes) do(t command.Type, payload proto.Message, actions ...string) {
	c.Helper()
	cmd, err := command.New(t, payload)
	must(c, err)
	now := time.Now().UnixNano()
	cmd.Id, cmd.ProposedAtNs, cmd.Proposer, cmd.Actor = fmt.Sprint("cmd_", now), now, "nod_a", &command.Actor{Type: "node", Id: "nod_a"}
	for i, action := range actions {
		cmd.Events = append(cmd.Events, &command.Event{Id: fmt.Sprintf("evt_%d_%d", now, i), Action: action, Result: "ok"})
	}
	a, err := c.Propose(c.Context(), cmd)
	must(c, err)
	require.Empty(c, a.Refusal, "Refusal")
}

// run runs a node's archiver until it is stopped.
func (c *threeNodes) run(n *node) {
	ctx, cancel := context.WithCancel(c.Context())
	ended := make(chan struct{})
	go func() { n.Run(ctx); close(ended) }()
	n.stop = func() { cancel(); <-ended }
	c.Cleanup(n.stop)
}

func (c *threeNodes) archive() *backup.Archive {
	c.Helper()
	key, err := c.secret.ArchiveKey()
	must(c, err)
	d, err := backup.OpenDir(c.from[0], "test")
	must(c, err)
	a, err := backup.Open(c.Context(), d, key)
	must(c, err)
	return a
}

// restored waits for the archive to catch up, and returns the state restored from it.
func (c *threeNodes) restored() *state.State {
	c.Helper()
	a := c.archive()
	want, _ := c.nodes[0].state.Applied()
	var last string
	testwait.Until(c, func() bool {
		has, err := a.Extent(c.Context(), 1)
		last = fmt.Sprintf("the archive ends with %d, not %d: %v", has.End, want, err)
		return err == nil && has.End >= want
	}, func() string { return last })
	s, err := a.Rebuild(c.Context(), 1, filepath.Join(c.TempDir(), "state.db"))
	must(c, err)
	c.Cleanup(func() { s.Close() })
	return s
}

// One node writes, and the next takes over if it stops; the leader is last. Entries compacted meanwhile are
// covered by a new copy of the state.
func TestWhoWrites(t *testing.T) {
	c := newThreeNodes(t)
	for _, n := range c.nodes {
		c.run(n)
	}
	for _, n := range []int{1, 2, 0} { // in the order in which they write
		c.do(command.Type_RECORD, nil, "node.start")
		c.restored()
		c.nodes[n].stop()
	}
	c.do(command.Type_RECORD, nil, "node.start")
	c.forget()
	c.do(command.Type_RECORD, nil, "node.start")
	c.run(c.nodes[2])
	c.restored()
	if copies, _, err := c.archive().ListStateCopies(t.Context(), 1); err != nil || len(copies) < 2 || copies[len(copies)-1] <= c.forgotten {
		t.Errorf("copies of the state at %v, %v", copies, err)
	}
}

// The first node runs a restore drill once it has a copy of the state, and reports the result.
func TestDrills(t *testing.T) {
	c := newThreeNodes(t)
	var repaired atomic.Bool
	c.drill = func() error {
		if repaired.Load() {
			return nil
		}
		return backup.ErrDamaged
	}
	c.run(c.nodes[1])
	c.run(c.nodes[2])
	events := func(result string) (n int) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, e := range c.log {
			cmd, _, err := command.Decode(e.Data)
			must(t, err)
			if len(cmd.Events) > 0 && cmd.Events[0].Action == "backup.drill" && cmd.Events[0].Result == result {
				n++
			}
		}
		return n
	}
	until := func(so func() bool) {
		t.Helper()
		testwait.Until(t, so, func() string { return fmt.Sprintf("%+v", c.nodes[1].Status()) })
	}
	until(func() bool { return events("failed") > 0 && strings.Contains(c.nodes[1].Status()[0].Problem, "drill") })
	repaired.Store(true) // the node tries again without a restart or a request
	until(func() bool { return events("ok") == 1 && c.nodes[1].Status()[0].Problem == "" })
	assert.False(t, c.nodes[1].Status()[0].Drilled.IsZero(), "Status[0].Drilled.IsZero")
	assert.False(t, c.nodes[1].Status().DrillOverdue(time.Now()), "DrillOverdue")
}

// sealSegment fills the first segment of the system log, and seals it.
func (c *threeNodes) sealSegment() {
	full := slices.Repeat([]string{"node.start"}, command.MaxEvents)
	for range segment.Leaves / command.MaxEvents {
		c.do(command.Type_RECORD, nil, full...)
	}
	for until := uint64(eventlog.MaxLeavesPerSeal); until <= segment.Leaves; until += eventlog.MaxLeavesPerSeal {
		c.do(command.Type_SEAL_SEGMENT, &command.SealSegment{Log: audit.System, Until: until})
	}
}

// The copy of the state lacks the events that are in sealed segments.
func TestSealedEvents(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	c := newThreeNodes(t)
	c.nodes = c.nodes[:1]
	c.sealSegment()
	c.run(c.nodes[0])
	n := 0
	s := c.restored()
	h, err := s.Log(audit.System).Head()
	must(t, err)
	must(t, s.Log(audit.System).Scan(t.Context(), 0, h.Size, func(int64, []byte) error { n++; return nil }))
	if n <= segment.Leaves {
		t.Errorf("%d events came back", n)
	}
}

// A rolled-back node refuses to continue the archive even if the archive's last entry was compacted, so that
// only the audit logs can be compared.
func TestRollbackBeyondTheLog(t *testing.T) {
	c := newThreeNodes(t)
	snapshot, behind := c.leaveBehind()
	before, err := c.archive().Extent(t.Context(), 1)
	must(t, err)

	c.log, c.nodes = snapshot, []*node{behind}
	for range before.End + 5 {
		c.do(command.Type_RECORD, nil, "node.start")
	}
	c.forget()
	c.run(behind)
	testwait.Until(t, func() bool {
		return behind.CheckServing() != nil
	}, func() string { return fmt.Sprintf("%+v", behind.Status()) })
	behind.stop()
	if after, err := c.archive().Extent(t.Context(), 1); err != nil || after != before {
		t.Errorf("the archive went from %+v to %+v: %v", before, after, err)
	}
}

// A copy of the state takes minutes. If the secret is changed meanwhile, the copy must not seal the
// keys to the old one again.
func TestSecretChangesDuringACopy(t *testing.T) {
	c := newThreeNodes(t)
	n, copying, changed := c.nodes[1], make(chan struct{}), make(chan struct{})
	var ahead atomic.Int64
	n.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	pause := sync.OnceFunc(func() {
		close(copying)
		select {
		case <-changed:
		case <-t.Context().Done():
		}
	})
	n.Checkpoint = func(context.Context, string) ([]byte, error) { pause(); return []byte("signed"), nil }
	c.run(n)
	<-copying
	next, err := backup.NewSecret(rand.Reader)
	must(t, err)
	must(t, n.ChangeSecret(t.Context(), access.Caller{Client: "cli_a", Authn: access.ByKey}, next.Text()))
	ahead.Store(int64(time.Minute))
	close(changed)
	testwait.For(t, "the first backup", func() bool { return n.Status()[0].Index > 0 })
	n.stop()
	dir, err := backup.OpenDir(c.from[1], "test")
	must(t, err)
	copies, err := backup.OpenKeys(t.Context(), dir)
	must(t, err)
	must(t, copies.CheckSecret(t.Context(), next))
	if err := copies.CheckSecret(t.Context(), c.secret); !errors.Is(err, backup.ErrSecret) {
		t.Errorf("the old secret opens a copy of the keys: %v", err)
	}
}

// A node answers requests before it runs its archiver.
func TestBackupIsEnabledBeforeTheArchiverRuns(t *testing.T) {
	c := newThreeNodes(t)
	n, admin := c.nodes[1], access.Caller{Client: "cli_a", Authn: access.ByKey}
	assert.Equal(t, c.from[0], n.Status()[0].Target, "the target in the status")
	assert.False(t, n.Status().DrillOverdue(time.Now().AddDate(1, 0, 0)), "an alarm before the last drill is known")
	assert.Len(t, n.Describe(t.Context()), 1, "the archives")

	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	assert.ErrorIs(t, n.RunNow(impatient, admin), context.Canceled, "a request that does not wait")

	answer := make(chan error)
	go func() { answer <- n.RunNow(t.Context(), admin) }()
	c.run(n)
	require.NoError(t, <-answer, "a request that waits")
	assert.True(t, n.HasCopy(), "a copy of the state is written")
}
