package appliance_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/engine/challenge"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen/head"
	"gatehouse/store/testtier"
)

// takeChallenge answers one try of a session's challenge. The steps come from a fixed seed, so that the simulated
// customer does the same in every run.
func takeChallenge(t *testing.T, n *appliancetest.Node, in *appliance.Node, c access.Caller, id string, perform func(challenge.Step) []challenge.Frame) {
	t.Helper()
	store := copyOfStore(in)
	store.Proposer.Rand = rand.NewChaCha8([32]byte{})
	s := liveness.New(store, in.KYCConfig().Models, in.KYC().Policies)
	st, err := s.Start(t.Context(), c, id, false)
	for err == nil && st.State == liveness.Running {
		step := challenge.Step{Kind: challenge.Kind(st.Step.Action), DurationMS: st.Step.DurationMS, IntervalMS: st.Step.IntervalMS}
		for _, text := range st.Step.Colours {
			rgb, _ := hex.DecodeString(text[1:])
			step.Colours = append(step.Colours, challenge.Colour(rgb))
		}
		m, frames := liveness.Manifest{Nonce: st.Nonce, Step: st.Step.Number, Previous: st.Previous}, [][]byte{}
		for _, f := range perform(step) {
			sum := sha256.Sum256(f.JPEG)
			m.Frames = append(m.Frames, liveness.ManifestFrame{SHA256: hex.EncodeToString(sum[:]), AtMS: int(f.At.Milliseconds())})
			frames = append(frames, f.JPEG)
		}
		manifest, _ := json.Marshal(m)
		n.Clock.Advance(5 * time.Second)
		st, err = s.Step(t.Context(), c, id, manifest, frames)
	}
	require.NoError(t, err)
}

// remoteRequest returns a request for a session in which nobody claims the customer's presence.
func remoteRequest(reference string) string {
	return strings.Replace(appliancetest.Request(reference), `"branch"`, `"web"`, 1)
}

// requestWithLink returns a remoteRequest with a capture link.
func requestWithLink(reference string) *appliancetest.Body {
	return appliancetest.JSON(strings.Replace(remoteRequest(reference), "{", `{"capture":{},`, 1))
}

// assertPresence submits pictures, and checks the presence and the rules that held.
func assertPresence(t *testing.T, c *appliancetest.Client, id string, document, selfie []byte, presence string, want ...string) {
	t.Helper()
	c.Put(t, id, "document_front", document).Want(t, 200)
	c.Put(t, id, "selfie", selfie).Want(t, 200)
	a := c.Decided(t, c.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil))
	state, rules := waitForOutcome(t, c, id)
	assert.Equal(t, presence, a.Text(t, "decision.assurance.presence"), "decision.assurance.presence")
	assert.Equal(t, want, rules, "rules")
	assert.Equal(t, map[bool]string{true: "approved", false: "review"}[len(want) == 0], state, "state")
}

func TestChallengeIsOfTheSelfiesPerson(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	if enginetest.Pack(t).IsStarter() {
		t.Skip("the starter pack's liveness model refuses the simulated customer")
	}
	n, in := startWithInternals(t)
	n.Clock.Stop(t)
	h, err := head.New(t.Context(), enginetest.Cached(t).Faces, appliancetest.Portrait(t, "samples/biden.jpg"), 1)
	require.NoError(t, err)
	c, e := n.Home.Key(t, access.Operator, access.Reviewer), appliancetest.Evidence(t)
	id, customer := c.Do(t, "POST", "/v1/sessions", requestWithLink("1")).Want(t, 201).Text(t, "id"), head.NewCustomer(h, head.Lightings()[0], 1)
	takeChallenge(t, n, in, callerOf(n.Home, c), id, func(step challenge.Step) []challenge.Frame {
		frames, err := customer.Perform(step)
		require.NoError(t, err)
		return frames
	})
	assertPresence(t, c, id, e.Document, e.Selfie, "photo", "presence.same_person.failed", "duty.presence.vouched")
	at := "/v1/cases/" + c.Do(t, "GET", "/v1/sessions/"+id, nil).Text(t, "case")
	c.Do(t, "POST", at+"/claim", nil).Want(t, 200)
	c.Do(t, "POST", at+"/retake", appliancetest.JSON(`{"pictures":[{"slot":"liveness_frame_1"}]}`)).Refused(t, "evidence-missing")
	c.Do(t, "POST", at+"/retake", appliancetest.JSON(`{"pictures":[{"slot":"selfie"}]}`)).Want(t, 200)
	c.Put(t, id, "liveness_frame_1", e.Stranger).Refused(t, "tries-used-up")
	c.Put(t, id, "selfie", e.Stranger).Want(t, 200)
	if a := c.Decided(t, c.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil)); a.Text(t, "decision.assurance.presence") != "challenge" {
		t.Errorf("with the selfie of the challenge's person: %s", a.Body)
	}
}

// The frame that the verification compares with the selfie must show the person who has performed the challenge.
func TestKeptFrameIsOfTheChallengesPerson(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	n.Clock.Stop(t)
	seat := func(sample string) *head.Customer {
		h, err := head.New(t.Context(), enginetest.Cached(t).Faces, appliancetest.Portrait(t, sample), 1)
		require.NoError(t, err)
		return head.NewCustomer(h, head.Lightings()[0], 1)
	}
	performer, c := seat("samples/biden.jpg"), n.Home.Key(t, access.Operator)
	victim, err := seat("samples/obama.jpg").Perform(challenge.Movement(challenge.TurnLeft))
	require.NoError(t, err)
	id, caller := c.Do(t, "POST", "/v1/sessions", requestWithLink("1")).Want(t, 201).Text(t, "id"), callerOf(n.Home, c)
	takeChallenge(t, n, in, caller, id, func(step challenge.Step) []challenge.Frame {
		frames, err := performer.Perform(step)
		require.NoError(t, err)
		if victim != nil {
			frames[0].JPEG, victim = victim[0].JPEG, nil
		}
		return frames
	})
	row, err := in.Records().Session(caller.Tenant, id)
	require.NoError(t, err)
	tries, err := in.Records().ChallengeTries(row)
	require.NoError(t, err)
	assert.False(t, row.Challenge.Passed, "row.Challenge.Passed")
	assert.Contains(t, tries[0].Findings, string(challenge.PersonChanged))
}

