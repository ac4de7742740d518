package tenantkey

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
)

// absentPeers are members that do not answer.
type absentPeers []string

func (p absentPeers) Others() []string                               { return p }
func (absentPeers) Do(string, *http.Request) (*http.Response, error) { return nil, errors.New("down") }

func newManager(c *kyctest.Cluster) *Manager {
	s := c.Store
	return New(Config{Backend: s.Backend, Peers: absentPeers{},
		Name: func(node string) string { return node }, Locked: func(string) {}, Unlocked: func(string) {}, Every: 1})
}

func admin() access.Caller { return kyctest.Caller(kyctest.OtherBank, "admin", access.PlatformAdmin) }

func TestSetRefusals(t *testing.T) {
	testtier.Full(t)
	m := newManager(kyctest.New(t))
	kyctest.WantProblem(t, m.Set(t.Context(), admin(), kyctest.Bank, "bank", true), problem.ClusterState) // no HSM
	token := hsmtest.New(t)
	m.HSM = token.Client()
	for _, label := range []string{"", " bank", "a\nb", "bänk", strings.Repeat("x", 65)} {
		kyctest.WantProblem(t, m.Set(t.Context(), admin(), kyctest.Bank, label, true), problem.BadValue)
	}
	kyctest.WantProblem(t, m.Set(t.Context(), admin(), "ten_none", "bank", true), problem.NotFound)
	end := token.Inject(hsmtest.Crash)
	kyctest.WantProblem(t, m.Set(t.Context(), admin(), kyctest.Bank, "bank", true), problem.ClusterState)
	end()
	m.Peers = absentPeers{"nod_b"}
	if err := m.Set(t.Context(), admin(), kyctest.Bank, "bank", true); err == nil || !strings.Contains(err.Error(), "nod_b") {
		t.Errorf("with a node down: %v", err)
	}
	if rows, err := m.protectedTenants(); len(rows) > 0 || err != nil {
		t.Errorf("a refused change has left %v, %v", rows, err)
	}
}

func TestOnlyAWithdrawalLocks(t *testing.T) {
	testtier.Full(t)
	c, token := kyctest.New(t), hsmtest.New(t)
	m := newManager(c)
	m.HSM = token.Client()
	for _, tenant := range []string{kyctest.Bank, kyctest.OtherBank} {
		if err := m.Set(t.Context(), admin(), tenant, "key of "+tenant, true); err != nil {
			t.Fatal(err)
		}
	}
	want := func(when string, locked bool) {
		t.Helper()
		m.HSM.Retry()
		m.checkDue(t.Context())
		alarm, _ := m.Alarms()
		if c.Store.IsLocked(kyctest.Bank) != locked || strings.Contains(alarm, kyctest.Bank) != locked || c.Store.IsLocked(kyctest.OtherBank) {
			t.Errorf("%s: want locked to be %t for one tenant only; the alarm is %q", when, locked, alarm)
		}
	}
	for _, fault := range []hsmtest.Fault{hsmtest.Removed, hsmtest.Crash} {
		end := token.Inject(fault)
		want(string(fault), false)
		end()
	}
	m.HSM.Retry()
	if err := m.HSM.DestroyKey(t.Context(), "key of "+kyctest.Bank); err != nil {
		t.Fatal(err)
	}
	want("destroyed", true)
	protectAgain := func(tenant string) error { return m.Set(t.Context(), admin(), tenant, "key of "+tenant, true) }
	kyctest.WantProblem(t, protectAgain(kyctest.Bank), problem.ClusterState)
	if err := protectAgain(kyctest.OtherBank); err != nil || token.Keys() != 1 {
		t.Errorf("repeating the protection with a working key: %v; the token has %d keys", err, token.Keys())
	}
	if err := m.HSM.GenerateKey(t.Context(), "key of "+kyctest.Bank); err != nil {
		t.Fatal(err)
	}
	want("another key under the label", true)
	kyctest.WantProblem(t, protectAgain(kyctest.Bank), problem.ClusterState)
	kyctest.WantProblem(t, m.Set(t.Context(), admin(), kyctest.Bank, "next", true), problem.ClusterState)
	kyctest.WantProblem(t, m.Remove(t.Context(), admin(), kyctest.Bank), problem.ClusterState)
}

func TestASecondKeyDoesNotHideAWithdrawal(t *testing.T) {
	testtier.Full(t)
	c, token := kyctest.New(t), hsmtest.New(t)
	m := newManager(c)
	m.HSM = token.Client()
	if err := m.Set(t.Context(), admin(), kyctest.Bank, "bank", true); err != nil {
		t.Fatal(err)
	}
	token.ImportKey("bank")
	m.checkDue(t.Context())
	if locked, unchecked := m.Alarms(); locked+unchecked != "" {
		t.Errorf("while the original key decrypts: %s%s", locked, unchecked)
	}
	token.Inject(hsmtest.Forbidden)
	if m.checkDue(t.Context()); !c.Store.IsLocked(kyctest.Bank) {
		t.Error("the tenant is not locked")
	}
}
