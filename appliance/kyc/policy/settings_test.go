package policy_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func models() *pack.Calibration {
	return &pack.Calibration{
		Match: pack.MatchCalibration{EmbeddingID: "m", SafetyFactor: 3, Match: 0.45, Review: 0.38,
			FMR: []pack.RatePoint{{Score: 0.15, Rate: 0.1}, {Score: 0.28, Rate: 0.01}, {Score: 0.38, Rate: 1e-3},
				{Score: 0.45, Rate: 1e-4}, {Score: 0.62, Rate: 1e-6}}},
		Liveness: pack.LivenessCalibration{Live: 0.5, Attack: 0.3},
	}
}

const everything = `format: 1
thresholds: {match_fmr: 0.0003, other_person_fmr: 0.003, search_fpir: 0.005}
documents:
  - {type: passport}
  - {type: identity_card, issuers: [AUT, DEU]}
review:
  minutes: [5, 10, 60, 600]
  monitoring_hours: 48
  reasons: {match.doubtful: {priority: 2, second_person: true}}
screening: {unavailable_after_days: 7, required: [un], without: [debtors], alert_rate: 0.005, pep_alert_rate: 0.001}
webhooks:
  - {url: "https://branch.bank.example/hooks", events: [session.decided]}
  - {url: "https://head.bank.example/hooks"}
branding:
  name: Specimen Bank
  colour: "#14507a"
  texts: {en: {document.expired: "Please bring a valid document."}, ar: {retake: "من فضلك مرة أخرى"}}
`

// around returns the context of a tenant with two lists.
func around() *policy.Environment {
	imported := func(format string) *command.List { return &command.List{Active: &command.ListVersion{Format: format}} }
	return &policy.Environment{Lists: map[string]*command.List{"un": imported("un"), "debtors": imported("own")}, Address: func(address string) error {
		if !strings.HasPrefix(address, "https://") {
			return problem.New(problem.BadValue, "url must begin with https://")
		}
		return nil
	}, Packs: []policy.NamedCalibration{{Name: "first", Calibration: models()}}}
}

func TestSettings(t *testing.T) {
	s, _, err := policy.ReadSettings([]byte(everything), around())
	require.NoError(t, err)
	assert.NotEmpty(t, s.Branding.Texts["en"]["document.expired"], "Branding.Texts[en][document.expired]")
	assert.Len(t, s.Documents, 2, "Documents")
}

// All errors are reported together, each with its location.
func TestWrongSettings(t *testing.T) {
	for _, c := range []struct{ old, new, says string }{
		{"format: 1", "format: 2", "format 2"},
		{"0.0003", "0.01", "match_fmr must be 3e-06 to 0.001"},
		{"0.0003", "0", "match_fmr must be"},
		{"0.0003", "1e-9", "match_fmr must be"},
		{"other_person_fmr: 0.003", "other_person_fmr: 0.0001", "must not be above other_person_fmr"},
		{"search_fpir: 0.005", "attack_apcer: 0.05", "is not known"},
		{"search_fpir", "search_fpr", `did you mean "search_fpir"`},
		{"type: passport", "type: pasport", "must be one of passport"},
		{"AUT", "Austria", "three letters"},
		{"AUT", "AUX", "is not a known issuer"},
		{"[5, 10, 60, 600]", "[5, 10, 60]", "4 numbers"},
		{"[5, 10, 60, 600]", "[5, 10, 9, 600]", "never fewer"},
		{"priority: 2", "priority: 5", "1 (the most urgent) to 4"},
		{"#14507a", "#8cc4ee", "contrast of 1.9"},
		{"#14507a", "blue", "#rrggbb"},
		{"Specimen Bank", `"<b>Bank</b>"`, "plain text"},
		{"Specimen Bank", `"a\u202eb"`, "printable characters"},
		{"document.expired:", "document.expird:", `did you mean "document.expired"`},
		{"ar:", "tlh:", "language"},
		{"after_days: 7", "after_days: 1", "3 to 365"},
		{"required: [un]", "required: [unn]", `did you mean "un"`},
		{"required: [un]", "required: [debtors]", "cannot be left out as well"},
		{"required: [un], without: [debtors]", "without: [un]", "binding"},
		{"alert_rate: 0.005", "alert_rate: 0", "alert_rate must be 0.0003 to 0.1"},
		{"pep_alert_rate: 0.001", "pep_alert_rate: 0.5", "pep_alert_rate must be"},
		{"https://head", "http://head", "must begin with https"},
		{"https://head", "https://branch", "another webhook"},
		{"session.decided", "session.decide", `did you mean "session.decided"`},
		{"[session.decided]", "[]", "at least one"},
	} {
		require.Contains(t, everything, c.old)
		_, _, err := policy.ReadSettings([]byte(strings.Replace(everything, c.old, c.new, 1)), around())
		if err == nil || !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), "line") {
			t.Errorf("%s: %v, want %s", c.new, err, c.says)
		}
	}
	_, _, err := policy.ReadSettings([]byte(strings.NewReplacer("0.0003", "1", "search_fpir", "search", "AUT", "AU", "#14507a", "#fff").Replace(everything)),
		around())
	var all strictyaml.Mistakes
	require.ErrorAs(t, err, &all)
	require.Len(t, all, 4, "Mistakes")
	assert.Equal(t, 5, all[2].Line, "Mistakes[2].Line")
	assert.Equal(t, 16, all[3].Line, "Mistakes[3].Line")
	_, _, err = policy.ReadSettings([]byte(strings.Repeat(" ", 190<<10+1)), around())
	assert.ErrorContains(t, err, "at most 194560", "oversized settings")
}

// A publisher's list can be required before it is imported.
func TestRequiredBeforeImport(t *testing.T) {
	none := around()
	none.Lists = nil
	if _, _, err := policy.ReadSettings([]byte("format: 1\nscreening: {required: [un, ofac-sdn]}\n"), none); err != nil {
		t.Error(err)
	}
}

// Active settings stay readable even if their lists have changed.
func TestSettingsOutliveTheirLists(t *testing.T) {
	s, _, err := policy.ReadSettings([]byte(everything), nil)
	require.NoError(t, err)
	require.Len(t, *s.Webhooks, 2, "Webhooks")
	assert.Equal(t, "un", s.Screening.Required[0], "Screening.Required[0]")
}

// An attack detection error rate can be set only within the measured range.
func TestAttackRate(t *testing.T) {
	m, measured := models(), 0.02
	m.Liveness.APCER = &measured
	for rate, ok := range map[string]bool{"0.05": true, "0.01": false} {
		packs := &policy.Environment{Packs: []policy.NamedCalibration{{Calibration: m}}}
		_, _, err := policy.ReadSettings([]byte("format: 1\nthresholds: {attack_apcer: "+rate+"}"), packs)
		assert.Equal(t, ok, err == nil, "%s: whether ReadSettings succeeds: %v", rate, err)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add(everything)
	f.Fuzz(func(t *testing.T, text string) {
		s, _, err := policy.ReadSettings([]byte(text), around())
		if err == nil && s.Format != 1 {
			t.Fatal("settings of another format")
		}
	})
}

func TestLargeSettingsAreAccepted(t *testing.T) {
	b := banktest.New(t)
	_, err := b.Policies.Change(t.Context(), b.Officer, state.Settings, []byte("format: 1\n#"+strings.Repeat("x", 150<<10)), nil, nil)
	assert.NoError(t, err, "settings of 150 KiB")
}
