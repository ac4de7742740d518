package appliance_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/membership"
	"gatehouse/engine/enginetest"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// verifiedCertificate returns the certificate of the server at an address, or nil if the CA alone does not verify it.
func verifiedCertificate(ca, address string) *x509.Certificate {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	c, err := tls.Dial("tcp", address, &tls.Config{RootCAs: roots})
	if err != nil {
		return nil
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0]
}

func addClusterShares(t *testing.T, c *appliancetest.Client) (added api.SlotAdded) {
	t.Helper()
	c.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(`{"kind":"shamir","threshold":2,"shares":3,"cluster":true}`)).Want(t, 201).JSON(t, &added)
	return added
}

func unsealWith(t *testing.T, n *appliancetest.Node, shares ...string) {
	t.Helper()
	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	for _, share := range shares {
		n.Home.Admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(map[string]string{"share": share})).Want(t, 200)
	}
	if getSeal(t, n).Sealed {
		t.Fatal("the shares did not unseal the node")
	}
}

// One CA and one set of shares serve a node that joins later, and a promoted standby, also after the keys were rotated.
func TestTrustBelongsToTheCluster(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	var in *appliance.Node
	c := appliancetest.FoundCluster(t, appliancetest.Config(frequentBackups), appliancetest.Config(frequentRenewals),
		appliancetest.Opened(func(n *appliance.Node) { in = n }))
	first := &backedUpNode{Node: c.Nodes[0], internals: in}
	first.source = enableBackup(t, first.Node, t.TempDir(), t.TempDir())
	root := first.Home.Admin
	ca := first.Home.Key(t, access.Operator).Do(t, "GET", "/v1/cluster/ca", nil).Want(t, 200).Text(t, "certificate")
	added := addClusterShares(t, root)
	rotateAllKeys(t, first.Node)

	second := c.Join(t, "b")
	before := verifiedCertificate(ca, second.Address())
	require.NotNil(t, before, "the CA does not verify the nodes: before")
	require.NotNil(t, verifiedCertificate(ca, first.Address()), "the CA does not verify the nodes: verifiedCertificate")
	unsealWith(t, second, (*added.Shares)[2], (*added.Shares)[0])

	root.Do(t, "POST", "/v1/cluster/ca", appliancetest.JSON(`{"step":"switch"}`)).Refused(t, "cluster-state")
	next := root.Do(t, "POST", "/v1/cluster/ca", appliancetest.JSON(`{"step":"create"}`)).Want(t, 200).Text(t, "next_certificate")
	if again := root.Do(t, "POST", "/v1/cluster/ca", appliancetest.JSON(`{"step":"create"}`)).Text(t, "next_certificate"); again != next {
		t.Error("the next CA was replaced, although clients may have it")
	}
	people := []*appliancetest.Client{first.Home.NewKey(t, access.PlatformAdmin), first.Home.NewKey(t, access.PlatformAdmin)}
	first.waitForBackup(t)
	site := startStandby(t, first, func(c *appliance.Config) { c.Peer = testport.Reserve(t) })
	site.waitUntilCaughtUp(t, first)
	require.NotNil(t, verifiedCertificate(ca, site.address), "the CA does not verify the standby, or the node has switched too early: verifiedCertificate")
	require.NotNil(t, verifiedCertificate(ca, first.Address()), "the CA does not verify the standby, or the node has switched too early: verifiedCertificate")
	root.Do(t, "POST", "/v1/cluster/ca", appliancetest.JSON(`{"step":"switch"}`)).Want(t, 200)
	for _, address := range []string{first.Address(), second.Address(), site.address} {
		testwait.For(t, "a certificate from the next CA", func() bool { return verifiedCertificate(next, address) != nil })
	}
	assert.Equal(t, before.RawSubjectPublicKeyInfo, verifiedCertificate(next, second.Address()).RawSubjectPublicKeyInfo, "the node has another key")

	c.Stop(t, second)
	c.Stop(t, first.Node)
	site.approve(t, backup.OldSiteIsolated, people...)
	promoted, _ := site.promote(t, offline.PromoteOptions{}, first)
	if verifiedCertificate(next, promoted.Address()) == nil {
		t.Error("the CA does not verify the promoted standby")
	}
	unsealWith(t, promoted.Node, (*added.Shares)[1:]...)
	promoted.Home.Admin.Do(t, "DELETE", "/v1/seal/slots/"+added.Slot.Id, nil).Want(t, 200)
	promoted.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	promoted.Home.Admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(map[string]string{"share": (*added.Shares)[0]})).Refused(t, "wrong-secret")
}

