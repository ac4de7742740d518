package verification

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// load reserves memory for the evidence and reads it. For a specimen tenant it loads nothing, because the
// pictures were recognised when they were uploaded.
func (p *Pipeline) load(ctx context.Context, v *verification) (err error) {
	if v.caller.Test == state.SpecimenTenant {
		return nil
	}
	start := time.Now()
	if v.asideDocuments, err = p.findSetAside(v.session); err != nil {
		return err
	}
	size := evidenceSize(v.session, v.asideDocuments...)
	if err := p.store.Memory.Acquire(ctx, size); err != nil {
		return err
	}
	v.reserved = size
	for _, d := range v.asideDocuments {
		d.loaded, err = p.loadEvidence(ctx, d.session, d.evidence)
		if err != nil && d.session == v.session { // another session's loss must not stop this one, and becomes a doubt
			return err
		}
	}
	if v.evidence, err = p.loadEvidence(ctx, v.session, evidenceToVerify(v.session)); err != nil {
		return err
	}
	for _, e := range replacedSelfies(v.session) {
		selfie, err := p.store.ReadEvidence(ctx, v.session, e)
		if err != nil {
			return err
		}
		v.evidence.ReplacedSelfies = append(v.evidence.ReplacedSelfies, selfie)
	}
	if selfie := v.evidence.Selfie; selfie != nil {
		v.selfieDigest = sync.OnceValue(func() []byte { return new(sha256.Sum256(selfie))[:] })
	}
	v.evidence.Partial = state.IsIncomplete(v.session)
	if v.reusesMemo {
		v.evidence.Memo = p.memos.Clone(v.session)
	}
	p.observeSince(v, "gather", start)
	p.metrics.AddPictureBytes(size)
	return nil
}

// replacedSelfies returns the selfies that a session has kept after their replacement.
func replacedSelfies(row *command.Session) []*command.Evidence {
	return slices.DeleteFunc(records.SetAsideEvidence(row), func(e *command.Evidence) bool { return e.Slot != state.SlotSelfie })
}

// evidenceToVerify returns a session's evidence. If the session is not submitted, that includes the pictures that it is to replace.
func evidenceToVerify(row *command.Session) []*command.Evidence {
	if row.State == state.Submitted {
		return row.Evidence
	}
	all := proto.CloneOf(row).Evidence
	for _, e := range all {
		e.Refused = ""
	}
	return all
}

// evidenceSize returns the memory to reserve for a session's evidence.
func evidenceSize(row *command.Session, aside ...*asideDocument) (size int64) {
	all := append(records.SortedEvidence(row.Evidence), replacedSelfies(row)...)
	for _, d := range aside {
		all = append(all, d.evidence...)
	}
	for _, e := range all {
		size += e.Size
	}
	return min(size, records.MaxEvidence())
}

// loadEvidence reads and decrypts evidence of a session.
func (p *Pipeline) loadEvidence(ctx context.Context, row *command.Session, all []*command.Evidence) (*measurement.Evidence, error) {
	expected, err := p.store.ExpectedIdentity(row)
	if err != nil {
		return nil, err
	}
	in := &measurement.Evidence{Expected: expected, Nonce: row.ChipNonce, CloneSuspected: row.CloneSuspected}
	for _, e := range records.SortedEvidence(all) {
		// The challenge's frames were judged already. They must not count as uploaded frames, whose rules may reject.
		if e.Refused != "" || e.Challenged && (e.Slot != state.SlotChallengeFace || !row.Challenge.GetPassed()) {
			continue
		}
		b, err := p.store.ReadEvidence(ctx, row, e)
		if err != nil {
			return nil, err
		}
		if e.Challenged {
			in.ChallengeFace = b
			continue
		}
		switch e.Slot {
		case state.SlotFront:
			in.Document = b
		case state.SlotBack:
			in.DocumentBack = b
		case state.SlotSelfie:
			in.Selfie = b
		case state.SlotChip:
			if in.Chip, err = records.UnpackChip(b); err != nil {
				return nil, err
			}
		case state.SlotWallet:
			if in.Wallet, err = records.UnpackWallet(b); err != nil {
				return nil, err
			}
		default:
			in.Frames = append(in.Frames, b)
		}
	}
	return in, nil
}

// maxFetchAttempts lets each of seven nodes (roster.MaxMembers) try to read the evidence. It is well below
// suspectAttempt.
const maxFetchAttempts = 7

// handleUnreachable handles evidence that is incomplete here and cannot be fetched, for lack of space or
// because its node is down. It moves the job to another node, at once the first time and later after a delay.
// Once all nodes have tried, it defers the job.
func (p *Pipeline) handleUnreachable(ctx context.Context, row *command.Session, cause error) error {
	p.store.Log.Warn("the evidence of a verification is not available here now", "session", row.Id, "error", cause)
	to := p.nodes.AssignOther()
	if to == p.store.Node || row.Attempt > maxFetchAttempts {
		return fmt.Errorf("%w: %w", jobs.ErrDeferred, cause)
	}
	if row.Attempt > 1 {
		if err := task.Sleep(ctx, jobs.DeferDelay); err != nil {
			return err
		}
	}
	return p.classifyError(ignoreStale(p.reassign(ctx, row, "evidence_unreached", to)))
}
