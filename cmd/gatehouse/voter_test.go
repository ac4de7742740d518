package main_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	commands "gatehouse/store/command"
	"gatehouse/store/state"
)

// voter runs only Raft and the state of a stopped node, in this process. It proposes commands that no API
// caller could trigger.
type voter struct {
	*testCluster
	*cluster.Node
	id, tenant string
	lastID     int
	stop       func()
}

func (c *testCluster) startVoter(s *testNode) *voter {
	c.Helper()
	must := func(err error) {
		c.Helper()
		require.NoError(c, err)
	}
	var of struct{ Cluster, Node, Peer string }
	must(json.Unmarshal(readFile(c.T, filepath.Join(s.Data, "node.json")), &of))
	log := slog.New(slog.DiscardHandler)
	identity, err := membership.OpenIdentity(filepath.Join(s.Data, "peer"))
	must(err)
	directory, err := membership.OpenDirectory(filepath.Join(s.Data, "peer"), log)
	must(err)
	l, err := net.Listen("tcp", of.Peer)
	must(err)
	port := peer.New(peer.Config{Listener: l, Cluster: of.Cluster, Node: of.Node, Identity: directory.TLSIdentity(identity),
		Directory: directory, Log: log, Now: time.Now})
	own, err := state.Open(filepath.Join(s.Data, "state.db"), false)
	must(err)
	n, err := cluster.Open(c.Context(), cluster.Config{Dir: filepath.Join(s.Data, "raft"), Cluster: of.Cluster, ID: of.Node, State: own, Log: log, Port: port},
		cluster.Restart)
	must(err)
	mux := http.NewServeMux()
	n.RegisterHandlers(mux)
	port.Serve(peer.RPC, mux)
	ctx, stop := context.WithCancel(context.Background())
	var runs sync.WaitGroup
	runs.Go(func() { _ = port.Run() }) // until it is closed
	runs.Go(func() {
		if err := n.Run(ctx); err != nil {
			c.Errorf("this program's part: %v", err)
		}
	})
	must(n.WaitReady(c.Context()))
	var tenants []*commands.Tenant
	must(own.View(func(v *state.View) (err error) { tenants, err = v.Tenants(); return err }))
	applied, _ := own.Applied()                                                                    // so that ids differ from an earlier voter's
	v := &voter{testCluster: c, Node: n, id: of.Node, tenant: tenants[0].Id, lastID: int(applied)} // the oldest tenant, which the profiles use
	v.stop = sync.OnceFunc(func() {
		stop()
		for _, end := range []func() error{n.Close, port.Close, own.Close} {
			assert.NoError(c, end())
		}
		runs.Wait()
	})
	c.Cleanup(v.stop)
	return v
}

// command builds a command with events for the given actions.
func (v *voter) command(tenant string, t commands.Type, payload proto.Message, actions ...audit.Action) *commands.Command {
	v.Helper()
	p, err := commands.New(t, payload)
	require.NoError(v, err)
	v.lastID++
	p.Id, p.Tenant, p.ProposedAtNs, p.Proposer, p.Actor = fmt.Sprint("cmd_", v.lastID), tenant, time.Now().UnixNano(), v.id,
		&commands.Actor{Type: "node", Id: v.id}
	once := sha256.Sum256([]byte(p.Id))
	p.Idempotency = &commands.Idempotency{Principal: v.id, Key: once[:], Request: once[:]}
	for i, a := range actions {
		p.Events = append(p.Events, &commands.Event{Id: fmt.Sprintf("evt_%s_%d", p.Id, i), Action: string(a), Result: string(audit.OK)})
	}
	return p
}

// propose retries a command until it gets a result.
func (v *voter) propose(tenant string, t commands.Type, payload proto.Message, actions ...audit.Action) *commands.Answer {
	v.Helper()
	p := v.command(tenant, t, payload, actions...)
	a, err := retry(v.Context(), func() (*commands.Answer, error) { return v.Propose(v.Context(), p) })
	assert.NoError(v, err, "%v", t)
	return a
}

