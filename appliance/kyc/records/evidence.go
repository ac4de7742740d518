package records

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// MaxEvidence returns the size of the largest session. That is as much as forty sessions with typical phone pictures.
func MaxEvidence() (size int64) {
	for _, s := range state.Slots() {
		size += s.MaxBytes
	}
	return size
}

// MemoryLimits divides a server's memory: a sixteenth for the files of evidence, but enough for the largest session, and an
// eighth for the decoded pictures that are kept from their arrival. The rest is for the workers, galleries and lists.
func MemoryLimits(total uint64) (evidence, memos int64) {
	return max(MaxEvidence(), int64(total/16)), int64(total / 8)
}

// BlobHeader returns the blob header of a session's evidence. The subject's key is not versioned yet.
func BlobHeader(row *command.Session, e *command.Evidence) blob.Header {
	return blob.Header{Tenant: row.Tenant, Subject: row.Subject, Object: e.Id, KeyID: row.Subject, KeyVersion: 1, Class: e.Class}
}

// BlockedOwner returns what stands in for a session when the picture of a blocklist entry is stored or read.
func BlockedOwner(b *command.Blocked) *command.Session {
	return &command.Session{Id: b.Id, Tenant: b.Tenant, Subject: b.Subject}
}

// EvidenceEvent returns the audit event for evidence that was stored. It commits to digest, the SHA-256 of the file as it came.
func EvidenceEvent(c access.Caller, u *keys.Subject, row *command.Session, e *command.Evidence, digest []byte) (added *command.Event, err error) {
	added = proposal.Event(c, audit.SessionEvidenceAdd, "evidence", e.Id)
	added.Subject, added.Facts = row.Subject, map[string]string{"session": row.Id, "slot": e.Slot, "media_type": e.Class}
	if added.ObjectSha256, err = hex.DecodeString(e.Blob); err != nil {
		return nil, err
	}
	return added, CommitToFile(added, u, row.Tenant, digest)
}

// SortedEvidence returns the evidence that a decision rests on, sorted by slot.
func SortedEvidence(all []*command.Evidence) []*command.Evidence {
	all = slices.DeleteFunc(slices.Clone(all), func(e *command.Evidence) bool {
		return state.IsAttachment(e) || state.IsSetAside(e) || state.IsWalletResponse(e)
	})
	return slices.SortedFunc(slices.Values(all), func(a, b *command.Evidence) int { return strings.Compare(a.Slot, b.Slot) })
}

// HasOutcome reports whether a session is approved, rejected or in review.
func HasOutcome(row *command.Session) bool {
	return row.State == state.Approved || row.State == state.Rejected || row.State == state.InReview
}

// IsSelfieDiscarded reports whether a session's selfie is gone because the tenant does not keep it after the decision.
func IsSelfieDiscarded(row *command.Session) bool {
	return row.DiscardSelfie && state.TakesSelfie(row) && HasOutcome(row) && state.EvidenceIn(row, state.SlotSelfie) == nil
}

// TriesLeft returns how often the picture in a slot may still be replaced, or 0 if the slot is empty.
func TriesLeft(row *command.Session, slot string) int {
	for _, e := range row.Evidence {
		if e.Slot == slot {
			return max(0, int(state.MaxTries(slot))-int(e.Tries))
		}
	}
	return 0
}

// OpenEvidence opens a stored picture. It does not record the access in the audit log.
func (s *Store) OpenEvidence(ctx context.Context, row *command.Session, e *command.Evidence) (*replica.Reader, error) {
	u, _, err := s.Subject(row.Tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	r, err := s.Copies.Open(ctx, u, BlobHeader(row, e), e.Blob)
	if err != nil {
		return nil, BlobProblem(err, e.Slot)
	}
	return r, nil
}

// PortraitPlace returns the slot and the index of the page that has the portrait, given a result's 1-based portrait page.
func PortraitPlace(row *command.Session, page int) (slot string, index int) {
	if state.HasWallet(row) {
		return state.SlotWallet, 0
	}
	if page == 2 && state.EvidenceIn(row, state.SlotBack) != nil {
		return state.SlotBack, 0
	}
	return state.SlotFront, max(0, page-1)
}

// ReadEvidence reads a stored picture into memory. It does not record the access in the audit log.
func (s *Store) ReadEvidence(ctx context.Context, row *command.Session, e *command.Evidence) ([]byte, error) {
	if e.Size > state.LookupSlot(e.Slot).MaxBytes {
		return nil, problem.New(problem.Damaged, "the evidence in %s has an invalid size", e.Slot)
	}
	r, err := s.OpenEvidence(ctx, row, e)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b := make([]byte, e.Size)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, BlobProblem(err, e.Slot)
	}
	return b, nil
}

