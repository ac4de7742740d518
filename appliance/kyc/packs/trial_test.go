package packs_test

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

func TestTrialThatHangsIsEnded(t *testing.T) {
	testtier.Full(t)
	withhold := func(io.Writer) error { return nil } // the child waits for the file for ever
	_, err := packs.RunTrial(t.Context(), packs.TrialJob{Assets: enginetest.ReadAsset, Size: 1, Write: withhold, Memory: 1 << 30, Timeout: time.Second})
	r := (*packs.Rejection)(nil)
	require.ErrorAs(t, err, &r)
	assert.Contains(t, r.Reason, "did not finish within 1s")
}
