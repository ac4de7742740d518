package main_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/cmd/chaos/faulttest"
	"gatehouse/cmd/internal/process"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A repair causes a fault in a new cluster, and follows the runbook.
type repair struct {
	name  string
	tier  func(testing.TB)
	nodes int
	run   func(*incident)
}

// repairs returns the runs for each section of the runbook. The pages to which it refers for a restore and a promotion
// have TestRestoreProcedure and TestStandbyCommands.
func repairs() map[string][]repair {
	quick, slow := testtier.Full, testtier.Chaos
	return map[string][]repair{
		"Exit codes":                  {{"removed node", slow, 3, rejoinRemovedNode}},
		"Alarms in a node's log":      {{"trust store", quick, 1, refillTrustStore}},
		"A server will not come back": {{"replace", slow, 3, replaceServer}},
		"No majority":                 {{"move a disk", slow, 3, moveDisk}},
		"A node is sealed":            {{"passphrase", quick, 1, unsealByPassphrase}},
		"A key file, a passphrase or shares are lost": {
			{"unsealed", quick, 1, replaceLostKeyFile},
			{"new shares", slow, 3, unsealByNewShares},
			{"replace sealed nodes", slow, 3, replaceSealedNodes},
		},
		"An administrator's credential is lost": {{"shares", quick, 1, regainAccess}},
		"A join fails":                          {{"incomplete", slow, 3, repeatJoin}},
		"A node has a new address":              {{"one, then all", slow, 3, changeAddresses}},
		"A clock is wrong":                      {{"reset", quick, 1, resetTime}},
		"The cluster was rolled back":           {{"continue", quick, 1, continueAfterRollback}, {"restore", slow, 1, restoreAfterRollback}},
		"The state is damaged":                  {{"restore", slow, 1, restoreDamagedState}},
		"Pictures are missing":                  {{"damaged picture", slow, 3, refetchPicture}, {"give up a node", slow, 3, giveUpNode}},
		"Two disks are lost":                    {{"recover", slow, 3, recoverFromOneDisk}},
		"A standby is late":                     {{"gone", slow, 1, replaceStandby}},
		"A certificate has expired":             {{"renew", quick, 1, renewPeerCertificate}},
		"The CA key may have leaked":            {{"replace the keys", slow, 3, replaceAllKeys}},
		"The storage tier fails":                {{"lost", slow, 1, replaceTier}},
	}
}

const (
	tokenPattern = `ghj1\.\S+`
	addShares    = "seal add shamir --cluster --threshold 2 --shares 3"
	fromBackup   = "--from $PWD/backup --keys-from $PWD/keys --secret-file secret"
	untilSteady  = "cluster status --watch 2s --until-steady"
)

// loseServer kills a member, and deletes its directory, its key file and the record of its membership.
func (in *incident) loseServer(m *process.Member) {
	m.Kill()
	in.run("rm -r " + m.Data + "*")
}

// join does what 'install --join' does, apart from changing this machine.
func (in *incident) join(m *process.Member, invitation string) {
	in.run("gatehouse cluster join " + in.find(tokenPattern, invitation) + " --data " + m.Data + " --peer " + m.Peer + " --name " + m.Name)
}

// loseKeyFile deletes a member's key file, and returns its slot.
func (in *incident) loseKeyFile(m *process.Member) api.SealSlot {
	seal, err := in.clientOf(m, in.Admin).SealStatus(in.t.Context())
	require.NoError(in.t, err)
	require.NoError(in.t, os.Remove(*seal.Slots[0].Path))
	return seal.Slots[0]
}

// restartSealed restarts a member without its key file, and returns the lost slot.
func (in *incident) restartSealed(m *process.Member) api.SealSlot {
	lost := in.loseKeyFile(m)
	in.stopNodes(m)
	in.startNodes(m)
	require.True(in.t, m.Node().Sealed, "%s is sealed", m.Name)
	in.awaitOutput("gatehouse seal status --server "+m.Node().Address, lost.Id)
	return lost
}

