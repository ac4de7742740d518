package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/terminal"
	"gatehouse/engine/picture"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// maxReadings bounds a node's memory for readings, each of which may hold a few MiB. One tenant gets half of them.
	maxReadings       = 64
	maxTenantReadings = maxReadings / 2
	// maxMRZReaders limits the pictures that are decoded for readings at the same time. Each takes a fraction of a second.
	maxMRZReaders = 2
	// mrzTimeout ends the wait for that before a relay gives the node up.
	mrzTimeout = 20 * time.Second
)

// ChipReading describes one reading of a chip through a relay.
type ChipReading struct {
	Session   string
	CAN       string // the card access number; if it is empty, the MRZ in the session's picture opens the chip
	MaxAnswer int    // the most data bytes that the reader can receive at once
	Progress  func(percent int)
}

// CheckChipReading returns a problem if a session cannot start a reading now.
func (s *Service) CheckChipReading(c access.Caller, session string) error {
	_, err := s.loadForReading(c, session)
	return err
}

func (s *Service) loadForReading(c access.Caller, session string) (*command.Session, error) {
	row, err := s.store.Session(c.Tenant, session)
	if err != nil {
		return nil, err
	}
	if _, _, err := s.store.Subject(c.Tenant, row.Subject); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkTakesChips(c), checkTakesSlot(row, state.SlotChip)); err != nil {
		return nil, err
	}
	isFinalised, err := state.Read(s.store.State, func(v *state.View) (bool, error) { return v.HasSafeDefaults(), nil })
	if err != nil {
		return nil, err
	}

	switch why := state.ChipReadingRefusal(row); {
	case !isFinalised: // a node of the release before could neither count the reading, nor verify its proof
		return nil, problem.New(problem.ClusterState, "chips cannot be read until the cluster's upgrade is finalised").
			WithAdvice("go on with pictures, or upload the chip's files")
	case why == state.TriesUsedUp:
		return nil, problem.New(problem.TriesUsedUp, "the session has no readings of a chip left").WithAdvice("go on with pictures, or begin a new session").
			WithLimit(fmt.Sprintf("%d started, %d stored", state.MaxChipReadings, state.MaxTries(state.SlotChip)))
	case why != "":
		return nil, proposal.Refusal(why)
	case state.EvidenceIn(row, state.SlotFront).GetUnaccepted() != "": // the chip would stay, and contradict the next document
		return nil, problem.New(problem.SessionClosed, "the session waits for another document").WithAdvice("send its picture first")
	}
	return row, nil
}

// ReadChip opens a chip through a relay, reads it, and stores its files with the proof that this node has seen. It stores nothing of
// a reading that breaks off. Like an upload, it does not tell whether the chip is genuine. Errors: *chiprelay.Failure, or a problem.
func (s *Service) ReadChip(ctx context.Context, c access.Caller, r ChipReading, relay terminal.Relay) error {
	row, err := s.loadForReading(c, r.Session)
	if err != nil {
		return err
	}
	if !s.readings.add(c.Tenant) {
		return chiprelay.Fail(chiprelay.Unavailable, "the node is reading too many chips; read the chip again")
	}
	defer s.readings.remove(c.Tenant)

	options := terminal.Options{Access: terminal.Access{CAN: r.CAN}, MaxAnswer: r.MaxAnswer, Nonce: row.ChipNonce, Progress: r.Progress}
	if r.CAN == "" {
		if options.Access, err = s.readAccess(ctx, row); err != nil {
			return err
		}
	}
	begun := proposal.Event(c, audit.SessionChipRead, "session", row.Id)
	begun.Subject = row.Subject
	if _, err := s.store.Propose(ctx, c, command.Type_BEGIN_CHIP_READING, &command.BeginChipReading{Session: row.Id}, nil, begun); err != nil {
		return err
	}

	files, err := terminal.Read(ctx, relay, options)
	if err != nil {
		return explainReading(err)
	}
	return s.storeReading(ctx, c, row, &files)
}

