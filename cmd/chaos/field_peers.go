package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/chaos/testbed"
)

// peers is the state of a trial among the bank's other systems.
type peers struct {
	servicesRoot string  // the files of the server that runs them
	services     *server // runs HAProxy, Prometheus, rsyslog and Keycloak
	ca           []byte  // the cluster's CA: all that they trust, from the first day on
	sessions     []string
	commands     []string // the commands and edits of the administrators
}

// tryPeers takes three bare servers to production among real peers, replaces a node, and promotes a standby. It
// installs the single program, so it needs no release.
func (t *trial) tryPeers(ctx context.Context) error {
	t.disk, t.servicesRoot = programDisk, filepath.Join(t.settings.releases, "peers-"+keycloakVersion)
	t.tell("HAProxy, Prometheus, rsyslog and Keycloak in %s", t.servicesRoot)
	if err := makePeers(ctx, t.servicesRoot, t.debian); err != nil {
		return err
	}
	return t.runSteps(ctx, []step{
		{"three bare servers are a cluster", t.installThree},
		{"HAProxy reaches every node with the cluster's CA", t.connectBalancer},
		{"the cluster has shares, administrators, a backup and monitoring", t.prepareOperations},
		{"the cluster has lists, retention periods and a consent text", t.prepareCompliance},
		{"the cluster is ready for production", t.goLive},
		{"a verification has passed HAProxy, and rsyslog has its events", func() { t.requireSyslog(t.verifyThroughBalancer()) }},
		{"every alert and every query of the dashboard works in Prometheus", t.checkQueries},
		{"the cluster trusts Keycloak", t.trustKeycloak},
		{"staff sign in and out with Keycloak", t.useSingleSignOn},
		{"systems call the API with Keycloak's tokens", t.useAccessTokens},
		{"the nodes unseal with the HSM, which the cluster requires", func() { t.requireHSM(keyMedium + "/gatehouse-key/key") }},
		{"the leader is lost, and the peers have noticed", t.loseLeader},
		{"a bare server has replaced it, but only with the HSM", t.replaceLeader},
		{"the first day's shares have unsealed the replacement", t.unsealReplacement},
		{"the peers work with the replacement", t.checkPeers},
		{"the site is lost, and a standby has taken over", t.promoteStandby},
		{"the peers work with the new site", t.checkPeers},
	})
}

// operate runs commands that the manual asks of an administrator, and notes them.
func (t *trial) operate(s *server, commands ...string) string {
	for _, command := range commands {
		t.commands = append(t.commands, s.name+"# "+command)
	}
	return t.on(s, commands...)
}

// keyMedium is where each of the first three servers mounts a medium of its own for its key file.
const keyMedium = "/mnt/medium"

// installProgram is the command that installs the single program.
const installProgram = "./gatehouse install --name " + balancerName + " --forward '" + syslogSink + "'"

// installNode also lets the node write the backup.
const installNode = installProgram + " --backup-folder " + backupFolder + " --backup-folder " + keysFolder

// bootNode boots a bare server that has the certificate of the bank's other systems.
func (t *trial) bootNode(own ...testbed.Share) *server {
	s := t.bootBare(own...)
	s.save(servicesCertificate, string(t.services.read(servicesCertificate)))
	return s
}

// installThree follows docs/operations/install.md.
func (t *trial) installThree() {
	t.share(backupFolder, keysFolder, tokenFolder)
	t.shares = append(t.shares, testbed.Share{Dir: t.settings.binary, Path: "/root/gatehouse"})
	t.bootServices()
	for range 3 {
		t.primary = append(t.primary, t.bootNode(t.newFolder(keyMedium)))
	}
	t.office = t.primary[0]
	const install = installNode + " --seal-file " + keyMedium
	t.operate(t.office, decode[struct{ Setup string }](t.operate(t.office, install+" --json")).Setup+" --organisation 'First Bank'")
	t.ca = []byte(t.run("gatehouse cluster ca"))
	t.startKeycloak(query[struct{ Tenant string }](t, "gatehouse client create --name branch --role operator --role auditor --out branch.json").Tenant)
	for _, s := range t.primary[1:] {
		t.operate(s, install+" --join "+decode[api.Invitation](t.operate(t.office, "gatehouse cluster invite --json")).Token)
	}
	t.awaitSteady()
}

// prepareOperations follows docs/operations/go-live.md#operations.
func (t *trial) prepareOperations() {
	t.refused(1, "backup", "gatehouse ready")
	t.operate(t.office, "gatehouse seal add shamir --cluster --threshold 2 --shares 3 --json >shares.json",
		"gatehouse backup enable --to "+backupFolder+" --keys-to "+keysFolder+" --new-secret --secret-file secret.txt")
	t.operate(t.services, "./gatehouse install --prune --from "+backupFolder+" --keys-from "+keysFolder)
	t.setUpMonitoring()
	t.requireScraped(t.primary...)
}

// prepareCompliance follows docs/operations/go-live.md#compliance. The spare administrator comes last,
// because changes take two people from then on.
func (t *trial) prepareCompliance() {
	const periods, officer = " --pictures 5y --templates 2y --results 5y", " --profile compliance.json"
	t.write("own.csv", "id,type,name,category\np-1,organisation,Utopia Trading,sanctions\n")
	t.write("settings.yaml", `format: 1
screening: {required: [own]}
capture: {consent: {en: {version: "1", text: I agree that First Bank verifies my identity.}}}
`)
	t.commands = append(t.commands, t.office.name+"# (write settings.yaml)")
	t.operate(t.office, "gatehouse client create --name compliance --role compliance --out compliance.json",
		"gatehouse lists import own.csv"+officer, "gatehouse lists activate own"+officer,
		"gatehouse retention set"+periods, "gatehouse settings activate settings.yaml",
		"gatehouse client create --name spare --role platform_admin --role tenant_admin --out spare.json")
}

