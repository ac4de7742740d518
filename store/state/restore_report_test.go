package state_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
	"gatehouse/store/testtier"
)

const erasureKinds = "session_detached subject_unlinked subject_erased subject_deleted_by_retention blocklist_entry_removed customer_import_kept " +
	"face_retired impostor_kept "

const trustKinds = "trust_store_kept trust_change_gone "

// reportedAs maps each table or meta row that is not rolled back to the kinds, one of which must then be in
// its report. An empty list marks bookkeeping that no operator has set.
var reportedAs = map[string]string{
	"tenants":               trustKinds + "tenant_kept keys_kept customer_import_kept",
	"customer_imports":      "customer_import_kept",
	"erased_references":     "",
	"clients":               "client_revoked client_kept",
	"credentials":           "client_revoked client_kept",
	"users":                 "user_kept keys_kept",
	"user_names":            "user_kept",
	"logins":                "signed_out",
	"providers":             "identity_provider_kept identity_provider_gone",
	"webhooks":              "webhook_kept webhook_removed",
	"policies":              "keys_kept",
	"retention":             "retention_kept retention_gone",
	"lists":                 "list_kept",
	"holds":                 "held_subject_erased hold_expired hold_kept subject_unlinked",
	"members":               "cluster_kept",
	"invitations":           "cluster_kept",
	"proposals":             "proposal_gone",
	"heads":                 "audit_log_kept",
	"leaves":                "audit_log_kept",
	"hashes":                "audit_log_kept",
	"cosignatures":          "audit_log_kept",
	"openings":              erasureKinds + "audit_log_kept",
	"shards":                "keys_kept",
	"renewals":              "keys_kept",
	"erasures":              "keys_kept",
	"subjects":              erasureKinds + trustKinds + "keys_kept relationship_kept notes_kept list_kept",
	"blobs":                 erasureKinds + trustKinds + "list_kept",
	"outbox":                erasureKinds + "webhook_removed",
	"given_up":              erasureKinds + "webhook_removed",
	"backlogs":              erasureKinds + "webhook_removed",
	"deadlines":             erasureKinds + "hold_expired hold_kept relationship_kept retention_gone signed_out webhook_removed list_kept",
	"links":                 "subject_unlinked",
	"meta/statistics_since": "cluster_kept",
	"meta/reviews_since":    "cluster_kept",

	"meta/tier":        "cluster_kept",
	"meta/tier_usage":  "",
	"meta/tier_report": "",
	"tiered":           "",
	"tier_deletions":   "",

	"meta/ring":            "keys_kept",
	"meta/rotate_keys":     "keys_kept",
	"meta/renewal":         "keys_kept",
	"meta/final":           "keys_kept",
	"meta/authority":       "keys_kept",
	"meta/backup":          "backup_kept",
	"meta/second_backup":   "backup_kept",
	"meta/retired_backups": "backup_kept",
	"meta/backup_proposal": "",
	"meta/api_authority":   "keys_kept",
	"meta/seal_policy":     "cluster_kept",
	"meta/standbys":        "backup_kept",
	"meta/fence":           "backup_kept",
	"meta/found":           "cluster_kept",
	"meta/active_version":  "cluster_kept",
	"meta/setup_code":      "cluster_kept",
	"meta/epoch":           "audit_log_kept",
	"meta/recomputed":      erasureKinds,
	"meta/applied":         "",
	"meta/time":            "",
	"meta/ticks":           "",
	"meta/owed":            "",
	"meta/parked":          "",
	"meta/fault":           "",
	"meta/removals_gone":   "",
	"meta/probed":          "",
	"meta/outage":          "",
	"meta/decided":         "",
	"meta/hsm_logins":      "",
	"meta/clock":           "",
	"meta/acknowledged":    "",
}

