package host

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/installer/upgrade"
)

func TestFiguresOfANodesProgress(t *testing.T) {
	data := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(data, "gallery"), 0o700), "creating the folder")
	require.NoError(t, os.WriteFile(filepath.Join(data, "gallery", "ten_a.subjects.new"), make([]byte, 7), 0o600), "writing a snapshot")

	figures := map[string]int64{}
	addSavedBytes(figures, data)
	addCatchingUp(figures, &upgrade.Member{Up: true, Release: "1.1.0", Behind: 5000, Missing: -1})
	addLoaded(figures, []api.ReadinessCheck{
		{Name: "gallery", Detail: new("12 of 400 templates are loaded")},
		{Name: "disk", Detail: new("80 MiB free: new evidence is refused")},
		{Name: "seal", Ok: true},
	})
	assert.Equal(t, map[string]int64{"bytes of ten_a.subjects.new": 7, "entries of 1.1.0": -5000, "loaded for gallery": 12}, figures, "figures")
}
