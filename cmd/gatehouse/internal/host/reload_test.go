package host

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestReloadReadsOnlyChanges(t *testing.T) {
	file := filepath.Join(t.TempDir(), "gatehouse.yaml")
	for _, test := range []struct {
		text, want string
		flags      []string
	}{
		{"workers: 300\nqueue: 5\n", "{0 []}", nil},
		{"workers: 4\n", "{4 []}", nil},
		{"workers: 300\ndevice: cpu,cuda:0\n", "{0 [cpu cuda:0]}", nil},
		{"workers: 4\ndevice: cuda:0\n", "{0 [cuda:0]}", []string{"--workers=300"}},
		{"workers: 4\nworker: 5\n", "error", nil},
		{"workers: many\n", "error", nil},
	} {
		flags := flag.NewFlagSet("run", flag.ContinueOnError)
		flags.Int("workers", 0, "")
		if err := flags.Parse(test.flags); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(test.text), 0o600); err != nil {
			t.Fatal(err)
		}
		r := newReloader(file, flags)
		r.workers, r.device = 300, "cpu"
		change, err := r.readChange()
		got := fmt.Sprint(change)
		if err != nil {
			got = "error"
		}
		if got != test.want {
			t.Errorf("%q: %s, %v", test.text, got, err)
		}
	}
}
