package packs_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/engine/enginetest"
)

func TestTrialThatHangsIsEnded(t *testing.T) {
	withhold := func(io.Writer) error { return nil } // the child waits for the file for ever
	_, err := packs.RunTrial(t.Context(), packs.TrialJob{Assets: enginetest.ReadAsset, Size: 1, Write: withhold, Memory: 1 << 30, Timeout: time.Second})
	if r := (*packs.Rejection)(nil); !errors.As(err, &r) || !strings.Contains(r.Reason, "did not finish within 1s") {
		t.Error(err)
	}
}