// dump returns all rows by table. Each kind of row in meta counts as a table.
func dump(t testing.TB, s *state.State) map[string]map[string]string {
	all := map[string]map[string]string{}
	must(t, s.View(func(v *state.View) error {
		for _, table := range state.Tables() {
			for k, row := range v.Rows(table) {
				name := table
				if table == "meta" {
					name += "/" + strings.Split(k, "\x00")[0]
				}
				if all[name] == nil {
					all[name] = map[string]string{}
				}
				all[name][k] = row
			}
		}
		return nil
	}))
	return all
}

// inherit calls MergeNewest, and fails the test if that departs from a declared rule, or changes a table without reporting it.
func inherit(t testing.TB, s, newest *state.State) []restore.Note {
	t.Helper()
	before := dump(t, s)
	report, err := restore.MergeNewest(s, newest)
	must(t, err)
	after, today := dump(t, s), dump(t, newest)
	checkSubjectFields(t, before["subjects"], today["subjects"], after["subjects"])
	dropIDFloors(t, before["tenants"], after["tenants"], today["tenants"])
	maps.DeleteFunc(today["customer_imports"], func(k, row string) bool { // a draft goes with its proposal
		of := &command.CustomerImport{}
		must(t, proto.Unmarshal([]byte(row), of))
		return of.State == state.ImportProposed && after["customer_imports"][k] == ""
	})
	if len(today["customer_imports"]) == 0 {
		delete(today, "customer_imports")
	}
	names := maps.Clone(before)
	maps.Copy(names, after)
	for name := range names {
		kinds, known := reportedAs[name]
		isRolledBack, isNewest := state.RestoreRule(name)
		if isRolledBack {
			kinds = erasureKinds
		}
		if isNewest {
			assert.Equal(t, today[name], after[name], "%s is declared to stay as it is today", name)
		}
		if maps.Equal(before[name], after[name]) || known && kinds == "" {
			continue
		}
		kinds += " tenant_deleted import_dropped" // it may have had rows anywhere
		if slices.Contains([]string{"standings", "lists", "tenants", "subjects", "blobs", "customer_imports"}, name) {
			kinds += " proposal_gone" // with its draft
		}
		if !slices.ContainsFunc(report, func(n restore.Note) bool { return slices.Contains(strings.Fields(kinds), n.Kind) }) {
			t.Errorf("Inherit changed %s and reported none of %q", name, kinds)
		}
	}
	return report
}

// dropIDFloors removes from tenants what only orders their IDs or keeps four eyes in force, and so needs no report.
func dropIDFloors(t testing.TB, tables ...map[string]string) {
	t.Helper()
	for _, table := range tables {
		for k, row := range table {
			tenant := &command.Tenant{}
			require.NoError(t, proto.Unmarshal([]byte(row), tenant), "decoding a tenant")
			tenant.IdFloors = nil
			tenant.HasHadTwoAdmins = false
			b, err := proto.MarshalOptions{Deterministic: true}.Marshal(tenant)
			require.NoError(t, err, "encoding a tenant")
			table[k] = string(b)
		}
	}
}

// checkSubjectFields holds the subjects that outlive a restore against the rules that their fields declare.
func checkSubjectFields(t testing.TB, then, today, restored map[string]string) {
	t.Helper()
	decode := func(row string) *command.Subject {
		u := &command.Subject{}
		require.NoError(t, proto.Unmarshal([]byte(row), u))
		return u
	}
	for k, row := range restored {
		u := decode(row)
		if u.ErasedNs != 0 || then[k] == "" {
			continue
		}
		for rule, source := range map[command.OnRestore]string{command.OnRestore_ROLLED_BACK: then[k], command.OnRestore_NEWEST: today[k]} {
			fields := u.ProtoReflect().Descriptor().Fields()
			for i := range fields.Len() {
				field := fields.Get(i)
				if proto.GetExtension(field.Options(), command.E_OnRestore) != rule {
					continue
				}
				got, want := u.ProtoReflect().Get(field), decode(source).ProtoReflect().Get(field)
				assert.True(t, got.Equal(want), "%s of %s is %v; its rule %v wants %v", field.Name(), u.Id, got, rule, want)
			}
		}
	}
}

