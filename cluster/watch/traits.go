package watch

// IsClusterWide reports whether the alarm is about the cluster, so that it does not matter which nodes raise it.
func (k Kind) IsClusterWide() bool {
	switch k {
	case ZoneMajority, SlowLink, Copied, ErasureLate, ClockBehind, ClockUnconfirmed,
		BackupLate, BackupNotDrilled, BackupKeepsKeys, StandbyLate, FenceInvalid, RolledBack,
		ListStale, ListOutdated, ApprovalsStopped, TrustStale, RescreeningStalled, RescreeningPaused,
		CommandFault, TaskParked, EmergencyAccess,
		CanaryRolledBack, RecomputationStalled, WebhookFilling:
		return true
	}
	return false
}

// IsPast reports whether the alarm is about a past event, and can therefore be acknowledged. Its detail must identify
// the event, usually by its time. Several events are separated by "; ".
func (k Kind) IsPast() bool {
	switch k {
	case Copied, CommandFault, EmergencyAccess, CanaryRolledBack, StateRepaired:
		return true
	}
	return false
}

// FollowsFrom reports whether the alarm is only a consequence if its node also raises cause.
func (k Kind) FollowsFrom(cause Kind) bool {
	switch k {
	case LeaderKept:
		return cause.DisqualifiesLeader()
	case SlowDisk:
		return cause == Stalled
	case LogGrowing:
		return cause == SnapshotsUnreadable || cause == Full || cause == Stalled
	case TenantKeyUnchecked:
		return cause == HSMFailing
	case StandbyLate:
		return cause == BackupLate || cause == RolledBack
	case BackupLate, BackupNotDrilled:
		return cause == RolledBack
	case RecomputationStalled:
		return cause == PackNotLoaded
	}
	return false
}

// FollowsFromOutage reports whether the alarm is only a consequence while nothing can be written.
func (k Kind) FollowsFromOutage() bool {
	switch k {
	case VoteWithheld, QueueLong, VerificationStuck, BackupLate, StandbyLate, RescreeningStalled, RecomputationStalled, JobOverdue:
		return true
	}
	return false
}
