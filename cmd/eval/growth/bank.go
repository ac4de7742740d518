package growth

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/cmd/eval/member"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	tenant   = "ten_a"
	client   = "cli_a"
	node     = "nod_a"
	queue    = "review"
	pageSize = 50
	// commitEvery is the number of entries per commit: 100 ms of a node at its highest rate.
	commitEvery = 500
)

// bank is a state with one tenant, to which commands are applied directly.
type bank struct {
	state    *state.State
	index    uint64
	sessions int
	err      error // the first failure, after which nothing is applied
}

func openBank(path string) (*bank, error) {
	s, err := state.Open(path, true)
	if err != nil {
		return nil, err
	}
	s.DisableSync()
	return &bank{state: s}, nil
}

// fill founds the cluster and adds sessions. It returns the size of the file's contents.
func (b *bank) fill(ctx context.Context, sessions int) (float64, error) {
	code := member.Bytes(32)
	b.apply(command.Type_FOUND, "", audit.ClusterFound, &command.Found{Cluster: "clu_a", Node: node, SetupCode: code, Version: command.Version})
	b.apply(command.Type_SETUP, "", audit.SetupComplete, &command.Setup{SetupCode: code, Tenant: &command.Tenant{Id: tenant, Name: "Bank", Key: code},
		Admin: &command.Client{Id: client, Tenant: tenant, Roles: []string{state.PlatformAdmin}, Key: code}})
	b.apply(command.Type_TICK, "", "", &command.Tick{}) // ends the backfills while there is nothing to visit
	for range sessions {
		if err := errors.Join(b.verify(), ctx.Err()); err != nil {
			return 0, err
		}
	}
	s, err := b.state.Snapshot() // its size excludes the space that the file has reserved
	if err != nil {
		return 0, err
	}
	return float64(s.Size), s.Close()
}

// apply applies a command with one event, or with none if action is empty. A refusal is a failure.
func (b *bank) apply(t command.Type, tenant string, action audit.Action, payload proto.Message) *command.Answer {
	if b.err != nil {
		return nil
	}
	var c *command.Command
	if c, b.err = command.New(t, payload); b.err != nil {
		return nil
	}
	c.Id, c.Tenant, c.ProposedAtNs, c.Proposer = member.NewID(id.Command), tenant, time.Now().UnixNano(), node
	c.Actor = &command.Actor{Type: "client", Id: client, Authn: "key"}
	if action != "" {
		c.Events = []*command.Event{{Id: member.NewID(id.Event), Action: string(action), Result: string(audit.OK)}}
	}
	b.index++
	entry := state.Entry{Index: b.index, Term: 1}
	if entry.Data, b.err = command.Encode(c); b.err != nil {
		return nil
	}
	var answers []*command.Answer
	switch answers, b.err = b.state.Apply([]state.Entry{entry}); {
	case b.err != nil:
		return nil
	case answers[0].Refusal != "":
		b.err = fmt.Errorf("%v was refused: %s", t, answers[0].Refusal)
	case b.index%commitEvery == 0:
		b.err = b.state.Commit()
	}
	return answers[0]
}

// verify takes a session from its creation to its result. Every second one goes to review.
func (b *bank) verify() error {
	session, subject, now := member.NewID(id.Session), member.NewID(id.Subject), time.Now().UnixNano()
	b.apply(command.Type_CREATE_SESSION, tenant, audit.SessionCreate, &command.CreateSession{
		Session: &command.Session{Id: session, Tenant: tenant, Kind: state.KindIdentity, CreatedBy: client, CreatedNs: now,
			ExpiresNs: now + int64(time.Hour), TtlNs: int64(time.Hour), Consent: &command.Consent{TextVersion: "1", GivenAtNs: now, Channel: "branch"}},
		Subject: &command.Subject{Id: subject, Tenant: tenant, Key: member.Bytes(80), CreatedNs: now}})
	for _, slot := range state.RequiredSlots(state.KindIdentity) {
		b.apply(command.Type_ADD_EVIDENCE, tenant, audit.SessionEvidenceAdd, &command.AddEvidence{Session: session,
			Evidence: &command.Evidence{Id: member.NewID(id.Evidence), Slot: slot, Class: "image/jpeg", Blob: hex.EncodeToString(member.Bytes(32)),
				Stored: 5000, Size: 4900, AddedNs: now, Request: member.Bytes(32)}})
	}
	b.apply(command.Type_SUBMIT, tenant, audit.SessionSubmit, &command.Submit{Session: session, Node: node})
	result := &command.Complete{Session: session, Attempt: 1, Outcome: state.Approved, Reasons: []string{"score"},
		Result: &command.Result{Session: session, Summary: member.Bytes(256), Detail: member.Bytes(256), Rules: "default"}}
	if b.sessions++; b.sessions%2 == 0 {
		result.Outcome, result.Triage = state.InReview, &command.Triage{Priority: 3, WithinNs: int64(24 * time.Hour), Desk: queue}
	}
	b.apply(command.Type_COMPLETE, tenant, audit.DecisionMake, result)
	return b.err
}

func (b *bank) tick() error {
	b.apply(command.Type_TICK, "", "", &command.Tick{})
	return errors.Join(b.err, b.state.View(func(v *state.View) error {
		if v.HasDueWork(time.Now().UnixNano()) {
			return errors.New("a TICK has left work undone")
		}
		return nil
	}))
}

func (b *bank) claimAndRelease() error {
	claimed := b.apply(command.Type_CLAIM_CASE, tenant, audit.ReviewClaim, &command.ClaimCase{Desks: []string{queue}})
	b.apply(command.Type_RELEASE_CASE, tenant, audit.ReviewRelease, &command.ReleaseCase{Session: id.WithKind(id.Session, claimed.GetId())})
	return b.err
}

func (b *bank) listSessions() error {
	return b.state.View(func(v *state.View) error {
		_, err := v.SessionsInRange(tenant, state.SessionRange{Newest: true}, pageSize)
		return err
	})
}

func (b *bank) listCases() error {
	return b.state.View(func(v *state.View) error {
		_, listErr := v.Cases(tenant, queue, "", pageSize)
		_, countErr := v.CountCases(tenant, queue, client, time.Now().UnixNano())
		return errors.Join(listErr, countErr)
	})
}
