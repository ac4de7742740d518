package host

import (
	"strings"
	"testing"

	"gatehouse/installer"
	"gatehouse/store/keys/hsm"
)

func TestDoctorNamesMissingMechanisms(t *testing.T) {
	for verdict, lacks := range map[installer.Verdict][]hsm.Mechanism{
		installer.Pass: {hsm.GCM}, installer.Warn: {hsm.KeyGen}, installer.Fail: {hsm.CBC, hsm.GCM},
	} {
		if got := checkMechanisms(lacks); len(got) != 1 || got[0].Verdict != verdict || !strings.Contains(got[0].Found, string(lacks[0])) {
			t.Errorf("without %v: %+v", lacks, got)
		}
	}
	if got := checkMechanisms([]hsm.Mechanism{hsm.CBC}); len(got) > 0 {
		t.Errorf("a token with GCM needs no CBC: %+v", got)
	}
}
