package appliance

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/engine"
	"gatehouse/engine/cgroup"
	"gatehouse/engine/pack"
	"gatehouse/store/audit"
	"gatehouse/store/keys/hsm"
)

// Config holds the settings of a node.
type Config struct {
	Data    string // data directory
	Listen  string // address of the API
	Console string // address of the console; empty: same as the API
	Names   []string
	Version string
	Capture CaptureConfig
	// Manual is the built manual, whose site the node serves. It may be nil.
	Manual fs.FS
	// Certificate and Key are the bank's TLS files. If empty, the node uses the files in its data directory.
	Certificate, Key string
	// SealFile is the path of the first slot's key file: where to create it or, on later starts, where it was
	// moved to. By default it is created next to the data directory, so that a copy of the directory does not
	// include it, and later starts use the previous path.
	SealFile string
	// HSM names the token for HSM slots and tenants' keys. The node sets its LoginFile and Counter.
	HSM hsm.Config
	// Engine.Pack is the pack of --models, unless it is the first of Builtin.
	Engine engine.Config
	// GPUs is nil if the process lacks the CUDA libraries, so that no GPU can be added.
	GPUs GPUs
	// CUDAError says why GPUs is nil although a CUDA pack is configured.
	CUDAError error
	// Builtin holds the program's model packs, newest first.
	Builtin []*pack.Pack
	// Memory returns the bytes that are available for another model pack. The default asks the host.
	Memory func() uint64
	// Peer is the host:port at which other nodes reach this one, and PeerListen is the listen address if that
	// differs. Both default to their values at the previous start. Until Peer is set, no node can join.
	Peer, PeerListen string
	// Peers, if set, are all nodes of a cluster that starts from one configuration (AwaitCluster).
	Peers membership.Peers
	// GroupAccess accepts key files that their group can access, as Kubernetes' fsGroup leaves them.
	GroupAccess bool
	// Name is the node's display name. It defaults to the name at the previous start.
	Name string
	// Location holds the node's zone, site and country, each of which may be empty.
	Location audit.Location
	// Queue limits the number of waiting verifications. The default is 32 per worker, or fewer while the
	// queue does not drain (jobs.Pool.ShouldShed).
	Queue int
	// Stall is how long a disk write may take before a leader transfers leadership or exits. The default is 4
	// s.
	Stall time.Duration
	// Reserve is the number of free bytes below which new evidence is refused. The default is 1 GiB.
	Reserve uint64
	// Attempts limits how often one face may be tried with different documents, and sets how long the faces
	// of unapproved applicants are kept for that check.
	Attempts verification.AttemptLimits
	// AcceptSpecimens waives the specimen check for all tenants. At the first start it makes a trial, and a live cluster refuses it.
	AcceptSpecimens bool
	// Waivers let tests exercise a live cluster. Nothing in a released program sets them.
	Waivers Waivers
	// Demo creates or opens a demo directory, whose console has a sign-in without credentials (checkDemo).
	Demo bool
	// Font returns a built-in font of PDF reports by its file name.
	Font func(name string) ([]byte, error)
	// FontsDir is a folder with fonts for the scripts that the built-in fonts of PDF reports lack.
	FontsDir string
	// SBOM lists the program's components in CycloneDX format, for the evidence of an audit. It may be empty.
	SBOM []byte
	// BackupEvery is the interval at which new log entries are backed up. The default is 10 s.
	BackupEvery time.Duration
	// TenantKeyEvery is the interval at which the tenants' keys in the HSM are checked. The default is a minute.
	TenantKeyEvery time.Duration
	// Renewals is the key rotation schedule.
	Renewals keyrotation.Schedule
	// Forward lists the addresses to which the audit logs are forwarded (forwarding.ParseSink).
	Forward []string
	// WebhookNetworks are the networks that webhooks may be sent to (default: none, and in a trial the private networks).
	// WebhookAuthority is a CA file that is trusted in addition to the host's CAs.
	WebhookNetworks  egress.Networks
	WebhookAuthority string
	// ProviderNetworks are the networks in which a tenant's identity provider may be, with the same default.
	ProviderNetworks egress.Networks
	// ProviderProxies names the hosts of identity providers that are reached through a proxy.
	ProviderProxies egress.Proxies
	// RaftSlack multiplies the times after which a leader counts as lost. Only tests set it, which share their cores.
	RaftSlack int
	// PrecheckTimeout limits an upload's wait for its check. Only tests set it, whose results must not depend on the load.
	PrecheckTimeout time.Duration
	// EgressDialer connects to webhooks, connectors and identity providers. Only tests set it.
	EgressDialer egress.Dialer
	Log          *slog.Logger
	// Tail, if not nil, keeps the latest log lines for support bundles.
	Tail *health.LogTail
	// StillStopping, if not nil, is called while a stopping node gets further with saving its galleries, which has no time limit.
	StillStopping func()
	Now           func() time.Time
	Rand          io.Reader
}

