package restore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file compares the restored and the newest state for the restore report. Nothing in it changes a row.

// tableDiffers reports whether a small table differs between the two states.
func (m *merger) tableDiffers(t table.Table) (differs bool) {
	for _, pair := range [][2]*db.Tables{{m.rows, m.newestRows}, {m.newestRows, m.rows}} {
		pair[0].Scan(t, nil, nil, func(k, v []byte) bool {
			differs = differs || !bytes.Equal(v, pair[1].Get(t, k))
			return !differs
		})
	}
	return differs
}

func (m *merger) reportKeys() {
	m.report.add(keysKept, "", "", "The keys are the newest ones: no rotation or destruction of keys is undone.")
}

// reportCluster reports the tables and meta rows that keep their newest content.
func (m *merger) reportCluster() error {
	if m.tableDiffers(table.Heads) || m.tableDiffers(table.Cosignatures) {
		m.report.add(auditKept, "", "", "The audit logs keep every event, also those of the changes that are undone.")
	}
	if m.tableDiffers(table.Shards) || m.tableDiffers(table.Renewals) || m.tableDiffers(table.Erasures) {
		m.reportKeys()
	}
	if m.tableDiffers(table.Members) {
		m.report.add(clusterKept, "", "nodes", "The list of nodes is the newest one, so that erasure certificates name every former disk.")
	}
	var err error
	for _, r := range []*db.Tables{m.rows, m.newestRows} {
		r.Scan(table.Meta, nil, nil, func(k, _ []byte) bool {
			if !isRolledBack(k) && !rule.IsTenantDeleted(m.newestRows, table.MetaKeyTenant(k)) &&
				!bytes.Equal(m.rows.Get(table.Meta, k), m.newestRows.Get(table.Meta, k)) {
				err = errors.Join(err, m.reportMeta(k))
			}
			return true
		})
	}
	return errors.Join(err, db.EachRow(m.newestRows, table.Tenants, func(k []byte, now *command.Tenant) error {
		then, err := db.LoadOptional[command.Tenant](m.rows, table.Tenants, k)
		switch {
		case err != nil:
		case then == nil:
			m.report.add(tenantKept, now.Id,
				"", "The tenant was created later. It stays, with its clients and its audit log, but without data, users and settings.")
		case !bytes.Equal(then.Key, now.Key):
			m.reportKeys()
		}
		if then != nil && !slices.EqualFunc(then.Connectors, now.Connectors, state.HasSameSecrets) {
			m.report.add(tenantKept, now.Id, "connectors", "The connectors keep their newest secrets.")
		} else if then != nil && !proto.Equal(&command.Tenant{Connectors: then.Connectors}, &command.Tenant{Connectors: now.Connectors}) {
			m.reportKeys()
		}
		if then != nil && !proto.Equal(then.HsmKey, now.HsmKey) {
			m.report.add(tenantKept, now.Id, "hsm_key", "The tenant's key in the HSM is the newest one.")
		}
		if then != nil && !proto.Equal(then.Tariff, now.Tariff) {
			m.report.add(tenantKept, now.Id, "tariff", "The tariff is the newest one.")
		}
		if !proto.Equal(&command.Tenant{Deletions: then.GetDeletions()}, &command.Tenant{Deletions: now.Deletions}) {
			m.report.add(tenantKept, now.Id, "deletions", "The proposals to detach sessions and to delete users are the newest ones.")
		}
		if then != nil && !proto.Equal(&command.Tenant{Exports: then.Exports}, &command.Tenant{Exports: now.Exports}) {
			m.report.add(tenantKept, now.Id, "exports", "Later exports stay on record: their files still exist.")
		}
		if then != nil && then.LiveSinceNs != now.LiveSinceNs {
			m.report.add(tenantKept, now.Id, "live", "The tenant went live later, and stays live. Run 'gatehouse ready' for what it now lacks.")
		}
		if then != nil && then.ScreensElsewhere != now.ScreensElsewhere {
			m.report.add(tenantKept, now.Id, "screens_elsewhere", "Whether the bank screens in another system stays as it was recorded last.")
		}
		if then != nil && then.ListsWaivedUntilNs != now.ListsWaivedUntilNs {
			m.report.add(tenantKept, now.Id, "lists_waived", "The waiver of a current sanctions list stays as it was recorded last.")
		}
		if then != nil && then.FaceIndex != now.FaceIndex {
			m.report.add(tenantKept, now.Id, "face_index", "The HNSW index stays enabled or disabled, as it was last.")
		}
		if then != nil && then.EmergencyNs != now.EmergencyNs {
			m.report.add(tenantKept, now.Id, "emergency", "The alarm about a later emergency credential stays.")
		}
		if then != nil && then.SameCreatorNs != now.SameCreatorNs {
			m.report.add(tenantKept, now.Id, "", "The warning about a later four-eyes approval by two credentials with one creator stays.")
		}
		return err
	}))
}

