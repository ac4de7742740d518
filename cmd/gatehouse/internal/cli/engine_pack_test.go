package cli

import (
	"errors"
	"os"
	"strings"
	"testing"

	"gatehouse/engine/pack"
	"gatehouse/store/testtier"
)

func TestModelsFlagSelectsABuiltinPack(t *testing.T) {
	testtier.Full(t)
	t.Chdir(t.TempDir())
	open := func(models string) (*pack.Pack, error) {
		return (&Call{CommonFlags: CommonFlags{Models: models}}).OpenPack()
	}
	for models, want := range map[string]string{"": "gatehouse-default-3", "gatehouse-default-1": "gatehouse-default-1"} {
		if p, err := open(models); err != nil || p.Name() != want {
			t.Errorf("--models %q does not give %s: %v", models, want, err)
		}
	}
	if _, err := open("absent"); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "gatehouse-default-1") {
		t.Errorf("an unknown name: %v", err)
	}
	if err := os.Mkdir("gatehouse-default-1", 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := open("gatehouse-default-1"); !errors.Is(err, pack.ErrFormat) {
		t.Errorf("an existing path must win over the name: %v", err)
	}
}