// Waivers name the rules of a live cluster from which a test's node is exempt.
type Waivers struct {
	// Specimens waives the specimen check without making a trial, because tests have no other documents.
	Specimens bool
	// Conditions lets a tenant take people although it has not gone live.
	Conditions bool
}

// acceptsSpecimens reports whether the node waives the specimen check for all tenants.
func (c *Config) acceptsSpecimens() bool { return c.AcceptSpecimens || c.Waivers.Specimens }

// supportSettings returns the node's startup settings for the vendor's support: paths and addresses, but no
// file contents. Forwarding addresses cannot contain a password.
func (n *Node) supportSettings() map[string]string {
	return map[string]string{
		"data":                n.Data,
		"listen":              n.Listen,
		"names":               strings.Join(n.Names, " "),
		"certificate":         n.Certificate,
		"seal_file":           n.SealFile,
		"hsm_library":         n.HSM.Library,
		"hsm_token":           n.HSM.Token,
		"hsm_slot":            n.HSM.Slot,
		"hsm_pin_file":        n.HSM.PINFile,
		"peer":                n.Peer,
		"peer_listen":         n.PeerListen,
		"node_name":           n.Name,
		"peers":               strings.Join(n.Peers.Addresses, " "),
		"peers_secret":        n.Peers.SecretFile,
		"group_access":        fmt.Sprint(n.GroupAccess),
		"zone":                n.Location.Zone,
		"site":                n.Location.Site,
		"country":             n.Location.Country,
		"queue":               fmt.Sprint(n.Queue),
		"stall":               n.Stall.String(),
		"reserve_bytes":       fmt.Sprint(n.Reserve),
		"workers":             fmt.Sprint(n.engine.Workers()),
		"applicant_days":      fmt.Sprint(n.Attempts.Keep.Hours() / 24),
		"applicant_documents": fmt.Sprint(n.Attempts.Documents),
		"accept_specimens":    fmt.Sprint(n.AcceptSpecimens),
		"demo":                fmt.Sprint(n.Demo),
		"fonts_dir":           n.FontsDir,
		"forward":             strings.Join(n.Forward, " "),
		"webhook_allow":       fmt.Sprint(n.WebhookNetworks),
		"webhook_ca":          n.WebhookAuthority,
		"provider_allow":      fmt.Sprint(n.ProviderNetworks),
		"provider_proxy":      fmt.Sprint(n.ProviderProxies),
		"capture":             n.Capture.Listen,
		"capture_url":         n.Capture.URL,
		"capture_certificate": n.Capture.Certificate,
		"capture_proxy":       fmt.Sprint(n.Capture.Proxies),
		"processors":          fmt.Sprint(cgroup.Cores()),
		"gomaxprocs":          fmt.Sprint(runtime.GOMAXPROCS(0)),
	}
}

// settingsDigest returns the SHA-256 of the node's startup settings. The configuration file is not signed, so each start
// records the digest, and an edit shows in the audit log. It leaves out the settings for inference and logging.
func (n *Node) settingsDigest() string {
	all := n.supportSettings()
	all["console"], all["key"], all["capture_key"] = n.Console, n.Key, n.Capture.Key
	for _, name := range []string{"processors", "gomaxprocs", "workers"} {
		delete(all, name)
	}
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(sum, "%s=%q\n", name, all[name])
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// auditedSettings returns the node's settings that an auditor asks about. Unlike supportSettings, it has no paths
// and no addresses of hosts.
func (n *Node) auditedSettings() map[string]string {
	certificate := "the organisation's own"
	if n.describeSetup().SelfSigned && n.Certificate == "" {
		certificate = "self-signed"
	} else if n.cert.File() == n.apiFiles().Own() {
		certificate = "from the cluster's CA"
	}
	seal := n.seal.Status()
	var slots []string
	for _, s := range seal.Slots {
		slots = append(slots, string(s.Kind))
	}
	return map[string]string{
		"tls_certificate": certificate, "console_on_own_address": fmt.Sprint(n.Console != ""),
		"seal_slots": strings.Join(slots, ", "), "keys_locked_in_memory": fmt.Sprint(seal.MemoryLocked),
		"key_rotation_days": fmt.Sprintf("%.0f", n.keyRotator.Age.Hours()/24), "audit_forwarding_targets": fmt.Sprint(len(n.Forward)),
		"accept_specimens": fmt.Sprint(n.AcceptSpecimens), "demo": fmt.Sprint(n.Demo),
	}
}
