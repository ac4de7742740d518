package customers_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestDataCopyOfAnImportedCustomer(t *testing.T) {
	for _, correction := range []string{"undo", "verification"} {
		t.Run(correction, func(t *testing.T) {
			t.Parallel()
			b := banktest.New(t)
			b.AllowImportedFaces()
			b.Import(emeka.Row("K-1", rafael.Passport()))
			row := emeka.Row("K-1", rafael.Selfie())
			row.Risk = "high"
			of, got := b.Import(row)
			customer := &session.Session{Session: &command.Session{Subject: *got[0].Subject}}
			text := b.DataCopy(customer)["person.json"]
			assert.Contains(t, text, "photograph.jpeg", "the pictures")
			assert.Contains(t, text, "legal_obligation", "the legal basis")
			assert.NotRegexp(t, `"(risk|problem)"`, text, "what only staff may know")

			s, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-1"})
			require.NoError(t, err, "starting a re-authentication")
			require.Equal(t, state.Approved, b.Submit(s, rafael.Selfie()).State, "the wrong face, before the correction")
			if correction == "undo" {
				_, err := b.Retention.PlaceHold(t.Context(), b.Officer, customer.Subject, "court order", time.Time{})
				require.NoError(t, err, "placing a hold")
				b.UndoImport(of)
			} else {
				s = b.Onboard("K-1", emeka)
				b.Approve(b.Officer, s, "same_person")
				b.Approve(b.SecondOfficer, s, "same_person")
			}
			assert.NotContains(t, strings.Join(slices.Collect(maps.Values(b.DataCopy(customer))), ""), rafael.Face, "pictures of somebody else")
		})
	}
}
