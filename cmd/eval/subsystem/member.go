package subsystem

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster"
	"gatehouse/cmd/eval/past"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// member is a node's Raft log and state, without the rest of the node.
type member struct {
	Node  *cluster.Node
	State *state.State
	acts  *proposal.Proposer

	stop  context.CancelFunc
	ended chan struct{} // closed when the member stops
	how   error         // why it stopped
}

// openMember creates the log and the state in dir. The caller must then call run.
func openMember(ctx context.Context, dir string, c cluster.Config, start cluster.StartMode) (_ *member, err error) {
	m := &member{ended: make(chan struct{})}
	if m.State, err = state.Open(filepath.Join(dir, "state.db"), true); err != nil {
		return nil, err
	}
	c.Dir, c.State = filepath.Join(dir, "raft"), m.State
	if m.Node, err = cluster.Open(ctx, c, start); err != nil {
		return nil, errors.Join(err, m.State.Close())
	}
	m.acts = &proposal.Proposer{Node: c.ID, Cluster: m.Node, Now: time.Now, Rand: rand.Reader}
	return m, nil
}

// run runs the member until it is closed.
func (m *member) run(ctx context.Context) {
	ctx, m.stop = context.WithCancel(ctx)
	go func() {
		m.how = m.Node.Run(ctx)
		close(m.ended)
	}()
}

// Close stops the member. The error includes the cause if it had stopped earlier.
func (m *member) Close() error {
	m.stop()
	<-m.ended
	return errors.Join(m.how, m.Node.Close(), m.State.Close())
}

// addSubject stores a new person with a wrapped key, by opening a session.
func (m *member) addSubject(ctx context.Context, tenant, subject string, key []byte) error {
	now, by := time.Now(), access.Caller{Tenant: tenant}
	u := &command.Subject{Id: subject, Tenant: tenant, Key: key, CreatedNs: now.UnixNano()}
	s := &command.Session{Id: past.NewID(id.Session), Tenant: tenant, Kind: state.KindIdentity, CreatedNs: now.UnixNano(),
		ExpiresNs: now.Add(time.Hour).UnixNano(), TtlNs: int64(time.Hour), Consent: &command.Consent{}}
	_, err := m.acts.Propose(ctx, by, command.Type_CREATE_SESSION, &command.CreateSession{Session: s, Subject: u}, nil,
		proposal.Event(by, audit.SessionCreate, "session", s.Id))
	return err
}

// noPeers stands for the other nodes of a cluster of one.
type noPeers struct{}

func (noPeers) Others() []string                                 { return nil }
func (noPeers) Do(string, *http.Request) (*http.Response, error) { return nil, errors.ErrUnsupported }
