package state_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
	"gatehouse/store/testtier"
)

// replayed returns the state after the first entries of a log.
func replayed(t *testing.T, log []state.Entry) *state.State {
	t.Helper()
	s, err := state.Open(filepath.Join(t.TempDir(), "state.db"), true)
	must(t, err)
	t.Cleanup(func() { s.Close() })
	_, err = s.Apply(log)
	must(t, err)
	return s
}

// A restore to any point yields a valid state without erased subjects, whose audit logs cover the whole
// history.
func TestInherit(t *testing.T) {
	testtier.Sequential(t)
	for seed, version := range []uint32{4, 2, 5} {
		story, w := tellAt(t, uint64(seed%2), version, 900)
		erased := 0
		for _, back := range []int{3, 500, 899} {
			s := replayed(t, story.entries[:back])
			then := map[string]bool{}
			people := func(s *state.State, do func(id string, u *command.Subject)) {
				must(t, s.View(func(v *state.View) error {
					for i := range 1000 {
						for _, kind := range []string{"ses", "blk"} {
							id := fmt.Sprintf("sub_%s_%d", kind, i)
							if u, err := v.Subject("ten_a", id); err == nil {
								do(id, u)
							}
						}
					}
					return nil
				}))
			}
			people(s, func(id string, u *command.Subject) { then[id] = u.ErasedNs == 0 })
			inherit(t, s, w.s)
			findings, err := s.Check(t.Context(), nil, nil)
			must(t, err)
			for _, f := range findings[:min(3, len(findings))] {
				t.Errorf("version %d, back to %d: %v", version, back, f)
			}
			if is, want := markOf(t, s), markOf(t, w.s); is.index != want.index || is.roots != want.roots {
				t.Error("its logs are not those of today")
			}
			gone := map[string]bool{}
			people(w.s, func(id string, u *command.Subject) { gone[id] = u.ErasedNs != 0 })
			people(s, func(id string, u *command.Subject) {
				if (u.ErasedNs != 0) != gone[id] {
					t.Errorf("back to %d: %s is erased: %v, and now %v", back, id, u.ErasedNs != 0, gone[id])
				}
				if then[id] && gone[id] {
					erased++
				}
			})
		}
		if erased == 0 {
			t.Error("nobody was erased since")
		}
	}
}

// A restore grants no permission that has been revoked since.
func TestInheritedCredentials(t *testing.T) {
	w := foundedAt(t, 4)
	add := func(tenant, id string, roles ...string) {
		w.ok(w.command(command.Type_CREATE_CLIENT, tenant, &command.CreateClient{Client: client(tenant, id, roles...)}))
	}
	revoke := func(id string) {
		w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: id}))
	}
	for _, id := range []string{"cli_1", "cli_2"} {
		add("ten_a", id, "operator")
	}
	for _, id := range []string{"usr_1", "usr_2"} {
		w.ok(w.save(id, func(p *command.SaveUser) { p.User.Login, p.User.Roles = hash(id), []string{"reviewer", "auditor"} }))
	}
	w.ok(w.logIn("usr_1", 1))
	w.ok(w.addWebhook("whk_1"))
	w.ok(w.addWebhook("whk_2"))
	w.collected("ses_1")
	w.ok(w.erase("sub_ses_1")) // it has webhook events
	for _, id := range []string{"ses_2", "ses_3", "ses_4"} {
		w.ok(w.create(id, "sub_"+id, ""))
	}
	w.ok(w.hold("sub_ses_2", w.now+day))
	w.ok(w.hold("sub_ses_4", w.now+day))
	back := len(w.log)
	w.ok(w.lift("sub_ses_2"))
	w.ok(w.lift("sub_ses_4"))
	w.ok(w.erase("sub_ses_4"))
	w.ok(w.hold("ses_3", w.now+2*day))
	w.ok(w.relation("sub_ses_2", state.RelationshipEnded, w.now))

	revoke("cli_1")
	add("ten_a", "cli_3", "operator")
	add("ten_a", "cli_4", state.PlatformAdmin)
	revoke("cli_admin")
	w.ok(w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: tenant("ten_c"), Admin: client("ten_c", "cli_c")}))
	w.ok(w.save("usr_1", func(p *command.SaveUser) {
		p.User.Login, p.User.Secrets, p.User.Roles = hash("another"), []byte("new"), []string{"reviewer", "compliance"}
	}))
	w.ok(w.save("usr_2", func(p *command.SaveUser) { p.User.Login = hash("usr_1"); p.User.DisabledNs = w.now }))
	w.ok(w.save("usr_3", func(p *command.SaveUser) { p.User.Login = hash("usr_2") }))
	w.ok(w.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: "whk_2"}))
	must(t, w.s.Close())
	alter(t, w.path, func(tx *bolt.Tx) {
		change(t, tx, "subjects", k("ten_a", "sub_ses_2"), func(u *command.Subject) { u.Key = []byte("wrapped anew") })
	})
	w.reopen()

	s := replayed(t, w.log[:back])
	inherit(t, s, w.s)
	findings, err := s.Check(t.Context(), nil, nil)
	must(t, err)
	assert.Empty(t, findings, "findings")
	must(t, s.View(func(v *state.View) error {
		for id, want := range map[string]bool{"cli_1": false, "cli_2": true, "cli_3": false, "cli_4": true, "cli_admin": false} {
			c, err := v.ClientByKey([32]byte(hash("key of ten_a" + id)))
			if works := err == nil && c.Id == id; works != want {
				t.Errorf("%s works: %v", id, works)
			}
		}
		if _, err := v.ClientByKey([32]byte(hash("key of ten_ccli_c"))); err != nil {
			t.Errorf("the new tenant has nobody: %v", err)
		}
		one, err1 := v.User("ten_a", "usr_1")
		two, err2 := v.User("ten_a", "usr_2")
		require.NoError(t, err1)
		require.NoError(t, err2)
		assert.Equal(t, []string{"reviewer"}, one.Roles, "one.Roles")
		assert.Equal(t, "new", string(one.Secrets), "one.Secrets")
		assert.NotZero(t, two.DisabledNs, "two.DisabledNs")
		if _, err := v.User("ten_a", "usr_3"); err == nil {
			t.Error("a user of later is there")
		}
		if all, err := v.Logins("ten_a", "usr_1"); err != nil || len(all) != 0 {
			t.Errorf("somebody is signed in: %v, %v", all, err)
		}
		all, err := v.Webhooks("ten_a")
		require.NoError(t, err)
		require.Len(t, all, 1, "Webhooks")
		assert.Equal(t, "whk_1", all[0].Id, "Webhooks[0].Id")
		if u, err := v.Subject("ten_a", "sub_ses_2"); err != nil || !bytes.Equal(u.Key, []byte("wrapped anew")) {
			t.Errorf("subject %v, %v; want the newest key", u, err)
		} else if u.Relationship != state.RelationshipEnded {
			t.Errorf("the relationship is %q", u.Relationship)
		}
		if all, err := v.Holds("ten_a", "", 10); err != nil || len(all) != 2 || all[0].Object != "sub_ses_2" || all[1].Object != "ses_3" {
			t.Errorf("holds %v, %v", all, err)
		}
		return nil
	}))
	if _, err := restore.MergeNewest(s, replayed(t, w.log[:1])); err == nil {
		t.Error("an older state has something to give")
	}
}

