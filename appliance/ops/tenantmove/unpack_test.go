package tenantmove_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/offline/unpack"
	"gatehouse/store/state"
)

func TestUnpackDecryptsFindingsAndImports(t *testing.T) {
	bank := banktest.New(t)
	impostor := bank.Verify("K-1", banktest.Emeka.Passport(), banktest.Rafael.Selfie())
	erased := bank.Verify("K-2", banktest.Rafael.Passport(), banktest.Emeka.Selfie())
	require.NoError(t, bank.Erase(erased))
	customer := banktest.Emeka.Row("K-3")
	customer.Risk = "high"
	imported, _ := bank.Import(customer)
	recording := banktest.Recording(3*state.PartBytes + 1)
	bank.Record(impostor, recording)

	w := newWorldOn(t, bank.Cluster)
	var file bytes.Buffer
	require.NoError(t, w.download(w.approved(), false, &file, nil))
	export, err := w.open(file.Bytes())
	require.NoError(t, err)
	dir := filepath.Join(t.TempDir(), "bank")
	result, err := unpack.Unpack(export, dir, "")
	require.NoError(t, err)

	read := func(pattern string) (all string) {
		names, err := filepath.Glob(filepath.Join(dir, pattern))
		require.NoError(t, err)
		for _, name := range names {
			content, err := os.ReadFile(name)
			require.NoError(t, err)
			all += string(content)
		}
		return all
	}
	assert.Zero(t, result.Unreadable, "unreadable values: %s", read(unpack.UnreadableFile))
	assert.Regexp(t, `"reasons": \[\s+"\w+`, read("subjects/*/"+impostor.Id+"/finding.json"), "the impostor's finding")
	assert.Empty(t, read("subjects/*/"+erased.Id+"/finding.json"), "the erased person's finding")
	assert.Contains(t, read("subjects/*/*/session.json"), `"risk": "high"`, "the imported customer's record")
	assert.True(t, read("subjects/*/*/attachment_*.mp4") == string(recording), "the recording, in one file")
	assert.Contains(t, read("customer-imports.jsonl"), imported, "the list of imports")
}
