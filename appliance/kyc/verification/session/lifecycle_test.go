package session_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

var emeka = banktest.Emeka

func TestExpiry(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "")
	require.NoError(t, b.Put(s, emeka.Passport()))
	require.NoError(t, b.Put(s, emeka.Selfie()))
	b.Cluster.Advance(31 * time.Minute)
	kyctest.WantProblem(t, b.Sessions.Submit(t.Context(), b.Operator, s.Id, nil), problem.SessionExpired)
	kyctest.WantProblem(t, b.Put(s, banktest.Picture{Slot: state.SlotBack}), problem.SessionExpired)
}

func TestReferenceFindsASubjectUntilItIsErased(t *testing.T) {
	b := banktest.New(t)
	first := b.Create(state.KindIdentity, "K-1")
	assert.Equal(t, first.Subject, b.Create(state.KindIdentity, "K-1").Subject, "subject of the same reference")
	require.NoError(t, b.Erase(first))
	assert.NotEqual(t, first.Subject, b.Create(state.KindIdentity, "K-1").Subject, "subject after the erasure")
}

// Two concurrent retakes use two attempts, and the later one applies.
func TestRetakesAtOnce(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "")
	require.NoError(t, b.Put(s, emeka.Selfie().With("selfie.no_face")))
	want := []session.Retake{{Slot: state.SlotSelfie, Code: "selfie.no_face", TriesLeft: 2}}
	assert.Equal(t, want, session.Retakes(b.Cluster.Session(s.Id)), "retakes on arrival")

	var uploads sync.WaitGroup
	for range 2 {
		uploads.Go(func() {
			if err := b.Put(s, emeka.Selfie()); err != nil { // It was replaced meanwhile.
				kyctest.WantProblem(t, err, problem.SessionClosed)
			}
		})
	}
	uploads.Wait()
	row := b.Cluster.Session(s.Id)
	assert.Len(t, row.Evidence, 1, "pictures kept")
	assert.Empty(t, session.Retakes(row), "retakes after both uploads")
	kyctest.WantProblem(t, b.Put(s, emeka.Selfie()), problem.TriesUsedUp)
}

func TestResultShowsCandidatesToStaffUntilTheyAreErased(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	duplicate := b.Onboard("K-2", emeka)
	assert.Contains(t, result(t, b, b.Reviewer, duplicate), first.Id, "the reviewer's result")
	assert.NotContains(t, result(t, b, b.Operator, duplicate), "likeness", "the operator's result")
	require.NoError(t, b.Erase(first))
	assert.NotContains(t, result(t, b, b.Reviewer, duplicate), first.Id, "the reviewer's result after the erasure")
}

func TestOnlyStaffLearnOfALaterHit(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry("entry-4711", emeka, ""))
	assert.Equal(t, []string{"list_changed"}, banktest.Rules(b.Get(b.Officer, s)), "rules that compliance sees")
	assert.Equal(t, []string{"withheld"}, banktest.Rules(b.Get(b.Operator, s)), "rules that the operator sees")
	assert.Contains(t, result(t, b, b.Officer, s), "entry-4711", "compliance's result")
	assert.NotContains(t, result(t, b, b.Operator, s), "entry-4711", "the operator's result")
	assert.NotContains(t, b.AuditLog(), "entry-4711", "audit log")
}

func result(t *testing.T, b *banktest.Bank, by access.Caller, s *session.Session) string {
	t.Helper()
	text, err := b.Sessions.Result(t.Context(), by, s.Id)
	require.NoError(t, err, "reading the result")
	return string(text)
}

func FuzzArrival(f *testing.F) {
	b := banktest.New(f)
	s := b.Create(state.KindIdentity, "")
	f.Add(`"picture":{"slot":"selfie","size":9}`)
	f.Add(`"picture":{"slot":"document_back","size":9},"other_side":{"slot":"document_front","size":9223372036854775807}`)
	f.Fuzz(func(t *testing.T, members string) {
		body := fmt.Sprintf(`{"tenant":%q,"session":%q,%s}`, kyctest.Bank, s.Id, members)
		for path, want := range map[string]string{session.HolderPath: "false", session.CheckPath: "null"} {
			w := httptest.NewRecorder()
			b.Sessions.ServeArrival(w, httptest.NewRequest(http.MethodPost, path, strings.NewReader(body)))
			if w.Code == http.StatusOK {
				assert.JSONEq(t, want, w.Body.String(), "the answer of %s about a picture that was never stored", path)
			}
		}
	})
}
