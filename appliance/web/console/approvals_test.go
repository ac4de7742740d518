package console

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

func TestImportRequestCountsOnePicture(t *testing.T) {
	pending := state.Pending{Kind: state.ProposedImport, Row: &command.CustomerImport{Rows: 2, Pictures: 1}}
	var shown ui.Approval
	require.NoError(t, new(requestContext).describeChangeRequest(&shown, &approval.Request{Pending: pending}))
	assert.Contains(t, shown.Text, "2 customers with 1 picture.", "the description")
}
