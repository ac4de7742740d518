package decisions

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/engine/enginetest"
)

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// The one "honest" customer sends another man's selfie, so the run has a wrong
// decision to count and to save.
func TestRunOfOneCase(t *testing.T) {
	if testing.Short() {
		t.Skip("left to make test-full, because it runs fifteen verifications")
	}
	data, failures := t.TempDir(), t.TempDir()
	for name, sample := range map[string]string{"1_neutral": "obama", "1_smiling": "biden", "2_neutral": "biden", "2_smiling": "biden"} {
		write(t, filepath.Join(data, londonDir, "samples", name+".jpg"), enginetest.Asset(t, "samples/"+sample+".jpg"))
	}
	var out bytes.Buffer
	r := &figure.Report{Out: &out, Progress: io.Discard, Dir: t.TempDir()}
	if err := Run(t.Context(), r, rig.Options{Data: data, Rows: 1, Failures: failures, Program: filepath.Join(data, "absent")}); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(true); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`honest customers +1 +0 +0 +0 +1 `,
		`forgery: blank sheet +1 +0 `,
		`attack: photocopy +1 +0 `,
		`attack: another person's selfie +1 +0 +0 +0 +1 +stopped for the right reason: 1`,
		`figure honest_rejected 100.0 %_of_1 goal <= 0 missed`,
		`figure specimens_false_alarm - % goal <= 5 skipped:no-data`,
		`figure verification_cpu_ms - ms goal - - skipped:no-binary`,
	} {
		if !regexp.MustCompile(want).Match(out.Bytes()) {
			t.Errorf("%q is not in\n%s", want, &out)
		}
	}
	for name, want := range map[string]bool{"honest-0.json": true, "honest-0-document.jpeg": true, "honest-0-selfie.jpeg": true, "impostor-0.json": false} {
		if got := exists(filepath.Join(failures, name)); got != want {
			t.Errorf("%s saved: %v, want %v", name, got, want)
		}
	}
}

func TestEachResultHasOneOutcome(t *testing.T) {
	retake := ruleset.Reason{Code: "selfie.blurred", Signal: ruleset.SelfieSharp, Class: ruleset.Retake}
	look := ruleset.Reason{Code: "document.print", Signal: ruleset.Print, Class: ruleset.NeedsReview}
	rs := results{
		{Decision: ruleset.Accepted},
		{Decision: ruleset.Review, Reasons: []ruleset.Reason{retake}},
		{Decision: ruleset.Review, Reasons: []ruleset.Reason{look, retake}},
		{Decision: ruleset.Review, Reasons: []ruleset.Reason{look}},
		{Decision: ruleset.Review, Reasons: []ruleset.Reason{look}},
		{Decision: ruleset.Review, Reasons: []ruleset.Reason{retake}, Triage: ruleset.Triage{Escalate: true}},
		{Decision: ruleset.Rejected, Reasons: []ruleset.Reason{look, retake}},
	}
	var e evaluation
	e.addDecisions("mixed", rs, rs.commonestReason())
	want := []string{"mixed", "7", "1", "2", "3", "1", "commonest reason: document.print (4)"}
	if got := e.table.Rows[0]; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReadTruthPairsTheSidesOfCards(t *testing.T) {
	path := filepath.Join(t.TempDir(), "truth.csv")
	write(t, path, []byte(strings.Join([]string{
		`file,kind,country,surname,given,birth,number,expiry,note`,
		`a-back,"identity card, back",AAA,,,,,,`,
		`b-back,"identity card, back",BBB,,,,,,`,
		`a-front,"identity card, front",AAA,,,,,,`,
		`c-front,"identity card, front",CCC,,,,,,`,
		`d-back,"identity card, back",DDD,,,,000000000,,`,
		`d-front,"identity card, front",DDD,,,,123456789,,`,
		`licence,"driving licence, Europe",AAA,,,,,,`,
		`passport,passport,AAA,,,,,,zone's expiry differs from the print`,
	}, "\n")))
	got, err := readTruth(path)
	want := []published{{front: "a-front", back: "a-back"}, {front: "d-front", back: "d-back", differs: true}, {front: "passport", differs: true}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
