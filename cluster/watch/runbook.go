package watch

// Runbook returns the section of the manual that explains the alarm. The runbook's table of alarms covers the kinds
// that have no section of their own.
func (k Kind) Runbook() string {
	switch k {
	case Stalled:
		return "docs/runbook.md#a-disk-stalls-or-fails"
	case SlowDisk:
		return "docs/runbook.md#a-disk-is-slow"
	case Full:
		return "docs/runbook.md#a-disk-is-full"
	case ClockBehind, ClockUnconfirmed, Skewed:
		return "docs/runbook.md#a-clock-is-wrong"
	case ZoneMajority:
		return "docs/runbook.md#a-majority-shares-a-zone"
	case SlowLink:
		return "docs/runbook.md#a-link-between-nodes-is-slow"
	case Copied, VoteWithheld:
		return "docs/runbook.md#a-data-directory-was-copied-or-restored"
	case KeyFileFailing:
		return "docs/runbook.md#a-key-file-a-passphrase-or-shares-are-lost"
	case BackupLate:
		return "docs/runbook.md#the-backup-is-missing-or-fails"
	case RolledBack:
		return "docs/runbook.md#the-cluster-was-rolled-back"
	case StandbyLate:
		return "docs/runbook.md#a-standby-is-late"
	case TierFailing:
		return "docs/runbook.md#the-storage-tier-fails"
	case ListOutdated:
		return "docs/runbook.md#a-screening-list-is-outdated"
	case TrustStale:
		return "docs/runbook.md#a-trust-store-is-stale"
	case StateRepaired:
		return "docs/runbook.md#the-state-is-damaged"
	case CommandFault, TaskParked:
		return "docs/runbook.md#a-request-is-refused-as-a-defect"
	case EmergencyAccess:
		return "docs/runbook.md#an-administrators-credential-is-lost"
	case RescreeningStalled:
		return "docs/runbook.md#rescreening-is-stalled"
	case JobOverdue:
		return "docs/runbook.md#a-background-job-is-overdue"
	case RescreeningPaused:
		return "docs/runbook.md#rescreening-is-paused"
	case CanaryRolledBack:
		return "docs/runbook.md#a-canary-was-rolled-back"
	case RecomputationStalled:
		return "docs/runbook.md#the-recomputation-is-stalled"
	case PackNotLoaded:
		return "docs/runbook.md#a-node-cannot-load-a-model-pack"
	case TenantLocked, TenantKeyUnchecked:
		return "docs/runbook.md#a-tenant-is-locked"
	case WebhookFilling:
		return "docs/runbook.md#a-webhooks-queue-is-filling"
	case QueueLong:
		return "docs/runbook.md#verifications-are-slow-or-refused"
	case VerificationStuck:
		return "docs/runbook.md#a-verification-is-stuck"
	case DeviceFailed:
		return "docs/runbook.md#a-gpu-fails-or-is-saturated"
	case ManyRejections:
		return "docs/runbook.md#many-verifications-are-rejected"
	case LoadHigh:
		return "docs/runbook.md#capacity-is-running-out"
	case ManyErrors, ManyAttacks, VolumeHigh, VolumeLow:
		return "docs/runbook.md#anomaly-alarms"
	}
	return "docs/runbook.md#alarms-in-a-nodes-log"
}
