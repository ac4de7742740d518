package verification_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/engine/wallet/testwallet"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (b *walletBank) listFile(uri string, issued time.Time, entries byte) trust.File {
	list, err := b.issuer.StatusList(uri, issued, []byte{entries})
	require.NoError(b.t, err, "signing the list")
	return trust.File{Name: uri, Data: []byte(list)}
}

func (b *walletBank) statusFiles() (ids []string) {
	t, err := state.Read(b.Cluster.Store.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(kyctest.Bank) })
	require.NoError(b.t, err, "reading the tenant")
	for _, v := range t.StatusFiles {
		ids = append(ids, v.Id)
	}
	return ids
}

func TestBadStatusListKeepsNoGoodOneOut(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	now := b.Cluster.Now()
	files := []trust.File{b.listFile("stale", now.AddDate(0, 0, -2), 0), {Name: "empty"}, b.listFile(statusURI, now, 1)}
	_, err := b.Trust.PushStatusLists(t.Context(), b.Officer, files)
	assert.ErrorContains(t, err, "1 of 3 status lists are stored; refused: stale: ")
	assert.Equal(t, []string{"wallet.revoked"}, b.present("K-1", b.listed(banktest.Emeka, 0)).Reasons, "whom the good list revokes")
}

func TestStatusListsAreStoredOneByOne(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	now := b.Cluster.Now()
	_, err := b.Trust.PushStatusLists(t.Context(), b.Officer, []trust.File{b.listFile("other", now, 0)})
	require.NoError(t, err)
	other := b.statusFiles()
	require.NoError(t, b.push(b.issuer, now, 0))
	require.NoError(t, b.push(b.issuer, now.Add(time.Second), 1))
	assert.Len(t, b.statusFiles(), 2, "files after one list was replaced")
	assert.Subset(t, b.statusFiles(), other, "the file of the other list")
	assertConsistent(t, b.Bank)
}

func TestStatusListsDuringAnUpgrade(t *testing.T) {
	b := &walletBank{Bank: banktest.On(t, kyctest.NewAt(t, command.OldestServed)), t: t}
	b.issuer = b.TrustWalletIssuer("NL")
	require.NoError(t, b.push(b.issuer, b.Cluster.Now(), 1))
	assert.Empty(t, b.statusFiles(), "files that the release before does not know")
	_, err := b.Trust.Propose(t.Context(), b.Officer, trust.Change{Wallet: trust.AsStatus, Files: []trust.File{{Data: b.issuer.Anchor.Raw}}})
	assert.ErrorContains(t, err, "not every node", "an anchor of the new kind")
	find := func() string {
		token, err := b.Trust.Trust(t.Context(), kyctest.Bank).Wallets.FindStatusList("NL", statusURI)
		require.NoError(t, err)
		return token
	}
	before := find()
	require.NotEmpty(t, before, "the list in the index")

	b.Cluster.Finalise()
	assert.Equal(t, before, find(), "the list after finalising")
	_, err = b.Trust.PushStatusLists(t.Context(), b.Officer, []trust.File{b.listFile("other", b.Cluster.Now(), 0)})
	require.NoError(t, err)
	assert.Len(t, b.statusFiles(), 2, "files after the next push")
	assert.Equal(t, before, find(), "the list in its file")
}

func TestWaitingCasesAreDecidedAfterThePush(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	honest := b.present("K-1", b.listed(banktest.Emeka, 0))
	revoked := b.present("K-2", b.listed(banktest.Ingrid, 1))
	beyond := b.present("K-3", b.listed(banktest.Yuki, 8))
	claimed := b.present("K-4", b.listed(banktest.Rafael, 2))
	_, err := b.Reviews.Claim(t.Context(), b.Officer, state.CaseID(claimed.Id), nil)
	require.NoError(t, err)
	missing := func() string {
		status, err := b.Trust.Status(t.Context(), b.Officer)
		require.NoError(t, err)
		alarms, err := b.Trust.Alarms(t.Context())
		require.NoError(t, err)
		return fmt.Sprint(status.MissingStatusLists, alarms.Stale)
	}
	assert.Equal(t, "["+statusURI+"]tenant "+kyctest.Bank+": open cases wait for the status lists "+statusURI, missing(), "before the push")

	require.NoError(t, b.push(b.issuer, b.Cluster.Now(), 0b10))
	assert.Equal(t, "[]", missing(), "after the push")
	b.ResumeWaiting()
	b.Work(honest)
	b.Work(revoked)
	assert.Equal(t, state.Approved, b.State(honest), "the honest holder")
	assert.Equal(t, []string{"wallet.revoked"}, b.Cluster.Session(revoked.Id).Reasons, "the revoked credential")
	assert.EqualValues(t, 1, b.Cluster.Session(beyond.Id).Attempt, "verifications of a credential that the list lacks")
	assert.Equal(t, state.InReview, b.State(claimed), "the case that a reviewer has claimed")
	assert.Equal(t, 3, queuedCases(t, b.Bank), "open cases")
	assertConsistent(t, b.Bank)
}

func TestAnchorForStatusListsSignsNoCredential(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	service, err := testwallet.New("status service", "NL")
	require.NoError(t, err)
	change := trust.Change{Wallet: trust.AsStatus, Files: []trust.File{{Name: "anchor", Data: service.Anchor.Raw}}}
	status, err := b.Trust.Propose(t.Context(), b.Officer, change)
	require.NoError(t, err)
	_, err = b.Trust.Resolve(t.Context(), b.SecondOfficer, status.Pending.Version.Id, true, nil)
	require.NoError(t, err)

	require.NoError(t, b.push(service, b.Cluster.Now(), 0b10), "its list")
	assert.Equal(t, state.Approved, b.present("K-1", b.listed(banktest.Emeka, 0)).State, "a credential that it confirms")
	assert.Equal(t, []string{"wallet.revoked"}, b.present("K-2", b.listed(banktest.Ingrid, 1)).Reasons, "one that it revokes")
	b.issuer = service
	phone := b.OpenLink("K-3").Present(b.issue(banktest.Yuki.Attributes(), nil))
	assert.Equal(t, "unknown_issuer", b.Cluster.Session(phone.Session.Id).Wallet.GetOutcome(), "one that it has signed")
}
