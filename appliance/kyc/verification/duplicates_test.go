package verification_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// withAngles gives each face the direction that its name has on a circle, in degrees. Selfies are 68° apart if the search for the
// selfie alone is to miss them, and each is 34° from the portrait between them.
func withAngles(t *testing.T, b *banktest.Bank) *banktest.Bank {
	degrees := map[string]float64{"first": 0, "portrait": 34, "second": 68, "stranger": 150, "morph": -55, "other morph": 55}
	dimension := enginetest.Shared(t).Faces.Dimension()
	b.Vector = func(p banktest.Picture) []float32 {
		vector := make([]float32, dimension)
		sin, cos := math.Sincos(degrees[p.Person.Face] * math.Pi / 180)
		vector[0] = float32(cos)
		vector[1] = float32(sin)
		return vector
	}
	return b
}

func verifyWith(b *banktest.Bank, reference string, p banktest.Person, portrait, selfie string) *session.Session {
	p.Face = portrait
	return b.Verify(reference, p.Passport(), banktest.Person{Face: selfie}.Selfie())
}

// searchOf returns the customers that a session's search has found, as staff see them.
func searchOf(t *testing.T, b *banktest.Bank, s *session.Session) measurement.SearchResult {
	t.Helper()
	store := b.Cluster.Store
	u, err := store.SubjectKey(s.Tenant, s.Subject)
	require.NoError(t, err, "the subject's key")
	result, err := state.Read(store.State, func(v *state.View) (*command.Result, error) { return v.Result(s.Tenant, s.Id) })
	require.NoError(t, err, "reading the result")
	var detail struct {
		Found measurement.SearchResult `json:"likeness"`
	}
	require.NoError(t, records.OpenJSON(u, records.Place("results", "detail", s.Id), result.Detail, &detail), "decrypting the result")
	require.NoError(t, store.DropRemovedCandidates(s.Tenant, &detail.Found), "dropping removed faces")
	return detail.Found
}

func TestMeanFindsWhomTheSelfieMisses(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.New(t))
	first := verifyWith(b, "a", banktest.Emeka, "portrait", "first")
	require.Equal(t, state.Approved, first.State, "the first identity")

	second := verifyWith(b, "b", banktest.Ingrid, "portrait", "second")
	require.Equal(t, state.InReview, second.State, "the second identity")
	assert.Equal(t, []string{"duplicate.face"}, second.Reasons, "its reasons")
	found := searchOf(t, b, second).Subjects
	assert.Empty(t, found.Candidates, "customers found by the selfie")
	require.Len(t, found.Further, 1, "customers found by the mean")
	assert.Equal(t, first.Id, found.Further[0].ID, "the session that was found")
	assert.Equal(t, measurement.ByMean, found.Further[0].Basis, "what has found it")

	require.NoError(t, b.Erase(first), "erasing the first identity")
	assert.Empty(t, searchOf(t, b, second).Subjects.Further, "customers named after the erasure")
}

func TestMeanJoinsNobody(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.New(t))
	verifyWith(b, "", banktest.Emeka, "portrait", "first")
	second := verifyWith(b, "", banktest.Emeka, "portrait", "second")
	require.Equal(t, state.InReview, second.State, "a look-alike with the customer's document")
	found := searchOf(t, b, second)
	assert.Len(t, found.Subjects.Further, 1, "customers found by the mean")
	assert.Empty(t, found.SameAs, "the customer whom the rules have recognised")

	joinable, err := b.Reviews.FindDuplicate(t.Context(), b.Case(second).Case)
	require.NoError(t, err, "looking for a customer to join")
	assert.Empty(t, joinable, "the customer whom a reviewer could join")
}

func TestMeanPassesNoFindingToAVictim(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.New(t))
	victim := verifyWith(b, "victim", banktest.Emeka, "portrait", "first")
	impostor := verifyWith(b, "impostor", banktest.Ingrid, "portrait", "second")
	b.Reject(b.Officer, impostor, "document_forged")
	require.NoError(t, b.CatchUp(t.Context()), "following the findings up")

	assert.Equal(t, state.Approved, b.State(victim), "the victim's approval")
	assert.Equal(t, state.Approved, verifyWith(b, "victim", banktest.Emeka, "portrait", "first").State, "the victim's next verification")
	assert.NotEqual(t, state.Approved, b.Reauthenticate("victim", banktest.Person{Face: "second"}.Selfie()).State, "the impostor's re-authentication")
}

func TestMeanOfALookAlikeIsReviewedOnce(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.New(t))
	verifyWith(b, "a", banktest.Emeka, "portrait", "first")
	b.Approve(b.Reviewer, verifyWith(b, "b", banktest.Ingrid, "portrait", "second"), state.ReasonOtherOnFile)
	assert.Equal(t, state.Approved, verifyWith(b, "b", banktest.Ingrid, "portrait", "second").State, "the look-alike's next verification")
}