// assertOutcome proposes a command and checks its outcome.
func (v *voter) assertOutcome(refusal state.Refusal, tenant string, t commands.Type, payload proto.Message) {
	v.Helper()
	if a := v.propose(tenant, t, payload, audit.NodeStart); a.GetRefusal() != string(refusal) {
		v.Errorf("%v: %v, want %q", t, a, refusal)
	}
}

// assertNewCommandsRefused checks that no node proposes a command that would stop the release.
func (v *voter) assertNewCommandsRefused(released uint32) {
	v.Helper()
	waits := func(t commands.Type, actions ...audit.Action) {
		v.Helper()
		a, err := v.Propose(v.Context(), v.command(v.tenant, t, nil, actions...))
		assert.ErrorIs(v, err, cluster.ErrVersion, "%v %v: %v", t, actions, a)
	}
	types, actions := introducedIn(released+1, commands.Version)
	for _, t := range types {
		waits(t)
	}
	for _, a := range actions {
		waits(commands.Type_RECORD, a)
	}
}

// recordEveryAction records every audit action of a range of versions.
func (v *voter) recordEveryAction(from, to uint32) {
	v.Helper()
	_, actions := introducedIn(from, to)
	for some := range slices.Chunk(actions, commands.MaxEvents) {
		a := v.propose(v.tenant, commands.Type_RECORD, nil, some...)
		assert.Empty(v, a.GetRefusal(), "%v: GetRefusal", some)
	}
}

// proposeEveryCommand proposes each command that the service may not have proposed by itself.
func (v *voter) proposeEveryCommand(released uint32) {
	v.Helper()
	const nobody = "nobody" // owns the jobs, so that no node runs them
	first := v.nodes[0]
	job := func() string {
		s, err := v.createSession(v.Context(), v.branch[first], fmt.Sprint("job ", v.lastID))
		require.NoError(v, err)
		delete(v.acked, s.Id) // it changes below
		for slot, file := range map[string]string{"document_front": passport, "selfie": obama2} {
			first.runAs(v.T, "branch", "session", "put", s.Id, slot, file).requireSuccess(v.T)
		}
		v.assertOutcome("", v.tenant, commands.Type_SUBMIT, &commands.Submit{Session: s.Id, Node: nobody})
		return s.Id
	}
	v.assertOutcome("", v.tenant, commands.Type_FAIL, &commands.Fail{Session: job(), Attempt: 1, Reason: "models_failed"})
	v.assertOutcome("", v.tenant, commands.Type_RETURN, &commands.Return{Session: job(), Attempt: 1, Slot: "selfie", Reason: "unreadable"})
	moved := job()
	v.assertOutcome("", v.tenant, commands.Type_RETRY, &commands.Retry{Session: moved, Attempt: 1, Reason: "worker_lost", Node: nobody})
	v.assertOutcome("", v.tenant, commands.Type_REASSIGN, &commands.Reassign{Session: moved, Attempt: 2, Node: first.id(v.T)})
	for end := time.Now().Add(clusterTimeout); ; {
		s, err := retry(v.Context(), func() (*api.Session, error) { return v.branch[first].Session(v.Context(), moved, maxWait) })
		require.NoError(v, err, "%+v", s)
		require.False(v, time.Now().After(end), "Now.After")
		if s.Decision != nil { // by the release
			break
		}
	}
	v.assertOutcome("", "", commands.Type_TICK, &commands.Tick{})
	v.assertOutcome("", "", commands.Type_COSIGN, &commands.Cosign{Cosignature: &commands.Cosignature{Size: 1, Witness: "witness", Line: "line"}})
	v.assertOutcome("", "", commands.Type_FINALISE, &commands.Finalise{Version: released})
	v.assertOutcome("", "", commands.Type_START_EPOCH, &commands.StartEpoch{Epoch: 2, Reason: "restored"})
	// Both releases refuse the commands that need a new cluster or a log of 65,536 events.
	v.assertOutcome(state.Exists, "", commands.Type_FOUND, &commands.Found{Cluster: "clu_b"})
	v.assertOutcome(state.SetUpAlready, "", commands.Type_SETUP, &commands.Setup{})
	v.assertOutcome(state.SetUpAlready, "", commands.Type_RENEW_CODE, &commands.RenewCode{})
	v.assertOutcome(state.Exists, "", commands.Type_SET_AUTHORITY, &commands.SetAuthority{})
	v.assertOutcome(state.Malformed, "", commands.Type_SEAL_SEGMENT, &commands.SealSegment{Log: v.tenant, Until: 1})
}

