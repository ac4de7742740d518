package standing_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// recordings has clusters at the command versions 6 and 7; testdata/README.md describes them.
const recordings = "testdata/earlier.tar.zst"

// migrated returns the bank of a recording, and the sessions to which that gives names.
func migrated(t *testing.T, dir string) (*banktest.Bank, map[string]*session.Session) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "sessions.json"))
	require.NoError(t, err)
	var ids map[string]string
	require.NoError(t, json.Unmarshal(text, &ids))

	b := banktest.Migrated(t, kyctest.Recorded(t, dir))
	named := map[string]*session.Session{}
	for name, id := range ids {
		named[name] = &session.Session{Session: b.Cluster.Session(id)}
	}
	return b, named
}

func TestMigration(t *testing.T) {
	testtier.Sequential(t)
	all := kyctest.Unpack(t, recordings)

	t.Run("the report names a customer who is left without a face", func(t *testing.T) {
		b, s := migrated(t, filepath.Join(all, "revoked-takeover"))
		assert.Contains(t, contradicted(t, b), s["own"].Id, "contradictions")
		approveByTwo(t, b, b.Onboard("K-1", emeka), "confirmed")
		assert.Empty(t, contradicted(t, b), "contradictions once the customer has verified again")
	})

	t.Run("an impostor gets a record", func(t *testing.T) {
		b, s := migrated(t, filepath.Join(all, "rejected-impostor"))
		require.NoError(t, b.CatchUp(t.Context()), "the follow-up that the walk has asked for")
		(&abuse{Bank: b, victim: s["victim"]}).findRecord(t)
	})

	t.Run("what two people have decided stays", func(t *testing.T) {
		b, s := migrated(t, filepath.Join(all, "decided-by-two"))
		assert.False(t, passes(b, "K-1", impostor), "the impostor passes")
		b.Approve(b.Officer, s["genuine"], "confirmed")
		assert.True(t, passes(b, "K-1", emeka), "the customer passes after one vote")
		assert.Equal(t, state.InReview, b.State(s["forged"]), "whoever came first with the document")
		assert.Equal(t, state.Approved, b.State(s["holder"]), "the holder whom two have confirmed")

		stored, err := state.Read(b.Cluster.Store.State, func(v *state.View) (*state.Record, error) { return v.Record(kyctest.Bank, s["holder"].Subject) })
		require.NoError(t, err)
		assert.NotEmpty(t, stored.Entries[0].Sealed, "the facts of a stored entry")
	})

	t.Run("a first vote still counts", func(t *testing.T) {
		b, s := migrated(t, filepath.Join(all, "first-vote"))
		approveAsSecond(t, b, s["genuine"], "confirmed")
		assert.True(t, passes(b, "K-1", emeka), "the customer passes")
		assert.False(t, passes(b, "K-1", impostor), "the impostor passes")
	})

	t.Run("reopening joins customers who were left apart", func(t *testing.T) {
		b, s := migrated(t, filepath.Join(all, "not-linked"))
		require.Empty(t, linksOf(t, b, s["second"]), "links before")
		b.Reopen(s["second"])
		approveByTwo(t, b, s["second"], state.ReasonSameOnFile)
		assert.Equal(t, []string{s["first"].Subject}, linksOf(t, b, s["second"]), "links")
	})

	for _, fault := range []string{"liveness.doubtful", "liveness.not_assessed"} {
		t.Run("a true match follows a selfie with "+fault, func(t *testing.T) {
			b, _ := migrated(t, filepath.Join(all, "true-match-"+fault))
			assert.Contains(t, b.Onboard("K-2", ingrid.WithFaceOf(emeka)).Reasons, state.ReasonSameFace, "reasons under a new name")
		})
	}
}

// A verification that the earlier release has left in the queue must not be decided without the tenant's findings.
func TestVerificationWaitsForTheMigration(t *testing.T) {
	testtier.Sequential(t)
	old := kyctest.Recorded(t, filepath.Join(kyctest.Unpack(t, recordings), "true-match-liveness.doubtful"))
	old.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.OldestServed})
	b := banktest.On(t, old)

	listed := ingrid.WithFaceOf(emeka)
	s := b.Create(state.KindIdentity, "K-2")
	require.NoError(t, errors.Join(b.Put(s, listed.Passport()), b.Put(s, listed.Selfie())), "uploading")
	require.NoError(t, b.Sessions.Submit(t.Context(), b.Operator, s.Id, nil), "submitting")
	require.ErrorIs(t, b.TryWork(s), jobs.ErrDeferred, "the verification before the migration")

	require.NoError(t, b.CatchUp(t.Context()), "migrating")
	b.Work(s)
	assert.Contains(t, b.Get(b.Officer, s).Reasons, state.ReasonSameFace, "reasons after the migration")
}

// These histories have kept all invariants of package histories when 0.7.0 migrated them, so the result must not change unnoticed.
func TestHistoriesMigrateAsRecorded(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	histories, err := filepath.Glob(filepath.Join(kyctest.Unpack(t, recordings), "histories", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, histories, "recorded histories")

	for _, dir := range histories {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			story, err := os.ReadFile(filepath.Join(dir, "story.txt"))
			require.NoError(t, err)
			want, err := os.ReadFile(filepath.Join(dir, "migrated.txt"))
			require.NoError(t, err)

			b := banktest.Migrated(t, kyctest.Recorded(t, dir))
			_, err = b.Cluster.ProcessDue(t.Context())
			require.NoError(t, err, "processing what is due")

			sessions := regexp.MustCompile(`(?m)^ses_\w+`).FindAllString(string(want), -1)
			assert.Equal(t, string(want), describeStanding(t, b, sessions), "the result of:\n%s", story)
		})
	}
}

// describeStanding returns what the migration of old data must get right, as text: the state of each of some sessions, and the
// status, the findings and the record of its person.
func describeStanding(t *testing.T, b *banktest.Bank, sessions []string) string {
	var out strings.Builder
	require.NoError(t, b.Cluster.Store.State.View(func(v *state.View) error {
		for _, id := range sessions {
			x, err := v.Session(kyctest.Bank, id)
			if err != nil {
				return err
			}
			fmt.Fprintf(&out, "%s is %s for %q\n", id, x.State, x.Reasons)
			if x.State == state.Erased {
				continue
			}

			p, err := standing.Of(v, kyctest.Bank, x.Subject)
			if err != nil {
				return err
			}
			describePerson(&out, p)
		}
		return nil
	}), "reading the standings")
	return out.String()
}

func describePerson(out io.Writer, p *standing.Standing) {
	fmt.Fprintf(out, "  the person is %s, with a risk of at least %s\n", customers.WordFor(p), p.MinRisk)
	for _, f := range p.Findings {
		fmt.Fprintf(out, "  finding %s from %s, confirmed: %t\n", f.Kind, f.Source, f.Confirmed)
	}
	for _, e := range p.Record.Entries {
		fmt.Fprintf(out, "  entry %s with the face %q, names: %t, accepted by %d, replaced as %q, revoked by %d\n",
			e.Session, e.Face, e.Names, e.People, e.ReplacedAs, e.RevokedBy)
	}
}
