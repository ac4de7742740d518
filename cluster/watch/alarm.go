package watch

import "time"

// MaxSkew is the difference between a clock and the majority's above which Skewed is raised. With NTP, clocks differ by
// milliseconds.
const MaxSkew = 2 * time.Second

// Kind identifies an alarm. Its value appears in metrics, logs and the audit log, and must not change.
type Kind string

// Kinds of alarm. Watchdog raises and clears the kinds up to LeaderKept. The remaining kinds come from the
// clock comparison, from CompareStateHashes and from the API server.
const (
	Stalled             Kind = "disk_stalled"
	SlowDisk            Kind = "disk_slow"
	Full                Kind = "disk_full"
	Skewed              Kind = "clock_skewed"
	SnapshotsUnreadable Kind = "snapshots_unreadable"
	LogGrowing          Kind = "log_grows"
	LeaderKept          Kind = "leader_kept"
	ClockBehind         Kind = "clock_behind"
	ClockUnconfirmed    Kind = "clock_unconfirmed"
	ZoneMajority        Kind = "zone_majority"
	SlowLink            Kind = "slow_link"
	Differs             Kind = "state_differs"
	Undecided           Kind = "state_undecided"
	StateRepaired       Kind = "state_repaired"
	Expiring            Kind = "certificate_expiring"
	Copied              Kind = "node_copied"
	VoteWithheld        Kind = "vote_withheld"
	BackupLate          Kind = "backup_late"
	BackupNotDrilled    Kind = "backup_not_drilled"
	DeviceFailed        Kind = "device_failed"
	QueueLong           Kind = "queue_long"
	VerificationStuck   Kind = "verification_stuck"
	ListStale           Kind = "list_stale"
	ListOutdated        Kind = "list_outdated"
	ApprovalsStopped    Kind = "approvals_stopped"
	TrustStale          Kind = "trust_stale"
	TrustUnreadable     Kind = "trust_unreadable"
	ErasureLate         Kind = "erasure_late"
	WebhookFilling      Kind = "webhook_filling"

	CommandFault       Kind = "command_fault"
	TaskParked         Kind = "task_parked"
	EmergencyAccess    Kind = "emergency_access"
	RescreeningStalled Kind = "rescreening_stalled"
	RescreeningPaused  Kind = "rescreening_paused"
	JobOverdue         Kind = "job_overdue"
	BackupKeepsKeys    Kind = "backup_keeps_keys"
	StandbyLate        Kind = "standby_late"
	FenceInvalid       Kind = "fence_invalid"
	RolledBack         Kind = "rolled_back"
	TierFailing        Kind = "tier_failing"
	HSMFailing         Kind = "hsm_failing"
	KeyFileFailing     Kind = "key_file_failing"

	CanaryRolledBack     Kind = "canary_rolled_back"
	RecomputationStalled Kind = "recomputation_stalled"
	PackNotLoaded        Kind = "pack_not_loaded"

	TenantLocked       Kind = "tenant_locked"
	TenantKeyUnchecked Kind = "tenant_key_unchecked"
)

// Kinds of anomaly alarm. They are about the verifications of the whole cluster, and not about a node's health.
const (
	ManyErrors     Kind = "many_errors"
	ManyAttacks    Kind = "many_attacks"
	ManyRejections Kind = "many_rejections"
	VolumeHigh     Kind = "volume_high"
	VolumeLow      Kind = "volume_low"
	LoadHigh       Kind = "load_high"
)

// AnomalyKinds returns all kinds of anomaly alarm.
func AnomalyKinds() []Kind {
	return []Kind{ManyErrors, ManyAttacks, ManyRejections, VolumeHigh, VolumeLow, LoadHigh}
}

// Kinds returns all kinds of alarm that a node raises about itself.
func Kinds() []Kind {
	return []Kind{Stalled, SlowDisk, Full, ClockBehind, SnapshotsUnreadable, LogGrowing, LeaderKept, Skewed, ClockUnconfirmed, Differs, Undecided,
		StateRepaired,
		ZoneMajority, SlowLink, HSMFailing, KeyFileFailing,
		Expiring, Copied, VoteWithheld, BackupLate, BackupNotDrilled, DeviceFailed, ListStale, ListOutdated, ErasureLate, RescreeningPaused,
		StandbyLate, FenceInvalid, RolledBack,
		TierFailing, QueueLong, VerificationStuck, WebhookFilling,
		TenantLocked, TenantKeyUnchecked, EmergencyAccess,
		CommandFault, TaskParked, RescreeningStalled, BackupKeepsKeys, CanaryRolledBack, RecomputationStalled, PackNotLoaded, TrustStale,
		TrustUnreadable, JobOverdue, ApprovalsStopped}
}