// reportMeta reports a row of meta that has changed.
func (m *merger) reportMeta(k []byte) error {
	name, _, _ := strings.Cut(string(k), "\x00")
	switch name {
	case string(table.MetaTime), string(table.MetaTicks), string(table.MetaClock), string(table.MetaErasureBackfill), "parked", "fault", "removals_gone",
		table.MetaProbed, table.MetaOutage, table.MetaDecided: // internal bookkeeping
	case string(table.MetaStatisticsSince): // reported with the version
	case string(table.MetaRing), string(table.MetaRotate), string(table.MetaRenewal), string(table.MetaFinal),
		string(table.MetaAuthority), table.APIAuthorityRow:
		m.reportKeys()
	case string(table.MetaVersion):
		m.report.add(clusterKept, "", name,
			fmt.Sprintf("The upgrade stays finalised: the active version is %d, and was %d.", db.MetaUint64(m.newestRows, k), db.MetaUint64(m.rows, k)))
	case string(table.MetaFound):
		m.report.add(clusterKept, "", name, "The cluster became a trial later, and stays one.")
	case string(table.MetaEpoch):
		m.report.add(auditKept, "", name, "The audit logs keep the epochs that later restores and recoveries have started.")
	case table.TierUsageRow, string(table.MetaTierReport): // the leader's bookkeeping
	case table.TierRow:
		m.report.add(clusterKept, "", name, "The storage tier stays as it was last, and keeps the pictures that have moved there.")
	case string(table.MetaSealPolicy):
		m.report.add(clusterKept, "", name, "The seal policy is the newest one.")
	case string(table.MetaAcknowledged):
		m.report.add(clusterKept, "", name, "Acknowledged alarms stay acknowledged.")
	case string(table.MetaHSMLogins):
		m.report.add(clusterKept, "", name, "The count of failed HSM logins is the newest one.")
	case string(table.MetaSetup):
		m.report.add(clusterKept, "", name, "The setup code of that time no longer works.")
	case string(table.MetaRetiredBackups):
		m.report.add(backupKept, "", name, "The list of former backups is the newest one.")
	case string(table.MetaStandbys), string(table.MetaFence):
		m.report.add(backupKept, "", name, "The records of standbys and their promotions are the newest ones.")
	case table.BackupRow, table.SecondBackupRow:
		then, err1 := db.LoadOptional[command.Backup](m.rows, table.Meta, k)
		now, err2 := db.LoadOptional[command.Backup](m.newestRows, table.Meta, k)
		text := fmt.Sprintf("The backup stays %s; it was %s.", describeBackup(now), describeBackup(then))
		if describeBackup(now) == describeBackup(then) {
			text = "The backup keeps its newest recovery secret, credentials and keys."
		}
		m.report.add(backupKept, "", name, text)
		return errors.Join(err1, err2)
	default:
		m.report.add(clusterKept, "", name, "This setting of the cluster keeps its newest value.")
	}
	return nil
}

func describeBackup(b *command.Backup) string {
	if b.GetEnabledNs() == 0 {
		return "off"
	}
	return fmt.Sprintf("at %q with keys at %q", b.Target, b.Keys)
}

// reportSubjects reports the subjects that stay erased. It must run before they are erased again, because one
// erasure covers all subjects of a person.
func (m *merger) reportSubjects() error {
	return db.EachRow(m.rows, table.Subjects, func(k []byte, then *command.Subject) error {
		if then.ErasedNs != 0 || then.List != "" {
			return nil
		}
		now, err := db.LoadOptional[command.Subject](m.newestRows, table.Subjects, k)
		switch {
		case err != nil || now != nil && now.ErasedNs == 0:
		case then.Blocked != "":
			m.report.add(blocklistRemoved, then.Tenant, then.Blocked,
				"The blocklist entry stays removed, because its key is gone. Block the face again if that was a mistake.")
		case now.GetOutlived():
			m.report.add(subjectExpired, then.Tenant, then.Id, "The subject stays deleted: its retention period ended later.")
		default:
			m.report.add(subjectErased, then.Tenant, then.Id, "The subject stays erased.")
		}
		return err
	})
}

