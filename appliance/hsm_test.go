package appliance_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func getSeal(t *testing.T, n *appliancetest.Node) (s api.Seal) {
	t.Helper()
	if a := n.Home.Admin.Do(t, "GET", "/v1/seal", nil); a.Status == 200 {
		a.JSON(t, &s)
	}
	return s
}

func waitForHSMProblem(t *testing.T, n *appliancetest.Node, text string) {
	t.Helper()
	var last string
	testwait.Until(t, func() bool {
		if h := getSeal(t, n).Hsm; h != nil && h.Problem != nil {
			last = *h.Problem
		}
		return strings.Contains(last, text)
	}, func() string { return "the problem: " + text + "; the last one was: " + last })
}

// replaceKeyFile leaves a node with only an HSM slot.
func replaceKeyFile(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	n.Home.Admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(`{"kind":"hsm"}`)).Want(t, 201)
	s := getSeal(t, n)
	require.NotNil(t, s.Warning, "no warning about the key file: Warning")
	assert.Contains(t, *s.Warning, "protects nothing", "no warning about the key file")
	n.Home.Admin.Do(t, "DELETE", "/v1/seal/slots/"+s.Slots[0].Id, nil).Want(t, 200)
}

func TestHSMUnsealsANode(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	n := startWithBackup(t, appliancetest.Config(func(c *appliance.Config) {
		c.HSM, c.Renewals = token.Config, keyrotation.Schedule{Every: 20 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	}))
	admin, op, office := n.Home.Admin, n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	for body, status := range map[string]int{`{"kind":"hsm","hsm_key":"absent"}`: 422, `{"kind":"hsm","hsm_key":"gatehouse-seal-x"}`: 400,
		`{"kind":"hsm","hsm_key":"a\nb"}`: 400, `{"kind":"hsm","path":"/key"}`: 400} {
		admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(body)).Want(t, status)
	}
	replaceKeyFile(t, n.Node)
	session := op.Create(t)
	n.Restart(t, nil)
	n.Serving(t)

	t.Run("an operator's seal survives a restart", func(t *testing.T) {
		admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
		n.Restart(t, nil)
		s := getSeal(t, n.Node)
		require.True(t, s.Sealed, "Sealed")
		require.NotNil(t, s.Manual, "Manual")
		admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(`{"hsm":true}`)).Want(t, 200)
	})
	t.Run("the node waits for its HSM", func(t *testing.T) {
		plugIn := token.Inject(hsmtest.Removed)
		n.Restart(t, nil)
		waitForHSMProblem(t, n.Node, "is not present")
		admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(`{"hsm":true}`)).Refused(t, "cluster-state")
		plugIn()
		n.Serving(t)
	})
	t.Run("an erasure is final only once the HSM key is replaced", func(t *testing.T) {
		before := *getSeal(t, n.Node).Slots[0].HsmKey
		repair := token.Inject(hsmtest.Crash)
		path := "/v1/subjects/" + op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
		office.Do(t, "DELETE", path+"?reason=subject_request", nil).Want(t, 200)
		testwait.For(t, "a key that waits for the HSM", func() bool {
			w := getSeal(t, n.Node).Warning
			return w != nil && strings.Contains(*w, "is not destroyed yet")
		})
		isWiped := func() bool {
			op.Create(t) // the node keeps serving, and its log grows
			signed, _, _ := strings.Cut(office.Do(t, "GET", path+"/certificate", nil).Want(t, 200).Text(t, "note"), "\n\n")
			c, err := audit.ParseCertificate(signed + "\n")
			require.NoError(t, err)
			return !c.Nodes[0].At.IsZero()
		}
		for range 50 {
			if isWiped() {
				t.Fatal("the node counts as wiped although the old HSM key exists")
			}
		}
		testwait.For(t, "the alarm", func() bool { return strings.Contains(n.Log(), "hsm_failing") })
		repair()
		testwait.For(t, "the certificate", isWiped)
		assert.NotEqual(t, before, *getSeal(t, n.Node).Slots[0].HsmKey, "now")
		assert.Equal(t, 1, token.Keys(), "Keys")
	})
	t.Run("a restore to another HSM", func(t *testing.T) {
		n.waitForBackup(t)
		other := hsmtest.New(t)
		n.Change(func(c *appliance.Config) { c.HSM = other.Config })
		n.Restart(t, func() {
			require.NoError(t, os.RemoveAll(n.Data))
			restore := func() error {
				_, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: n.Data, ClusterIsGone: true,
					HSM: offline.HSMOptions{Config: other.Config}}, time.Now())
				return err
			}
			other.WritePIN("a wrong PIN")
			for range 3 {
				require.ErrorIs(t, restore(), hsm.ErrWrongPIN)
			}
			other.WritePIN(hsmtest.PIN)
			require.NoError(t, restore())
		})
		n.Serving(t)
		op.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200)
		_, rejected := other.Logins()
		_, err := os.Stat(n.Data + ".seal")
		assert.ErrorIs(t, err, fs.ErrNotExist, "key file")
		assert.Equal(t, 1, rejected, "key file: rejected")
		assert.Equal(t, 1, other.Keys(), "key file: Keys")
	})
	if strings.Contains(n.Log(), hsmtest.PIN) {
		t.Error("the PIN is in the log")
	}
}