// readAccess returns the access data in the MRZ of a session's pictures.
func (s *Service) readAccess(ctx context.Context, row *command.Session) (terminal.Access, error) {
	unreadable := chiprelay.Fail(chiprelay.NoAccessData,
		"the session has no picture with a readable MRZ; send the side of the document that has it, or give the card access number")
	front, back := state.EvidenceIn(row, state.SlotFront), state.EvidenceIn(row, state.SlotBack)
	if front == nil {
		return terminal.Access{}, unreadable
	}

	ctx, cancel := context.WithTimeout(ctx, mrzTimeout)
	defer cancel()
	if err := s.mrzReaders.Acquire(ctx, 1); err != nil {
		return terminal.Access{}, err
	}
	defer s.mrzReaders.Release(1)
	size := min(front.Size+back.GetSize(), records.MaxEvidence())
	if err := s.store.Memory.Acquire(ctx, size); err != nil {
		return terminal.Access{}, err
	}
	defer s.store.Memory.Release(size)

	verifier, err := s.activeVerifier(ctx, row.Tenant)
	if err != nil {
		return terminal.Access{}, err
	}
	in := measurement.Evidence{Memo: s.pipeline.Memos().Get(row)}
	defer s.pipeline.Memos().Keep(row, front, in.Memo)
	if in.Document, err = s.store.ReadEvidence(ctx, row, front); err != nil {
		return terminal.Access{}, err
	}
	if back != nil && !strings.HasPrefix(back.Refused, "picture_") {
		if in.DocumentBack, err = s.store.ReadEvidence(ctx, row, back); err != nil {
			return terminal.Access{}, err
		}
	}

	fields, err := verifier.ReadAccessFields(ctx, in)
	if picture.IsRefusal(err) || (err == nil && fields == nil) {
		return terminal.Access{}, unreadable
	}
	if err != nil {
		return terminal.Access{}, err
	}
	return terminal.Access{Number: fields.Number, Birth: fields.Birth.Raw, Expiry: fields.Expiry.Raw}, nil
}

// explainReading says why the terminal has failed, and what to do.
func explainReading(err error) error {
	if failure, ok := errors.AsType[*chiprelay.Failure](err); ok {
		return failure
	}
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return context.Canceled
	case errors.Is(err, terminal.ErrAccess):
		return chiprelay.Fail(chiprelay.WrongAccessData, "the chip refuses the access data; check that it is the pictured document, and any typed number")
	case errors.Is(err, terminal.ErrNoPassport):
		return chiprelay.Fail(chiprelay.NoPassport, "the card is no electronic travel document; present the document alone")
	case errors.Is(err, terminal.ErrInterrupted):
		return chiprelay.Fail(chiprelay.Interrupted, "the chip has stopped answering; hold the document still, and read it again")
	case errors.Is(err, terminal.ErrRelay):
		return &chiprelay.Failure{Reason: chiprelay.BadRelay, Detail: fmt.Sprintf("%v; pass every answer on unchanged", err), Again: true}
	}
	return chiprelay.Fail(chiprelay.Unsupported, fmt.Sprintf("%v; go on with pictures", err))
}

// storeReading stores a reading like an upload. begun is the session as the reading found it.
func (s *Service) storeReading(ctx context.Context, c access.Caller, begun *command.Session, files *chip.Files) error {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return err
	}
	row, err := s.store.Session(c.Tenant, begun.Id)
	if err != nil {
		return err
	}
	was, is := state.EvidenceIn(begun, state.SlotFront), state.EvidenceIn(row, state.SlotFront)
	isReplaced := was != nil && is != nil && is.Id != was.Id
	if isReplaced || is.GetUnaccepted() != "" { // it may be the chip of a document that the session no longer has
		return chiprelay.Fail(chiprelay.Interrupted, "the document's picture has changed during the reading; read the chip again")
	}
	_, err = s.Put(ctx, c, Upload{Session: row.Id, Slot: state.SlotChip, Chip: files})
	return err
}

// runningReadings counts the readings on this node. The zero value is ready to use.
type runningReadings struct {
	mu       sync.Mutex
	all      int
	byTenant map[string]int
}

// add counts a reading, and reports whether there is room for it.
func (r *runningReadings) add(tenant string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all >= maxReadings || r.byTenant[tenant] >= maxTenantReadings {
		return false
	}
	if r.byTenant == nil {
		r.byTenant = map[string]int{}
	}
	r.all++
	r.byTenant[tenant]++
	return true
}

func (r *runningReadings) remove(tenant string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all--
	r.byTenant[tenant]--
	if r.byTenant[tenant] == 0 {
		delete(r.byTenant, tenant)
	}
}