// reportPictures reports the restored sessions whose pictures have since been deleted.
func (m *merger) reportPictures() error {
	return db.EachRow(m.rows, table.Sessions, func(_ []byte, s *command.Session) error {
		if slices.ContainsFunc(s.Evidence, func(e *command.Evidence) bool { return m.newestRows.Get(table.Blobs, table.Key(e.Blob)) == nil }) {
			m.report.add(picturesDeleted, s.Tenant, s.Id,
				"Pictures of the session were deleted later. They come back only if the backup has not pruned them yet.")
		}
		return nil
	})
}

// reportLostRows reports the credentials and the configuration that were added later, and that the restored
// state lacks.
func (m *merger) reportLostRows() error {
	gone := func(t table.Table, k []byte) bool { return m.rows.Get(t, k) == nil }
	return errors.Join(
		m.reportModels(),
		db.EachRow(m.newestRows, table.Clients, func(k []byte, c *command.Client) error {
			then, err := db.LoadOptional[command.Client](m.rows, table.Clients, k)
			switch {
			case err != nil || c.RevokedNs != 0:
			case then == nil && c.TokenSubject != "": // mergeTokenClients keeps it
			case then == nil:
				m.report.add(clientGone, c.Tenant, c.Id, "The client was created later and is gone. Create it again if it is needed.")
			case then.Branch != "" && c.Branch == "": // mergeClientLimits keeps any other change
				m.report.add(branchGone, c.Tenant, c.Id,
					fmt.Sprintf("A later change of the client's branch is undone: it is %s, and last it was %s.", describeBranch(then), describeBranch(c)))
			}
			return err
		}),
		db.EachRow(m.newestRows, table.Users, func(k []byte, u *command.User) error {
			if gone(table.Users, k) && u.DisabledNs == 0 {
				m.report.add(userGone, u.Tenant, u.Id, "The user was created later and is gone. Invite them again if they need access.")
			}
			return nil
		}),
		db.EachRow(m.newestRows, table.Webhooks, func(k []byte, w *command.Webhook) error {
			if gone(table.Webhooks, k) {
				m.report.add(webhookGone, w.Tenant, w.Id, fmt.Sprintf("The webhook to %q was added later and is gone. Add it again if it is needed.", w.Url))
			}
			return nil
		}),
		db.EachRow(m.newestRows, table.Providers, func(k []byte, p *command.Provider) error {
			if gone(table.Providers, k) {
				m.report.add(providerGone, p.Tenant,
					"", fmt.Sprintf("The identity provider %q was set later and is gone. Set it again if it is needed.", p.Issuer))
			}
			return nil
		}),
		db.EachRow(m.newestRows, table.Blocked, func(k []byte, b *command.Blocked) error {
			if gone(table.Blocked, k) {
				m.report.add(blocklistGone, b.Tenant, b.Id, "The blocklist entry was added later and is gone. Block the face again if it is needed.")
			}
			return nil
		}),
		db.EachRow(m.newestRows, table.Lists, func(k []byte, now *command.List) error {
			then, err := db.LoadOptional[command.List](m.rows, table.Lists, k)
			if then.GetActive().GetId() != now.Active.GetId() || then.GetWaiting().GetId() != now.Waiting.GetId() {
				m.report.add(listGone, now.Tenant, now.Name, "Later imports and activations of the screening list are undone. Import its current version.")
			}
			return err
		}),
		db.EachRow(m.newestRows, table.PolicyStatuses, func(k []byte, now *command.Standing) error {
			then, err := db.LoadOptional[command.Standing](m.rows, table.PolicyStatuses, k)
			if at := table.SplitKey(k, 2); then.GetNumber() != now.Number || then.GetNewest() != now.Newest {
				text := fmt.Sprintf("Later changes of the %s are undone: version %d is in force, and last it was version %d.",
					at[1], then.GetNumber(), now.Number)
				if then.GetNumber() == now.Number {
					text = fmt.Sprintf("Later proposals for the %s are gone. Version %d stays in force.", at[1], now.Number)
				}
				m.report.add(policyGone, at[0], at[1], text)
			}
			return err
		}),
		db.EachRow(m.newestRows, table.Quotas, func(k []byte, q *command.Quota) error {
			if !bytes.Equal(m.rows.Get(table.Quotas, k), m.newestRows.Get(table.Quotas, k)) {
				m.report.add(quotaGone, q.Tenant, "", "A later change of the quota is undone.")
			}
			return nil
		}),
		db.EachRow(m.newestRows, table.Retentions, func(k []byte, now *command.Retention) error {
			then, err := state.LoadRetention(m.rows, string(k))
			if err == nil && now.Periods != nil && !proto.Equal(then.Periods, now.Periods) {
				m.report.add(retentionGone, string(k), "",
					fmt.Sprintf("The retention periods set later (%s) are not in force. Propose them again.", describePeriods(now.Periods)))
			}
			return err
		}),
	)
}

