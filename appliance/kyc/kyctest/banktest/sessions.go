package banktest

import (
	"bytes"
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Onboard verifies a person with their own passport and selfie. The reference may be empty.
func (b *Bank) Onboard(reference string, p Person) *session.Session {
	b.t.Helper()
	return b.Verify(reference, p.Passport(), p.Selfie())
}

// OpenCase is like Onboard, but the face match is doubtful, so that the session goes to review.
func (b *Bank) OpenCase(reference string, p Person) *session.Session {
	b.t.Helper()
	s := b.Verify(reference, p.Passport(), p.Selfie().With(specimen.Review))
	require.Equal(b.t, state.InReview, s.State, "state after a doubtful match")
	return s
}

// Verify runs an identity verification.
func (b *Bank) Verify(reference string, passport, selfie Picture) *session.Session {
	b.t.Helper()
	return b.Submit(b.Create(state.KindIdentity, reference), passport, selfie)
}

// Reauthenticate runs a re-authentication.
func (b *Bank) Reauthenticate(reference string, selfie Picture) *session.Session {
	b.t.Helper()
	return b.Submit(b.Create(state.KindReauthentication, reference), selfie)
}

// Create creates a session.
func (b *Bank) Create(kind, reference string) *session.Session {
	b.t.Helper()
	s, err := b.TryCreate(session.Request{Kind: kind, Reference: reference})
	require.NoError(b.t, err, "creating a session for %q", reference)
	return s
}

// TryCreate creates a session with consent and retakes. A second passes first, so that IDs are in the order of creation.
func (b *Bank) TryCreate(r session.Request) (*session.Session, error) {
	b.Cluster.Advance(time.Second)
	b.Cluster.AddVoucher(b.Operator) // the cluster may have been finalised since the last session
	r.Consent = &command.Consent{TextVersion: "2026-03", Channel: "branch", GivenAtNs: b.Cluster.Now().UnixNano()}
	return b.Sessions.Create(b.t.Context(), b.Operator, r, nil)
}

// Put uploads a picture.
func (b *Bank) Put(s *session.Session, p Picture) error {
	_, err := b.Sessions.Put(b.t.Context(), b.Operator, session.Upload{Session: s.Id, Slot: p.Slot, Body: bytes.NewReader(b.File(p))})
	return err
}

// Submit uploads the pictures, submits the session and runs the pipeline. It returns the session as compliance sees it.
func (b *Bank) Submit(s *session.Session, pictures ...Picture) *session.Session {
	b.t.Helper()
	require.NoError(b.t, b.TrySubmit(s, pictures...), "submitting the session")
	return b.Get(b.Officer, s)
}

// TrySubmit is like Submit, but returns the error if a picture or the submission is refused.
func (b *Bank) TrySubmit(s *session.Session, pictures ...Picture) error {
	b.t.Helper()
	for _, p := range pictures {
		if err := b.Put(s, p); err != nil {
			return fmt.Errorf("uploading the %s: %w", p.Slot, err)
		}
	}
	if err := b.Sessions.Submit(b.t.Context(), b.Operator, s.Id, nil); err != nil {
		return err
	}
	b.Work(s)
	return nil
}

// Work runs the pipeline on a session, if that is submitted.
func (b *Bank) Work(s *session.Session) {
	b.t.Helper()
	require.NoError(b.t, b.TryWork(s), "running the pipeline")
}

// TryWork is like Work, but returns the pipeline's error.
func (b *Bank) TryWork(s *session.Session) error {
	return b.pipeline.Work(b.t.Context(), jobs.Job{Tenant: kyctest.Bank, Session: s.Id, Attempt: b.Cluster.Session(s.Id).Attempt})
}

// ResumeWaiting does what the leader does once a second for the sessions that wait for a list. It verifies none of them.
func (b *Bank) ResumeWaiting() {
	b.t.Helper()
	require.NoError(b.t, b.pipeline.ResumeWaiting(b.t.Context()), "resuming the waiting sessions")
}

// Abandon lets the time pass until a session has expired, or the node has submitted and verified it. It returns the session as
// compliance sees it.
func (b *Bank) Abandon(s *session.Session) *session.Session {
	b.t.Helper()
	b.Cluster.Advance(max(0, time.Unix(0, b.Cluster.Session(s.Id).ExpiresNs).Sub(b.Cluster.Now())))
	b.Cluster.Do(command.Type_TICK, "", &command.Tick{})
	b.Sessions.CheckExpiring(b.t.Context())
	b.Work(s)
	return b.Get(b.Officer, s)
}

// Get returns a session as the caller sees it now.
func (b *Bank) Get(by access.Caller, s *session.Session) *session.Session {
	b.t.Helper()
	now, err := b.Sessions.Get(b.t.Context(), by, s.Id)
	require.NoError(b.t, err, "reading the session")
	return now
}

// State returns the current state of a session.
func (b *Bank) State(s *session.Session) string {
	b.t.Helper()
	return b.Cluster.Session(s.Id).State
}

// Rules returns the IDs of the rules that gave a session its reasons.
func Rules(s *session.Session) (ids []string) {
	for _, r := range s.Decision.Reasons {
		ids = append(ids, r.Rule)
	}
	return ids
}
