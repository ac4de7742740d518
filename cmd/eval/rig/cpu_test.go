package rig

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Confinement to one core also applies to threads outside Go.
func TestConfine(t *testing.T) {
	ran := false
	if err := Confine(1, func() error { ran = true; return nil }); err != nil || !ran {
		t.Errorf("ran %v, %v", ran, err)
	}
	if err := Confine(100000, func() error { return nil }); err == nil {
		t.Error("cores that are not there were given")
	}
}

func TestRunReportsPeakMemoryAndFailure(t *testing.T) {
	u, err := Run(t.Context(), true, "sh", "-c", "i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done")
	require.NoError(t, err)
	assert.Positive(t, u.Peak, "Peak")
	if _, err := Run(t.Context(), false, "sh", "-c", "exit 3"); err == nil {
		t.Error("exit code 3 was taken for success")
	}
}