// summary returns the kind and the id of each item.
func summary(report []restore.Note) (all []string) {
	for _, n := range report {
		all = append(all, strings.TrimSpace(n.Kind+" "+n.ID))
	}
	return all
}

// With few changes between the two states, one item cannot cover for another that is missing.
func TestInheritReportsEveryChangedTable(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	story, _ := tellAt(t, 7, command.Version, 600)
	for back := 20; back < 600; back += 29 {
		inherit(t, replayed(t, story.entries[:back]), replayed(t, story.entries[:min(back+6, 600)]))
	}
}

// Going back to a time whose only administrator was revoked since must not lock the tenant out.
func TestInheritKeepsATenantAdmin(t *testing.T) {
	w := foundedAt(t, command.Version)
	create := func(id string) {
		w.ok(w.command(command.Type_CREATE_CLIENT, "ten_b", &command.CreateClient{Client: client("ten_b", id, state.TenantAdmin)}))
	}
	create("cli_stolen")
	back := len(w.log)
	create("cli_new")
	if got := summary(inherit(t, replayed(t, w.log[:back]), w.s)); slices.Contains(got, "client_kept cli_new") {
		t.Errorf("although the earlier administrator is left: %q", got)
	}
	w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_b", &command.RevokeClient{Client: "cli_stolen"}))
	assert.Contains(t, summary(inherit(t, replayed(t, w.log[:back]), w.s)), "client_kept cli_new")
}