// After a restore, lists and rules can be opened, and no period deletes what the bank keeps today.
func TestInheritedSettings(t *testing.T) {
	w := foundedAt(t, 4)
	version := func(id, against string) {
		w.ok(w.imported("un", id, against, 10, id))
		w.ok(w.activated("un", id))
	}
	version("lst_1", "")
	w.ok(w.write(state.Rules, "old seal", false))
	w.kept(periods(12, 12, 60))
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(1, 1, 60)}))
	w.ok(w.keep("cli_2", &command.SetRetention{Periods: periods(1, 1, 60), Approve: true}))
	back := len(w.log)
	w.ok(w.keep("cli_1", &command.SetRetention{Withdraw: true}))
	w.ok(w.keep("cli_1", &command.SetRetention{Periods: periods(24, 12, 60)}))
	version("lst_2", "lst_1")
	version("lst_3", "lst_2")
	var ks, rows [][]byte
	w.view(func(v *state.View) { ks, rows = v.SealedRows("policies", "ten_a") })
	w.ok(w.command(command.Type_RESEAL, "", &command.Reseal{Rows: []*command.Resealed{
		{Table: "policies", Key: ks[0], Before: hash(string(rows[0])), Row: bytes.Replace(rows[0], []byte("old seal"), []byte("new seal"), 1)}}}))

	s := replayed(t, w.log[:back])
	inherit(t, s, w.s)
	findings, err := s.Check(t.Context(), nil, nil)
	must(t, err)
	assert.Empty(t, findings, "findings")
	must(t, s.View(func(v *state.View) error {
		all, err := v.Lists("ten_a")
		require.NoError(t, err)
		assert.Equal(t, "lst_3", all[0].Active.Id, "Lists[0].Active.Id")
		assert.Empty(t, all[0].Repeat.Against, "Lists[0].Repeat.Against")
		p, err := v.Policy("ten_a", state.Rules, 1)
		require.NoError(t, err)
		assert.Equal(t, "new seal", string(p.Sealed), "Sealed")
		r, err := v.Retention("ten_a")
		require.NoError(t, err)
		assert.Nil(t, r.Next, "Next")
		assert.EqualValues(t, 24, r.Periods.Pictures, "Periods.Pictures")
		return nil
	}))
}

// Subjects that an earlier restore removed are not treated as erased.
func TestInheritAfterARestore(t *testing.T) {
	w := foundedAt(t, 4)
	monday := len(w.log)
	w.ok(w.create("ses_1", "sub_1", ""))
	restored := replayed(t, w.log[:monday])
	inherit(t, restored, w.s)
	_, err := restore.MergeNewest(replayed(t, w.log), restored)
	assert.ErrorIs(t, err, state.ErrUnusable)
	assert.ErrorContains(t, err, "earlier restore")
}
