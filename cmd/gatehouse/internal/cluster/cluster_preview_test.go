package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
)

func TestPreviewWarnsOfAKeyThatAlsoServesRemoteChannels(t *testing.T) {
	preview := &api.FinalisePreview{Tenants: []api.TenantPreview{{
		Tenant: "ten_a",
		Serves: true,
		Keys: []api.KeyPreview{
			{Client: "cli_branch", Name: "Branches", Claimed: 5},
			{Client: "cli_both", Name: "Gateway", Claimed: 3, Remote: 2},
		},
	}}}

	text := describePreview(preview)
	assert.Contains(t, text, "cli_both (Gateway) may vouch\n    WARNING: it also sent 2 selfies in remote channels")
	assert.Equal(t, 1, strings.Count(text, "WARNING"), "warnings in %s", text)

	file := filepath.Join(t.TempDir(), "choices.yaml")
	require.NoError(t, os.WriteFile(file, []byte(draftChoices(preview)), 0o600))
	choices, err := readChoices(file)
	require.NoError(t, err)
	require.Len(t, *choices.Tenants, 1, "tenants")
	assert.Equal(t, &[]string{"cli_branch"}, (*choices.Tenants)[0].MayVouch, "the grants of a file that nobody has edited")
}
