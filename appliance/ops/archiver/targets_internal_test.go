package archiver

import (
	"strings"
	"testing"

	"gatehouse/store/backup"
)

func TestRelativeTargetIsNamed(t *testing.T) {
	err := checkDisjoint(Targets{Data: backup.Location{Address: t.TempDir()}, Keys: backup.Location{Address: "keys"}}, nil, t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "the target for the keys must be") {
		t.Errorf("got %v", err)
	}
}