// An operator who is told only that a hold stays would wipe the last copy of what it covered.
func TestInheritListsHeldSessionsThatAreGone(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.create("ses_open", "sub_open", ""))
	w.ok(w.hold("sub_ses_1", 0))
	w.decidedAs("ses_2", state.Approved)
	w.ok(w.hold("sub_ses_2", 0))
	back := len(w.log)
	w.ok(w.lift("sub_ses_2"))
	w.returns("ses_lifted", "sub_ses_2")
	w.returns("ses_linked", "sub_ses_1")
	w.decidedAs("ses_free", state.Approved)
	w.ok(w.evidence("ses_open", state.SlotSelfie, 1))
	w.ok(w.hold("ses_open", 0))
	got := slices.DeleteFunc(summary(inherit(t, replayed(t, w.log[:back]), w.s)), func(item string) bool { return !strings.HasPrefix(item, "hold_gone") })
	if want := []string{"hold_gone ses_lifted", "hold_gone ses_linked", "hold_gone ses_open"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestInheritKeepsHoldsOfBothTimes(t *testing.T) {
	for _, version := range []uint32{4, 5} {
		w := foundedAt(t, version)
		for _, name := range strings.Fields("erased expired extended lifted later same shortened") {
			w.ok(w.create("ses_"+name, "sub_"+name, ""))
		}
		far := w.now + 30*day
		for object, until := range map[string]int64{
			"sub_erased": 0, "sub_expired": w.now + day, "sub_extended": far, "ses_lifted": far, "sub_same": far, "sub_shortened": 0,
		} {
			w.ok(w.hold(object, until))
		}
		back := len(w.log)
		w.ok(w.lift("sub_erased"))
		w.ok(w.erase("sub_erased"))
		w.ok(w.lift("ses_lifted"))
		w.ok(w.hold("sub_extended", far+day))
		w.ok(w.hold("sub_shortened", far))
		w.ok(w.hold("sub_later", 0))
		w.ok(w.create("ses_new", "sub_new", ""))
		w.ok(w.hold("sub_new", 0))
		w.days(3)

		s := replayed(t, w.log[:back])
		got := slices.DeleteFunc(summary(inherit(t, s, w.s)), func(item string) bool { return item == "keys_kept" })
		want := []string{"held_subject_erased sub_erased", "hold_gone sub_new", "hold_restored ses_lifted",
			"hold_restored sub_shortened", "hold_expired sub_expired",
			"hold_kept sub_extended", "hold_kept sub_later", "subject_erased sub_erased", "audit_log_kept"}
		if !slices.Equal(got, want) {
			t.Errorf("version %d reports\n%q, want\n%q", version, got, want)
		}
		findings, err := s.Check(t.Context(), nil, nil)
		must(t, err)
		assert.Empty(t, findings, "findings")
		must(t, s.View(func(v *state.View) error {
			all, err := v.Holds("ten_a", "", 10)
			ends := map[string]int64{}
			for _, h := range all {
				ends[h.Object] = h.UntilNs
			}
			if want := map[string]int64{"sub_extended": far + day, "ses_lifted": far, "sub_later": 0, "sub_same": far,
				"sub_shortened": 0}; !maps.Equal(ends, want) {
				t.Errorf("version %d has the holds %v, want %v", version, ends, want)
			}
			return err
		}))
		if got, want := dump(t, s)["subjects"]["ten_a\x00sub_erased"], dump(t, w.s)["subjects"]["ten_a\x00sub_erased"]; got != want {
			t.Error("the erasure has another time or entry than it had")
		}
	}
}

func TestInheritReportsWebhooksAndClients(t *testing.T) {
	w := foundedAt(t, command.Version)
	for _, id := range []string{"whk_moved", "whk_removed", "whk_same"} {
		w.ok(w.addWebhook(id))
	}
	back := len(w.log)
	if report := inherit(t, replayed(t, w.log), w.s); len(report) > 0 {
		t.Errorf("nothing has changed, but the report is %v", report)
	}
	w.ok(w.command(command.Type_CHANGE_WEBHOOK, "ten_a", &command.ChangeWebhook{Webhook: "whk_moved", Url: "https://thief.test/"}))
	w.ok(w.command(command.Type_REMOVE_WEBHOOK, "ten_a", &command.RemoveWebhook{Webhook: "whk_removed"}))
	w.ok(w.addWebhook("whk_new"))
	w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", "cli_new", "operator")}))
	w.ok(w.block("blk_new", ""))

	report := inherit(t, replayed(t, w.log[:back]), w.s)
	want := []string{"blocklist_entry_gone blk_new", "client_gone cli_new", "webhook_kept whk_moved", "webhook_removed whk_removed",
		"webhook_gone whk_new", "audit_log_kept"}
	if got := summary(report); !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	if line := report[2].String(); !strings.Contains(line, "https://thief.test/") || !strings.Contains(line, "https://branch.test/hook") {
		t.Errorf("%q does not have both URLs", line)
	}
}

func TestInheritReportsBranches(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.command(command.Type_CREATE_CLIENT, "ten_a", &command.CreateClient{Client: client("ten_a", "cli_moved", "operator")}))
	w.ok(w.setBranch("cli_moved", "North"))
	back := len(w.log)
	w.ok(w.setBranch("cli_moved", "South"))
	assert.Equal(t, "client_kept cli_moved", summary(inherit(t, replayed(t, w.log[:back]), w.s))[0], "after a move to another branch")

	w.ok(w.setBranch("cli_moved", ""))
	report := inherit(t, replayed(t, w.log[:back]), w.s)
	assert.Equal(t, "branch_gone cli_moved", summary(report)[0], "after the branch was taken away")
	assert.Contains(t, report[0].String(), `it is "North"`)
}

// A node that joined after the time of the restore has had the keys like any other.
func TestInheritKeepsLaterDisks(t *testing.T) {
	w := foundedAt(t, 4)
	back := len(w.log)
	w.ok(w.command(command.Type_JOIN, "", &command.Join{Member: &command.Member{Id: "nod_b", Address: "b:1", Key: hash("b"), Commands: 4}}))
	s := replayed(t, w.log[:back])
	inherit(t, s, w.s)
	disks, err := s.DataDirRecords()
	require.NoError(t, err)
	require.Len(t, disks, 1, "disks")
	assert.Equal(t, "nod_b", disks[0].Node, "disks[0].Node")
}