func (in *incident) replaceSlot(m *process.Member, lost api.SealSlot) {
	in.do("seal add", "file --path", *lost.Path, "--server", m.Node().Address)
	in.do("seal remove", lost.Id, "--server", m.Node().Address)
}

func (in *incident) enableBackup() {
	in.run(`mkdir backup keys
		gatehouse backup enable --to $PWD/backup --keys-to $PWD/keys --new-secret --secret-file secret
		gatehouse backup now`)
}

func replaceLostKeyFile(in *incident) {
	lost := in.loseKeyFile(in.Members[0])
	in.awaitOutput("gatehouse cluster status", "key file is missing")
	in.replaceSlot(in.Members[0], lost)
}

func unsealByNewShares(in *incident) {
	sealed := in.Members[2]
	lost := in.restartSealed(sealed)
	added := decodeOne[api.SlotAdded](in.t, in.do(addShares, "--json"))
	for _, in.typed = range (*added.Shares)[:2] {
		in.run("gatehouse unseal --share-file - --server " + sealed.Node().Address)
	}
	in.replaceSlot(sealed, lost)
}

func replaceSealedNodes(in *incident) {
	for _, m := range in.Members[1:] {
		in.restartSealed(m)
	}
	in.awaitOutput("gatehouse cluster transfer server-2", "already the leader")
	in.about(in.Members[0])
	in.do("cluster transfer NODE")
	for _, m := range in.Members[1:] {
		in.stopNodes(m)
		in.awaitOutput("gatehouse cluster status", "AWAY")
		in.run("rm -r " + m.Data + "/*")
		in.join(m, in.run("gatehouse cluster replace "+m.Name))
		in.startNodes(m)
		require.NoError(in.t, in.Steady(in.t.Context(), testwait.Timeout))
	}
}

func unsealByPassphrase(in *incident) {
	m := in.about(in.Members[0])
	in.typed = "a passphrase that is long enough"
	in.run("gatehouse seal add passphrase")
	lost := in.restartSealed(m)
	in.do("seal status --server URL", "|| true")
	in.do("unseal --server URL", "--passphrase-file -")
	in.run("gatehouse seal add file --path " + *lost.Path)
}

func regainAccess(in *incident) {
	if os.Geteuid() != 0 {
		in.t.Skip("emergency access needs root")
	}
	added := decodeOne[api.SlotAdded](in.t, in.run("gatehouse "+addShares+" --json"))
	first, second := saveFile(in.t, "first", []byte((*added.Shares)[0])), saveFile(in.t, "second", []byte((*added.Shares)[1]))
	in.run("rm $GATEHOUSE_PROFILE")
	in.do("emergency-access --out emergency.json", "--data", in.Members[0].Data, "--share-file", first, "--share-file", second)
	in.run(`gatehouse client create --profile emergency.json --name successor --role platform_admin --role tenant_admin --out $GATEHOUSE_PROFILE
		for id in $(gatehouse client list --json | jq -r '.clients[] | select(.name != "successor" and .name != "branch") | .id'); do
			gatehouse client revoke $id
		done`)
	in.Admin = in.run("jq -j .key $GATEHOUSE_PROFILE")
}

func replaceAllKeys(in *incident) {
	const authority = "gatehouse cluster status --json | jq .authority || true"
	before := in.run(authority)
	commands := commandsBySection(in.t, "operations/keys.md")["Replace the keys"]
	require.NotEmpty(in.t, commands)
	for _, command := range commands {
		in.run("gatehouse " + command)
	}
	require.NotEqual(in.t, before, in.run(authority), "the CA")
	in.do("audit search --log system --action node.member.join")
}

func renewPeerCertificate(in *incident) {
	m := in.about(in.Members[0])
	in.stopNodes(m)
	in.do("cluster renew --data DIR")
	in.startNodes(m)
}

func replaceServer(in *incident) {
	m := in.about(in.Members[2])
	in.loseServer(m)
	in.awaitOutput("gatehouse cluster status", "AWAY")
	invitation := in.do("cluster replace NODE")
	in.set("TOKEN", in.find(tokenPattern, invitation))
	in.do("install --join TOKEN", "--dry-run --listen", m.Listen, "--peer", m.Peer)
	in.join(m, invitation)
	in.startNodes(m)
	in.do(untilSteady)
}