// goLive waits for the readiness check, and counts what it took. The load balancer is no part of the count.
func (t *trial) goLive() {
	t.await(t.office, "gatehouse ready", nil)
	for i, command := range t.commands {
		t.tell("%4d  %.110s", i+1, command)
	}
	t.figures.goal("peers_commands", float64(len(t.commands)), "commands", "<=", 20)
	// People keep the recovery secret, the set of shares, and every API key but the branch's and the monitor's.
	people := slices.DeleteFunc(query[api.Clients](t, "gatehouse client list").Clients, func(c api.Client) bool {
		return slices.Contains(c.Roles, api.RoleOperator) || slices.Contains(c.Roles, api.RoleMonitor)
	})
	t.figures.info("peers_secrets", float64(2+len(people)), "secrets")
	t.on(t.services, "systemctl start gatehouse-prune.service")
}

// balanced returns a client of the branch that knows only the balancer and the cluster's CA.
func (t *trial) balanced() *client.Client {
	c, err := client.New(client.Config{Server: balancerURL, CA: t.ca, Key: t.key("branch.json"), Dial: t.dial})
	must(err)
	return c
}

// verifyThroughBalancer verifies a specimen, which a cluster in production must not approve, and returns the session.
func (t *trial) verifyThroughBalancer() string {
	reference := fmt.Sprint("customer ", len(t.sessions))
	s, err := t.settings.verify(t.ctx, t.balanced(), reference, reference)
	must(err)
	require(s.Decision != nil && s.State != api.SessionStateApproved, "the specimen's session is %s", s.State)
	t.sessions = append(t.sessions, s.Id)
	return s.Id
}

// loseLeader cuts the power of the last server while it leads, and so forwards the audit events.
func (t *trial) loseLeader() {
	lost := t.primary[2]
	t.run("gatehouse cluster transfer " + lost.name + " || true") // it may be the leader already
	t.requireSyslog(t.verifyThroughBalancer())
	lost.powerOff()
	t.requireBalanced(t.primary[:2]...)
	t.requireScraped(t.primary[:2]...)
	t.requireSyslog(t.verifyThroughBalancer())
	t.requireRunbook(t.awaitAlert("GatehouseNodeAway", "pending", "firing"))
}

// replaceLeader follows docs/runbook.md#a-server-will-not-come-back.
func (t *trial) replaceLeader() {
	lost, next := t.primary[2], t.bootNode()
	join := func() string {
		return installNode + " --join " + query[api.Invitation](t, "gatehouse cluster replace "+lost.name).Token
	}
	_, err := next.Run(t.ctx, "sh", "-ec", join())
	require(exitedWith(err, exitRefused) && strings.Contains(err.Error(), "HSM"), "a join without the HSM was not refused: %v", err)
	t.prepareHSM(next)
	t.on(next, join()+hsmFlags, "test ! -e /var/lib/gatehouse-key/key")
	t.primary[2] = next
	t.awaitSteady()
	t.redirectServices(lost, next)
	t.requireScraped(t.primary...)
	t.awaitAlert("GatehouseNodeAway", "inactive")
}

// unsealReplacement requires that the shares from the first day open a node which did not exist then.
func (t *trial) unsealReplacement() {
	s := t.primary[2]
	t.run("gatehouse seal --server " + s.url())
	t.requireBalanced(t.primary[:2]...)
	for _, share := range decode[struct{ Shares []string }](string(t.read("shares.json"))).Shares[1:] {
		t.write("share.txt", share)
		t.run("gatehouse unseal --share-file share.txt --server " + s.url())
	}
	t.awaitServing(s)
}

// checkPeers requires that each peer works with the nodes that now serve, and that no session is lost.
func (t *trial) checkPeers() {
	t.requireBalanced(t.primary...)
	t.requireScraped(t.primary...)
	for _, id := range t.sessions {
		_, err := t.balanced().Session(t.ctx, id, 0)
		must(err)
	}
	t.requireSyslog(t.verifyThroughBalancer())
	t.useSingleSignOn()
	t.useAccessTokens()
}

// promoteStandby follows docs/operations/standby.md.
func (t *trial) promoteStandby() {
	s := t.bootNode()
	t.prepareHSM(s)
	for _, profile := range approvers() {
		t.run("gatehouse client create --role platform_admin --name " + profile + " --out " + profile)
	}
	for _, name := range append(approvers(), rootProfile, "secret.txt", "branch.json") {
		s.put(name, t.read(name))
	}
	t.on(s, installProgram+hsmFlags+" --standby "+backupFlags)
	t.await(s, "gatehouse standby status"+standbyData, nil)
	t.run("gatehouse backup now")
	for _, old := range t.primary {
		old.powerOff()
	}
	t.office = s
	for _, profile := range approvers() {
		t.await(s, "gatehouse standby approve --old-site stopped --profile "+profile+standbyData, nil) // once it has read the newest keys
	}
	t.run("gatehouse standby promote" + standbyData)
	t.run("gatehouse profile update --server " + s.url())
	t.awaitAlert("GatehouseNoMajority", "firing")
	t.redirectServices(t.primary[0], s)
	t.primary = []*server{s}
}
