package membership

import (
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/kyc/packs"
	alarm "gatehouse/cluster/watch"
	"gatehouse/engine/picture"
	"gatehouse/engine/picture/format"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Report is the status that a node reports about itself.
type Report struct {
	Node     string    `json:"node"`
	Release  string    `json:"release"`
	Role     string    `json:"role"`
	Leader   string    `json:"leader,omitempty"`
	Applied  uint64    `json:"applied"`
	Hash     string    `json:"hash"` // state hash at Applied
	Sealed   bool      `json:"sealed"`
	Ring     string    `json:"ring"` // SHA-256 of its key-ring's file
	Waiting  int       `json:"waiting"`
	Running  int       `json:"running"`
	Workers  int       `json:"workers"`
	Free     uint64    `json:"disk_free_bytes"`
	Full     bool      `json:"disk_full"`
	Missing  int       `json:"missing"` // blobs that it still lacks; -1: not known yet
	Clock    time.Time `json:"clock"`
	Commands uint32    `json:"commands"`
	Stalled  bool      `json:"disk_stalled"`
	// CopyTime is how long it will take to copy the missing blobs, or 0 without an estimate.
	CopyTime time.Duration `json:"copy_ns,omitempty"`
	// Starting is set until the node serves requests. Earlier releases do not send it.
	Starting bool `json:"starting,omitempty"`
	// Service is the mean duration of its recent jobs, and Sizing holds its workers and devices. Earlier releases send
	// neither.
	Service time.Duration `json:"service_ns,omitempty"`
	Sizing  *Sizing       `json:"sizing,omitempty"`
	// API is the node's client address, https://HOST:PORT, and APICertificate is its server certificate in
	// DER. Earlier releases send neither.
	API            string `json:"api,omitempty"`
	APICertificate []byte `json:"api_certificate,omitempty"`
	// APIIssuer is the last certificate of the chain that it serves, which outlives a renewal. It may be empty.
	APIIssuer []byte `json:"api_issuer,omitempty"`
	// Setup is nil for earlier releases.
	Setup *Setup `json:"setup,omitempty"`
	// RoundTrips holds the round trip to each member for which it is known. Earlier releases do not send it.
	RoundTrips map[string]time.Duration `json:"round_trips_ns,omitempty"`
	// Alarms lists the node's active alarms. A newer release may send unknown kinds.
	Alarms []alarm.Kind `json:"alarms,omitempty"`
	// Details holds what was measured for each alarm. Earlier releases do not send it.
	Details map[alarm.Kind]string `json:"details,omitempty"`
	// Trusts lists the CAs that the node trusts, and Certified is the CA that issued its certificate. Each is
	// the SHA-256 of the CA's certificate, in hex. Releases without CA rotation send neither.
	Trusts    []string    `json:"trusts,omitempty"`
	Certified string      `json:"certified,omitempty"`
	Marks     []StateHash `json:"marks,omitempty"` // recent state hashes, for comparison
	// Pictures lists the media types that the node accepts, and PictureBytes is the size limit. Only 0.7.0 reads them.
	Pictures     []string `json:"pictures,omitempty"`
	PictureBytes int64    `json:"picture_bytes,omitempty"`
	// Migrations says, by tenant, how far the migration of old data is. Only the leader knows that.
	Migrations map[string]string `json:"migrations,omitempty"`
	// Packs says which model packs the node has loaded. Earlier releases do not send it.
	Packs packs.Status `json:"packs,omitzero"`
	// Directory is set if the caller's directory is older. A node that was down might otherwise reject a
	// leader that it does not know.
	Directory *DirectoryUpdate `json:"directory,omitempty"`
}

// maxDetail keeps a report with every alarm below maxReport.
const maxDetail = 2000

// AddAlarm adds an active alarm to the report.
func (r *Report) AddAlarm(a alarm.Alarm) {
	if r.Details == nil {
		r.Details = map[alarm.Kind]string{}
	}
	r.Alarms = append(r.Alarms, a.Kind)
	r.Details[a.Kind] = fmt.Sprintf("%.*s", maxDetail, a.Detail)
}

// CanVerify reports whether the node can process verifications.
func (r *Report) CanVerify() bool { return r.Workers > 0 && !r.Sealed && !r.Full && !r.Stalled }

// DirectoryUpdate holds the members and their CAs as of a log entry.
type DirectoryUpdate struct {
	Index       uint64   `json:"index"`
	Members     []Member `json:"members"`
	Authorities [][]byte `json:"authorities,omitempty"`
}

// StateHash is a node's state hash after a log entry.
type StateHash struct {
	Index uint64 `json:"i"`
	Hash  []byte `json:"h"`
}

// maxReportedHashes is enough to compare nodes that are a few thousand entries apart.
const maxReportedHashes = 16

// AddStateHashes adds the newest state hashes to the report.
func (r *Report) AddStateHashes(all []state.StateHash) {
	for _, m := range all[max(0, len(all)-maxReportedHashes):] {
		r.Marks = append(r.Marks, StateHash{m.Index, m.Hash[:]})
	}
}

// StateHashes returns the report's well-formed state hashes.
func (r *Report) StateHashes() (all []state.StateHash) {
	for _, m := range r.Marks {
		if len(m.Hash) == len(state.StateHash{}.Hash) {
			all = append(all, state.StateHash{Index: m.Index, Hash: [32]byte(m.Hash)})
		}
	}
	return all
}

// LastReport returns a member's latest report, and whether the member is up.
func (s *Service) LastReport(node string) (PeerReport, bool) {
	w := s.watch.get(node)
	return PeerReport{w.report, w.at.Sub(w.report.Clock)}, w.missed < downAfterPolls && !w.at.IsZero()
}

// PeerReport is a report received from another member.
type PeerReport struct {
	Report
	Behind time.Duration // how far its clock is behind this node's
}

// CountFastDisks counts the nodes that are up and report neither a slow nor a stalled disk.
func (s *Service) CountFastDisks(nodes []string) (count int) {
	for _, node := range nodes {
		if r, up := s.LastReport(node); up && !r.Stalled && !slices.Contains(r.Alarms, alarm.SlowDisk) {
			count++
		}
	}
	return count
}

func (s *Service) buildReport() Report {
	r := s.Local()
	status := s.Raft.Status()
	index, hash := s.State.Applied()
	r.Node, r.Release, r.Commands, r.Role, r.Leader, r.Applied, r.Hash = s.Node, s.Release, command.Version, status.Role,
		status.Leader, index, fmt.Sprintf("%x", hash)
	sum := s.Keys.RingSum()
	r.Sealed, r.Ring, r.Clock = s.Keys.Sealed(), fmt.Sprintf("%x", sum), s.Clock.System().UTC()
	r.Trusts, r.Certified = s.Directory.TrustedCAs(), s.Identity.Issuer()
	r.RoundTrips = s.roundTrips.measured()
	r.Pictures, r.PictureBytes = format.MediaTypes(), int64(picture.DefaultLimits().Bytes)
	return r
}
