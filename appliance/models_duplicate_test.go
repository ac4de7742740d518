package appliance_test

import (
	"context"
	"crypto/rand"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/enginetest"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// loadedPacks is a packs.Source that follows the state with packs that the test has loaded.
type loadedPacks struct {
	models.Packs
	state  *state.State
	byName map[string]*packs.Pack
}

func (s *loadedPacks) Current() (set *packs.Set, err error) {
	err = s.state.View(func(v *state.View) error {
		row, err := v.Models()
		set = &packs.Set{Row: row, Active: s.byName[row.GetActive().GetName()], Other: s.byName[row.GetOther().GetName()]}
		return err
	})
	return set, err
}

// A customer whose picture is gone is still found after a promotion, by the old model, and a decision that the
// promotion overtakes is measured again. A node that lacks the old pack reports that it could not compare the customer.
func TestDuplicateAcrossPromotion(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	in.Jobs().Pause()
	home, c := n.Home, in.KYCConfig()
	must := func(err error) {
		t.Helper()
		require.NoError(t, err)
	}
	customer, alone, overtaken := submitUnstartedJob(t, in, home), submitUnstartedJob(t, in, home), submitUnstartedJob(t, in, home)
	op := home.Key(t, access.Operator, access.Reviewer)
	must(in.Pipeline().Work(t.Context(), customer))

	set, err := c.Models.Current()
	must(err)
	old, next := set.Active, packs.Fixed(enginetest.SecondSpace(t, set.Active.Engine)).Active
	next.Ref.Name = "second"
	packs := &loadedPacks{c.Models, c.Store.State, map[string]*packs.Pack{old.Ref.Name: old, next.Ref.Name: next}}
	propose := func(who access.Caller, typ command.Type, p proto.Message) {
		_, err := in.Records().Propose(t.Context(), who, typ, p, nil, proposal.Event(who, audit.ModelImport, "model_pack", "second"))
		must(err)
	}
	propose(access.Caller{}, command.Type_IMPORT_PACK, &command.ImportPack{Pack: next.Ref, Active: old.Ref})
	var noPicture *command.RecomputeTemplates
	must(c.Store.State.View(func(v *state.View) (err error) { _, noPicture, err = v.WaitingFaces(home.ID); return err }))
	noPicture.Faces = []*command.Recomputed{{Enrolled: noPicture.Until}}
	propose(access.Caller{Tenant: home.ID}, command.Type_RECOMPUTE_TEMPLATES, noPicture)

	loaded := make(chan struct{}, 1)
	c.Models, c.Galleries = packs, faces.NewManager(faces.ManagerConfig{State: c.Store.State, Keys: c.Store.Keys, Dir: t.TempDir(), Log: c.Store.Log,
		Spaces: faces.SpacesOf(packs), Rand: rand.Reader, Loaded: func() { loaded <- struct{}{} }})
	c.Galleries.Load()
	<-loaded
	defer c.Galleries.Drop()
	store, decisions := *c.Store, 0
	proposer := proposal.Proposer{Node: store.Node, Now: store.Now, Rand: store.Rand, Location: store.Location}
	store.Proposer, c.Store = &proposer, &store
	proposer.Cluster = proposeFunc(func(ctx context.Context, cmd *command.Command) (*command.Answer, error) {
		if cmd.Type == command.Type_COMPLETE {
			if decisions++; decisions == 1 {
				for _, who := range []string{"cli_a", "cli_b"} {
					set, err := packs.Current()
					must(err)
					propose(access.Caller{Client: who, Authn: access.ByKey}, command.Type_CHANGE_MODELS,
						&command.ChangeModels{Step: state.StepPromote, Revision: set.Row.Revision, Tenant: home.ID})
				}
			}
		}
		return in.Records().Proposer.Cluster.Propose(ctx, cmd)
	})
	_, worker := kyc.New(c)

	must(worker.Work(t.Context(), overtaken))
	var result struct {
		Search struct {
			Model    string
			Subjects struct {
				ByOther    int `json:"compared_by_other_model"`
				Candidates []struct{ Model string }
			}
		} `json:"likeness"`
	}
	op.Do(t, "GET", "/v1/sessions/"+overtaken.Session+"/result", nil, "Purpose: review").Want(t, 200).JSON(t, &result)
	_, rules := waitForOutcome(t, op, overtaken.Session)
	l := result.Search
	assert.Equal(t, 2, decisions, "%d decisions, rules %v: decisions", decisions, rules)
	assert.Contains(t, rules, "face.unique.failed", "%d decisions, rules %v", decisions, rules)
	assert.Equal(t, "second", l.Model, "%d decisions, rules %v: Model", decisions, rules)
	assert.Equal(t, 1, l.Subjects.ByOther, "%d decisions, rules %v: Subjects.ByOther", decisions, rules)
	require.Len(t, l.Subjects.Candidates, 1, "%d decisions, rules %v: Subjects.Candidates", decisions, rules)
	assert.Equal(t, old.Model(), l.Subjects.Candidates[0].Model, "%d decisions, rules %v: Subjects.Candidates[0].Model", decisions, rules)

	delete(packs.byName, old.Ref.Name)
	must(worker.Work(t.Context(), alone))
	got, rules := waitForOutcome(t, op, alone.Session)
	assert.NotEqual(t, "approved", got, "without the old pack: state")
	assert.Contains(t, rules, "face.unique.unavailable", "without the old pack")
	must(c.Store.State.View(func(v *state.View) error {
		p, _, err := v.TemplateProgress()
		if err == nil {
			assert.EqualValues(t, 1, p.Done, "Done")
			assert.EqualValues(t, 1, p.Waiting, "Waiting")
			assert.EqualValues(t, 1, p.WithoutPicture, "WithoutPicture")
		}
		return err
	}))
}