func TestHSMIsRequired(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	first := appliancetest.FoundCluster(t, withTenantKeys(token), appliancetest.Config(frequentBackups)).Nodes[0]
	root, bank := first.Home.Admin, first.Tenant(t)
	join := func(o offline.HSMOptions) error {
		invitation := root.Do(t, "POST", "/v1/cluster/invitations", appliancetest.JSON(`{"no_vote":true}`)).Want(t, 201)
		if invitation.Text(t, "hsm_required") != "true" {
			t.Error("the invitation does not ask for an HSM")
		}
		_, err := offline.Join(t.Context(), offline.JoinOptions{Data: filepath.Join(t.TempDir(), "data"), Token: invitation.Text(t, "token"),
			Peer: testport.Reserve(t), Version: "test", HSM: o})
		return err
	}
	refused := func(err error, why string) {
		t.Helper()
		assert.ErrorContains(t, err, why)
	}
	protectTenant(t, root, bank.ID)
	refused(join(offline.HSMOptions{}), "tenant "+bank.ID+" has a key in the HSM")
	refused(join(offline.HSMOptions{Config: hsmtest.New(t).Config}), "would be locked here")
	n := &backedUpNode{Node: first, internals: first.Appliance(), source: enableBackup(t, first, t.TempDir(), t.TempDir())}
	n.waitForBackup(t)
	site := startStandby(t, n, func(c *appliance.Config) { c.HSM, c.Peer = hsmtest.New(t).Config, "" })
	site.waitForProblem(t, "tenant "+bank.ID+" would be locked")

	policy := appliancetest.JSON(`{"require_hsm":true}`)
	root.Do(t, "PUT", "/v1/seal/policy", policy).Refused(t, "cluster-state") // only the HSM could unseal the node
	addClusterShares(t, root)
	keyFile := *getSeal(t, first).Slots[0].Path
	root.Do(t, "PUT", "/v1/seal/policy", policy).Want(t, 200)
	testwait.For(t, "the key file to go", func() bool { _, err := os.Stat(keyFile); return err != nil })
	first.Restart(t, nil)
	first.Serving(t)
	root.Do(t, "DELETE", "/v1/seal/slots/"+getSeal(t, first).Slots[0].Id, nil).Refused(t, "cluster-state")
	root.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(map[string]string{"kind": "file", "path": keyFile})).Refused(t, "cluster-state")
	refused(join(offline.HSMOptions{}), "the cluster requires an HSM")
	site.waitForProblem(t, "the cluster requires an HSM")
	_, err := offline.InitStandby(t.Context(), offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "standby")}, "", time.Now())
	refused(err, "the cluster requires an HSM")
	assert.NoError(t, join(offline.HSMOptions{Config: token.Config}))
}

func TestEmergencyAccess(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	bank, shares := n.Tenant(t), *addClusterShares(t, n.Home.Admin).Shares
	node, err := offline.FindEmergencyNode(n.Data)
	require.NoError(t, err)
	issue := func(in admin.Emergency, refusal string) *appliancetest.Client {
		t.Helper()
		var made *offline.EmergencyKey
		in.Name = "emergency"
		testwait.For(t, "the socket", func() bool { made, err = node.Issue(t.Context(), in); return !errors.Is(err, offline.ErrNodeStopped) })
		require.Equal(t, refusal == "", err == nil, "whether Issue succeeds: %v, %q", err, refusal)
		if err != nil {
			require.ErrorContains(t, err, refusal)
		}
		if err != nil {
			return nil
		}
		return n.As(*made.Key)
	}
	issue(admin.Emergency{}, "share")
	issue(admin.Emergency{Shares: shares[:1]}, "share")
	issue(admin.Emergency{Shares: []string{shares[0], shares[0]}}, "share")
	issue(admin.Emergency{Secret: newSecret(t)}, "not the current recovery secret")
	issue(admin.Emergency{Secret: n.source.Secret}, "too new")
	issue(admin.Emergency{Shares: shares[1:], Tenant: "ten_none"}, bank.ID)

	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	one := issue(admin.Emergency{Shares: shares[1:], Tenant: bank.ID}, "")
	one.Do(t, "GET", "/v1/clients", nil).Want(t, 200) // the shares have unsealed the node
	one.Do(t, "GET", "/v1/tenants", nil).Refused(t, "forbidden")
	if got := appliancetest.Counts(bank.Leaves(t))["client.emergency"]; got != 1 {
		t.Errorf("the tenant's log has %d emergencies", got)
	}
	waitForMetric(t, n.Home.Admin, `gatehouse_alarm{alarm="emergency_access"} 1`)
	if status := bank.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200).Body; !strings.Contains(string(status), "emergency_access") {
		t.Errorf("the tenant is not told: %s", status)
	}

	// Whoever has just made the shares gains no second pair of eyes, and neither does whoever uses them twice.
	propose := func(c *appliancetest.Client, age string) *appliancetest.Body {
		document := map[string]string{"document": "{format: 1, changes: {second_person: true}, minimum_age: " + age + "}"}
		change := c.Do(t, "POST", "/v1/settings", appliancetest.JSON(document)).Want(t, 200).Number(t, "waiting.change")
		return appliancetest.JSON(map[string]any{"approve": true, "change": change})
	}
	bank.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(`{"document":"{format: 1, changes: {second_person: true}}"}`)).Want(t, 200)
	approval := propose(bank.Admin, "19")
	one.Do(t, "POST", "/v1/settings/approval", approval).Refused(t, "second-person")
	n.Clock.Advance(25 * time.Hour)
	one.Do(t, "POST", "/v1/settings/approval", approval).Want(t, 200)
	two := issue(admin.Emergency{Secret: n.source.Secret, Tenant: bank.ID}, "")
	n.Clock.Advance(25 * time.Hour)
	two.Do(t, "POST", "/v1/settings/approval", propose(one, "20")).Refused(t, "second-person")
	issue(admin.Emergency{Secret: n.source.Secret}, "").Do(t, "GET", "/v1/tenants", nil).Want(t, 200)
}

