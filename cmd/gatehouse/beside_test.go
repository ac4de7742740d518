package main_test

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/cluster/raftlog"
	"gatehouse/store/audit"
	commands "gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// introducedIn returns the command types and audit actions that a range of versions introduced, except the anchor
// action, which a TICK generates.
func introducedIn(from, to uint32) (types []commands.Type, actions []audit.Action) {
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
	const released = earlier.PreviousCommands
	old := earlier.Program(t)
	c := startCluster(t, old)
	for _, s := range c.nodes {
		s.stop(t)
		s.Flags = append(s.Flags, "--webhook-allow", "127.0.0.1")
		s.start(t)
	}
	first, third := c.nodes[0], c.nodes[2]
	third.stop(t)
	all, err := third.Check(t.Context())
	require.NoError(t, err)
	third.Binary = binary
	third.start(t)
	first.createClient(t, "office", "tenant_admin", "compliance", "reviewer", "operator")
	for _, s := range [][2]*testNode{{first, third}, {third, first}} {
		c.transferLeadership(s[0])
		c.assertServing(filepath.Base(s[0].Data)+" leads", c.nodes...)
		c.runAdminCommands(s[0])
		c.assertCanJoin(s[0], s[1].Binary)
	}
	// it prints progress meanwhile
	o := first.runAs(t, "admin", "cluster", "rotate-authority")
	assert.Zero(t, o.code, "exit code: %+v", o)
	c.useVersion4(third)
	c.useVersion5(third)

	third.stop(t)
	v := c.startVoter(third)
	v.recordEveryAction(1, released)
	v.proposeEveryCommand(released)
	v.proposeRestOfVersion4()
	v.proposeRestOfVersion5()
	v.proposeSinceVersion6(released)
	v.assertNewCommandsRefused(released)
	v.stop()
	c.assertAllCommandsLogged(third, all.Index, 1, released)
	third.start(t)
	c.transferLeadership(third)
	c.assertServing("after all that", c.nodes...)
	c.waitForEqualStates()
	c.assertNoLostWrites()

	for _, s := range c.nodes {
		s.stop(t)
		s.Binary = binary
		s.start(t)
	}
	c.transferLeadership(third)
	c.waitForEqualStates()
	third.runAs(t, "admin", "cluster", "finalise").requireSuccess(t)
	c.assertActiveVersion(commands.Version)
	c.useReleasedProgram(old, third)
	third.stop(t)
	v = c.startVoter(third)
	v.recordEveryAction(released+1, commands.Version)
	v.proposeSinceVersion6(commands.Version)
	v.stop()
	c.assertAllCommandsLogged(third, all.Index, released+1, commands.Version)
	third.start(t)
	c.assertServing("with all that is new", c.nodes...)
	c.waitForEqualStates()
	c.assertNoLostWrites()
	for _, s := range c.nodes {
		s.stop(t)
	}
}

// proposeSinceVersion6 proposes every type of command from version 6 to the active one.
func (v *voter) proposeSinceVersion6(active uint32) {
	v.assertOutcome(state.NoChange, "", commands.Type_PERMIT_BACKUP, &commands.PermitBackup{})
	v.assertOutcome(state.Malformed, "", commands.Type_SET_API_AUTHORITY, &commands.SetAPIAuthority{})
	v.assertOutcome("", "", commands.Type_SET_SEAL_POLICY, &commands.SealPolicy{})
	v.assertOutcome(state.NoSubject, v.tenant, commands.Type_NOTE_SUBJECT, &commands.NoteSubject{})
	v.assertOutcome(state.NoSubject, v.tenant, commands.Type_UNLINK_SUBJECT, &commands.UnlinkSubject{})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_DETACH_SESSION, &commands.DetachSession{})
	v.assertOutcome(state.NoSession, v.tenant, commands.Type_ATTACH, &commands.Attach{})
	v.assertOutcome(state.NoUser, v.tenant, commands.Type_DELETE_USER, &commands.DeleteUser{})
	v.assertOutcome(state.NoPolicy, v.tenant, commands.Type_UNDO_RETENTION, &commands.UndoRetention{Version: 1000})
	v.assertOutcome("", v.tenant, commands.Type_ANNOUNCE_DUE, &commands.AnnounceDue{})
	newest, _ := introducedIn(6, active)
	for _, t := range newest { // whatever their empty payloads lead to, the states must stay equal
		if commands.IsClusterWide(t) {
			v.propose("", t, nil, audit.NodeStart)
		} else {
			v.propose(v.tenant, t, nil, audit.NodeStart)
		}
	}
}

