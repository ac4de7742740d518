package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
)

// lookAt returns the precondition of somebody who looks at an object of ten_a now.
func (w *world) lookAt(kind state.ObjectKind, id string) *command.Precondition {
	version, err := state.Read(w.s, func(v *state.View) (string, error) { return v.VersionOf("ten_a", state.Object{Kind: kind, ID: id}) })
	require.NoError(w.t, err)
	return &command.Precondition{Tenant: "ten_a", Kind: string(kind), Id: id, Version: version}
}

func having(seen *command.Precondition, c *command.Command) *command.Command {
	c.Precondition = seen
	return c
}

// A reviewer who holds the claim again must still not approve pictures that came after they looked.
func TestOldTabApprovesNothing(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.inReview("ses_1", triage(2, time.Hour))
	w.ok(w.claim("ses_1", "cli_1"))
	old := w.lookAt(state.ObjectCase, "ses_1")

	w.ok(w.retakeCase("ses_1", "cli_1", "document_front"))
	w.ok(w.evidence("ses_1", "document_front", 2))
	w.ok(w.submit("ses_1"))
	w.ok(w.withTriage(w.complete("ses_1", w.session("ses_1").Attempt, state.InReview), triage(2, time.Hour)))
	w.ok(w.claim("ses_1", "cli_1"))
	w.refusedWith(having(old, w.vote("ses_1", "cli_1", state.Rejected)), state.Changed)
	assert.Equal(t, state.InReview, w.session("ses_1").State)

	now := w.lookAt(state.ObjectCase, "ses_1")
	done := w.ok(having(now, keyed(w.vote("ses_1", "cli_1", state.Rejected), "key", "vote")))
	assert.Equal(t, w.lookAt(state.ObjectCase, "ses_1").Version, done.Version, "the answer has the new version")
	assert.NotNil(t, w.ok(having(now, keyed(w.vote("ses_1", "cli_1", state.Rejected), "key", "vote"))).Replay, "a retry is replayed")
	w.refusedWith(having(now, w.reopenCase("ses_1", "cli_2")), state.Changed)
	w.clean()
}

func TestTeamworkKeepsTheVersion(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.inReview("ses_1", triage(2, time.Hour))
	before := []*command.Precondition{w.lookAt(state.ObjectCase, "ses_1"), w.lookAt(state.ObjectCustomer, "sub_ses_1"), w.lookAt(state.ObjectSession, "ses_1")}

	w.ok(w.assign("ses_1", "cli_2", "cli_1"))
	w.ok(w.claim("ses_1", "cli_1"))
	w.ok(w.noteCase("ses_1", "cli_2"))
	w.ok(w.tick(w.now + int64(2*time.Hour))) // the claim lapses, and the case is late
	w.inReview("ses_2", triage(2, time.Hour))

	for _, seen := range before {
		w.ok(having(seen, w.claim("ses_1", "cli_1")))
	}
}

func TestVersionKeepsAVoteSecret(t *testing.T) {
	after := func(voter, outcome string) (versions []string) {
		w := foundedAt(t, command.Version)
		w.inReview("ses_1", two)
		before := w.lookAt(state.ObjectCase, "ses_1")
		w.ok(w.claim("ses_1", voter))
		w.ok(w.vote("ses_1", voter, outcome))
		now := w.lookAt(state.ObjectCase, "ses_1")
		assert.NotEqual(t, before.Version, now.Version, "the next vote decides, which its voter must know")
		return []string{now.Version, w.lookAt(state.ObjectCustomer, "sub_ses_1").Version, w.lookAt(state.ObjectSession, "ses_1").Version}
	}
	assert.Equal(t, after("cli_1", state.Approved), after("cli_2", state.Rejected))
}

// Nodes of two releases must agree on every version, or one would refuse what the other applies.
func TestVersionsAreStable(t *testing.T) {
	w := foundedAt(t, state.SincePreconditions)
	w.inReview("ses_1", two)
	var got []string
	for kind, id := range map[state.ObjectKind]string{
		state.ObjectCase:      "ses_1",
		state.ObjectSession:   "ses_1",
		state.ObjectCustomer:  "sub_ses_1",
		state.ObjectClient:    "cli_admin",
		state.ObjectRetention: "",
	} {
		got = append(got, string(kind)+" "+w.lookAt(kind, id).Version)
	}
	assert.ElementsMatch(t, []string{
		"case 25e052b9e448c5b9b098c7b9",
		"session 32a2d16958abbffaa97217f4",
		"customer ccb4a5256b9e3cacd0b0872a",
		"client bbb451d1ba7ec9d0017c59c1",
		"retention 08f936862a41ae0d2505ac89",
	}, got)

	w.refusedWith(having(&command.Precondition{Tenant: "ten_a", Kind: "unknown"}, w.claim("ses_1", "cli_1")), state.Malformed)
}

// A selfie that is refused on arrival, submitted all the same and returned has been asked for once.
func TestRetakeIsCountedOnce(t *testing.T) {
	for version, want := range map[uint32]uint64{8: 2, command.Version: 1} {
		w := foundedAt(t, version)
		create := w.create("ses_1", "sub_ses_1", "")
		p := payloadOf[*command.CreateSession](t, create)
		p.Session.Retakes = true
		w.ok(w.with(create, p, "ses_1", "sub_ses_1"))
		w.ok(w.evidence("ses_1", "document_front", 1))

		selfie := w.evidence("ses_1", "selfie", 1)
		refused := payloadOf[*command.AddEvidence](t, selfie)
		refused.Evidence.Refused = "blurred"
		refused.Evidence.Judged = state.JudgedDoubt
		w.ok(w.with(selfie, refused, "ses_1", "sub_ses_1"))
		w.ok(w.submit("ses_1"))
		w.ok(w.back("ses_1", 1, "selfie"))
		reasons := func() uint64 {
			return w.counted("", start-int64(time.Hour), w.now+int64(time.Hour))[tally.CountRetakeReason]
		}
		assert.Equal(t, want, reasons(), "version %d", version)

		w.ok(w.evidence("ses_1", "selfie", 2))
		w.ok(w.submit("ses_1"))
		w.ok(w.back("ses_1", 2, "selfie"))
		assert.Equal(t, want+1, reasons(), "the next picture counts again")
	}
}

func payloadOf[P any](t *testing.T, c *command.Command) P {
	b, err := command.Encode(c)
	require.NoError(t, err)
	_, payload, err := command.Decode(b)
	require.NoError(t, err)
	return any(payload).(P)
}
