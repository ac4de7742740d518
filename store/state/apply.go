package state

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// IdempotencyTTL is how long a request's idempotency key is kept, measured by command timestamps.
const IdempotencyTTL = 24 * time.Hour

// VersionID is the id in the response to a FINALISE command.
const VersionID = "version"

// applier adds to a command's context what the rules of this package share.
type applier struct {
	rule.Context
	entryCounters
	clockSteady  bool                  // the clock has not jumped recently
	isQuiet      bool                  // a migration is at work, of which no webhook is told
	fault        error                 // first fault in a task of this TICK
	approved     *command.OpenProposal // that the command approves, if any
	touchedCases []touchedCase         // the customers whose case is settled at the end of the entry
	afterFlush   func() error          // changes how rows are stored, which is no part of the state hash
}

// entryCounters tracks what an entry has used so far.
type entryCounters struct {
	rowBudget    int    // rows of personal data that this entry may still delete
	linked       int    // linked subjects erased together with the requested subject
	expiryEvents uint64 // events written for expired data
	applicants   int    // number of applicants enrolled
	enrolled     bool   // a customer or blocked face was enrolled under the entry's index
}

// newApplier returns an applier of the command c, which is the entry e.
func newApplier(tx db.Tx, c *command.Command, e Entry) *applier {
	return &applier{Context: rule.Context{
		Tx:      tx,
		Command: c,
		Index:   e.Index,
		Term:    e.Term,
		Answer:  &command.Answer{Index: e.Index},
	}}
}

func (a *applier) run(payload proto.Message) error {
	if err := cmp.Or(a.redateStraggler(), a.checkWellFormed()); err != nil {
		return err
	}
	if done, err := a.answerDuplicate(); done || err != nil {
		return err
	}
	// A recovering node has no peers to finalise with, so START_EPOCH raises the version itself.
	if !a.IsVersionActive(command.MinVersion(a.Type)) && a.Type != command.Type_START_EPOCH {
		return rule.Refuse(VersionUnsupported)
	}
	if rule.IsLegacy(a, sinceIncrementalErase) {
		a.rowBudget = math.MaxInt
	}
	a.LegacyDefects = rule.IsLegacy(a, sinceRuleFixes)
	if a.Tenant != "" && rule.IsImporting(a, a.Tenant) {
		return rule.Refuse(NoTenant)
	}
	if err := a.checkTenantStatus(); err != nil {
		return err
	}
	if err := a.checkPrecondition(); err != nil {
		return err
	}
	if err := a.dispatchOrHold(payload); err != nil {
		return err
	}
	if err := a.settleCases(); err != nil {
		return err
	}
	if err := a.noteSecondAdmins(); err != nil {
		return err
	}
	if err := a.recordEvents(a.Events); err != nil {
		return err
	}
	if err := a.settleStatuses(); err != nil {
		return err
	}
	if now := a.ProposedAtNs; now > int64(db.MetaUint64(a, table.MetaTime)) {
		a.Put(table.Meta, table.MetaTime, binary.BigEndian.AppendUint64(nil, uint64(now)))
	}
	if err := a.storeIdempotencyKey(); err != nil {
		return err
	}
	if a.Type == command.Type_FINALISE { // set last: in earlier releases the idempotency record has no id
		a.Answer.Id = VersionID
	}
	return a.answerWithVersion()
}

// recordOnly is the rule of RECORD, which changes nothing but the record of availability. Its purpose is its events.
func (a *applier) recordOnly(p *command.Tick) error {
	if err := a.recordProbe(p.Probe); err != nil || a.Tenant == "" {
		return err
	}
	_, err := db.LoadShared[command.Tenant](a, table.Tenants, table.Key(a.Tenant))
	if errors.Is(err, ErrNotFound) {
		return rule.Refuse(NoTenant)
	}
	return err
}

// answerDuplicate reports whether the request was already applied under its idempotency key, and if so sets
// the stored response.
func (a *applier) answerDuplicate() (bool, error) {
	id := a.Idempotency
	if id == nil {
		return false, nil
	}
	r, err := db.Load[command.Replay](a, table.Replays, table.Key(id.Principal, string(id.Key)))
	switch {
	case errors.Is(err, ErrNotFound):
		return false, nil
	case err != nil:
		return false, err
	case string(r.Request) != string(id.Request):
		return false, rule.Refuse(KeyReused)
	}
	a.Answer.Replay, a.Answer.Id = r, r.Id
	return true, nil
}

func (a *applier) storeIdempotencyKey() error {
	id := a.Idempotency
	if id == nil {
		return nil
	}
	r := &command.Replay{Request: id.Request, Id: a.Answer.Id, Answer: id.Answer, AtNs: a.ProposedAtNs, Type: a.Type, Index: a.Index}
	a.Put(table.ReplaysByTime, table.Key(table.Uint64Key(uint64(r.AtNs))+id.Principal, string(id.Key)), nil)
	return a.Store(table.Replays, table.Key(id.Principal, string(id.Key)), r)
}

// recordEvents appends events to the command's audit log.
func (a *applier) recordEvents(events []*command.Event) error {
	for i, e := range events {
		seq, err := eventlog.Append(&a.Context, eventlog.LogOf(&a.Context), e)
		if err != nil {
			return err
		}
		if i == 0 {
			a.Answer.Log, a.Answer.Seq = eventlog.LogOf(&a.Context), seq
		}
	}
	return nil
}

// recordRefusal logs the refusal of the command instead of its events.
func (a *applier) recordRefusal(code Refusal) error {
	log := eventlog.LogOf(&a.Context)
	if a.Tenant != "" && (a.Get(table.Tenants, table.Key(a.Tenant)) == nil || rule.IsTenantDeleted(a, a.Tenant)) {
		log = audit.System
	}
	if a.Get(table.Meta, table.MetaFound) == nil {
		return fmt.Errorf("%w: %v command before the cluster was bootstrapped", ErrUnusable, a.Type)
	}
	e := &command.Event{
		Id:     a.DeriveEventID(0),
		Action: string(audit.CommandRefused),
		Result: string(audit.Refused),
		Reason: string(code),
		Facts:  map[string]string{"command": a.Type.String()},
	}
	if len(a.Events) > 0 {
		first := a.Events[0]
		e.ObjectType, e.ObjectId, e.RequestId, e.Route = first.ObjectType, first.ObjectId, first.RequestId, first.Route
	}
	seq, err := eventlog.Append(&a.Context, log, e)
	var r rule.RefusalError
	if errors.As(err, &r) { // the refusal event was invalid too: retry without the values from the command
		e = &command.Event{Id: a.DeriveEventID(0), Action: string(audit.CommandRefused), Result: string(audit.Refused), Reason: string(code)}
		a.Actor, a.Proposer, a.ProposedAtNs = &command.Actor{Type: "unknown"}, "unknown", max(a.ProposedAtNs, 1)
		seq, err = eventlog.Append(&a.Context, log, e)
	}
	a.Answer.Log, a.Answer.Seq = log, seq
	return err
}