// useReleasedProgram takes a person from verification to a proposed erasure with an earlier release's command line.
func (c *testCluster) useReleasedProgram(program string, s *testNode) {
	c.Helper()
	profile, err := json.Marshal(map[string]string{"server": s.Address, "ca": string(readFile(c.T, s.CA)), "key": s.key(c.T, "office")})
	require.NoError(c, err)
	common := []string{"--json", "--profile", s.secretFile(c.T, "released.json", string(profile))}
	do := func(args ...string) string {
		c.Helper()
		o := run(c.T, exec.Command(program, append(args, common...)...))
		require.Zero(c, o.code, "the released program's %q: %+v", args, o)
		return o.stdout
	}
	made := decodeOne[sessionJSON](c.T, do(append([]string{"session", "verify", "--document", passport, "--selfie", obama2,
		"--subject-ref-file", s.secretFile(c.T, "reference", "released\n")}, consentFlags...)...))
	s.waitForDecision(c.T, "office", made)
	assert.NotNil(c, decodeOne[sessionJSON](c.T, do("session", "get", made.ID)).Decision, "the decision that the released program reads")
	do("session", "list")
	do("session", "result", made.ID, "--purpose", "review")
	do("session", "evidence", made.ID, "selfie", "--purpose", "review", "--out", filepath.Join(c.TempDir(), "selfie.jpg"))
	do("gallery", "search", obama2, "--purpose", "review")
	do("subject", "get", made.Subject, "--purpose", "review")

	erasure := run(c.T, exec.Command(program, append([]string{"subject", "erase", made.Subject, "--reason", "subject_request", "--yes"}, common...)...))
	assert.Equal(c, 3, erasure.code, "the exit code of an erasure that now takes two people")
	assert.Contains(c, erasure.stderr, "gatehouse approvals approve prp_", "what the released program says of it")
}

