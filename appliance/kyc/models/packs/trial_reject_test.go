package packs

import (
	"strings"
	"testing"

	"gatehouse/engine/pack"
)

func TestDraftIsAdvisedOnce(t *testing.T) {
	if r := reject(&pack.DraftError{}); strings.Count(r.Reason+r.Advice, "models eval") != 1 {
		t.Errorf("%+v", r)
	}
}
