package membership_test

import (
	"crypto/rand"
	"testing"
	"time"

	"gatehouse/appliance/ops/membership"
	"gatehouse/store/audit"
)

// A used, an expired and a guessed invitation are audited, but strangers cannot fill the log.
func TestRefusedInvitationsAreAudited(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	refuse := func(token *membership.Token) (denials int) {
		t.Helper()
		_, err := membership.Join(t.Context(), token, h.applicant(t, "").JoinRequest)
		refused(t, err, "invitation")
		log := a.state.Log(audit.System)
		head, err := log.Head()
		must(t, err)
		must(t, log.Scan(t.Context(), 0, head.Size, func(_ int64, b []byte) error {
			l, err := audit.DecodeLeaf(b)
			if err == nil && l.Action == audit.AuthDeny && l.Result == audit.Denied && l.Reason == "invitation" && l.Actor.Type == "anonymous" {
				denials++
			}
			return err
		}))
		return denials
	}
	used, expired, guessed := a.invited(t, ""), a.invited(t, ""), a.invited(t, "")
	_, err := membership.Join(t.Context(), used, h.applicant(t, "").JoinRequest)
	must(t, err)
	rand.Read(guessed.Secret)
	if first, second := refuse(used), refuse(guessed); first != 1 || second != 2 {
		t.Errorf("%d events, then %d", first, second)
	}
	h.ahead.Add(int64(membership.InvitationTTL + time.Second))
	if got := refuse(expired); got != 3 {
		t.Errorf("%d events after the expired invitation", got)
	}
	for attempts := 4; refuse(guessed) == attempts; attempts++ {
		if attempts == 100 {
			t.Fatal("every attempt is recorded")
		}
	}
}
