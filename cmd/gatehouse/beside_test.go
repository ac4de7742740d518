package main_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster"
	"gatehouse/cluster/peer"
	"gatehouse/cluster/raftlog"
	"gatehouse/store/audit"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// came returns the command types and audit actions that a range of versions introduced, except the anchor
// action, which a TICK generates.
func came(from, to uint32) (types []commands.Type, actions []audit.Action) {
	for n := range commands.Type_name {
		if t := commands.Type(n); t != commands.Type_NONE && from <= commands.MinVersion(t) && commands.MinVersion(t) <= to {
			types = append(types, t)
		}
	}
	actions = slices.DeleteFunc(audit.Actions(), func(a audit.Action) bool {
		return commands.MinVersion(a) < from || to < commands.MinVersion(a) || a == audit.AuditAnchor
	})
	return types, actions
}

// One of three nodes runs this build beside the previous release. Every command type and audit action that
// the release knows goes through the log, and no other. After a full upgrade, the new ones run on the
// release's data. No node stops, and the states stay equal.
func TestEverythingBesideTheRelease(t *testing.T) {
	testtier.Chaos(t)
	t.Parallel()
	t.Run("0.2.0", func(t *testing.T) { beside(t, earlier.Version3, 3) })
	t.Run("0.3.0", func(t *testing.T) { beside(t, earlier.Version4, 4) })
	t.Run("0.4.0", func(t *testing.T) { beside(t, earlier.Version5, 5) })
}