func rejoinRemovedNode(in *incident) {
	m := in.Members[2]
	in.run("gatehouse cluster remove " + m.Name)
	require.ErrorContains(in.t, m.Node().Wait(testwait.Timeout), "exit status 14")
	in.run("rm -r " + m.Data + " " + m.Data + ".seal")
	in.join(m, in.run("gatehouse cluster invite"))
	in.startNodes(m)
	in.run("gatehouse " + untilSteady)
}

func repeatJoin(in *incident) {
	m := in.about(in.Members[2])
	in.run("gatehouse cluster remove " + m.Name)
	in.loseServer(m)
	in.join(m, in.run("gatehouse cluster invite")) // and never starts

	in.run("rm -r " + m.Data + " " + m.Data + ".seal")
	in.do("cluster remove NODE")
	in.join(m, in.run("gatehouse cluster invite"))
	in.startNodes(m)
	in.run("gatehouse " + untilSteady)
}

func moveDisk(in *incident) {
	moved := in.Members[1]
	moved.Kill()
	in.loseServer(in.Members[2])
	in.Members = in.Members[:2]
	moved.Peer = testport.Reserve(in.t)
	in.startNodes(moved)
}

func changeAddresses(in *incident) {
	one := in.Members[2]
	in.stopNodes(one)
	one.Peer = testport.Reserve(in.t)
	in.startNodes(in.about(one))
	in.do("cluster set-address NODE HOST:PORT")
	in.requireServing()

	in.stopNodes(in.Members...)
	for _, moved := range in.Members {
		moved.Peer = testport.Reserve(in.t)
		in.about(moved)
		for _, m := range in.Members {
			if m != moved {
				in.do("cluster set-address NODE HOST:PORT", "--data", m.Data)
			}
		}
	}
	in.startNodes(in.Members...)
}

func refetchPicture(in *incident) {
	m := in.about(in.Members[2])
	in.run("find " + m.Data + "/blobs -type f -size +8k -exec truncate -s 4096 {} +")
	in.stopNodes(m)
	require.Contains(in.t, in.do("data check --data DIR", "|| echo exit code $?"), "exit code 12")
	in.startNodes(m)
	// Reading a picture repairs it. The final check reads only the selfie.
	testwait.For(in.t, "the node serves the document", func() bool {
		return faulttest.ComparePicture(in.t.Context(), in.clientOf(m, in.key), in.session, api.SlotDocumentFront, readFile(in.t, passport)) == nil
	})
}

func giveUpNode(in *incident) {
	m := in.about(in.Members[2])
	in.loseServer(m)
	in.awaitOutput("gatehouse cluster status", "AWAY")
	in.do("cluster remove NODE --accept-loss")
	in.join(m, in.run("gatehouse cluster invite"))
	in.startNodes(m)
	in.run("gatehouse " + untilSteady)
}

func recoverFromOneDisk(in *incident) {
	survivor, lost := in.about(in.Members[2]), in.Members[:2]
	for _, m := range lost {
		in.loseServer(m)
	}
	in.stopNodes(survivor)
	in.do("data recover --data DIR", ">FILE")
	plan := in.do("data recover --data DIR --peers FILE")
	in.do("data recover --data DIR --peers FILE", in.find(`--cluster clu_\w+`, plan), "--approved-by INC-1")
	in.startNodes(survivor)
	require.NoError(in.t, survivor.Node().Ready(in.t.Context()))
	for _, m := range lost {
		in.join(m, in.do("cluster invite", "--server", survivor.Node().Address))
		in.startNodes(m)
	}
	in.run("gatehouse " + untilSteady + "; rm -r " + survivor.Data + "/before-recovery-*")
}

