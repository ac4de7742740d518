package approval_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestEveryOperationWithFourEyesIsRegistered(t *testing.T) {
	registered := map[string]bool{}
	for _, kind := range state.ProposalKinds() {
		if kind == state.ProposedStandbyPromotion { // it has no API
			continue
		}
		spec := kind.Spec()
		assert.Subset(t, access.RouteOf("listApprovals").Roles, access.RouteOf(spec.Read).Roles, "roles that can list %s", spec.Name)
		assert.NotPanics(t, func() { access.RouteOf(spec.Approve) }, "the operation that approves %s", spec.Name)
		if len(spec.Propose) == 0 {
			registered[spec.Approve] = true
		}
		for _, operation := range spec.Propose {
			registered[operation] = true
		}
	}

	var description struct{ Paths map[string]map[string]any }
	require.NoError(t, yaml.Unmarshal([]byte(api.Description), &description))
	described := map[string]bool{}
	for _, methods := range description.Paths {
		for _, method := range methods {
			if operation, ok := method.(map[string]any); ok && operation["x-four-eyes"] != nil {
				described[operation["operationId"].(string)] = true
			}
		}
	}
	assert.Equal(t, described, registered, "the operations with x-four-eyes, and those in state.ProposalKind.Spec")
}

func approvalsOf(t *testing.T, bank *banktest.Bank, caller access.Caller) []approval.Request {
	waiting, err := bank.Approvals.List(t.Context(), caller)
	require.NoError(t, err)
	return waiting
}

func TestWhoSeesAProposal(t *testing.T) {
	bank := banktest.New(t)
	verified := bank.Onboard("K-1", banktest.Emeka)
	_, err := bank.Subjects.Detach(t.Context(), bank.Operator, verified.Id, state.StepPropose, nil)
	require.NoError(t, err)

	for _, caller := range []access.Caller{bank.Officer, bank.Reviewer} {
		waiting := approvalsOf(t, bank, caller)
		require.Len(t, waiting, 1, "the list of %s", caller.Client)
		assert.Equal(t, bank.Operator.Client, waiting[0].By, "the proposer")
		assert.Equal(t, caller.HasRole(access.Compliance), waiting[0].MayDecide, "whether %s may approve", caller.Client)
		assert.Equal(t, "POST /v1/sessions/"+verified.Id+"/detachment", waiting[0].Route())
	}

	ofBranch := banktest.Staff("branch", access.Operator, access.Compliance)
	ofBranch.SetBranch(access.Branch{Label: "North", Own: true}, true)
	for _, caller := range []access.Caller{
		ofBranch,
		banktest.Staff("administrator", access.PlatformAdmin, access.TenantAdmin, access.Auditor),
		kyctest.Caller(kyctest.OtherBank, "stranger", access.Compliance),
	} {
		assert.Empty(t, approvalsOf(t, bank, caller), "the list of %s", caller.Client)
	}
}

func TestImportedListWaitsForTheOtherOfficer(t *testing.T) {
	bank := banktest.New(t)
	upload, err := bank.Screening.NewUpload(bank.Officer)
	require.NoError(t, err)
	defer upload.Drop()
	require.NoError(t, upload.Add(t.Context(), "peps.csv", strings.NewReader("id,type,name,category\n1,person,Wrong Name,pep\n")))
	_, err = upload.Import(t.Context(), "peps", nil, nil)
	require.NoError(t, err)

	assert.Empty(t, approvalsOf(t, bank, bank.Officer), "the importer's list")
	assert.Empty(t, approvalsOf(t, bank, bank.Reviewer), "a reviewer's list")
	waiting := approvalsOf(t, bank, bank.SecondOfficer)
	require.Len(t, waiting, 1, "the second officer's list")
	assert.True(t, waiting[0].MayApprove(), "whether they may activate it")

	_, err = bank.Approvals.Reject(t.Context(), bank.SecondOfficer, waiting[0].ID)
	require.NoError(t, err)
	_, err = bank.Screening.List(t.Context(), bank.Officer, "peps")
	kyctest.WantProblem(t, err, problem.NotFound)
}

func TestListedVoteStaysSecret(t *testing.T) {
	bank := banktest.New(t)
	row := bank.Cluster.NewDecidedSession(state.InReview, &command.Triage{Second: true})
	bank.Reject(bank.Reviewer, &session.Session{Session: row}, "withdrawn")

	waiting := approvalsOf(t, bank, bank.Officer)
	require.Len(t, waiting, 1, "a colleague's list")
	assert.Empty(t, waiting[0].By, "the voter")
	assert.Nil(t, waiting[0].Proposal, "the vote")
	assert.Zero(t, waiting[0].ExpiresNs, "the deadline")
	assert.True(t, approvalsOf(t, bank, bank.Reviewer)[0].Own, "whether the voter sees it as their own")
}

func TestWaysToApproveAreComplete(t *testing.T) {
	for _, kind := range state.ProposalKinds() {
		spec := kind.Spec()
		line := state.Pending{Kind: kind}.Command()
		assert.NotContains(t, line, "--yes", "the command of %s must leave the confirmation to the approver", spec.Name)
	}

	tenant := &command.Tenant{Name: "North Bank", Requests: []*command.TenantRequest{{Recipients: []string{"age1x"}}}}
	request := approval.Request{Pending: state.Pending{Kind: state.ProposedTenantExport, Row: tenant}}
	assert.Equal(t, []string{"tenant: North Bank", "receiver's key: age1x"}, request.ToConfirm(), "facts of an export")

	request.Pending = state.Pending{Kind: state.ProposedImport, Row: &command.CustomerImport{Id: "imp_1", FileSha256: []byte{0xab}}}
	assert.Equal(t, []string{"import: imp_1", "SHA-256 of the file: ab"}, request.ToConfirm(), "facts of an import")
}
