//go:build !embed

package assets

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPlainBuildReadsTheCheckout(t *testing.T) {
	licences, err := ThirdParty.Open()
	require.NoError(t, err)
	assert.Contains(t, string(licences), "onnxruntime")

	_, err = verified(string(ThirdParty), licences[1:])
	assert.ErrorIs(t, err, ErrAsset)
}

func TestMissingAssetNamesTheCommand(t *testing.T) {
	_, err := readAbove(t.TempDir(), string(OCRB))
	assert.ErrorContains(t, err, "make assets")
}
