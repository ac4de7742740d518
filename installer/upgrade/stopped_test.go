package upgrade

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/installer"
)

func TestUpgradeOfAStoppedNode(t *testing.T) {
	selfTest := errors.New("a library is missing")
	s := &Server{Layout: installer.Layout{Root: t.TempDir()}, Logf: t.Logf}
	s.Test = func(context.Context, string) error { return selfTest }
	s.Prepare = func(context.Context, string) error { return nil }
	require.NoError(t, s.InstallRelease("0.5.0", strings.NewReader("a")))
	require.NoError(t, s.InstallRelease("0.8.0", strings.NewReader("b")))
	require.NoError(t, s.SwitchRelease("0.5.0"))
	current := func() string {
		release, err := s.Current()
		require.NoError(t, err)
		return release
	}

	assert.ErrorIs(t, s.ApplyToStopped(t.Context()), ErrUnfit, "a release that fails its test")
	assert.Equal(t, "0.5.0", current(), "the release after that")

	selfTest = nil
	require.NoError(t, s.ApplyToStopped(t.Context()))
	assert.Equal(t, "0.8.0", current(), "the release after the upgrade")
}

func TestRollingUpgradeNeedsTheVersionBefore(t *testing.T) {
	s := &Server{MaxVersion: func(context.Context, string) (int, error) { return 9, nil }}
	for active, want := range map[int]error{7: ErrNotNow, 8: nil, 9: nil, 10: ErrFinalised} {
		assert.ErrorIs(t, s.checkCompatible(t.Context(), "0.8.0", &ClusterStatus{Active: active}), want, "with version %d active", active)
	}
}
