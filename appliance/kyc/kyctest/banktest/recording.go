package banktest

import (
	"bytes"
	"math/rand/v2"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Recording returns a file of some size that begins like an MP4.
func Recording(size int) []byte {
	file := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(file) // it cannot fail
	copy(file, "\x00\x00\x00\x18ftypisom")
	return file
}

// Record has the operator add a recording to a session.
func (b *Bank) Record(s *session.Session, file []byte) *customers.Attachment {
	b.t.Helper()
	a, err := b.Subjects.Attach(b.t.Context(), b.Operator, s.Id, customers.AttachmentInfo{Name: "Call of 4/1/2027"}, bytes.NewReader(file))
	require.NoError(b.t, err, "adding a recording")
	return a
}

// EndRelationship reports that the subject of a session is no longer a customer, which starts its retention periods.
func (b *Bank) EndRelationship(s *session.Session) {
	b.t.Helper()
	_, err := b.Retention.SetRelationship(b.t.Context(), b.Officer, s.Subject, state.RelationshipEnded, time.Time{})
	require.NoError(b.t, err, "ending the relationship")
}

// KeepFor has two people put retention periods into force.
func (b *Bank) KeepFor(p *command.Periods) {
	b.t.Helper()
	_, err := b.Retention.Propose(b.t.Context(), b.Officer, p)
	require.NoError(b.t, err, "proposing the periods")
	_, err = b.Retention.Approve(b.t.Context(), b.SecondOfficer, p, nil)
	require.NoError(b.t, err, "approving the periods")
	b.Pass(state.ShorteningDelay)
}

// Pass lets time pass, and then lets the state do what is due, once it trusts its clock again.
func (b *Bank) Pass(d time.Duration) {
	b.t.Helper()
	b.Cluster.Advance(d)
	for range 60 {
		b.Cluster.Advance(30 * time.Minute)
		_, err := b.Cluster.Tick(b.t.Context())
		require.NoError(b.t, err, "ticking")
	}
}