func TestPresence(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	n.Clock.Stop(t)
	home := n.TestTenant(t, "specimens")
	c, branch := home.Key(t, access.Operator, access.Reviewer, access.Compliance, access.TenantAdmin), home.Key(t, access.Operator)
	good := appliancetest.Outcome(t, "approved")
	create := func(body *appliancetest.Body) string {
		return c.Do(t, "POST", "/v1/sessions", body).Want(t, 201).Text(t, "id")
	}
	showing := func(frame []byte) func(challenge.Step) []challenge.Frame {
		return func(challenge.Step) []challenge.Frame {
			return slices.Repeat([]challenge.Frame{{JPEG: frame}}, challenge.MinFrames)
		}
	}

	uploaded := create(requestWithLink("uploaded"))
	c.Put(t, uploaded, "liveness_frame_1", good).Want(t, 200)
	assertPresence(t, c, uploaded, good, good, "photo", "duty.presence.vouched")

	passed := create(requestWithLink("passed"))
	takeChallenge(t, n, in, callerOf(home, c), passed, showing(good))
	assertPresence(t, c, passed, good, good, "challenge")

	failed := create(requestWithLink("failed"))
	for range 3 {
		takeChallenge(t, n, in, callerOf(home, c), failed, showing(appliancetest.Outcome(t, "liveness.doubtful")))
	}
	assertPresence(t, c, failed, good, good, "photo", "presence.challenge.failed", "duty.presence.vouched")
	path := "/v1/sessions/" + failed
	for _, part := range []string{"/result", "/report"} {
		if a := c.Do(t, "GET", path+part, nil, "Purpose: review").Want(t, 200); bytes.Count(a.Body, []byte("wrong_movement")) != 3 {
			t.Errorf("staff see %s", a.Body)
		}
	}
	for _, a := range []*appliancetest.Response{branch.Do(t, "GET", path, nil), branch.Do(t, "GET", path+"/result", nil, "Purpose: verification")} {
		assert.NotContains(t, string(a.Want(t, 200).Body), "presence.challenge", "the branch sees %s", a.Body)
		assert.NotContains(t, string(a.Body), "movement", "the branch sees %s", a.Body)
	}
	at := "/v1/cases/" + c.Do(t, "GET", path, nil).Text(t, "case")
	c.Do(t, "POST", at+"/claim", nil).Want(t, 200)
	c.Do(t, "POST", at+"/retake", appliancetest.JSON(`{"pictures":[{"slot":"selfie"}]}`)).Want(t, 200)
	st, err := in.KYC().Challenges.Status(t.Context(), callerOf(home, c), failed)
	require.NoError(t, err, "after a reviewer has asked for another selfie")
	assert.Equal(t, 3, st.TriesLeft, "after a reviewer has asked for another selfie: TriesLeft")

	assertPresence(t, c, create(appliancetest.JSON(remoteRequest("alone"))), good, good, "photo", "duty.presence.vouched")
	assertPresence(t, c, create(appliancetest.JSON(appliancetest.Request("at the counter"))), good, good, "attended")
	settings := appliancetest.JSON(map[string]string{"document": "format: 1\nminimum_presence: {branch: challenge}\n"})
	if a := c.Do(t, "POST", "/v1/settings/trial", settings).Want(t, 200); strings.Count(a.Text(t, "differences"), "presence.insufficient") != 1 {
		t.Errorf("dry run: %s", a.Body)
	}
	c.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\nminimum_presence: {web: video}\n"})).Refused(t, "bad-document")
	c.Do(t, "POST", "/v1/settings", settings).Want(t, 200)
	assertPresence(t, c, create(appliancetest.JSON(appliancetest.Request("strict"))), good, good, "attended", "presence.sufficient.failed")
	attended := create(appliancetest.JSON(strings.Replace(remoteRequest("attended"), "{", `{"attended":true,`, 1)))
	assertPresence(t, c, attended, good, good, "attended")
	later := create(appliancetest.JSON(remoteRequest("later")))
	for range 2 {
		c.Do(t, "PUT", "/v1/sessions/"+later+"/attendance", nil).Want(t, 200)
	}
	assertPresence(t, c, later, good, good, "attended")
	c.Do(t, "PUT", "/v1/sessions/"+uploaded+"/attendance", nil).Refused(t, "session-closed")

	leaves := home.Leaves(t)
	counts := appliancetest.Counts(leaves)
	assert.Equal(t, 2, counts["liveness.attend"], "the audit log has %v: counts[liveness.attend]", counts)
	assert.Equal(t, 4, counts["liveness.start"], "the audit log has %v: counts[liveness.start]", counts)
	assert.Equal(t, 4, counts["liveness.end"], "the audit log has %v: counts[liveness.end]", counts)
	assert.True(t, slices.ContainsFunc(leaves, func(l appliancetest.Leaf) bool { return l.Data["assurance"] == "visual challenge" }),
		"the audit log has %v: want a match in leaves", counts)
}