// beside runs this build beside a release with the given command version.
func beside(t *testing.T, commit string, released uint32) {
	t.Parallel()
	c := formThree(t, release(t, commit))
	for _, s := range c.nodes {
		if released >= 4 {
			s.stop(t)
			s.Flags = append(s.Flags, "--webhook-allow", "127.0.0.1")
			s.start(t)
		}
	}
	first, third := c.nodes[0], c.nodes[2]
	third.stop(t)
	all, err := third.Check(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	third.Binary = binary
	third.start(t)
	first.enrol(t, "office", "tenant_admin", "compliance", "reviewer", "operator")
	for _, s := range [][2]*served{{first, third}, {third, first}} {
		c.led(s[0])
		c.serves(filepath.Base(s[0].Data)+" leads", c.nodes...)
		c.administers(s[0])
		c.joins(s[0], s[1].Binary)
	}
	if o := first.as(t, "admin", "cluster", "rotate-authority"); o.code != 0 { // it prints progress meanwhile
		t.Errorf("%+v", o)
	}
	if released >= 4 {
		c.useVersion4(third)
	}
	if released >= 5 {
		c.useVersion5(third)
	}
	if released == 4 {
		// The earlier release could not compile rules that name a new signal.
		rules := filepath.Join(t.TempDir(), "rules.yaml")
		saved(t, rules, []byte(ownRules+"without: [document.ghost.failed]\n"))
		if o := third.as(t, "office", "rules", "activate", rules); o.code == 0 || !strings.Contains(o.stderr, "finalise") {
			t.Errorf("rules with a new signal: %+v", o)
		}
		for _, line := range []string{"cluster invite --no-vote", "cluster resize server-2 --workers 1"} {
			if o := third.as(t, "admin", words(line)...); o.code == 0 || !strings.Contains(o.stderr, "finalise") {
				t.Errorf("%s: %+v", line, o)
			}
		}
	}

	third.stop(t)
	v := c.vote(third)
	v.everyAction(1, released)
	v.everyCommand(released)
	if released >= 4 {
		v.restOfVersion4()
	}
	if released >= 5 {
		v.restOfVersion5()
	}
	v.newsWaits(released)
	v.leave()
	c.logged(third, all.Index, 1, released)
	third.start(t)
	c.led(third)
	c.serves("after all that", c.nodes...)
	c.steady()
	c.keeps()

	for _, s := range c.nodes {
		s.stop(t)
		if s.Binary = binary; released < 4 {
			s.Flags = append(s.Flags, "--webhook-allow", "127.0.0.1")
		}
		s.start(t)
	}
	c.led(third)
	c.steady()
	third.as(t, "admin", "cluster", "finalise").code0(t)
	c.active(commands.Version)
	if released < 4 {
		c.useVersion4(third)
	}
	if released < 5 {
		c.useVersion5(third)
	}
	third.stop(t)
	v = c.vote(third)
	v.everyAction(released+1, commands.Version)
	if released < 4 {
		v.restOfVersion4()
	}
	if released < 5 {
		v.restOfVersion5()
	}
	v.done(state.NoChange, "", commands.Type_PERMIT_BACKUP, &commands.PermitBackup{})
	v.done(state.Malformed, "", commands.Type_SET_API_AUTHORITY, &commands.SetAPIAuthority{})
	v.done("", "", commands.Type_SET_SEAL_POLICY, &commands.SealPolicy{})
	v.done(state.NoSubject, v.tenant, commands.Type_NOTE_SUBJECT, &commands.NoteSubject{})
	v.done(state.NoSubject, v.tenant, commands.Type_UNLINK_SUBJECT, &commands.UnlinkSubject{})
	v.done(state.NoSession, v.tenant, commands.Type_DETACH_SESSION, &commands.DetachSession{})
	v.done(state.NoSession, v.tenant, commands.Type_ATTACH, &commands.Attach{})
	v.done(state.NoUser, v.tenant, commands.Type_DELETE_USER, &commands.DeleteUser{})
	v.done(state.NoPolicy, v.tenant, commands.Type_UNDO_RETENTION, &commands.UndoRetention{Version: 1000})
	v.done("", v.tenant, commands.Type_ANNOUNCE_DUE, &commands.AnnounceDue{})
	newest, _ := came(6, commands.Version)
	for _, t := range newest { // whatever their empty payloads lead to, the states must stay equal
		if commands.IsClusterWide(t) {
			v.propose("", t, nil, audit.NodeStart)
		} else {
			v.propose(v.tenant, t, nil, audit.NodeStart)
		}
	}
	v.leave()
	c.logged(third, all.Index, released+1, commands.Version)
	third.start(t)
	c.serves("with all that is new", c.nodes...)
	c.steady()
	c.keeps()
	for _, s := range c.nodes {
		s.stop(t)
	}
}

// administers performs and undoes administrative actions on a node.
func (c *three) administers(s *served) {
	c.Helper()
	type made struct{ ID, Subject string }
	name := filepath.Base(s.Data)
	do := func(profile string, args ...string) { c.Helper(); s.as(c.T, profile, args...).code0(c.T) }
	do("admin", "tenant", "create", "--organisation", "Bank of "+name, "--out", s.profile("bank-"+name))
	of := does[struct{ Client made }](c.T, s, "admin", "client", "create", "--name", name, "--role", "monitor")
	do("admin", "client", "revoke", of.Client.ID)
	face := does[made](c.T, s, "office", "blocklist", "add", biden, "--reason-file", s.secretFile(c.T, "reason", "stolen\n"))
	do("office", "blocklist", "remove", face.ID, "--reason", "error", "--yes")
	// Without a reference of its own, the person would be linked to the others with this face.
	person := s.verify(c.T, "office", "--subject-ref-file", s.secretFile(c.T, "reference", "erased at "+name+"\n"))
	do("office", "subject", "erase", person.Subject, "--reason", "subject_request", "--yes")
	do("admin", "cluster", "drain", "server-2")
	do("admin", "cluster", "drain", "server-2", "--undo")
	do("admin", "audit", "rotate-key")
	do("admin", "audit", "retire-key", "--early")
}

// ownRules is a set that every release with rules can compile.
const ownRules = "format: 1\nname: bank\nversion: 1\nextends: default\n"

// useVersion4 uses the features of version 4 on a node, through the CLI.
func (c *three) useVersion4(s *served) {
	c.Helper()
	do := func(profile string, args ...string) { c.Helper(); s.as(c.T, profile, args...).code0(c.T) }
	s.enrol(c.T, "second", "compliance")
	reason, dir := s.secretFile(c.T, "reason", "known\n"), c.TempDir()

	var taken api.Case // for a session that went to review before cases existed
	for end := time.Now().Add(patience); taken.Id == ""; time.Sleep(100 * time.Millisecond) {
		if o := s.as(c.T, "office", "case", "next", "--json"); o.code == 0 {
			taken = one[api.Case](c.T, o.stdout)
		} else if time.Now().After(end) {
			c.Fatalf("what was in review has no case: %+v", o)
		}
	}
	delete(c.acked, taken.Session) // it changes below
	do("office", "case", "release", taken.Id)
	do("office", "case", "claim", taken.Id)
	do("office", "case", "escalate", taken.Id)
	do("office", "case", "claim", taken.Id)
	do("office", "case", "decide", taken.Id, "--outcome", "approved", "--reason", "other_on_file")
	do("office", "case", "reopen", taken.Id)
	do("office", "case", "claim", taken.Id)
	do("office", "case", "retake", taken.Id, "selfie")

	do("office", "hold", "set", taken.Subject, "--reason-file", reason)
	do("office", "hold", "lift", taken.Subject)
	do("office", "subject", "relationship", taken.Subject, "ended")
	do("office", "retention", "set")
	rules := filepath.Join(dir, "rules.yaml")
	saved(c.T, rules, []byte(ownRules))
	do("office", "rules", "activate", rules)
	list := filepath.Join(dir, "watch.csv")
	saved(c.T, list, []byte("id,type,name\nw-1,organisation,Utopia Trading\n"))
	do("office", "lists", "import", list)
	do("office", "lists", "activate", "watch")
	if s.as(c.T, "second", "lists", "undo", "watch").code != 0 { // from version 5 on it is a proposal
		do("office", "lists", "undo", "watch")
	}
	do("office", "lists", "remove", "watch")

	hook := does[api.Webhook](c.T, s, "admin", "webhook", "add", s.Address, "--event", "session.failed")
	do("admin", "webhook", "change", hook.Id, s.Address)
	do("admin", "webhook", "resend", hook.Id)
	do("admin", "webhook", "remove", hook.Id)
	do("admin", "user", "signout", does[api.User](c.T, s, "admin", "user", "invite", "--role", "reviewer", "--name", "Anna").Id)
	do("admin", "user", "provider", "set", "--issuer", "https://login.bank.test", "--client", "gatehouse", "--secret-file", reason,
		"--authority", s.CA, "--group", "a=reviewer")
	do("admin", "tenant", "quota", does[api.Tenants](c.T, s, "admin", "tenant", "list").Tenants[0].Id, "--faces", "100000")
	secret := s.secretFile(c.T, "recovery", one[struct{ Secret string }](c.T, succeed(c.T, "backup", "secret", "--json")).Secret)
	do("admin", "backup", "enable", "--to", c.TempDir(), "--keys-to", c.TempDir(), "--secret-file", secret)
	do("admin", "keys", "rotate")
}

// useVersion5 uses features of version 5 on a node, through the CLI.
func (c *three) useVersion5(s *served) {
	c.Helper()
	do := func(args ...string) {
		c.Helper()
		s.as(c.T, "admin", append([]string{"backup"}, args...)...).code0(c.T)
	}
	secret := s.secretFile(c.T, "next-recovery", one[struct{ Secret string }](c.T, succeed(c.T, "backup", "secret", "--json")).Secret)
	do("enable", "--second", "--to", c.TempDir(), "--keys-to", c.TempDir(), "--secret-file", secret)
	do("now")
	do("info")
	do("change-secret", "--secret-file", secret)
	do("disable", "--second")
	s.as(c.T, "admin", "cluster", "invite", "--no-vote").code0(c.T)
	s.as(c.T, "admin", "cluster", "resize", "server-2", "--workers", "1").code0(c.T)
	s.as(c.T, "office", "subject", "search", s.secretFile(c.T, "search", "nobody\n"), "--purpose", "support").code0(c.T)
}

// voter runs only Raft and the state of a stopped node, in this process. It proposes commands that no API
// caller could trigger.
type voter struct {
	*three
	*cluster.Node
	id, tenant string
	made       int
	leave      func()
}

func (c *three) vote(s *served) *voter {
	c.Helper()
	must := func(err error) {
		c.Helper()
		if err != nil {
			c.Fatal(err)
		}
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
	applied, _ := own.Applied()                                                            // so that ids differ from an earlier voter's
	v := &voter{three: c, Node: n, id: of.Node, tenant: tenants[0].Id, made: int(applied)} // the oldest tenant, which the profiles use
	v.leave = sync.OnceFunc(func() {
		stop()
		for _, end := range []func() error{n.Close, port.Close, own.Close} {
			if err := end(); err != nil {
				c.Error(err)
			}
		}
		runs.Wait()
	})
	c.Cleanup(v.leave)
	return v
}

// command builds a command with events for the given actions.
func (v *voter) command(tenant string, t commands.Type, payload proto.Message, actions ...audit.Action) *commands.Command {
	v.Helper()
	p, err := commands.New(t, payload)
	if err != nil {
		v.Fatal(err)
	}
	v.made++
	p.Id, p.Tenant, p.ProposedAtNs, p.Proposer, p.Actor = fmt.Sprint("cmd_", v.made), tenant, time.Now().UnixNano(), v.id,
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
	a, err := insist(v.Context(), func() (*commands.Answer, error) { return v.Propose(v.Context(), p) })
	if err != nil {
		v.Errorf("%v: %v", t, err)
	}
	return a
}

// done proposes a command and checks its outcome.
func (v *voter) done(refusal state.Refusal, tenant string, t commands.Type, payload proto.Message) {
	v.Helper()
	if a := v.propose(tenant, t, payload, audit.NodeStart); a.GetRefusal() != string(refusal) {
		v.Errorf("%v: %v, want %q", t, a, refusal)
	}
}

// newsWaits checks that no node proposes a command that would stop the release.
func (v *voter) newsWaits(released uint32) {
	v.Helper()
	waits := func(t commands.Type, actions ...audit.Action) {
		v.Helper()
		if a, err := v.Propose(v.Context(), v.command(v.tenant, t, nil, actions...)); !errors.Is(err, cluster.ErrVersion) {
			v.Errorf("%v %v: %v, %v", t, actions, a, err)
		}
	}
	types, actions := came(released+1, commands.Version)
	for _, t := range types {
		waits(t)
	}
	for _, a := range actions {
		waits(commands.Type_RECORD, a)
	}
}

// everyAction records every audit action of a range of versions.
func (v *voter) everyAction(from, to uint32) {
	v.Helper()
	_, actions := came(from, to)
	for some := range slices.Chunk(actions, commands.MaxEvents) {
		if a := v.propose(v.tenant, commands.Type_RECORD, nil, some...); a.GetRefusal() != "" {
			v.Errorf("%v: %v", some, a)
		}
	}
}

// everyCommand proposes each command that the service may not have proposed by itself.
func (v *voter) everyCommand(released uint32) {
	v.Helper()
	const nobody = "nobody" // owns the jobs, so that no node runs them
	first := v.nodes[0]
	job := func() string {
		s, err := v.create(v.Context(), v.branch[first], fmt.Sprint("job ", v.made))
		if err != nil {
			v.Fatal(err)
		}
		delete(v.acked, s.Id) // it changes below
		for slot, file := range map[string]string{"document_front": passport, "selfie": obama2} {
			first.as(v.T, "branch", "session", "put", s.Id, slot, file).code0(v.T)
		}
		v.done("", v.tenant, commands.Type_SUBMIT, &commands.Submit{Session: s.Id, Node: nobody})
		return s.Id
	}
	v.done("", v.tenant, commands.Type_FAIL, &commands.Fail{Session: job(), Attempt: 1, Reason: "models_failed"})
	v.done("", v.tenant, commands.Type_RETURN, &commands.Return{Session: job(), Attempt: 1, Slot: "selfie", Reason: "unreadable"})
	moved := job()
	v.done("", v.tenant, commands.Type_RETRY, &commands.Retry{Session: moved, Attempt: 1, Reason: "worker_lost", Node: nobody})
	v.done("", v.tenant, commands.Type_REASSIGN, &commands.Reassign{Session: moved, Attempt: 2, Node: first.id(v.T)})
	for end := time.Now().Add(patience); ; {
		s, err := insist(v.Context(), func() (*api.Session, error) { return v.branch[first].Session(v.Context(), moved, longest) })
		if err != nil || time.Now().After(end) {
			v.Fatalf("%+v, %v", s, err)
		}
		if s.Decision != nil { // by the release
			break
		}
	}
	v.done("", "", commands.Type_TICK, &commands.Tick{})
	v.done("", "", commands.Type_COSIGN, &commands.Cosign{Cosignature: &commands.Cosignature{Size: 1, Witness: "witness", Line: "line"}})
	v.done("", "", commands.Type_FINALISE, &commands.Finalise{Version: released})
	v.done("", "", commands.Type_START_EPOCH, &commands.StartEpoch{Epoch: 2, Reason: "restored"})
	// Both releases refuse the commands that need a new cluster or a log of 65,536 events.
	v.done(state.Exists, "", commands.Type_FOUND, &commands.Found{Cluster: "clu_b"})
	v.done(state.SetUpAlready, "", commands.Type_SETUP, &commands.Setup{})
	v.done(state.SetUpAlready, "", commands.Type_RENEW_CODE, &commands.RenewCode{})
	v.done(state.Exists, "", commands.Type_SET_AUTHORITY, &commands.SetAuthority{})
	v.done(state.Malformed, "", commands.Type_SEAL_SEGMENT, &commands.SealSegment{Log: v.tenant, Until: 1})
}

// restOfVersion4 proposes the commands of version 4 that useVersion4 may have missed.
func (v *voter) restOfVersion4() {
	v.Helper()
	name := sha256.Sum256([]byte("anna"))
	v.done("", v.tenant, commands.Type_SLOW_SIGNIN, &commands.SlowSignin{Name: name[:], UntilNs: time.Now().Add(time.Minute).UnixNano()})
	v.done("", "", commands.Type_NOTE_LOGINS, &commands.NoteLogins{})
	v.done("", "", commands.Type_SETTLE_NOTICES, &commands.SettleNotices{})
	v.done("", "", commands.Type_NOTE_WIPED, &commands.NoteWiped{Node: v.id})
	// Nothing is pending for these, so all nodes refuse them.
	v.done(state.NoChange, v.tenant, commands.Type_SETTLE_POLICY, &commands.SettlePolicy{Kind: "rules", Change: 1})
	v.done(state.NoSubject, v.tenant, commands.Type_JUDGE_HIT, &commands.JudgeHit{})
	v.done(state.NoList, v.tenant, commands.Type_REPEAT_SCREENING, &commands.RepeatScreening{List: "un"})
	v.done(state.Malformed, "", commands.Type_RENEW_SHARDS, &commands.RenewShards{})
	v.done(state.OtherRenewal, "", commands.Type_REWRAP_SUBJECTS, &commands.RewrapSubjects{})
	v.done(state.OtherRenewal, "", commands.Type_END_RENEWAL, &commands.EndRenewal{})
	v.done(state.Malformed, "", commands.Type_RESEAL, &commands.Reseal{})
}

// restOfVersion5 proposes the commands of version 5 that useVersion5 leaves out.
func (v *voter) restOfVersion5() {
	v.Helper()
	v.done(state.NoCase, v.tenant, commands.Type_ENTER_IDENTITY, &commands.EnterIdentity{Session: "ses_none"})
	v.done(state.NoCase, v.tenant, commands.Type_ASSIGN_CASE, &commands.AssignCase{Session: "ses_none"})
	v.done(state.NoCase, v.tenant, commands.Type_NOTE_CASE, &commands.NoteCase{Session: "ses_none"})
	v.done(state.NoCase, v.tenant, commands.Type_JUDGE_HITS, &commands.JudgeHits{Session: "ses_none"})
	v.done(state.Malformed, v.tenant, commands.Type_CHANGE_CONNECTOR_SECRET, &commands.ChangeConnectorSecret{})
	v.done(state.NoSession, v.tenant, commands.Type_CANCEL_SESSION, &commands.CancelSession{Session: "ses_none"})
	v.done(state.NoSubject, v.tenant, commands.Type_UNLOCK_SUBJECT, &commands.UnlockSubject{Subject: "sub_none"})
	v.done(state.NoClient, v.tenant, commands.Type_SET_BRANCH, &commands.SetBranch{})
	v.done(state.Malformed, v.tenant, commands.Type_SET_TOKEN_ISSUER, &commands.SetTokenIssuer{Issuer: &commands.TokenIssuer{}})
	v.done(state.Malformed, v.tenant, commands.Type_ENROL_TOKEN_CLIENT, &commands.EnrolTokenClient{})
	v.done(state.NoClient, v.tenant, commands.Type_ROTATE_CLIENT_KEY, &commands.RotateClientKey{Client: "cli_none"})
	v.done(state.NoSession, v.tenant, commands.Type_ISSUE_LINK, &commands.IssueLink{Session: "ses_none"})
	v.done(state.NoSession, v.tenant, commands.Type_REDEEM_LINK, &commands.RedeemLink{Session: "ses_none"})
	v.done(state.NoSession, v.tenant, commands.Type_CHANGE_TICKET, &commands.ChangeTicket{Session: "ses_none"})
	v.done(state.NoSession, v.tenant, commands.Type_EXTEND_TICKET, &commands.ExtendTicket{Session: "ses_none"})
	v.done(state.Malformed, "", commands.Type_NOTE_STANDBY, &commands.NoteStandby{})
	v.done(state.Malformed, "", commands.Type_REMOVE_STANDBY, &commands.RemoveStandby{})
	v.done(state.Malformed, "", commands.Type_FENCE, &commands.Fence{})
	v.done(state.Malformed, "", commands.Type_RESERVE_LOGIN, &commands.ReserveLogin{})
	v.done(state.Malformed, "", commands.Type_SETTLE_LOGIN, &commands.SettleLogin{})
	v.done("", "", commands.Type_RESET_LOGINS, &commands.ResetLogins{})
	v.done(state.Malformed, "", commands.Type_SET_TIER, &commands.SetTier{})
	v.done(state.Malformed, "", commands.Type_MOVE_PICTURES, &commands.TierBatch{})
	v.done(state.Malformed, "", commands.Type_SETTLE_TIER, &commands.TierBatch{})
	v.done(state.Malformed, "", commands.Type_REPORT_TIER, &commands.TierReport{Lost: -1})
	v.done(state.TenantKeyChanged, v.tenant, commands.Type_SET_TENANT_KEY, &commands.SetTenantKey{Key: []byte("key")})
	v.done(state.TenantKeyChanged, v.tenant, commands.Type_NOTE_PROTECTED, &commands.NoteProtected{})
	v.done(state.Malformed, v.tenant, commands.Type_SET_TARIFF, &commands.SetTariff{})
	v.done(state.NoTenant, "", commands.Type_SUSPEND_TENANT, &commands.SuspendTenant{Tenant: "ten_none"})
	v.done(state.Malformed, "", commands.Type_REQUEST_TENANT_ACTION, &commands.RequestTenantAction{})
	v.done(state.NoTenant, "", commands.Type_SETTLE_TENANT_REQUEST, &commands.SettleTenantRequest{Tenant: "ten_none"})
	v.done(state.NoTenant, "", commands.Type_RECORD_EXPORT, &commands.RecordExport{Tenant: "ten_none"})
	v.done(state.NoSession, v.tenant, commands.Type_ADVANCE_CHALLENGE, &commands.AdvanceChallenge{Session: "ses_none"})
	v.done(state.Malformed, "", commands.Type_BEGIN_IMPORT, &commands.BeginImport{})
	v.done(state.NoImport, "", commands.Type_IMPORT_ROWS, &commands.ImportRows{})
	v.done(state.NoImport, "", commands.Type_FINISH_IMPORT, &commands.FinishImport{})
	v.done(state.NoImport, "", commands.Type_ABANDON_IMPORT, &commands.AbandonImport{})
	v.done(state.NoSession, v.tenant, commands.Type_ATTEND, &commands.Attend{Session: "ses_none"})
	v.done(state.Malformed, v.tenant, commands.Type_PROPOSE_TRUST, &commands.ProposeTrust{})
	v.done(state.NoChange, v.tenant, commands.Type_SETTLE_TRUST, &commands.SettleTrust{})
	v.done(state.Malformed, v.tenant, commands.Type_RECORD_TRIAL, &commands.RecordTrial{})
	v.done(state.Malformed, v.tenant, commands.Type_CONTROL_RESCREENING, &commands.ControlRescreening{})
	v.done(state.Malformed, v.tenant, commands.Type_ADVANCE_RESCREENING, &commands.AdvanceRescreening{})
	v.done(state.Malformed, "", commands.Type_IMPORT_PACK, &commands.ImportPack{})
	v.done(state.ModelsChanged, v.tenant, commands.Type_RECOMPUTE_TEMPLATES, &commands.RecomputeTemplates{})
	v.done(state.Malformed, v.tenant, commands.Type_MONITOR_CUSTOMERS, &commands.MonitorCustomers{})
	v.done(state.NoSession, v.tenant, commands.Type_END_MONITORING, &commands.EndMonitoring{})
	v.propose("", commands.Type_CHANGE_MODELS, &commands.ChangeModels{Step: state.StepShadow}, audit.NodeStart) // its refusal depends on the first release
}

// logged checks that the log has each type and action of a range of versions after the given entry.
func (c *three) logged(s *served, behind uint64, from, to uint32) {
	c.Helper()
	var of struct{ Cluster string }
	err := json.Unmarshal(readFile(c.T, filepath.Join(s.Data, "node.json")), &of)
	if err != nil {
		c.Fatal(err)
	}
	log, err := raftlog.Open(raftlog.Config{Dir: filepath.Join(s.Data, "raft", "log"), Cluster: of.Cluster})
	if err != nil {
		c.Fatal(err)
	}
	defer log.Close()
	last, err := log.LastIndex()
	seen := map[any]bool{}
	for i := behind + 1; i <= last && err == nil; i++ {
		e := new(raft.Log)
		if err = log.GetLog(i, e); err != nil || e.Type != raft.LogCommand {
			continue
		}
		var p *commands.Command
		if p, _, err = commands.Decode(e.Data); err == nil {
			seen[p.Type] = true
			for _, e := range p.Events {
				seen[audit.Action(e.Action)] = true
			}
		}
	}
	if err != nil {
		c.Fatal(err)
	}
	types, actions := came(from, to)
	for _, t := range types {
		if !seen[t] {
			c.Errorf("no %v was in the log", t)
		}
	}
	for _, a := range actions {
		if !seen[a] {
			c.Errorf("no %s was in the log", a)
		}
	}
}