// DisqualifiesLeader reports whether a node with this alarm must neither keep nor take over leadership.
func (k Kind) DisqualifiesLeader() bool {
	return k == Stalled || k == SlowDisk || k == Full || k == Skewed || k == SnapshotsUnreadable
}

// Alarm reports that an alarm was raised or cleared.
type Alarm struct {
	Kind   Kind
	Ended  bool
	Detail string // what was measured
	Tenant string // of an anomaly; empty if the alarm is about the node or the cluster
}

// Description tells the operator what has happened.
func (k Kind) Description() string {
	switch k {
	case Stalled:
		return "A write to this node's disk has been pending for seconds. Nothing was lost, but the node cannot work until it completes. If it is " +
			"the leader, a node with a working disk takes over."
	case SlowDisk:
		return "The disk of this node is so slow that requests wait for seconds. Nothing is lost. If it is the leader, a node with a faster disk takes over."
	case Full:
		return "The disk of this node is nearly full. New evidence is refused here, but verifications that already have theirs continue. Another " +
			"node takes over leadership if it has enough space."
	case ClockBehind:
		return "The cluster's time is ahead of the servers' clocks. It stands still until they reach it, so links, claims and cooling-off " +
			"periods do not end."
	case ClockUnconfirmed:
		return "No majority of the clocks agrees, or the only voter's clock has jumped. The cluster goes on by elapsed time, and deletes " +
			"nothing on schedule."
	case SnapshotsUnreadable:
		return "This node cannot read its Raft snapshots. It could not help a node that is far behind, so another node takes over leadership if possible."
	case LogGrowing:
		return "This node takes no snapshots, so its log is never truncated and will fill the disk. Nothing else is wrong until the disk is full."
	case LeaderKept:
		return "This node should not be the leader because of another alarm, but no other node is healthy, or the transfer keeps failing. " +
			"The cluster still works, but may not survive another failure."
	case Skewed:
		return "The clock of this node differs from the majority's. The node uses their time, and leaves leadership to another."
	case ZoneMajority:
		return "A majority of the voters is in one availability zone. If that fails, nothing can be written."
	case SlowLink:
		return "A round trip between two nodes has taken more than 10 ms for half a minute. Writes that wait for it are slower; nothing is lost."
	case Differs:
		return "One node's data differs from that of the others. If it is this node, it leaves the cluster and stops with exit code 12; the others continue."
	case StateRepaired:
		return "Within the last week, this node found damage in its state and replaced it with another node's copy. Its disk or memory may be failing."
	case Undecided:
		return "The data of two nodes differs, and there is no third node to decide which is right. Both continue."
	case Expiring:
		return "A TLS certificate of this node expires within 30 days or has expired. Once it has, the API or capture page that uses it cannot be reached."
	case Copied:
		return "A copy of a node's data directory was started while that node was running. The copy was rejected, and the node itself continues."
	case VoteWithheld:
		return "This node was started with an older copy of its data directory. It cannot vote until it has caught up with the others."
	case BackupLate:
		return "The backup lacks entries that are more than a minute old, or pictures of more than ten minutes ago. If all servers were lost now, " +
			"these would be lost too."
	case DeviceFailed:
		return "A GPU of this node failed, hangs, became too hot or cannot run a model. That work goes to the other devices and to the CPU, which take " +
			"longer; no verification was lost."
	case QueueLong:
		return "More than 1,000 verifications wait for a worker on this node. None is lost, but their results are late."
	case VerificationStuck:
		return "A verification has been running on this node for more than two minutes. Its customer waits, and so may those after it."
	case WebhookFilling:
		return "A webhook's undelivered events have reached half of its limit. At the limit, the oldest are dropped."
	case BackupNotDrilled:
		return "No drill has shown within the last eight days that the backup can be restored."
	case ListStale:
		return "The latest files of a screening list were imported more than two days ago. People listed since then are not found. After 14 days, " +
			"no new customer is approved."
	case ListOutdated:
		return "The content of a screening list is older than is usual for its publisher, so the imported files may be an old copy. People listed " +
			"since then are not found."
	case ApprovalsStopped:
		return "No new customer is approved, because a sanctions list is too old or missing. Their sessions wait, and are decided once it is current."
	case KeyFileFailing:
		return "A key file is missing, or does not open its slot. An unsealed node keeps serving, but it may stay sealed after a restart."
	case HSMFailing:
		return "The node cannot use its HSM. An unsealed node keeps serving, but it may stay sealed after a restart, and erasures do not " +
			"become final on it."
	case ErasureLate:
		return "An erasure is not finished a day after it was asked for. Nobody can read the person's data in the cluster, but old copies may " +
			"still be opened, or a node still has some of it on its disk."
	case CommandFault:
		return "A request ran into a defect in this release's rules within the last week. Every node refused it, nothing was changed, and the " +
			"cluster continues."
	case TaskParked:
		return "A scheduled task, such as an expiry or the rest of an erasure, ran into a defect in this release's rules. It is retried daily; " +
			"all other tasks continue. A parked erasure is not complete."
	case TenantLocked:
		return "This node cannot use a tenant's key in the HSM, so it refuses that tenant's requests, and its verifications and webhooks wait. " +
			"Erasure and the other tenants are not affected."
	case TenantKeyUnchecked:
		return "The HSM does not answer for a tenant's key. This node still serves the tenant, but would not notice a withdrawal, " +
			"and would lock the tenant after a restart."
	case TrustUnreadable:
		return "This node cannot load a tenant's trust store, so it authenticates no chip and no Aadhaar QR code for that tenant."
	case TrustStale:
		return "A master list or a CRL in a trust store is stale, or UIDAI's certificates have expired. New documents may not be recognised, and " +
			"a recently revoked signer is still trusted. If a status list is stale or missing, its wallets go to review."
	case EmergencyAccess:
		return "Within the last week, an administrator's credential was issued on a server, with the shares or the recovery secret."
	case TierFailing:
		return "The storage tier has a problem. Old pictures stay on the nodes, or those in the tier have one copy less than they should."
	case BackupKeepsKeys:
		return "The backup keeps key copies that should have been deleted. With them, erased people can be restored, or a replaced recovery secret still works."
	case StandbyLate:
		return "A standby is more than a minute behind, has a problem, or could not be promoted. If this site were lost now, more data or time would be lost."
	case FenceInvalid:
		return "The backup holds a fence that this cluster's keys have not signed. The node ignores it."
	case RolledBack:
		return "The cluster was rolled back, as to a VM snapshot, and has stopped serving."
	case RescreeningStalled:
		return "The rescreening of existing customers against a changed list is overdue, or had to skip customers. A newly listed customer " +
			"may not have been found."
	case JobOverdue:
		return "A background job has not finished in time."
	case RescreeningPaused:
		return "The rescreening of all customers with the new name matcher has been paused for a day. Listed customers whom the earlier matcher " +
			"missed stay approved."
	case CanaryRolledBack:
		return "The canary of the next model pack was rolled back automatically. The active pack decides all verifications again."
	case RecomputationStalled:
		return "The recomputation of stored faces for the next model pack makes no progress. All faces stay searchable, but the migration cannot continue."
	case PackNotLoaded:
		return "This node has not loaded a model pack that the cluster uses. Without the active pack, it cannot verify."
	case ManyErrors:
		return "Many verifications fail. These customers got no decision, and must start again."
	case ManyAttacks:
		return "Many verifications look like fraud. Somebody may be trying pictures until one passes."
	case ManyRejections:
		return "Many verifications are rejected. A changed rule or a faulty camera may be turning honest customers away."
	case VolumeHigh:
		return "There are more verifications than usual. A client may be repeating its requests, or its key may be misused."
	case VolumeLow:
		return "There are fewer verifications than usual. Customers may be unable to reach the cluster."
	case LoadHigh:
		return "The cluster is near its capacity. A peak or the loss of a node would make customers wait."
	}
	return ""
}

