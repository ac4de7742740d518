package appliance_test

import (
	"crypto/rand"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// trialNode is a node that has imported a next pack.
type trialNode struct {
	*appliancetest.Node
	kycConfig kyc.Config
	operator  *appliancetest.Client
}

// startTrial starts a node whose next pack is the default one with a changed calibration or, if change is nil, the
// program's newest pack after its earlier one.
func startTrial(t *testing.T, change func(*pack.MatchCalibration)) *trialNode {
	t.Helper()
	var next *pack.Pack
	n := &trialNode{Node: appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		if change == nil {
			next, c.Engine.Pack = c.Builtin[0], c.Builtin[1]
			return
		}
		var err error
		next, err = pack.Open(enginetest.Asset(t, "default.pack"))
		require.NoError(t, err)
		next.ID, next.Calibration.Match.EmbeddingID = "changed", "changed"
		change(&next.Calibration.Match)
		c.Builtin = append(slices.Clone(c.Builtin), next)
	}))}
	n.kycConfig, n.operator = n.Appliance().KYCConfig(), n.Home.Key(t, access.Operator, access.Reviewer)
	ref, err := n.kycConfig.Models.(*packs.Registry).Builtin(t.Context(), next.Name())
	require.NoError(t, err)
	n.propose(t, "cli_one", command.Type_IMPORT_PACK, &command.ImportPack{Pack: ref})
	testwait.For(t, "the next pack", func() bool { return n.packs(t).Other != nil })
	return n
}

func (n *trialNode) packs(t *testing.T) *packs.Set {
	t.Helper()
	set, err := n.kycConfig.Models.Current()
	require.NoError(t, err)
	return set
}

func (n *trialNode) propose(t *testing.T, who string, typ command.Type, p proto.Message) {
	t.Helper()
	c := access.Caller{Client: who, Authn: access.ByKey}
	_, err := n.kycConfig.Store.Propose(t.Context(), c, typ, p, nil, proposal.Event(c, audit.ModelPropose, "", ""))
	require.NoError(t, err)
}

// enterStage takes a step as two administrators. The budget is out of reach, so that a busy machine causes no rollback.
func (n *trialNode) enterStage(t *testing.T, step string) {
	t.Helper()
	for _, who := range []string{"cli_one", "cli_other"} {
		p := &command.ChangeModels{Step: step, Revision: n.packs(t).Row.Revision, Tenant: n.Home.ID}
		if step == state.StepCanary {
			p.Percent, p.BudgetNs = state.MaxCanaryPercent, int64(time.Minute)
		}
		n.propose(t, who, command.Type_CHANGE_MODELS, p)
	}
}

// verify verifies a new customer, during a canary in a session that it takes, and returns the outcome.
func (n *trialNode) verify(t *testing.T, selfie []byte) string {
	t.Helper()
	for set := n.packs(t); ; {
		id := n.operator.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(rand.Text()))).Want(t, 201).Text(t, "id")
		if deciding, _ := set.ForSession(id); set.Row.Stage == state.StageCanary && deciding == set.Active {
			continue
		}
		n.operator.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
		n.operator.Put(t, id, "selfie", selfie).Want(t, 200)
		return n.operator.Decided(t, n.operator.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil)).Text(t, "state")
	}
}

// waitForStatistics waits until the state has the figures of this number of sessions.
func (n *trialNode) waitForStatistics(t *testing.T, sessions int64) (s *models.Statistics) {
	t.Helper()
	testwait.For(t, "the figures", func() bool {
		err := n.kycConfig.Rollout.Flush(t.Context())
		if err == nil {
			s, err = n.kycConfig.Rollout.Statistics()
		}
		require.NoError(t, err)
		return s.Shadow.Compared+s.Shadow.Skipped+s.Shadow.Errors+s.Canary.Compared+s.Canary.Skipped+s.Canary.Errors == sessions
	})
	return s
}

func (n *trialNode) dryRun(t *testing.T) models.TenantDryRun {
	t.Helper()
	all, err := n.kycConfig.Rollout.DryRun(t.Context())
	require.NoError(t, err)
	require.Len(t, all, 1, "DryRun")
	return all[0]
}

// The newest pack agrees with the earlier one about a customer, the same face under another name, and an impostor.
func TestShadowAndCanaryOfTheNewestPack(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, pictures := startTrial(t, nil), appliancetest.Evidence(t)
	d := n.dryRun(t)
	require.Len(t, d.Warnings, 1, "Warnings")
	assert.Contains(t, d.Warnings[0], "no evidence")
	n.enterStage(t, state.StepShadow)
	for i, selfie := range [][]byte{pictures.Selfie, pictures.Selfie, pictures.Stranger} {
		n.verify(t, selfie)
		n.waitForStatistics(t, int64(i+1))
	}
	n.enterStage(t, state.StepCanary)
	if got := n.verify(t, pictures.Stranger); got != "rejected" {
		t.Errorf("the canary's outcome for an impostor: %s", got)
	}
	s, d := n.waitForStatistics(t, 4), n.dryRun(t)
	e := d.Evidence
	assert.EqualValues(t, 4, e.Compared, "Compared")
	assert.Zero(t, e.Different+e.Errors+e.DuplicateOnlyActive+e.DuplicateOnlyNext+e.MatchOnlyActive+e.MatchOnlyNext,
		"Different + Errors + DuplicateOnlyActive + DuplicateOnlyNext + MatchOnlyActive + MatchOnlyNext")
	assert.Len(t, e.Outcomes, 3, "Outcomes")
	assert.EqualValues(t, 1, s.Canary.Decided, "Canary.Decided")
	assert.Empty(t, d.Warnings, "Warnings")
	assert.EqualValues(t, 1, d.Faces, "Faces")
	before, after := d.Before.Match, d.After.Match
	assert.Less(t, before.Score, after.Score, "before.Score")
	assert.InDelta(t, 1e-3, after.Rate, 1e-4, "after.Rate")
	assert.Positive(t, d.After.Search.Score, "After.Search.Score")
	if counts := appliancetest.Counts(n.Home.Leaves(t)); counts["decision.make"] != 4 {
		t.Errorf("a repeat has left traces: %v", counts)
	}
}

func (n *trialNode) waitForRollback(t *testing.T, says string) {
	t.Helper()
	testwait.For(t, "the rollback", func() bool { return n.packs(t).Row.Stage == state.StageShadow })
	r := n.packs(t).Row.Rollback
	assert.Contains(t, r.GetReason(), says)
}

func TestCanaryThatMatchesEverybody(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, pictures := startTrial(t, func(m *pack.MatchCalibration) { m.Match, m.Review = -1, -1 }), appliancetest.Evidence(t)
	n.verify(t, pictures.Stranger)
	n.enterStage(t, state.StepCanary)
	for i := range 4 {
		n.verify(t, [][]byte{pictures.Selfie, pictures.Stranger}[i%2])
		n.waitForStatistics(t, int64(i+1))
	}
	n.waitForRollback(t, "matched the selfie with another customer")
}

func TestActivePackStandsInForAFailingCanary(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, pictures := startTrial(t, func(m *pack.MatchCalibration) { m.SafetyFactor = math.NaN() }), appliancetest.Evidence(t)
	n.enterStage(t, state.StepCanary)
	for _, want := range []string{"approved", "review", "review"} {
		if got := n.verify(t, pictures.Selfie); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	n.waitForRollback(t, "errors above 1 %")
}