// BlobProblem converts an error of the blob store to a problem for the caller.
func BlobProblem(err error, slot string) error {
	switch {
	case errors.Is(err, blob.ErrSync): // the request handler then stops the process
		return problem.New(problem.Unavailable, "the disk failed").WithCause(err)
	case errors.Is(err, replica.ErrOneCopy):
		p := problem.New(problem.Unavailable, "cannot replicate the picture to another node of the cluster").WithCause(err)
		p.After = time.Second
		return p
	case errors.Is(err, replica.ErrUnreached): // also if there is no disk space
		p := problem.New(problem.Unavailable, "the picture in %s is not on this node and cannot be fetched from another one now", slot).WithCause(err)
		p.After = time.Second
		return p
	case errors.Is(err, replica.ErrTier):
		p := problem.New(problem.Unavailable, "the picture in %s is in the storage tier, and neither the tier nor a backup can deliver it now", slot).
			WithAdvice("try again later; 'gatehouse tier status' shows an administrator the cause").WithCause(err)
		p.After = time.Minute
		return p
	case errors.Is(err, blob.ErrFull):
		return problem.New(problem.DiskFull, "there is not enough disk space for new evidence").WithCause(err)
	case errors.Is(err, blob.ErrNotFound), errors.Is(err, blob.ErrDamaged), errors.Is(err, blob.ErrHeader), errors.Is(err, blob.ErrVersion):
		return problem.New(problem.Damaged, "the evidence in %s cannot be read back", slot).WithCause(err)
	}
	return err
}

// RemoveBlobs removes pictures that no row refers to any more, and counts them. It flushes the row deletions
// first; otherwise, after a crash, 'gatehouse data check' would report the pictures as missing.
func (s *Store) RemoveBlobs(names []string) (removed int, err error) {
	if len(names) == 0 {
		return 0, nil
	}
	if err := s.State.Commit(); err != nil { // the periodic commit stops the process on this error
		return 0, err
	}
	for _, name := range names {
		switch err := s.Blobs.Remove(name); {
		case err == nil, errors.Is(err, blob.ErrNotFound): // every node, including this one, also removes them on apply
			removed++
		case errors.Is(err, blob.ErrSync):
			return removed, err
		default: // the sweep will collect it
			s.Log.Warn("an orphaned picture could not be removed yet", "error", err)
		}
	}
	return removed, nil
}

// ErasedError says why an erased session has no data.
func ErasedError(row *command.Session) error {
	if row.DetachedNs != 0 {
		return problem.New(problem.SubjectErased, "the verification was detached from its customer, and its data was deleted").
			WithAdvice("verify that person again, under their own reference")
	}
	return problem.New(problem.SubjectErased, "the person was erased")
}

// HasFile reports whether the evidence in a session's slot is the file with a SHA-256 digest.
func (s *Store) HasFile(row *command.Session, slot string, digest []byte) (bool, error) {
	e := state.EvidenceIn(row, slot)
	if e == nil {
		return false, nil
	}
	t, err := s.TenantKey(row.Tenant)
	if err != nil {
		return false, err
	}

	if state.IsMonitoring(row) { // an import names its files in hexadecimal
		digest = hex.AppendEncode(nil, digest)
	}
	index, err := t.BlindIndex("evidence", slices.Concat([]byte(row.Id+slot), digest))
	return err == nil && bytes.Equal(index, e.Request), err
}