func TestMeanOfAMorphedPortraitHidesNobody(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.New(t))
	verifyWith(b, "a", banktest.Emeka, "morph", "first")
	second := verifyWith(b, "b", banktest.Ingrid, "other morph", "first")
	assert.Contains(t, second.Reasons, "duplicate.face", "the reasons of the second identity")
	assert.Len(t, searchOf(t, b, second).Subjects.Candidates, 1, "customers found by the selfie")
}

// addMeans does the leader's job, and returns whether a session then has a mean.
func addMeans(t *testing.T, b *banktest.Bank, s *session.Session) bool {
	t.Helper()
	store := b.Cluster.Store
	require.NoError(t, store.Walks.Finish(t.Context(), b.Recompute.MeanJobs(func() bool { return true })), "adding the means")
	row, err := state.Read(store.State, func(v *state.View) (*command.Template, error) { return v.Template(s.Tenant, s.Id) })
	require.NoError(t, err, "reading the template")
	return len(state.MeanOf(row, row.Model).GetSealed()) > 0
}

func TestMeanOfAnEarlierCustomerComesFromTheStoredDocument(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.On(t, kyctest.NewAt(t, command.OldestServed)))
	first := verifyWith(b, "a", banktest.Emeka, "portrait", "first")
	require.Equal(t, state.Approved, first.State, "the first identity")
	assert.False(t, addMeans(t, b, first), "whether there is a mean before the upgrade is finalised")

	b.Cluster.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.Version})
	require.NoError(t, b.CatchUp(t.Context()), "migrating")
	assert.True(t, addMeans(t, b, first), "whether there is one afterwards")
	assert.Contains(t, verifyWith(b, "b", banktest.Ingrid, "portrait", "second").Reasons, "duplicate.face", "the reasons of the second identity")
}

func TestMeanOfAnImportedCustomer(t *testing.T) {
	t.Parallel()
	b := withAngles(t, banktest.New(t))
	holder := banktest.Emeka
	holder.Face = "portrait"
	b.Import(banktest.Row{Reference: "a", Person: holder, Pictures: []banktest.Picture{holder.Passport(), banktest.Person{Face: "first"}.Selfie()}})

	second := verifyWith(b, "b", banktest.Ingrid, "portrait", "second")
	assert.Contains(t, second.Reasons, "duplicate.face", "the reasons of the second identity")
	assert.Len(t, searchOf(t, b, second).Subjects.Further, 1, "customers found by the mean")
}

func TestSameDateOfBirthLowersTheThreshold(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const customers = 400 // fewer have the lowest threshold anyway
	b, engine := banktest.New(t), enginetest.Shared(t)
	for i := range customers {
		other := banktest.Rafael
		other.Face = fmt.Sprint("other ", i)
		other.Number = fmt.Sprintf("X%08d", i)
		b.Onboard(other.Face, other)
	}
	thresholds := engine.Pack().Calibration.Match.DuplicateThresholds(pack.DefaultFPIR, customers, 1)
	require.Less(t, thresholds.BirthSelfie, thresholds.Selfie, "the threshold for one date of birth")

	// Each applicant is between the two thresholds from the customer, and far from the other applicant.
	similarity := (thresholds.BirthSelfie + thresholds.Selfie) / 2
	b.Vector = func(p banktest.Picture) []float32 {
		vector := make([]float32, engine.Faces.Dimension())
		vector[0] = 1
		if axis := slices.Index([]string{"emeka", "ingrid", "yuki"}, p.Person.Face); axis > 0 {
			vector[0] = float32(similarity)
			vector[axis] = float32(math.Sqrt(1 - similarity*similarity))
		}
		return vector
	}
	b.Onboard("customer", banktest.Emeka)
	_, err := b.Subjects.Directory.Search(t.Context(), kyctest.Bank, "anybody", 1)
	require.NoError(t, err, "building the index")
	assert.Equal(t, state.Approved, verifyWith(b, "other date", banktest.Yuki, "yuki", "yuki").State, "an applicant with another date")

	twin := banktest.Ingrid
	twin.Birth = banktest.Emeka.Birth
	s := verifyWith(b, "same date", twin, "ingrid", "ingrid")
	assert.Equal(t, []string{"duplicate.face"}, s.Reasons, "the reasons of an applicant with the customer's date")
	found := searchOf(t, b, s).Subjects.Further
	require.Len(t, found, 1, "customers found by the date")
	assert.Equal(t, measurement.ByBirth, found[0].Basis, "what has found them")
}
