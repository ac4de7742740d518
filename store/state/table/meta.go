package table

// These keys in Meta describe the file and the cluster.
var (
	MetaFormat    = []byte("format")
	MetaApplied   = []byte("applied")   // index, term, state hash
	MetaChecksums = []byte("checksums") // it describes this node's file, and so is no part of the state hash
	MetaFound     = []byte("found")
	MetaSetup     = []byte("setup_code")
	MetaVersion   = []byte("active_version")
	MetaEpoch     = []byte("epoch")
	MetaRollback  = []byte("rollback")

	MetaTime  = []byte("time")  // the newest proposed_at
	MetaTicks = []byte("ticks") // the time of the last TICK
	MetaClock = []byte("clock") // the time of the last doubt about the clock, or of its last jump

	MetaAcknowledged    = []byte("acknowledged")
	MetaModels          = []byte("models")
	MetaMigration       = []byte("migration")        // what a model migration does to the stored templates
	MetaStatisticsSince = []byte("statistics_since") // the time at which an upgraded cluster began to count
	MetaReviewsSince    = []byte("reviews_since")    // the time at which periodic reviews began, if there were sessions by then
)

// These keys in Meta have rows with sealed fields, which a key rotation replaces.
const (
	AuthorityRow    = "authority"
	APIAuthorityRow = "api_authority"
	BackupRow       = "backup"
	SecondBackupRow = "second_backup"
	TierRow         = "tier"
)

// These keys in Meta concern the cluster's keys.
var (
	MetaRing         = []byte("ring")
	MetaAuthority    = []byte(AuthorityRow)
	MetaAPIAuthority = []byte(APIAuthorityRow)
	MetaSealPolicy   = []byte("seal_policy")
	MetaHSMLogins    = []byte("hsm_logins")
	MetaRotate       = []byte("rotate_keys") // keys older than this time must be replaced
	MetaRenewal      = []byte("renewal")     // the shard rotation in progress
	MetaFinal        = []byte("final")       // the last entry whose erasures are final
)

// These keys in Meta concern the copies of the data outside the cluster.
var (
	MetaBackup         = []byte(BackupRow)
	MetaSecondBackup   = []byte(SecondBackupRow)
	MetaRetiredBackups = []byte("retired_backups")
	MetaBackupProposal = []byte("backup_proposal")
	MetaStandbys       = []byte("standbys")
	MetaFence          = []byte("fence")
	MetaTier           = []byte(TierRow)
	MetaTierReport     = []byte("tier_report")
)

// These keys in Meta hold the cursors of the backfills, which bring the rows of earlier releases up to date.
var (
	MetaCasesMigrated   = []byte("cases_opened")
	MetaFacesMigrated   = []byte("faces_sorted") // the last enrolment visited, or empty when all are
	MetaErasureBackfill = []byte("owed")
	MetaRepaired        = []byte("repaired")
	MetaUsage           = []byte("usage_counted")
)

// These names begin the keys of groups of rows in Meta.
const (
	MetaProbed   = "probed"     // the period that the availability probe has covered
	MetaOutage   = "outage"     // each finished outage, by its end
	MetaDecided  = "decided"    // the count of a tenant's decisions, and their sessions in a ring
	MetaImport   = "import"     // the unfinished imports, by tenant
	TierUsageRow = "tier_usage" // what each target of the storage tier holds
)

// recomputationPrefix begins the keys in Meta that hold each tenant's cursors and counters in a model migration.
const recomputationPrefix = "recomputed"

// RecomputationKey returns the key in Meta of how far a tenant's faces are recomputed.
func RecomputationKey(tenant string) []byte { return Key(recomputationPrefix, tenant) }

// TrialKey returns the key in Meta of a tenant's trial, or of the cluster's if tenant is empty.
func TrialKey(tenant string) []byte { return []byte("trial/" + tenant) }

// RemovalsPrunedKey returns the key in Meta that says up to where a tenant's removals are deleted.
func RemovalsPrunedKey(tenant string) []byte { return Key("removals_gone", tenant) }

// FullRescreeningKey returns the key in Meta of a tenant's full rescreening.
func FullRescreeningKey(tenant string) []byte { return Key("rescreening", tenant) }

// FilingKey returns the key in Meta of the last session that a tenant's migration to findings has filed. Its value is empty
// once all are.
func FilingKey(tenant string) []byte { return Key("filed", tenant) }

// StatusesKey returns the key in Meta of the last subject that a tenant's migration to statuses has passed. Its value is empty
// once all have theirs.
func StatusesKey(tenant string) []byte { return Key("statuses", tenant) }

// RecordingKey returns the key in Meta of the last subject that a tenant's migration to records has passed. Its value is empty
// once all have their records.
func RecordingKey(tenant string) []byte { return Key("recorded", tenant) }
