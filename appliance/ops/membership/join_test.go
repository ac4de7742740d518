package membership_test

import (
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/roster"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// Each refused join gets its reason. The invitation stays usable unless it was the cause.
func TestWhoIsNotLetIn(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	for _, c := range []struct {
		name, why string
		change    func(*applicant)
	}{
		{"its clock is ahead", "clock", func(a *applicant) { a.Clock = h.now().Add(2 * time.Minute) }}, // less the time that the request takes
		{"its clock is behind", "clock", func(a *applicant) { a.Clock = h.now().Add(-62 * time.Second) }},
		{"it is too old", "version", func(a *applicant) { a.Commands = command.Version - 1 }},
		{"it has no id", "id", func(a *applicant) { a.Node = "x" }},
		{"its address is another's", "already has the address", func(a *applicant) { a.Address = h.nodes[0].address }},
		{"its name is another's", "a node named a exists", func(a *applicant) { a.Name = "a" }},
		{"its id is another's", "exists", func(a *applicant) { a.Node = h.nodes[0].id }},
		{"its address is none", "HOST:PORT", func(a *applicant) { a.Address = "nowhere" }},
	} {
		t.Run(c.name, func(t *testing.T) {
			token, who := a.invited(t, ""), h.applicant(t, "")
			c.change(who)
			_, err := membership.Join(t.Context(), token, who.JoinRequest)
			refused(t, err, c.why)
			who = h.applicant(t, "")
			who.Clock = h.now().Add(58 * time.Second) // within a minute
			w, err := membership.Join(t.Context(), token, who.JoinRequest)
			if err != nil || len(w.Certificate) == 0 || len(w.Keys) == 0 {
				t.Errorf("the invitation was used up: %v", err)
			}
			if err := a.Remove(t.Context(), access.Caller{}, who.id, false); err != nil { // room for the next
				t.Error(err)
			}
		})
	}
}

func TestInvitation(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	h, other := founded(t), founded(t)
	a := h.nodes[0]
	apply := func(t *testing.T, token *membership.Token) (*membership.JoinResponse, error) {
		t.Helper()
		return membership.Join(t.Context(), token, h.applicant(t, "").JoinRequest)
	}
	t.Run("is used once", func(t *testing.T) {
		token := a.invited(t, "")
		if _, err := apply(t, token); err != nil {
			t.Fatal(err)
		}
		_, err := apply(t, token)
		refused(t, err, "invitation")
	})
	t.Run("with another secret", func(t *testing.T) {
		token := a.invited(t, "")
		rand.Read(token.Secret)
		_, err := apply(t, token)
		refused(t, err, "invitation")
	})
	t.Run("that never was", func(t *testing.T) {
		token := a.invited(t, "")
		token.Invitation = id.New(id.Invitation, time.Now(), rand.Reader)
		_, err := apply(t, token)
		refused(t, err, "invitation")
	})
	t.Run("of another cluster", func(t *testing.T) {
		token, mine := other.nodes[0].invited(t, ""), a.invited(t, "")
		token.Addresses, token.Keys = mine.Addresses, mine.Keys // the node at that address is in another cluster
		_, err := apply(t, token)
		assert.ErrorIs(t, err, membership.ErrUnreachable)
		assert.ErrorIs(t, err, peer.ErrRefused)
		token.Cluster, token.Authority = mine.Cluster, mine.Authority
		_, err = apply(t, token)
		refused(t, err, "invitation")
	})
	t.Run("another key is there", func(t *testing.T) {
		token := a.invited(t, "")
		rand.Read(token.Keys[0])
		_, err := apply(t, token)
		assert.ErrorIs(t, err, membership.ErrUnreachable)
		assert.ErrorIs(t, err, peer.ErrRefused)
	})
	t.Run("nobody is there", func(t *testing.T) {
		token := a.invited(t, "")
		token.Addresses, token.Keys = []string{testport.Reserve(t)}, nil
		_, err := apply(t, token)
		assert.ErrorIs(t, err, membership.ErrUnreachable)
		token.Addresses = append(token.Addresses, a.address) // the next one is
		if _, err := apply(t, token); err != nil {
			t.Error(err)
		}
	})
	t.Run("has ended", func(t *testing.T) {
		token := a.invited(t, "")
		h.ahead.Add(int64(membership.InvitationTTL + time.Second))
		_, err := apply(t, token)
		refused(t, err, "invitation")
	})
}

// An eighth node is not admitted, whenever it was invited.
func TestSevenMembers(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	var tokens []*membership.Token
	for range roster.MaxMembers { // one more than the limit
		tokens = append(tokens, a.invited(t, ""))
	}
	for i, token := range tokens {
		_, err := membership.Join(t.Context(), token, h.applicant(t, "").JoinRequest)
		if i < roster.MaxMembers-1 {
			must(t, err)
			continue
		}
		refused(t, err, "at most 7")
	}
	if _, err := a.Invite(t.Context(), access.Caller{}, "", false); !errors.Is(err, problem.New(problem.ClusterState, "")) {
		t.Errorf("an eighth is invited: %v", err)
	}
	// One of them may be replaced.
	token := a.invited(t, a.Directory.Others(a.id)[0])
	if _, err := membership.Join(t.Context(), token, h.applicant(t, "").JoinRequest); err != nil {
		t.Error(err)
	}
}

// A node can join through a follower.
func TestJoinThroughAFollower(t *testing.T) {
	t.Parallel()
	h := three(t)
	for _, n := range h.others(t) {
		token := n.invited(t, "")
		token.Addresses, token.Keys = []string{n.address}, nil // as in an earlier release
		w, err := membership.Join(t.Context(), token, h.applicant(t, "").JoinRequest)
		require.NoError(t, err)
		assert.GreaterOrEqual(t, len(w.Members), 4, "length of Members")
	}
}

// A joiner that never sends its application holds no slot.
func TestApplicationThatDoesNotCome(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	body, write := io.Pipe()
	defer write.Close()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+a.address+"/member/join", body)
	must(t, err)
	r.ContentLength = 1000
	answer, err := peer.JoinTransport(h.cluster, nil, pki.Fingerprint(authorityOf(t, a))).RoundTrip(r)
	if err == nil {
		answer.Body.Close()
	}
	// else it waits for ever
	if err == nil {
		assert.Equal(t, http.StatusBadRequest, answer.StatusCode, "answer.StatusCode: %v", answer)
	}
	if _, err := membership.Join(t.Context(), a.invited(t, ""), h.applicant(t, "").JoinRequest); err != nil {
		t.Error(err)
	}
}