func replaceStandby(in *incident) {
	const source = fromBackup + " --data $PWD/standby"
	in.enableBackup()
	in.run("gatehouse standby init " + source)
	standby := in.shell(in.t.Context(), "exec gatehouse standby --data standby --listen 127.0.0.1:9443")
	require.NoError(in.t, standby.Start())
	in.nodes = append(in.nodes, standby)
	in.set("ID", in.awaitOutput("gatehouse backup status --json | jq -r '.standbys[0].id'", `^\w+_\w+`))
	in.killNodes()
	in.run("sleep 61") // as the runbook says
	in.do("standby remove ID")
	in.do("backup now")
	in.do("backup verify", fromBackup)
	in.do("standby init", source)
}

func replaceTier(in *incident) {
	in.enableBackup()
	in.run("mkdir old new; gatehouse tier enable --to $PWD/old --after 0d")
	in.restartWithClock(in.Members[0], 3*time.Hour) // pictures move an hour after their session has ended
	in.awaitOutput("gatehouse tier status --json | jq '.targets[0].pictures'", "^[1-9]")
	in.run("rm -r old")
	in.set("OLD", filepath.Join(in.dir, "old"))
	in.do("tier enable", "--to $PWD/new --after 0d")
	in.do("tier forget OLD")
}

func refillTrustStore(in *incident) {
	issuer, err := testissuer.New(testissuer.Options{Seed: "runbook"})
	require.NoError(in.t, err)
	writeFile(in.t, filepath.Join(in.dir, "csca.cer"), issuer.CSCA.Raw)
	in.run("for who in first second; do gatehouse client create --name $who --role compliance --out $who.json; done")
	approve := func(preview string) {
		in.set("VERSION", in.find(`lst_\w+`, in.find(`approve lst_\w+`, preview)))
		in.do("trust approve VERSION", "--profile second.json")
	}
	const fill = "gatehouse trust import --root csca.cer csca.cer --profile first.json 2>&1"
	approve(in.run(fill))
	approve(in.do("trust remove all", "--profile first.json 2>&1"))
	approve(in.run(fill))
}

func resetTime(in *incident) {
	in.restartWithClock(in.Members[0], 20*time.Hour)
	in.restartWithClock(in.Members[0], 0)
	in.awaitOutput("gatehouse cluster status --json", "clock_unconfirmed")
	for _, who := range []string{"first", "second"} {
		in.run("gatehouse client create --role platform_admin --name " + who + " --out " + who)
	}
	in.do("cluster reset-time", "--profile", "first")
	in.do("cluster reset-time", "--profile", "second")
	s, err := in.clientOf(in.Members[0], in.key).CreateSession(in.t.Context(), "", faulttest.Request("after the reset"))
	require.NoError(in.t, err)
	require.WithinDuration(in.t, time.Now(), s.CreatedAt, time.Hour, "the date of a new session")
}

// rollBack takes the only node back to before a change that its backup has.
func (in *incident) rollBack() *process.Member {
	m := in.Members[0]
	in.enableBackup()
	in.stopNodes(m)
	in.run("cp -a " + m.Data + " snapshot")
	in.startNodes(m)
	in.run("gatehouse client create --name latecomer --role operator; gatehouse backup now")
	in.stopNodes(m)
	in.run("rm -r " + m.Data + "; mv snapshot " + m.Data)
	in.startNodes(m)
	in.awaitOutput("gatehouse cluster status --json", "rolled_back")
	return m
}

func continueAfterRollback(in *incident) {
	in.rollBack()
	in.do("backup continue")
}

func restoreAfterRollback(in *incident) {
	m := in.rollBack()
	in.stopNodes(m)
	m.Data += "-restored"
	in.do("restore", fromBackup, "--data", m.Data)
	in.startNodes(m)
	require.Contains(in.t, in.run("gatehouse client list --ca "+m.Node().CA), "latecomer")
}

func restoreDamagedState(in *incident) {
	m := in.Members[0]
	in.enableBackup()
	in.stopNodes(m)
	in.run("LC_ALL=C sed -i s/branch/brancx/g " + m.Data + "/state.db")
	require.ErrorContains(in.t, m.Start(in.t.Context()), "exit status 12")
	m.Data += "-restored"
	in.run("gatehouse restore " + fromBackup + " --data " + m.Data)
	in.startNodes(m)
}