// proposeRestOfVersion4 proposes the commands of version 4 that useVersion4 may have missed.
func (v *voter) proposeRestOfVersion4() {
	v.Helper()
	name := sha256.Sum256([]byte("anna"))
	v.assertOutcome("", v.tenant, commands.Type_SLOW_SIGNIN, &commands.SlowSignin{Name: name[:], UntilNs: time.Now().Add(time.Minute).UnixNano()})
	v.assertOutcome("", "", commands.Type_NOTE_LOGINS, &commands.NoteLogins{})
	v.assertOutcome("", "", commands.Type_SETTLE_NOTICES, &commands.SettleNotices{})
	v.assertOutcome("", "", commands.Type_NOTE_WIPED, &commands.NoteWiped{Node: v.id})
	// Nothing is pending for these, so all nodes refuse them.
	v.assertOutcome(state.NoChange, v.tenant, commands.Type_SETTLE_POLICY, &commands.SettlePolicy{Kind: "rules", Change: 1})
	v.assertOutcome(state.NoSubject, v.tenant, commands.Type_JUDGE_HIT, &commands.JudgeHit{})
	v.assertOutcome(state.NoList, v.tenant, commands.Type_REPEAT_SCREENING, &commands.RepeatScreening{List: "un"})
	v.assertOutcome(state.Malformed, "", commands.Type_RENEW_SHARDS, &commands.RenewShards{})
	v.assertOutcome(state.OtherRenewal, "", commands.Type_REWRAP_SUBJECTS, &commands.RewrapSubjects{})
	v.assertOutcome(state.OtherRenewal, "", commands.Type_END_RENEWAL, &commands.EndRenewal{})
	v.assertOutcome(state.Malformed, "", commands.Type_RESEAL, &commands.Reseal{})
}