func TestClusterRestartsWithAWrongHSMPIN(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	c := appliancetest.FoundCluster(t, appliancetest.Config(func(c *appliance.Config) { c.HSM = token.Config }))
	first := c.Nodes[0]
	replaceKeyFile(t, first)
	for _, name := range []string{"b", "c"} {
		peer, data := testport.Reserve(t), filepath.Join(t.TempDir(), "data")
		invitation := first.Home.Admin.Do(t, "POST", "/v1/cluster/invitations", appliancetest.JSON(`{}`)).Want(t, 201).Text(t, "token")
		_, err := offline.Join(t.Context(), offline.JoinOptions{Data: data, Token: invitation, Peer: peer, Name: name, Version: "test",
			HSM: offline.HSMOptions{Config: token.Config}})
		require.NoError(t, err)
		n := appliancetest.Open(t, func(n *appliancetest.Node) { n.Data = data }, appliancetest.Config(func(c *appliance.Config) {
			c.Data, c.HSM, c.Engine.Runtime.Workers = data, token.Config, 1
		}))
		n.Home = &appliancetest.Tenant{ID: first.Home.ID, Admin: n.At(first.Home.Admin)}
		n.Serving(t)
		c.Nodes = append(c.Nodes, n)
	}
	c.Steady(t, 3)
	for _, n := range c.Nodes {
		c.Stop(t, n)
	}
	_, _, err := offline.RenewCertificate(t.Context(), first.Data, token.Config)
	require.NoError(t, err)
	token.WritePIN("a wrong PIN")
	for _, n := range c.Nodes {
		c.StartAgain(t, n)
	}
	for _, n := range c.Nodes {
		waitForHSMProblem(t, n, "write the right PIN")
	}
	testwait.For(t, "the third node is blocked", func() bool {
		return slices.ContainsFunc(c.Nodes, func(n *appliancetest.Node) bool {
			return strings.Contains(string(n.Home.Admin.Do(t, "GET", "/v1/seal", nil).Body), "has rejected 2 PINs")
		})
	})
	now := time.Now()
	testwait.For(t, "the file system's clock", func() bool {
		token.WritePIN("a wrong PIN") // the node that has not tried it hears of it from the others, which are sealed
		written, _ := token.Config.PINWritten()
		return written.After(now)
	})
	first.Home.Admin.Do(t, "POST", "/v1/seal/hsm/reset", nil).Want(t, 200)
	for _, n := range c.Nodes {
		waitForHSMProblem(t, n, "so it is not tried again")
	}
	token.WritePIN(hsmtest.PIN)
	for _, n := range c.Nodes {
		n.Serving(t)
	}
	_, rejected := token.Logins()
	assert.Equal(t, 2, rejected, "rejected")
	assert.Equal(t, 3, token.Keys(), "Keys")
}

func TestStandbyWithAnHSM(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	n, people := startWithApprovers(t, appliancetest.Config(frequentRenewals))
	op, office := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	s := &testStandby{config: n.Configuration()}
	s.Data = filepath.Join(t.TempDir(), "standby")
	s.config.Data, s.config.HSM = s.Data, token.Config
	options := offline.RestoreOptions{Source: n.source, Data: s.Data, HSM: offline.HSMOptions{Config: token.Config}}
	made, err := offline.InitStandby(t.Context(), options, "second site", time.Now())
	require.NoError(t, err)
	require.Empty(t, made.SealFile, "made.SealFile")
	s.start(t)
	plugIn := token.Inject(hsmtest.Removed)
	subject := op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
	office.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 200)
	if status := s.waitForProblem(t, "the HSM is unavailable"); status.WipedUntil != 0 {
		t.Errorf("the standby counts as wiped without its HSM: %+v", status)
	}
	plugIn()
	s.waitForStatus(t, func(s *offline.StandbyStatus) bool { return s.WipedUntil != 0 && s.Problem == "" })
	_, err = s.stop()
	require.NoError(t, err)
	require.Equal(t, 1, token.Keys(), "Keys")
	s.start(t)
	require.NoError(t, n.End())
	s.approve(t, backup.OldSiteIsolated, people[:]...)
	_, err = s.Promote(t.Context(), offline.PromoteOptions{})
	require.NoError(t, err)
	s.stop()
	s.openNode(t, n).Serving(t)
}
