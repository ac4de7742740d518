package bundle_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"gatehouse/store/audit/bundle"
)

// record saves a verification's inputs in a new folder below $GATEHOUSE_TEST_RECORD, if that is set. The test of
// the browser verifier collects every bundle of this package's tests in this way.
func record(t testing.TB, b []byte, o bundle.Options) {
	t.Helper()
	root := os.Getenv("GATEHOUSE_TEST_RECORD")
	if root == "" {
		return
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	flags, err := json.Marshal(map[string]any{"Name": t.Name(), "Nonce": o.Nonce, "FirstUse": o.FirstUse, "AcceptLoss": o.AcceptLoss,
		"ClockTolerance": o.ClockTolerance})
	must(err)
	files := map[string][]byte{"flags": flags, "bundle": b, "trust": []byte(o.Policy.String())}
	if o.State != nil {
		files["state"], err = o.State.Encode()
		must(err)
	}
	if o.Secret != nil {
		text, err := o.Secret.Text()
		must(err)
		files["secret"] = []byte(text)
	}
	dir, err := os.MkdirTemp(root, "")
	must(err)
	for name, content := range files {
		must(os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
}
