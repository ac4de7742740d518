// Package proposal turns a caller's action into a command with audit events, proposes it, and converts a
// refusal to a problem.
//
// A proposal runs to completion even if its caller disconnects; otherwise a committed command could miss its
// follow-up work. The package makes no authorisation decisions: the state and package access do.
package proposal

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// commitTimeout limits the wait for a commit. The node itself detects a disk that stalls for longer.
const commitTimeout = 30 * time.Second

// QuotaPause is the retry delay after the per-minute verification quota is exceeded.
const QuotaPause = 10 * time.Second

// Cluster commits commands.
type Cluster interface {
	Propose(context.Context, *command.Command) (*command.Answer, error)
}

// Proposer builds and proposes commands. It is safe for concurrent use.
type Proposer struct {
	Node    string
	Cluster Cluster
	Now     func() time.Time
	Rand    io.Reader
	// Location holds the node's zone, site and country.
	Location audit.Location

	compressors sync.Pool // of *flate.Writer; each has a megabyte, and a decision needs several in the tenant's turn
}

// Backend is what most services need of their node. Their configurations embed it.
type Backend struct {
	*Proposer
	// Cluster provides the read barrier that precedes a read of the state for a caller.
	Cluster interface{ Read(context.Context) error }
	State   *state.State
	Keys    *keys.Store
	Log     *slog.Logger
}

// Here returns this node's location, as a decision records it.
func (p *Proposer) Here() audit.Location {
	l := p.Location
	l.Node = p.Node
	return l
}

// Idempotency identifies a request for retries. It is nil if the client sent no idempotency key.
type Idempotency struct {
	Key, Request []byte // 32 bytes each
	Answer       []byte // encrypted response, if it cannot be rebuilt from the state
}

// NewIdempotency builds an Idempotency from the client's key and the request's hash. Both are stored as blind
// indexes under the tenant's key, so they reveal nothing about the request.
func NewIdempotency(t *keys.Tenant, key string, request [32]byte) (*Idempotency, error) {
	sum := sha256.Sum256([]byte(key))
	k, err := t.BlindIndex("idempotency_key", sum[:])
	if err != nil {
		return nil, err
	}
	r, err := t.BlindIndex("idempotency_request", request[:])
	return &Idempotency{Key: k, Request: r}, err
}

// Event returns a new audit event for the caller's request.
func Event(c access.Caller, action audit.Action, kind, object string) *command.Event {
	return &command.Event{Action: string(action), ObjectType: kind, ObjectId: object, Result: string(audit.OK),
		Reason: c.Purpose, RequestId: c.Request, Route: c.Route}
}

// NewID returns a new NewID for an object that a command creates.
func (p *Proposer) NewID(k id.Kind) string { return id.New(k, p.Now(), p.Rand) }

// Propose proposes a command for the caller's tenant and waits for the commit. It returns a *Problem if the
// state refused it or holds it for a second person, or an error of package command or the cluster. After a cluster error the outcome may be
// unknown.
func (p *Proposer) Propose(ctx context.Context, c access.Caller, t command.Type, payload proto.Message, idem *Idempotency,
	events ...*command.Event) (*command.Answer, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	cmd, err := command.New(t, payload)
	if err != nil {
		return nil, err
	}
	now := p.Now()
	cmd.Id, cmd.Tenant, cmd.ProposedAtNs, cmd.Proposer = id.New(id.Command, now, p.Rand), c.Tenant, now.UnixNano(), p.Node
	cmd.Actor = p.actor(c)
	if idem != nil {
		cmd.Idempotency = &command.Idempotency{Principal: cmd.Actor.Id, Key: idem.Key, Request: idem.Request, Answer: idem.Answer}
	}
	for _, e := range events {
		e.Id = id.New(id.Event, now, p.Rand)
		if audit.Action(e.Action).RecordsLocation() {
			e.Facts = p.Location.AddTo(e.Facts)
		}
	}
	cmd.Events = events
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTimeout)
	defer cancel()
	a, err := p.commit(ctx, c.Seen, cmd)
	if err != nil {
		return nil, err
	}
	if a.Proposal != "" {
		return a, problem.Awaiting(a.Proposal)
	}
	return a, Refusal(state.Refusal(a.Refusal))
}

// Record commits audit events without changing anything else.
func (p *Proposer) Record(ctx context.Context, c access.Caller, events ...*command.Event) error {
	_, err := p.Propose(ctx, c, command.Type_RECORD, nil, nil, events...)
	return err
}

// RecordIdempotent is like Record for a request with an idempotency key. A retry shows the data again, so it
// is recorded again.
func (p *Proposer) RecordIdempotent(ctx context.Context, c access.Caller, idem *Idempotency, e *command.Event) error {
	a, err := p.Propose(ctx, c, command.Type_RECORD, nil, idem, e)
	if err == nil && a.Replay != nil {
		err = p.Record(ctx, c, e)
	}
	return err
}

// actor returns the audit actor for a caller: a user, a client, the holder of the setup code, anonymous, or
// the node itself if there is no caller.
func (p *Proposer) actor(c access.Caller) *command.Actor {
	switch {
	case strings.HasPrefix(c.Client, string(id.User)+"_"):
		return &command.Actor{Type: "user", Id: c.Client, Authn: c.Authn}
	case c.Authn == access.ByTicket:
		return &command.Actor{Type: state.ActorCustomer, Id: c.Client, Authn: c.Authn}
	case c.Client != "":
		return &command.Actor{Type: "client", Id: c.Client, Authn: c.Authn}
	case c.Authn == access.ByCode:
		return &command.Actor{Type: "setup", Id: "setup", Authn: c.Authn}
	case c.Authn == "":
		return &command.Actor{Type: "node", Id: p.Node}
	}
	return &command.Actor{Type: "anonymous", Authn: c.Authn}
}

// LookupReplay returns the result of an earlier request with the same idempotency key, or nil if there was
// none. Error: problem KeyReused.
func LookupReplay(s *state.State, principal string, idem *Idempotency) (*command.Replay, error) {
	if idem == nil {
		return nil, nil
	}
	r, err := state.Read(s, func(v *state.View) (*command.Replay, error) {
		return v.IdempotencyRecord(principal, [32]byte(idem.Key))
	})
	switch {
	case err == nil && string(r.Request) != string(idem.Request):
		return nil, Refusal(state.KeyReused)
	case err == nil:
		return r, nil
	case errors.Is(err, state.ErrNotFound):
		return nil, nil
	}
	return nil, err
}
