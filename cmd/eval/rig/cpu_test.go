package rig

import (
	"testing"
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
	if u, err := Run(t.Context(), true, "sh", "-c", "i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done"); err != nil || u.Peak <= 0 {
		t.Errorf("%+v, %v", u, err)
	}
	if _, err := Run(t.Context(), false, "sh", "-c", "exit 3"); err == nil {
		t.Error("exit code 3 was taken for success")
	}
}
