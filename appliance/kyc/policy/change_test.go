package policy

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/ruleset"
)

// releasedSettings lists the members that release 0.3.0 can read.
const releasedSettings = `format thresholds thresholds.match_fmr thresholds.other_person_fmr thresholds.search_fpir thresholds.attack_apcer
	documents documents.type documents.issuers review review.minutes review.reasons review.reasons.priority review.reasons.second_person
	screening screening.unavailable_after_days screening.required screening.without screening.alert_rate screening.pep_alert_rate
	webhooks webhooks.url webhooks.events changes changes.second_person branding branding.name branding.colour branding.texts`

// newSettings returns the paths of the members of a type that release 0.3.0 lacks.
func newSettings(of reflect.Type, prefix string) (paths []string) {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice || of.Kind() == reflect.Map {
		of = of.Elem()
	}
	if of.Kind() != reflect.Struct {
		return nil
	}
	for _, f := range reflect.VisibleFields(of) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if path := prefix + name; slices.Contains(strings.Fields(releasedSettings), path) {
			paths = append(paths, newSettings(f.Type, path+".")...)
		} else if f.IsExported() {
			paths = append(paths, path)
		}
	}
	return paths
}

// A node of release 0.3.0 stops verifying for a tenant whose settings have a member that it does not know.
func TestNewSettingsWaitForTheUpgrade(t *testing.T) {
	before := &Manager{Config: Config{Backend: kyctest.NewAt(t, 4).Store.Backend}}
	after := &Manager{Config: Config{Backend: kyctest.New(t).Store.Backend}}
	paths := newSettings(reflect.TypeFor[Settings](), "")
	if !slices.Contains(paths, "screening.require_rationale") {
		t.Fatalf("nested members are missing in %q", paths)
	}
	for _, path := range paths {
		document := "null"
		for _, name := range slices.Backward(strings.Split(path, ".")) {
			document = `{"` + name + `":` + document + `}`
		}
		if err := before.checkVersion([]byte(document), &Settings{}, ruleset.Feature{}); !errors.Is(err, problem.New(problem.ClusterState, "")) {
			t.Errorf("%s before the upgrade: got %v, want a refusal", path, err)
		}
		if err := after.checkVersion([]byte(document), &Settings{}, ruleset.Feature{}); err != nil {
			t.Errorf("%s after the upgrade: %v", path, err)
		}
	}
	if err := before.checkVersion([]byte(`{"screening":{"required":[]}}`), &Settings{}, ruleset.Feature{}); err != nil {
		t.Errorf("a released member: %v", err)
	}
}