// proposeRestOfVersion5 proposes the commands of version 5 that useVersion5 leaves out.
func (v *voter) proposeRestOfVersion5() {
	v.Helper()
	v.assertOutcome(state.NoCase, v.tenant, commands.Type_ENTER_IDENTITY, &commands.EnterIdentity{Session: "ses_none"})
	v.assertOutcome(state.NoCase, v.tenant, commands.Type_ASSIGN_CASE, &commands.AssignCase{Session: "ses_none"})
	v.assertOutcome(state.NoCase, v.tenant, commands.Type_NOTE_CASE, &commands.NoteCase{Session: "ses_none"})
	v.assertOutcome(state.NoCase, v.tenant, commands.Type_JUDGE_HITS, &commands.JudgeHits{Session: "ses_none"})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_CHANGE_CONNECTOR_SECRET, &commands.ChangeConnectorSecret{})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_CANCEL_SESSION, &commands.CancelSession{Session: "ses_none"})
	v.assertOutcome(state.NoSubject, v.tenant, commands.Type_UNLOCK_SUBJECT, &commands.UnlockSubject{Subject: "sub_none"})
	v.assertOutcome(state.NoClient, v.tenant, commands.Type_SET_BRANCH, &commands.SetBranch{})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_SET_TOKEN_ISSUER, &commands.SetTokenIssuer{Issuer: &commands.TokenIssuer{}})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_ENROL_TOKEN_CLIENT, &commands.EnrolTokenClient{})
	v.assertOutcome(state.NoClient, v.tenant, commands.Type_ROTATE_CLIENT_KEY, &commands.RotateClientKey{Client: "cli_none"})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_ISSUE_LINK, &commands.IssueLink{Session: "ses_none"})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_REDEEM_LINK, &commands.RedeemLink{Session: "ses_none"})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_CHANGE_TICKET, &commands.ChangeTicket{Session: "ses_none"})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_EXTEND_TICKET, &commands.ExtendTicket{Session: "ses_none"})
	v.assertOutcome(state.Malformed, "", commands.Type_NOTE_STANDBY, &commands.NoteStandby{})
	v.assertOutcome(state.Malformed, "", commands.Type_REMOVE_STANDBY, &commands.RemoveStandby{})
	v.assertOutcome(state.Malformed, "", commands.Type_FENCE, &commands.Fence{})
	v.assertOutcome(state.Malformed, "", commands.Type_RESERVE_LOGIN, &commands.ReserveLogin{})
	v.assertOutcome(state.Malformed, "", commands.Type_SETTLE_LOGIN, &commands.SettleLogin{})
	v.assertOutcome("", "", commands.Type_RESET_LOGINS, &commands.ResetLogins{})
	v.assertOutcome(state.Malformed, "", commands.Type_SET_TIER, &commands.SetTier{})
	v.assertOutcome(state.Malformed, "", commands.Type_MOVE_PICTURES, &commands.TierBatch{})
	v.assertOutcome(state.Malformed, "", commands.Type_SETTLE_TIER, &commands.TierBatch{})
	v.assertOutcome(state.Malformed, "", commands.Type_REPORT_TIER, &commands.TierReport{Lost: -1})
	v.assertOutcome(state.TenantKeyChanged, v.tenant, commands.Type_SET_TENANT_KEY, &commands.SetTenantKey{Key: []byte("key")})
	v.assertOutcome(state.TenantKeyChanged, v.tenant, commands.Type_NOTE_PROTECTED, &commands.NoteProtected{})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_SET_TARIFF, &commands.SetTariff{})
	v.assertOutcome(state.NoTenant, "", commands.Type_SUSPEND_TENANT, &commands.SuspendTenant{Tenant: "ten_none"})
	v.assertOutcome(state.Malformed, "", commands.Type_REQUEST_TENANT_ACTION, &commands.RequestTenantAction{})
	v.assertOutcome(state.NoTenant, "", commands.Type_SETTLE_TENANT_REQUEST, &commands.SettleTenantRequest{Tenant: "ten_none"})
	v.assertOutcome(state.NoTenant, "", commands.Type_RECORD_EXPORT, &commands.RecordExport{Tenant: "ten_none"})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_ADVANCE_CHALLENGE, &commands.AdvanceChallenge{Session: "ses_none"})
	v.assertOutcome(state.Malformed, "", commands.Type_BEGIN_IMPORT, &commands.BeginImport{})
	v.assertOutcome(state.NoImport, "", commands.Type_IMPORT_ROWS, &commands.ImportRows{})
	v.assertOutcome(state.NoImport, "", commands.Type_FINISH_IMPORT, &commands.FinishImport{})
	v.assertOutcome(state.NoImport, "", commands.Type_ABANDON_IMPORT, &commands.AbandonImport{})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_ATTEND, &commands.Attend{Session: "ses_none"})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_PROPOSE_TRUST, &commands.ProposeTrust{})
	v.assertOutcome(state.NoChange, v.tenant, commands.Type_SETTLE_TRUST, &commands.SettleTrust{})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_RECORD_TRIAL, &commands.RecordTrial{})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_CONTROL_RESCREENING, &commands.ControlRescreening{})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_ADVANCE_RESCREENING, &commands.AdvanceRescreening{})
	v.assertOutcome(state.Malformed, "", commands.Type_IMPORT_PACK, &commands.ImportPack{})
	v.assertOutcome(state.ModelsChanged, v.tenant, commands.Type_RECOMPUTE_TEMPLATES, &commands.RecomputeTemplates{})
	v.assertOutcome(state.Malformed, v.tenant, commands.Type_MONITOR_CUSTOMERS, &commands.MonitorCustomers{})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_END_MONITORING, &commands.EndMonitoring{})
	v.propose("", commands.Type_CHANGE_MODELS, &commands.ChangeModels{Step: state.StepShadow}, audit.NodeStart) // its refusal depends on the first release
}
