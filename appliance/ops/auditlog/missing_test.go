package auditlog_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// A node does not start with a part of an audit log missing.
func TestDeletedSegmentPreventsTheStart(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	w := shared.world(t)
	must(t, w.service(t).Seal(t.Context()))
	files, err := filepath.Glob(filepath.Join(w.dir, "audit", bank, "e1", "*.seg"))
	if err != nil || len(files) != 1 {
		t.Fatalf("segments: %v, %v", files, err)
	}
	must(t, w.s.Close())
	must(t, os.Remove(files[0]))
	w.open(t)
	if _, err := openService(w); !errors.Is(err, state.ErrUnusable) || !strings.Contains(err.Error(), files[0]) {
		t.Errorf("without its segment: %v", err)
	}
}
