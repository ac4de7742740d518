package command

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"gatehouse/store/audit"
)

// Version is the newest command version that this release understands. A cluster only uses commands of its
// active version, which all members understand.
const Version = 8

// addedInVersion maps each audit action (audit.Action) and field ("Session.batch") added after version 1 to
// the version that introduced it. Every addition must be listed here, or in command.proto for a type, because
// a member on an earlier release would stop at it. Until the version is active, Downgrade rejects the type or
// action, and clears the field.
//
// If package state changes how it applies an existing command, it must check the version too: see
// applier.isVersionActive.
var addedInVersion = addActionVersions(map[any]uint32{
	"Session.retakes":              4,
	"Return.retakes":               4,
	"Evidence.on_arrival":          4,
	"Complete.searched_applicants": 4,
	"Complete.keep_ns":             4,
	"Complete.same_as":             4,
	"Complete.triage":              4,
	"Complete.identity":            4,
	"Complete.screened":            4,
	"Session.ambiguous":            4,
	"Session.metadata":             4,
	"Session.pairs":                4,
	"Template.document":            4,
	"Template.until_ns":            4,
	"Tenant.test":                  4,
	"Evidence.specimen":            4,
	"Subject.person":               4,
	"Subject.relationship":         4,
	"Subject.relationship_ns":      4,
	"Subject.outlived":             4,
	"Subject.list":                 4,
	"Subject.erased_index":         4,
	"Tenant.key_ns":                4,
	"Tenant.hsm_key":               5,
	"HSMKey.label":                 5,
	"HSMKey.secret":                5,
	"HSMKey.since_ns":              5,
	"HSMKey.subjects_ns":           5,
	"DecideCase.same_as":           5,
	"DecideCase.followers":         5,
	"Raised.reason":                5,
	"Raised.triage":                5,
	"DecideCase.screened":          5,
	"DecideCase.diligence":         5,
	"DecideCase.delisted":          5,
	"Tick.probe":                   5,
	"Signed.shared":                7,
	"Tenant.face_index":            7,
	"Tenant.id_floors":             7,
	"IDFloor.begins_ns":            7,
	"IDFloor.floor_ns":             7,
	"Tick.unconfirmed":             7,
	"UnconfirmedTime.skew_ns":      7,
	"Probe.changes_ns":             5,
	"Complete.alerts":              5,
	"Complete.delisted":            5,
	"Judgement.category":           5,
	"Judgement.index":              5,
	"Judgement.accepted_in":        5,
	"Judgement.reversal":           5,
	"Judgement.pep":                5,
	"Invitation.no_vote":           5,
	"Member.no_vote":               5,
	"Member.location":              5,
	"ChangeMember.location":        5,
	"DecideCase.location":          5,
	"Client.branch":                5,
	"Session.branch":               5,
	"Session.clone_suspected":      5,
	"Return.clone_suspected":       5,
	"Complete.clone_suspected":     5,
	"Complete.discard_frames":      5,
	"Complete.discard_selfie":      5,
	"Session.discard_frames":       5,
	"Session.discard_selfie":       5,
	"Session.retaken":              5,
	"Session.in_review_ns":         5,
	"Complete.observed":            5,
	"Complete.assurance":           5,
	"Complete.cloning_excluded":    5,
	"Complete.presence":            5,
	"Session.presence":             5,
	"Session.assurance":            5,
	"Session.cloning_excluded":     5,
	"Return.compute_ms":            5,
	"Client.issuer":                5,
	"Client.old_keys":              5,
	"Client.rotated_ns":            5,
	"Client.rotated_by":            5,
	"OldKey.key":                   5,
	"OldKey.until_ns":              5,
	"User.issuers":                 5,
	"Issuer.id":                    5,
	"Issuer.at_ns":                 5,
	"Tenant.same_creator_ns":       5,
	"Policy.cooling_off_hours":     5,
	"Policy.refuse_same_creator":   5,
	"Policy.connectors":            5,
	"Connector.name":               5,
	"Connector.host":               5,
	"Connector.url_sum":            5,
	"Connector.fields":             5,
	"Tenant.connectors":            5,
	"Tenant.tariff":                5,
	"Tenant.suspended_ns":          5,
	"Tenant.requests":              5,
	"Tenant.exports":               5,
	"Tenant.deletion":              5,
	"Tenant.token_issuer":          5,
	"Tenant.token_issuer_set_by":   5,
	"Client.token_subject":         5,
	"Tenant.trust":                 5,
	"Tenant.trust_waiting":         5,
	"Tenant.imported":              5,
	"TenantOrigin.logs":            5,
	"TenantOrigin.cluster":         5,
	"TenantOrigin.at_ns":           5,
	"TenantOrigin.serial_offset":   5,
	"ImportedLog.origin":           5,
	"ImportedLog.checkpoint":       5,
	"ImportedLog.keys":             5,
	"ConnectorSecrets.name":        5,
	"ConnectorSecrets.secrets":     5,
	"ListLoss.entries":             5,
	"ListLoss.of":                  5,
	"ListVersion.series":           5,
	"ListVersion.tidied":           5,
	"ListVersion.loss":             5,
	"ListVersion.older":            5,
	"ListVersion.content_ns":       5,
	"UndoList.loss":                5,
	"UndoList.before":              5,
	"Session.face_session":         5,
	"Submit.max_reauthentications": 5,
	"Subject.reauthentications":    5,
	"Session.cancelled_ns":         5,
	"Session.ticket":               5,
	"Session.expected":             5,
	"Session.chip_nonce":           5,
	"Session.challenge":            5,
	"Session.attended":             5,
	"Evidence.challenged":          5,
	"Session.back_missing":         5,
	"Session.monitoring_ended_ns":  5,
	"SetBackup.second":             5,
	"SetBackup.disable":            5,
	"SetBackup.same_as":            5,
	"Backup.secret_changed_ns":     5,
	"Provider.scopes":              5,
	"Provider.form_post":           5,
	"Found.demo":                   5,
	"Found.pack":                   5,
	"RepeatScreening.matcher":      5,
	"RepeatScreening.started_ns":   5,
	"Template.second":              5,
	"Template.no_picture":          5,
	"Complete.pack":                5,
	"SetBranch.own_branch":         6,
	"SetBranch.min_api_version":    6,
	"Client.own_branch":            6,
	"Client.min_api_version":       6,
	"User.branch":                  6,
	"User.own_branch":              6,
	"User.lapsed_ns":               6,
	"User.signed_out_ns":           6,
	"Login.provider_session":       6,
	"TokenIssuer.claimed_ns":       6,
	"Webhook.kinds":                6,
	"Webhook.kinds_before":         6,
	"ChangeWebhook.kinds":          6,
	"Complete.same_face_as":        6,
	"JudgeHits.same_face":          6,
	"ScreeningRecord.exact":        6,
	"Judgement.second":             6,
	"Policy.second_for_exact_hits": 6,
	"Policy.statistics_days":       6,
	"Blocked.picture":              6,
	"TenantOrigin.emptied":         6,
	"BeginImport.pack":             6,
	"Ticket.journey":               6,
	"Ticket.follower":              6,
	"IssueLink.journey":            6,
	"Evidence.one_sided":           6,
	"Tenant.deletions":             6,
	"Deletion.object":              6,
	"Deletion.proposal":            6,
	"Subject.notes":                6,
	"Subject.consent_withdrawn_ns": 6,
	"Subject.due":                  6,
	"Note.by":                      6,
	"Note.at_ns":                   6,
	"Note.action":                  6,
	"Note.object":                  6,
	"Note.sealed":                  6,
	"Session.detached_ns":          6,
	"Session.alerts_of":            6,
	"Evidence.about":               6,
	"Evidence.by":                  6,
	"ChangeWebhook.with_reference": 6,
	"Webhook.with_reference":       6,
	"User.deleted_ns":              6,
	"Found.api_authority":          6,
	"Client.emergency_secret_ns":   6,
	"Tenant.emergency_ns":          6,
	"Backup.secret_ns":             6,
	"Policy.risk_sum":              6,

	"Session.marks":          7,
	"Session.past":           7,
	"Complete.basis":         7,
	"Complete.marks":         7,
	"Complete.suspicion":     7,
	"DecideCase.bases":       7,
	"DecideCase.weighed":     7,
	"DecideCase.second":      7,
	"DecideCase.compliance":  7,
	"ScreeningRecord.beyond": 7,
	"Raised.beyond":          7,
	"DetachSession.basis":    7,
	"DetachSession.finding":  7,
	"DetachSession.template": 7,

	"Subject.consent_withdrawn_through": 7,

	"Policy.proofs_sum": 7,

	"Evidence.unaccepted": 7,

	"Session.imported":          7,
	"Tenant.importing_until_ns": 7,

	"MonitoredCustomer.other_reference": 8,
	"Subject.other_references":          8,

	"Complete.change":           8,
	"DecideCase.changes":        8,
	"DecideCase.change_sum":     8,
	"DecideCase.earlier_holder": 8,
	"Step.change_sum":           8,
	"Step.earlier_holder":       8,
	"MonitoredCustomer.numbers": 8,
	"ReopenCase.correction":     8,
	"Finding.dismissals":        8,
	"Finding.dismissed":         8,
	"FollowUp.release":          8,
	"FollowUp.basis":            8,
	"FollowUp.impostor":         8,
	"Finding.kept_in":           8,
	"Subject.impostor_in":       8,
	"Tenant.created_version":    8,
	"TierReport.scrub_after":    8,
	"Step.withdrawn_ns":         8,
	"Policy.pep_alerts":         8,
	"CancelSession.examined":    8,
	"RepeatScreening.changes":   8,
	"RepeatScreening.milder":    8,
	"RepeatScreening.skipped":   8,
	"RepeatScreening.passed":    8,
	"RepeatScreening.total":     8,

	"CustomerImport.fraud":            8,
	"CustomerImport.undo_approved_by": 8,
	"ImportCustomer.marks":            8,
	"ImportCustomer.finding":          8,
	"Imported.ended_ns":               8,
	"Imported.application":            8,
	"ImportEntry.status":              8,
	"ImportEntry.ended_ns":            8,
	"ImportEntry.perpetrator":         8,
	"ImportEntry.retained_ns":         8,
	"Tenant.archived_ns":              8,
	"Marks.imported_faces":            8,
	"Finding.recheck":                 8,
	"FollowUp.rechecked":              8,
	"FollowUp.unfounded":              8,

	"Evidence.judged":                   8,
	"AddEvidence.max_reauthentications": 8,
	"AdvanceChallenge.is_attack":        8,

	"ChangePolicy.changes_proof_layouts": 8,

	"Session.wallet":      8,
	"Marks.signed_face":   8,
	"Attach.parts":        8,
	"Periods.recordings":  8,
	"Tenant.status_lists": 8,
})

