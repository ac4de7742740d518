package pilot

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

func TestTheExampleIsJudgedWithTheRealModels(t *testing.T) {
	testtier.Full(t)
	c, dir := simulate(t, honestRows(1)), t.TempDir()
	selfie, err := c.Engine.Decode(t.Context(), appliancetest.Evidence(t).Selfie)
	require.NoError(t, err)
	example := Example{Portrait: appliancetest.Portrait(t, "samples/obama.jpg"), Selfie: selfie, Font: enginetest.Asset(t, "OCRB.otf")}
	require.NoError(t, example.Write(t.Context(), dir))
	c.Read = func(path string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, path)) }
	content, err := c.Read(ExampleFile)
	require.NoError(t, err)
	file, err := customerfile.Read(t.Context(), ExampleFile, content, customerfile.Options{History: true, Unique: true}, today())
	require.NoError(t, err)
	require.Len(t, file.Customers, exampleRows)
	require.Less(t, file.Customers[0].History.Expiry, today(), "the first passport must have expired since")

	file.Customers = []customerfile.Customer{file.Customers[0], file.Customers[expiredThen]}
	c.Input, err = FromFile(file, today())
	require.NoError(t, err)
	c.Verifier = measurement.New(c.Engine, nil, today).WithSpecimenWaiver()
	_, _, columns := finish(t, c)
	assert.Equal(t, []string{"", "document.expired"}, columns["reasons"])
}
