package host

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestReloadReadsOnlyChanges(t *testing.T) {
	file := filepath.Join(t.TempDir(), "gatehouse.yaml")
	for _, test := range []struct {
		text, want string
		flags      []string
	}{
		{"data: /d\nworkers: 300\nqueue: 5\n", "{0 []}", nil},
		{"data: /d\nworkers: 4\n", "{4 []}", nil},
		{"workers: 4\n", "{4 []}", []string{"--data=/d", "--name=a.example", "--name=b.example", "--json", "--accept-specimens"}},
		{"data: /d\nworkers: 300\ndevice: cpu,cuda:0\nruntime: /p\n", "{0 [cpu cuda:0]}", nil},
		{"data: /d\nworkers: 4\ndevice: cuda:0\n", "{0 [cuda:0]}", []string{"--workers=300", "--runtime=p"}},
		{"data: /d\nworkers: 4\nworker: 5\n", "error", nil},
		{"data: /d\nworkers: many\n", "error", nil},
		{"data: /d\nworkers: 010\n", "error", nil},
		{"data: /d\nworkers: 1025\n", "error", nil},
		{"", "error", nil},
	} {
		flags := newRunFlags().flags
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
		assert.Equal(t, test.want, got, "%q: result: %v", test.text, err)
	}
}

func TestTooManyWorkersDoNotPreventAStart(t *testing.T) {
	r := newRunFlags()
	r.file = filepath.Join(t.TempDir(), "gatehouse.yaml")
	if err := os.WriteFile(r.file, []byte("data: /d\nworkers: 1025\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := r.loadSettings(); err != nil {
		t.Error(err)
	}
}