// runAdminCommands performs and undoes administrative actions on a node.
func (c *testCluster) runAdminCommands(s *testNode) {
	c.Helper()
	type made struct{ ID, Subject string }
	name := filepath.Base(s.Data)
	do := func(profile string, args ...string) { c.Helper(); s.runAs(c.T, profile, args...).requireSuccess(c.T) }
	do("admin", "tenant", "create", "--organisation", "Bank of "+name, "--out", s.profile("bank-"+name))
	of := runJSON[struct{ Client made }](c.T, s, "admin", "client", "create", "--name", name, "--role", "monitor")
	do("admin", "client", "revoke", of.Client.ID)
	face := runJSON[made](c.T, s, "office", "blocklist", "add", biden, "--reason-file", s.secretFile(c.T, "reason", "stolen\n"))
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
func (c *testCluster) useVersion4(s *testNode) {
	c.Helper()
	do := func(profile string, args ...string) { c.Helper(); s.runAs(c.T, profile, args...).requireSuccess(c.T) }
	s.createClient(c.T, "second", "compliance")
	reason, dir := s.secretFile(c.T, "reason", "known\n"), c.TempDir()

	var taken api.Case // for a session that went to review before cases existed
	for end := time.Now().Add(clusterTimeout); taken.Id == ""; time.Sleep(100 * time.Millisecond) {
		if o := s.runAs(c.T, "office", "case", "next", "--json"); o.code == 0 {
			taken = decodeOne[api.Case](c.T, o.stdout)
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
	do("office", "case", "reopen", taken.Id, "--note-file", reason)
	do("office", "case", "claim", taken.Id)
	do("office", "case", "retake", taken.Id, "selfie")

	do("office", "hold", "set", taken.Subject, "--reason-file", reason)
	do("office", "hold", "lift", taken.Subject)
	do("office", "subject", "relationship", taken.Subject, "ended")
	do("office", "retention", "set")
	rules := filepath.Join(dir, "rules.yaml")
	writeFile(c.T, rules, []byte(ownRules))
	do("office", "rules", "activate", rules)
	list := filepath.Join(dir, "watch.csv")
	writeFile(c.T, list, []byte("id,type,name\nw-1,organisation,Utopia Trading\n"))
	do("office", "lists", "import", list)
	do("office", "lists", "activate", "watch")
	if s.runAs(c.T, "second", "lists", "undo", "watch").code != 0 { // from version 5 on it is a proposal
		do("office", "lists", "undo", "watch")
	}
	do("office", "lists", "remove", "watch")

	hook := runJSON[api.Webhook](c.T, s, "admin", "webhook", "add", s.Address, "--event", "session.failed")
	do("admin", "webhook", "change", hook.Id, s.Address)
	do("admin", "webhook", "resend", hook.Id)
	do("admin", "webhook", "remove", hook.Id)
	do("admin", "user", "signout", runJSON[api.User](c.T, s, "admin", "user", "invite", "--role", "reviewer", "--name", "Anna").Id)
	do("admin", "user", "provider", "set", "--issuer", "https://login.bank.test", "--client", "gatehouse", "--secret-file", reason,
		"--authority", s.CA, "--group", "a=reviewer")
	do("admin", "tenant", "quota", runJSON[api.Tenants](c.T, s, "admin", "tenant", "list").Tenants[0].Id, "--faces", "100000")
	secret := s.secretFile(c.T, "recovery", decodeOne[struct{ Secret string }](c.T, mustRun(c.T, "backup", "secret", "--json")).Secret)
	do("admin", "backup", "enable", "--to", c.TempDir(), "--keys-to", c.TempDir(), "--secret-file", secret)
	do("admin", "keys", "rotate")
}

// useVersion5 uses features of version 5 on a node, through the CLI.
func (c *testCluster) useVersion5(s *testNode) {
	c.Helper()
	do := func(args ...string) {
		c.Helper()
		s.runAs(c.T, "admin", append([]string{"backup"}, args...)...).requireSuccess(c.T)
	}
	secret := s.secretFile(c.T, "next-recovery", decodeOne[struct{ Secret string }](c.T, mustRun(c.T, "backup", "secret", "--json")).Secret)
	do("enable", "--second", "--to", c.TempDir(), "--keys-to", c.TempDir(), "--secret-file", secret)
	do("now")
	do("info")
	do("change-secret", "--secret-file", secret)
	do("disable", "--second")
	s.runAs(c.T, "admin", "cluster", "invite", "--no-vote").requireSuccess(c.T)
	s.runAs(c.T, "admin", "cluster", "resize", "server-2", "--workers", "1").requireSuccess(c.T)
	s.runAs(c.T, "office", "subject", "search", s.secretFile(c.T, "search", "nobody\n"), "--purpose", "support").requireSuccess(c.T)
}

// assertAllCommandsLogged checks that the log has each type and action of a range of versions after the given entry.
func (c *testCluster) assertAllCommandsLogged(s *testNode, behind uint64, from, to uint32) {
	c.Helper()
	var of struct{ Cluster string }
	err := json.Unmarshal(readFile(c.T, filepath.Join(s.Data, "node.json")), &of)
	require.NoError(c, err)
	log, err := raftlog.Open(raftlog.Config{Dir: filepath.Join(s.Data, "raft", "log"), Cluster: of.Cluster})
	require.NoError(c, err)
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
	require.NoError(c, err)
	types, actions := introducedIn(from, to)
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