func TestGoLiveAdvice(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(frequentBackups))
	root := n.Home.Admin
	await := func(c *appliancetest.Client, want string) {
		t.Helper()
		var advised []string
		testwait.Until(t, func() bool {
			advised = nil
			for _, item := range checkGoLive(t, c).Items {
				isOfTheTest := item.Name == "models" && enginetest.Pack(t).IsStarter()
				if item.Ok && item.Problem != nil && !isOfTheTest && strings.Contains(*item.Fix, "gatehouse ") {
					advised = append(advised, item.Name)
				}
			}
			return strings.Join(advised, " ") == want
		}, func() string { return strings.Join(advised, " ") })
	}
	await(root, "nodes unseal_secrets restore monitoring consent")
	await(n.Tenant(t).Admin, "consent")

	enableBackup(t, n, t.TempDir(), t.TempDir())
	n.Home.NewKey(t, access.Monitor).Do(t, "GET", "/metrics", nil).Want(t, 200)
	const settings = `{format: 1, capture: {consent: {en: {version: "1", text: "I agree."}}}}`
	root.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": settings})).Want(t, 200)
	await(root, "nodes unseal_secrets")
}

// A node keeps the certificate that clients pin, and one that cannot renew its own stays reachable.
func TestRenewalOfTheAPICertificate(t *testing.T) {
	t.Parallel()
	k, err := keys.Create(t.TempDir(), "clu_a", rand.Reader, func(s *keys.Store) error { _, _, err := s.AddShamir(2, 2); return err })
	require.NoError(t, err)
	ca, err := membership.NewAPIAuthority(k, "clu_a")
	require.NoError(t, err)
	files, now := membership.APIFiles{Data: t.TempDir(), Names: []string{"a.test"}}, time.Now()
	var last *x509.Certificate
	step := func(what string, ca *command.Authority, days int, changes bool) {
		t.Helper()
		now = now.AddDate(0, 0, days)
		err := files.Renew(ca, k, now)
		pair, failed := tls.LoadX509KeyPair(files.Own(), files.Key())
		err = errors.Join(err, failed)
		require.NoError(t, err)
		text, _ := os.ReadFile(files.Own())
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(text)
		_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, DNSName: "a.test"})
		require.NoError(t, err, what)
		require.NotEqual(t, changes, pair.Leaf.Equal(last), "%s: pair.Leaf.Equal: %s", what, pair.Leaf.Issuer)
		if last != nil {
			require.Equal(t, pair.Leaf.RawSubjectPublicKeyInfo, last.RawSubjectPublicKeyInfo, what)
		}
		last = pair.Leaf
	}
	step("the first start", nil, 0, true)
	files.Names = append(files.Names, "b.test")
	step("without a CA", nil, 100, false)
	step("the switch", ca, 0, true)
	step("a week later", ca, 7, false)
	files.Names = append(files.Names, "c.test")
	step("a new name", ca, 0, true)
	step("a month later", ca, 31, true)
	k.Seal()
	step("sealed for two years", ca, 730, false)
	step("sealed for three", ca, 365, true)
}