func TestInheritListsWhomRetentionDeletedAfterAHold(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.ok(w.create("ses_1", "sub_1", ""))
	w.kept(periods(12, 12, 60))
	w.ok(w.hold("sub_1", 0))
	back := len(w.log)
	w.ok(w.lift("sub_1"))
	for range 2 { // the session expires, and then its person's five years pass
		for at, i := w.now+6*365*day, int64(0); i < 8; i++ {
			w.ok(w.tick(at + i*day/2))
		}
	}
	report := inherit(t, replayed(t, w.log[:back]), w.s)
	got := summary(report)
	require.GreaterOrEqual(t, len(got), 2, "length of summary")
	assert.Equal(t, []string{"held_subject_erased sub_1", "subject_deleted_by_retention sub_1"}, got[:2], "summary")
	assert.Contains(t, report[0].Text, "retention")
}

func TestInheritCountsErasuresThatItDoesNotList(t *testing.T) {
	w := foundedAt(t, command.Version)
	for i := range 25 {
		w.ok(w.create(fmt.Sprint("ses_", i), fmt.Sprint("sub_", i), ""))
	}
	back := len(w.log)
	for i := range 25 {
		w.ok(w.erase(fmt.Sprint("sub_", i)))
	}
	report := slices.DeleteFunc(inherit(t, replayed(t, w.log[:back]), w.s), func(n restore.Note) bool { return n.Kind != "subject_erased" })
	if len(report) != 21 || report[20].More != 5 || report[20].ID != "" {
		t.Errorf("want 20 subjects and a count of 5, got %v", report)
	}
}

func TestInheritReportsNewerStatusLists(t *testing.T) {
	w := foundedAt(t, command.Version)
	back := len(w.log)
	w.ok(w.command(command.Type_PUSH_STATUS_LISTS, "ten_a", &command.ProposeTrust{Version: &command.TrustVersion{Id: "lst_1", Blob: "blob_1"},
		Subject: &command.Subject{Id: "sub_lists", Tenant: "ten_a", Key: []byte("wrapped")}}))
	reported := func() string { return fmt.Sprint(inherit(t, replayed(t, w.log[:back]), w.s)) }
	assert.Contains(t, reported(), "status lists", "the report")

	w.ok(by("usr_1", w.command(command.Type_PROPOSE_TRUST, "ten_a", &command.ProposeTrust{Version: &command.TrustVersion{Id: "lst_2", Blob: "blob_2"},
		Subject: &command.Subject{Id: "sub_trust", Tenant: "ten_a", Key: []byte("wrapped")}})))
	assert.Regexp(t, "trust store.*status lists", reported(), "the report after the trust store has changed too")
}

func TestInheritKeepsTheNewestStatusFiles(t *testing.T) {
	w := foundedAt(t, command.Version)
	part := func(name string) *command.StatusFile {
		return &command.StatusFile{
			Version: &command.TrustVersion{Id: "lst_" + name, Blob: "blob_" + name},
			Subject: &command.Subject{Id: "sub_" + name, Tenant: "ten_a", Key: []byte("wrapped")},
		}
	}
	push := func(index *command.StatusFile, p *command.ProposeTrust) {
		p.Version = index.Version
		p.Subject = index.Subject
		w.ok(w.command(command.Type_PUSH_STATUS_LISTS, "ten_a", p))
	}
	push(part("1"), &command.ProposeTrust{Files: []*command.StatusFile{part("kept"), part("old")}})
	restored := replayed(t, w.log)
	push(part("2"), &command.ProposeTrust{Against: "lst_1", Files: []*command.StatusFile{part("new")}, Dropped: []string{"lst_old"}})
	inherit(t, restored, w.s)

	var blobs []string
	damage, err := restored.Check(t.Context(), func(name string) error { blobs = append(blobs, name); return nil }, func(int, int) {})
	assert.NoError(t, err, "checking the state")
	assert.Empty(t, damage, "damage")
	assert.ElementsMatch(t, []string{"blob_2", "blob_kept", "blob_new"}, blobs, "the files")
}
