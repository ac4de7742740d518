package ruleset_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/testtier"
)

// A rule set without classes derives them from the outcomes.
func TestClassFollowsFromOutcome(t *testing.T) {
	plain := document("true")
	for outcome, want := range map[string]ruleset.Class{"review": ruleset.NeedsReview, "rejected": ruleset.Reject} {
		r := decided(t, compiled(t, strings.Replace(plain, `"review","reason":"code"`, `"`+outcome+`","reason":"code"`, 1)), nil).Reasons[0]
		assert.Equal(t, want, r.Class, "%s: Class", outcome)
		assert.NotEmpty(t, r.Customer, "%s: Customer", outcome)
		assert.Equal(t, "text", r.Text, "%s: Text", outcome)
	}
	r := decided(t, compiled(t, strings.Replace(plain, `"text":"text"`, `"text":"text","class":"retake","customer":"Again, please."`, 1)), nil).Reasons[0]
	assert.Equal(t, ruleset.Retake, r.Class, "Class")
	assert.Equal(t, "Again, please.", r.Customer, "Customer")
}

func TestRefusedClasses(t *testing.T) {
	for name, member := range map[string]string{"unknown": `"class":"maybe"`, "no with a review": `"class":"no"`,
		"long text": `"customer":"` + strings.Repeat("a", 501) + `"`} {
		d := strings.Replace(document("true"), `"text":"text"`, `"text":"text",`+member, 1)
		_, err := ruleset.Compile([]byte(d))
		assert.ErrorIs(t, err, ruleset.ErrRules, name)
	}
}

// suspicion matches words that must not be shown to a customer.
var suspicion = regexp.MustCompile(`(?i)attack|fraud|fake|alter|forg|copy|blocklist|enrolled|mask|other person|different|match|suspic|spoof|live`)

// Whatever fails or is missing, alone, in pairs or all together, each reason has
// a class and words for the customer that name no suspicion.
func TestReasonsForCustomers(t *testing.T) {
	testtier.Sequential(t)
	rules := standard(t)
	all := append(slices.Clone(needed), ruleset.SamePerson, ruleset.DocumentSharp, ruleset.Unreflected, ruleset.Print, ruleset.Century, ruleset.ExpiryNamed,
		ruleset.PrintConfirmed, ruleset.PrintLegible, ruleset.Complete, ruleset.NotSpecimen, ruleset.Ghost, ruleset.NotPhotocopy)
	for _, a := range all {
		for _, b := range all {
			for _, status := range []engine.Status{engine.Failed, engine.Unavailable} {
				s := signals(map[string]engine.Status{a: status, b: engine.Failed})
				for _, n := range []string{a, b} {
					if !slices.Contains(needed, n) {
						s = append(s, engine.Signal{Name: n, Status: status})
					}
				}
				for _, r := range decided(t, rules, s).Reasons {
					if !slices.Contains([]ruleset.Class{ruleset.Retake, ruleset.NeedsReview, ruleset.Reject}, r.Class) ||
						(r.Class == ruleset.Reject) != (r.Outcome == ruleset.Rejected) {
						t.Fatalf("%s is %s of class %q", r.Rule, r.Outcome, r.Class)
					}
					if r.Customer == "" || suspicion.MatchString(r.Customer) {
						t.Fatalf("%s tells the customer %q", r.Rule, r.Customer)
					}
				}
			}
		}
	}
}

// No finding is derived from a picture that is too poor to judge.
func TestNothingIsClaimedOfPoorPictures(t *testing.T) {
	failed, missing := engine.Failed, engine.Unavailable
	for _, c := range []struct {
		name   string
		change map[string]engine.Status
		want   []string
	}{
		{"a blurred selfie", map[string]engine.Status{ruleset.SelfieSharp: failed, ruleset.PossibleFace: failed,
			ruleset.Match: failed, ruleset.NoAttack: failed, ruleset.Liveness: failed, ruleset.SamePerson: failed}, []string{"selfie.blurred"}},
		{"a dark selfie", map[string]engine.Status{ruleset.Exposed: failed, ruleset.PossibleFace: missing, ruleset.Match: missing,
			ruleset.NoAttack: missing, ruleset.Liveness: missing}, []string{"selfie.light"}},
		{"no face", map[string]engine.Status{ruleset.SelfieFace: failed, ruleset.SingleFace: missing, ruleset.EyeDistance: missing,
			ruleset.SelfieSharp: missing, ruleset.Exposed: missing, ruleset.NotDocument: missing,
			ruleset.NoAttack: missing, ruleset.Liveness: missing, ruleset.PossibleFace: missing, ruleset.Match: missing,
			ruleset.Unique: missing, ruleset.NotListed: missing}, []string{"selfie.no_face"}},
		{"a blurred document", map[string]engine.Status{ruleset.DocumentSharp: failed, ruleset.MRZ: failed, ruleset.MRZValid: missing,
			ruleset.MRZTrusted: missing, ruleset.Dates: missing, ruleset.Unexpired: missing, ruleset.Visible: missing,
			ruleset.PossibleFace: failed, ruleset.Match: failed}, []string{"document.blurred"}},
		{"a reflection", map[string]engine.Status{ruleset.Visible: failed, ruleset.Unreflected: failed, ruleset.MRZValid: missing, ruleset.MRZTrusted: missing,
			ruleset.Dates: missing, ruleset.Unexpired: failed, ruleset.PossibleFace: failed, ruleset.Match: failed}, []string{"document.hidden"}},
		{"a blurred document that was read and matches", map[string]engine.Status{ruleset.DocumentSharp: failed}, nil},
	} {
		s := signals(c.change)
		for _, n := range []string{ruleset.DocumentSharp, ruleset.Unreflected} {
			if c.change[n] != "" {
				s = append(s, engine.Signal{Name: n, Status: c.change[n]})
			}
		}
		var codes []string
		for _, r := range decided(t, standard(t), s).Reasons {
			codes = append(codes, r.Code)
			assert.Equal(t, ruleset.Retake, r.Class, "%s: Class: %+v", c.name, r)
		}
		if !slices.Equal(codes, c.want) {
			t.Errorf("%s: %v, want %v", c.name, codes, c.want)
		}
	}
}