func describeBranch(c *command.Client) string {
	if c.Branch == "" {
		return "not set"
	}
	return fmt.Sprintf("%q", c.Branch)
}

func describePeriods(p *command.Periods) string {
	text := fmt.Sprintf("pictures %d, templates %d, results %d months", p.Pictures, p.Templates, p.Results)
	if p.Recordings != 0 {
		text = fmt.Sprintf("recordings %d, %s", p.Recordings, text)
	}
	return text
}

// reportUser reports how a user differs from the restored row. Roles granted later are already removed from
// now.
func (m *merger) reportUser(then, now *command.User) {
	if then.Revision == now.Revision { // only a key rotation changes the row without a new revision
		if !proto.Equal(then, now) {
			m.reportKeys()
		}
		return
	}
	add := func(text string) { m.report.add(userKept, now.Tenant, now.Id, text) }
	add("The user signed in or was changed later, and keeps the newest name, password, second factors and invitation link.")
	if lost := slices.DeleteFunc(slices.Clone(then.Roles), func(role string) bool { return slices.Contains(now.Roles, role) }); len(lost) > 0 {
		add("The user does not get back these roles: " + strings.Join(lost, ", ") + ".")
	}
	switch {
	case then.DisabledNs == 0 && now.DisabledNs != 0:
		add("The user stays disabled.")
	case then.DisabledNs != 0 && now.DisabledNs == 0:
		add("The user was disabled at that time, and stays enabled.")
	}
}

// reportWebhook reports how a webhook differs from the restored row. now is nil if it was removed.
func (m *merger) reportWebhook(then, now *command.Webhook) {
	add := func(format string, args ...any) {
		m.report.add(webhookKept, then.Tenant, then.Id, fmt.Sprintf(format, args...))
	}
	switch {
	case now == nil:
		m.report.add(webhookRemoved, then.Tenant, then.Id, fmt.Sprintf("The webhook to %q stays removed. Add it again if it is needed.", then.Url))
	case then.Url != now.Url:
		add("The webhook still points to %q; it pointed to %q. Check that before the node sends to it.", now.Url, then.Url)
	case then.Off != now.Off:
		add("The webhook to %q stays switched %s.", now.Url, map[bool]string{true: "off", false: "on"}[now.Off])
	case !proto.Equal(then, now):
		add("The webhook to %q keeps its newest event types and signing secrets.", now.Url)
	}
}

// describeHoldEnd describes when a hold ends.
func describeHoldEnd(h *command.Hold) string {
	if h.UntilNs == 0 {
		return "until it is lifted"
	}
	return "until " + time.Unix(0, h.UntilNs).UTC().Format(time.RFC3339)
}

// reportModels reports steps of a model migration that are undone. The packs go back with the templates that they made.
func (m *merger) reportModels() error {
	then, err1 := state.LoadModels(m.rows)
	now, err2 := state.LoadModels(m.newestRows)
	if then.GetRevision() != now.GetRevision() {
		m.report.add(modelsGone, "", "", fmt.Sprintf("Later steps of a model migration are undone: the cluster uses %s, and last it used %s.",
			describeModels(then), describeModels(now)))
	}
	return errors.Join(err1, err2)
}

func describeModels(m *command.Models) string {
	switch {
	case m.GetActive() == nil:
		return "the pack from before the upgrade"
	case m.Other == nil:
		return m.Active.Name
	}
	return fmt.Sprintf("%s with %s in stage %s", m.Active.Name, m.Other.Name, m.Stage)
}
