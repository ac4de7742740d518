package keyrotation_test

import (
	"crypto/sha256"
	"encoding/hex"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

// After all keys are replaced, sealed data still decrypts, subjects are still found, and the node needs none
// of the old keys.
func TestRotation(t *testing.T) {
	t.Parallel()
	c := three(t)
	b := c.bank(t, 12)
	n := c.leader(t)
	of, _ := b.row(t, n.state, b.people[0])
	tenant, err := n.keys.Tenant(b.id, of.Key)
	must(t, err)
	index, err := tenant.BlindIndex("subject_ref", []byte("customer 7"))
	must(t, err)
	webhook := keys.FieldLocation{Table: "webhooks", Field: "secret", Row: "whk_1", Version: 1}
	archive := keys.FieldLocation{Table: "meta", Field: "key", Row: "backup", Version: 1}
	secret, err := tenant.Seal(webhook, []byte("whsec"))
	must(t, err)
	b.propose(t, n, command.Type_ADD_WEBHOOK, &command.AddWebhook{Webhook: &command.Webhook{Id: "whk_1", Tenant: b.id,
		Url: "https://bank.example", Secrets: []*command.Secret{{Sealed: secret}}}}, "webhook.change")
	signing, err := tenant.Seal(connector.SecretPlace("registry"), []byte("whsec"))
	must(t, err)
	b.propose(t, n, command.Type_CHANGE_CONNECTOR_SECRET, &command.ChangeConnectorSecret{Name: "registry", Secret: signing}, "connector.change")
	sum := sha256.Sum256([]byte("format: 1"))
	document := keys.FieldLocation{Table: "policies", Field: state.Settings, Row: hex.EncodeToString(sum[:]), Version: 1}
	settings, err := tenant.Seal(document, []byte("format: 1"))
	must(t, err)
	b.propose(t, n, command.Type_CHANGE_POLICY, &command.ChangePolicy{Kind: state.Settings, Policy: &command.Policy{Tenant: b.id, Sealed: settings, Sum: sum[:],
		Webhooks: &command.Webhooks{All: []*command.Webhook{{Id: "whk_1", Tenant: b.id, Url: "https://bank.example",
			Secrets: []*command.Secret{{Sealed: secret}}}}}}}, "config.activate")
	field, err := n.keys.SealField(archive, []byte("archive"))
	must(t, err)
	stores := keys.FieldLocation{Table: "meta", Field: "access", Row: "backup", Version: 1}
	credentials, err := n.keys.SealField(stores, []byte("S3"))
	must(t, err)
	n.mustPropose(t, command.Type_SET_BACKUP,
		&command.SetBackup{Backup: &command.Backup{Target: "/a", Keys: "/b", Key: field, Access: credentials, Receiver: []byte("r")}}, "backup.create")

	var leads *keyrotation.Rotator
	for _, one := range b.nodes {
		if r := b.renew(one); one == n {
			leads = r
		}
	}
	levels := func() (all map[string]keyrotation.KeyLevel) {
		all = map[string]keyrotation.KeyLevel{}
		rows, err := leads.Levels(t.Context())
		must(t, err)
		for _, l := range rows {
			all[l.Name] = l
		}
		return all
	}
	if l := levels(); l["people"].Keys != 256 || l["people"].Old+l["ring"].Old+l["tenants"].Old != 0 {
		t.Errorf("before anybody asked: %+v", l)
	}
	asked := time.Now()
	must(t, leads.Rotate(t.Context(), access.Caller{Client: "cli_1", Authn: access.ByKey}))
	testwait.For(t, "no key is from before", func() bool {
		l := levels()
		of, _ := b.row(t, n.state, b.people[0])
		one, err := n.keys.Tenant(b.id, of.Key)
		if err != nil { // the key-ring is on its way
			return false
		}
		earlier, err := one.OldKeyPrefixes()
		must(t, err)
		return l["people"].Old+l["ring"].Old+l["tenants"].Old == 0 && len(earlier) == 0
	})
	for _, one := range b.nodes {
		b.stop[one]()
	}
	b.same(t)
	for name, l := range levels() {
		if l.Since.Before(asked.Add(-time.Second)) && name != "people" {
			t.Errorf("%s: %+v, asked %v", name, l, asked)
		}
	}
	for i, one := range b.nodes {
		must(t, one.raft.Read(t.Context()))
		for _, who := range b.people {
			if err := b.reads(t, one, one.state, who); err != nil {
				t.Errorf("node %d, %s: %v", i, who, err)
			}
		}
		now, _ := b.row(t, one.state, b.people[0])
		tenant, err := one.keys.Tenant(b.id, now.Key)
		must(t, err)
		if again, err := tenant.BlindIndex("subject_ref", []byte("customer 7")); err != nil || string(again) != string(index) {
			t.Errorf("node %d: nobody is found any more: %v", i, err)
		}
		must(t, one.state.View(func(v *state.View) error {
			all, err := v.Webhooks(b.id)
			must(t, err)
			if got, err := tenant.Open(webhook, all[0].Secrets[0].Sealed); err != nil || string(got) != "whsec" {
				t.Errorf("node %d: %q, %v", i, got, err)
			}
			owner, err := v.Tenant(b.id)
			must(t, err)
			if got, err := tenant.Open(connector.SecretPlace("registry"), owner.Connectors[0].Secrets[0].Sealed); err != nil || string(got) != "whsec" {
				t.Errorf("node %d: %q, %v", i, got, err)
			}
			p, err := v.Policy(b.id, state.Settings, 1)
			must(t, err)
			if got, err := tenant.Open(document, p.Sealed); err != nil || string(got) != "format: 1" {
				t.Errorf("node %d: %q, %v", i, got, err)
			}
			if got, err := tenant.Open(webhook, p.Webhooks.All[0].Secrets[0].Sealed); err != nil || string(got) != "whsec" {
				t.Errorf("node %d: %q, %v", i, got, err)
			}
			both, err := v.Backups()
			row := both[0]
			must(t, err)
			if got, err := one.keys.OpenField(stores, row.Access); err != nil || string(got) != "S3" {
				t.Errorf("node %d: %q, %v", i, got, err)
			}
			if got, err := one.keys.OpenField(archive, row.Key); err != nil || string(got) != "archive" {
				t.Errorf("node %d: %q, %v", i, got, err)
			}
			return nil
		}))
		if _, err := one.keys.Tenant(b.id, of.Key); err == nil {
			t.Errorf("node %d: an old copy of the tenant's key opens", i)
		}
		files, _ := filepath.Glob(filepath.Join(one.dir, "keyring*"))
		assert.Len(t, files, 1, "files")
	}
}
