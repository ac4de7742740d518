package offline_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/membership"
)

// A newcomer deletes only what its own join has written.
func TestWhatANewcomerDoesWithFilesThatItFinds(t *testing.T) {
	for name, c := range map[string]struct {
		files, left []string
		waitsFor    string
	}{
		"an interrupted join": {[]string{datadir.JoinMarker, "keyring", datadir.LostFound, "node.json"}, []string{datadir.LostFound}, "secret cannot be read"},
		"a running restore":   {[]string{"node.json", datadir.RestoreMarker}, []string{"node.json", datadir.RestoreMarker}, "being restored"},
		"a lost node.json":    {[]string{"keyring", "state.db"}, []string{"keyring", "state.db"}, "secret cannot be read"},
		"a finished restore":  {[]string{"node.json"}, []string{"lock", "node.json"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for _, file := range c.files {
				require.NoError(t, os.WriteFile(filepath.Join(dir, file), nil, 0o600))
			}
			n := &offline.Newcomer{JoinOptions: offline.JoinOptions{Data: dir}, Peers: membership.Peers{Addresses: []string{"a:1"}}}
			if err := n.Step(t.Context()); c.waitsFor == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, c.waitsFor)
			}

			entries, err := os.ReadDir(dir)
			require.NoError(t, err)
			var left []string
			for _, e := range entries {
				left = append(left, e.Name())
			}
			assert.Equal(t, c.left, left, "the files that are left")
		})
	}
}