// addActionVersions adds the versions of the audit actions, which are declared in their own table.
func addActionVersions(versions map[any]uint32) map[any]uint32 {
	for _, a := range audit.Actions() {
		if v := a.Since(); v > 1 {
			versions[a] = v
		}
	}
	return versions
}

// ErrNewer means that a command is newer than the active version, so a member may not understand it.
var ErrNewer = errors.New("command is newer than the active version")

// MinVersion returns the version that introduced a type or an action.
func MinVersion[T Type | audit.Action](what T) uint32 {
	if t, ok := any(what).(Type); ok {
		return max(1, typeInfos()[t].since)
	}
	return max(1, addedInVersion[what])
}

// Downgrade returns c without the fields that are newer than the active version, so that every member
// understands it. Errors: ErrNewer, ErrCorrupt.
func Downgrade(c *Command, active uint32) (*Command, error) {
	if active >= Version || c.Type == Type_FOUND { // there are no members before FOUND
		return c, nil
	}
	if v := MinVersion(c.Type); v > active {
		return nil, fmt.Errorf("%w: %v needs version %d, %d is active", ErrNewer, c.Type, v, active)
	}
	for _, e := range c.Events {
		if v := MinVersion(audit.Action(e.Action)); v > active {
			return nil, fmt.Errorf("%w: the event %s needs version %d, %d is active", ErrNewer, e.Action, v, active)
		}
	}
	payload := newPayload(c.Type)
	if payload == nil {
		return nil, fmt.Errorf("%w: %v", ErrUnknown, c.Type)
	}
	if err := proto.Unmarshal(c.Payload, payload); err != nil {
		return nil, fmt.Errorf("%w: %v: %v", ErrCorrupt, c.Type, err)
	}
	known, err := New(c.Type, clearNewerFields(payload, active))
	if err != nil {
		return nil, err
	}
	fitting := clearNewerFields(proto.CloneOf(c), active)
	fitting.Payload = known.Payload
	return fitting, nil
}

// clearNewerFields clears the fields of m that were introduced after version, and returns m.
func clearNewerFields[M proto.Message](m M, version uint32) M {
	walkMessages(m.ProtoReflect(), func(m protoreflect.Message) {
		m.Range(func(f protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
			if addedInVersion[fieldName(f)] > version {
				m.Clear(f)
			}
			return true
		})
	})
	return m
}

func fieldName(f protoreflect.FieldDescriptor) string {
	return string(f.Parent().Name()) + "." + string(f.Name())
}

// walkMessages calls do for m and then for each nested message.
func walkMessages(m protoreflect.Message, do func(protoreflect.Message)) {
	do(m)
	fields := m.Descriptor().Fields()
	for i := range fields.Len() { // Range would also convert the value of every scalar field
		switch f := fields.Get(i); {
		case f.Message() == nil || f.IsMap() || !m.Has(f): // our maps hold no messages
		case f.IsList():
			list := m.Get(f).List()
			for j := range list.Len() {
				walkMessages(list.Get(j).Message(), do)
			}
		default:
			walkMessages(m.Get(f).Message(), do)
		}
	}
}