// Advice tells the operator what to do.
func (k Kind) Advice() string {
	switch k {
	case Stalled:
		return "Check the storage: the kernel log ('journalctl -k'), the array, the hypervisor. If the node has stopped with exit code 11, start it " +
			"once the disk responds again; nothing else is needed. If it is the only node, wait for the disk and do not stop the node."
	case SlowDisk:
		return "Check the storage for other load, an IOPS limit or a degraded array ('iostat -x'). The alarm ends after 30 s of fast writes."
	case Full:
		return "Free space on the data disk, enlarge it, or move old pictures away with 'gatehouse tier enable'. The node accepts evidence again " +
			"once twice the reserve is free. Do not delete anything in the data directory by hand."
	case ClockBehind:
		return "Check the clocks with 'chronyc tracking'. If they are right, two administrators each run 'gatehouse cluster reset-time'."
	case ClockUnconfirmed:
		return "Correct the wrong clock ('chronyc makestep'), and start any node that is down. If a single node's clock is right, two " +
			"administrators each run 'gatehouse cluster reset-time'."
	case SnapshotsUnreadable:
		return "Check raft/snapshots in the data directory: its owner and mode, and the kernel log for disk errors. If the disk is damaged, " +
			"replace the node: 'gatehouse cluster replace NODE'."
	case LogGrowing:
		return "Search the node's log for 'failed to take snapshot', and check raft/snapshots in the data directory: its owner and mode, and the " +
			"free disk space. If you find nothing, run 'systemctl restart gatehouse' before the disk is full."
	case LeaderKept:
		return "Check which nodes answer ('gatehouse cluster status') and bring back those that do not. Then deal with the other alarm."
	case Skewed:
		return "Correct the clock of that server: 'chronyc tracking' shows its source, and 'chronyc makestep' sets it."
	case ZoneMajority:
		return "Move a node to another availability zone with 'gatehouse cluster replace NODE'. If a node's --zone is wrong, correct it and restart the node."
	case SlowLink:
		return "Check the network between these nodes. For a distant site, use a standby instead of a voter: 'gatehouse standby init'."
	case Differs:
		return "Call the vendor and leave the node's data directory unchanged. Do not start a node that has stopped with exit code 12: replace it " +
			"with 'gatehouse cluster replace NODE'."
	case StateRepaired:
		return "Look for errors of the disk or the memory with 'journalctl -k'. If it happens again, run 'gatehouse cluster replace NODE'."
	case Undecided:
		return "Bring back the third node ('systemctl start gatehouse'): it decides which is right. Until then, do not restore anything or " +
			"remove a node. Call the vendor and keep all data directories."
	case Expiring:
		return "Run 'gatehouse certificate install' with a new certificate, or replace the files that the settings name. " +
			"The node loads the new ones without a restart."
	case Copied:
		return "Run 'systemctl disable --now gatehouse' where the copy was started, and delete it: only one of the two may ever run. " +
			"This alarm ends ten minutes after the last attempt."
	case VoteWithheld:
		return "If all other nodes answer, do nothing: the alarm ends by itself. Otherwise run 'systemctl start gatehouse' on those that do not."
	case BackupLate:
		return "'gatehouse backup status' says why. Check that both folders of the backup are mounted, writable and not full, and that a node is unsealed."
	case DeviceFailed:
		return "'gatehouse status' names the GPU and its last error. Check it with 'nvidia-smi'. The node tries it again every minute, and the " +
			"alarm ends once it works. After a hang, restart the node."
	case QueueLong:
		return "Bring back any node that is away, and postpone batches. 'gatehouse capacity' names the limit. The alarm ends at 500."
	case VerificationStuck:
		return "Deal with any other alarm of this node first. If the verification still does not end, run 'systemctl restart gatehouse' there; " +
			"it then runs again."
	case BackupNotDrilled:
		return "A node tries it every week: 'gatehouse backup status' says why that has failed. If it needs more disk space than there is, run " +
			"'gatehouse backup drill' on another server."
	case ListStale:
		return "Import the publisher's latest files every day, also if nothing has changed: 'gatehouse lists import'. 'gatehouse lists status' shows each list."
	case ApprovalsStopped:
		return "Import and activate the current list. If you cannot get it, two people can run 'gatehouse lists waive'."
	case ListOutdated:
		return "Check that the download still fetches the publisher's latest files, then import and activate them. 'gatehouse lists status' shows each list."
	case KeyFileFailing:
		return "Do not restart the node. Put the file back, or run 'gatehouse seal add file --path PATH' and 'gatehouse seal remove' for the lost " +
			"slot, both with the node's address as --server."
	case HSMFailing:
		return "Do what the alarm's detail says; 'gatehouse seal status' shows it too. The node continues by itself once the HSM works."
	case ErasureLate:
		return "Bring back the nodes that are named here, or unseal them: they do what is left by themselves. Remove one that will not come back " +
			"('gatehouse cluster remove NODE') and wipe its disk."
	case CommandFault:
		return "If 'gatehouse cluster status' offers it, run 'gatehouse cluster finalise', which activates corrected rules, and repeat the " +
			"request. Otherwise send the vendor a support bundle."
	case TaskParked:
		return "If 'gatehouse cluster status' offers it, run 'gatehouse cluster finalise': it repairs known defects and retries the task at once. " +
			"Otherwise send the vendor a support bundle, and tell your data protection officer if an erasure is named."
	case TenantLocked:
		return "Run 'gatehouse tenant keys'. Unless the key was withdrawn on purpose, restore it or the HSM; the tenant is then unlocked within seconds."
	case TenantKeyUnchecked:
		return "Repair the connection to the HSM before you restart or seal this node. 'gatehouse tenant keys' shows its answer."
	case TrustUnreadable:
		return "Check that this node reaches the others. If no node can read the store, run 'gatehouse trust remove all' and import the files again."
	case TrustStale:
		return "'gatehouse trust status' names the stale items. Import their current files with 'gatehouse trust import', and have a colleague approve them. " +
			"Send status lists with 'gatehouse trust push'."
	case EmergencyAccess:
		return "Confirm that it was agreed: the event client.emergency names the credential. If not, run 'gatehouse client revoke', and replace that secret."
	case WebhookFilling:
		return "Have the tenant repair the receiver ('gatehouse webhook test WEBHOOK' prints the cause), and then run 'gatehouse webhook resend'."
	case TierFailing:
		return "'gatehouse tier status' says why. Check that the tier and the backup are mounted on every node, writable and not full."
	case BackupKeepsKeys:
		return "'gatehouse backup status' says why. Run 'gatehouse backup prune' every day, or move the keys to a folder or bucket in which they " +
			"can be deleted."
	case StandbyLate:
		return "Run 'gatehouse standby status' on the standby. If it is gone for good, run 'gatehouse standby remove'."
	case FenceInvalid:
		return "Find out whether a standby was promoted. If so, run 'systemctl disable --now gatehouse' on all nodes of this cluster. " +
			"If not, find out who wrote the file, and delete it."
	case RolledBack:
		return "To get the lost changes back, stop all nodes and run 'gatehouse restore'. To go on without them, run 'gatehouse backup continue'."
	case RescreeningStalled:
		return "'gatehouse status' shows its progress, and on the leader the cause. Check that the leader is unsealed. If the cause is a " +
			"list entry, correct it and import the list again."
	case JobOverdue:
		return "'gatehouse status' on that node shows the job's progress, and any error. If it is only slow, the node needs more cores or a faster disk."
	case RescreeningPaused:
		return "Ask the tenant's compliance staff to continue it, at a slower pace if need be: 'gatehouse rescreening start --max-open N'."
	case CanaryRolledBack:
		return "'gatehouse models status' shows the figures. Start the canary again, stop the shadow with 'gatehouse models rollback', or retire the pack."
	case RecomputationStalled:
		return "'gatehouse models status' shows the progress, and the leader's log has the cause. Check that the leader is unsealed and has both packs."
	case PackNotLoaded:
		return "'gatehouse models status' shows the cause for each node. Free memory or disk space, or drop the next pack: 'gatehouse models retire NAME'."
	case ManyErrors:
		return "The reports list the reasons for failures, and the nodes' logs have the causes: 'journalctl -u gatehouse'."
	case ManyAttacks:
		return "Look in the reports for the branch and the signals, and tell the fraud team. If an API client is misused, run 'gatehouse client revoke'."
	case ManyRejections:
		return "Look for the branch and the reasons: 'gatehouse session list --outcome rejected'. If the rules or settings have just changed, undo that."
	case VolumeHigh:
		return "Look for the branch ('gatehouse session list --order newest'), and ask whether a campaign or a batch explains it."
	case VolumeLow:
		return "Unless it is a holiday, check the systems that send verifications, their keys ('gatehouse client list'), and the network."
	case LoadHigh:
		return "Bring back any node that is away, and postpone batches. If it recurs, add CPUs or a GPU: 'gatehouse capacity' names the limit."
	}
	return ""
}
