// Package diagnostics estimates a cluster's capacity, and collects support bundles. It only reads from the nodes and must
// never put load on them; package loadtest does that.
package diagnostics

import (
	"errors"
	"fmt"
	"math"
	"time"
)

// ErrUnmeasured reports that no node has run a verification since it started.
var ErrUnmeasured = errors.New("no verification was processed since the nodes started, so the cost of a verification is unknown")

// Node holds a node's metrics, by name and labels.
type Node struct {
	Name    string
	Samples map[string]float64
}

// Resource is something that can limit throughput.
type Resource string

// Resources.
const (
	CPUs    Resource = "processors"
	Disk    Resource = "disk"
	Network Resource = "network"
	Memory  Resource = "memory"
)

// Limit is the cluster's maximum throughput for one resource.
type Limit struct {
	Resource  Resource `json:"resource"`
	PerMinute float64  `json:"verifications_per_minute,omitempty"` // 0 if unknown or unlimited
	Why       string   `json:"why"`
}

// Capacity describes a cluster's capacity.
type Capacity struct {
	PerMinute  float64    `json:"verifications_per_minute"`
	WithoutOne float64    `json:"with_one_node_away"`
	Limit      Resource   `json:"limited_by"`
	Limits     []Limit    `json:"limits"`
	Nodes      int        `json:"nodes"`
	Measured   float64    `json:"measured_verifications"`
	Peak       float64    `json:"peak_per_minute"` // peak rate in the last 24 hours
	Headroom   float64    `json:"headroom"`        // share of PerMinute that is free at the peak
	DiskFull   *time.Time `json:"disk_full_at,omitempty"`
	People     *float64   `json:"more_people,omitempty"` // additional faces that fit in memory; nil if unknown
	// Tier is set by the caller, from ForecastTier.
	Tier *TierForecast `json:"tier,omitempty"`
}

const (
	// commits is the number of state commits per verification: the session, two pictures, the submission and
	// the result (appliance/DESIGN.md). Commits are batched under load, so the disk estimate is conservative.
	commits = 5
	// templateBytes is the memory per enrolled face, assumed if a node has too few to measure (make bench-gallery).
	templateBytes = 400
	// fewJobs is the number of verifications below which a node's own cost says little, because their kinds differ.
	fewJobs = 20
	// spareMemory is reserved for the system and for large pictures.
	spareMemory = 1 << 30
)

// ComputeCapacity estimates capacity from the nodes' metrics. CPUs add up. Every node writes every entry and receives
// every picture, so the slowest disk and network limit the whole cluster.
//
// It uses the measured cost of past verifications: CPU time, synced writes and network traffic.
func ComputeCapacity(nodes []Node) (*Capacity, error) {
	e := &Capacity{Nodes: len(nodes)}
	var cpu, bytes float64
	for _, n := range nodes {
		e.Measured += n.Samples["gatehouse_jobs_measured"]
		cpu += n.Samples["gatehouse_jobs_cpu_seconds"]
		bytes += n.Samples["gatehouse_jobs_picture_bytes"]
	}
	if e.Measured == 0 || cpu == 0 {
		return nil, ErrUnmeasured
	}
	var all, largest, cores float64
	disk, slowest, network := math.Inf(1), 0.0, math.Inf(1)
	for _, n := range nodes {
		s := n.Samples
		cores += s["gatehouse_jobs_processors"]
		each := cpu / e.Measured
		if done := s["gatehouse_jobs_measured"]; done >= fewJobs {
			each = s["gatehouse_jobs_cpu_seconds"] / done
		}
		own := 60 * s["gatehouse_jobs_processors"] / each
		all, largest = all+own, max(largest, own)
		if count := s["gatehouse_state_commit_seconds_count"]; count > 0 {
			one := s["gatehouse_state_commit_seconds_sum"] / count
			slowest, disk = max(slowest, one), min(disk, 60/(commits*one))
		}
		if speed := s["gatehouse_host_network_bytes"]; speed > 0 && bytes > 0 {
			network = min(network, 60*speed/(bytes/e.Measured))
		}
		e.Peak += s["gatehouse_jobs_peak"]
		e.addStorageLimits(s)
	}
	room := "unknown"
	if e.People != nil {
		room = fmt.Sprintf("room for the faces of %.0f more people", *e.People)
	}
	e.Limits = []Limit{
		{CPUs, all, fmt.Sprintf("%.0f CPUs, %.0f ms for each verification", cores, 1000*cpu/e.Measured)},
		{Disk, zeroIfInf(disk), fmt.Sprintf("%.1f ms for a synced write, %d for each verification", 1000*slowest, commits)},
		{Network, zeroIfInf(network), fmt.Sprintf("%.1f MB of pictures for each verification", bytes/e.Measured/1e6)},
		{Memory, 0, room},
	}
	e.PerMinute, e.Limit = all, CPUs
	for _, l := range e.Limits[1:] {
		if l.PerMinute > 0 && l.PerMinute < e.PerMinute {
			e.PerMinute, e.Limit = l.PerMinute, l.Resource
		}
	}
	if e.People != nil && *e.People == 0 { // nobody else can be enrolled, whatever the throughput
		e.Limit = Memory
	}
	e.WithoutOne = min(all-largest, e.PerMinute)
	e.Headroom = 1 - e.Peak/e.PerMinute
	return e, nil
}

// addStorageLimits updates the disk and memory forecasts. The node that fills up first sets them.
func (e *Capacity) addStorageLimits(s map[string]float64) {
	if at := s["gatehouse_disk_full_expected_seconds"]; at > 0 {
		if t := time.Unix(int64(at), 0).UTC(); e.DiskFull == nil || t.Before(*e.DiskFull) {
			e.DiskFull = &t
		}
	}
	free, known := s["gatehouse_host_memory_available_bytes"]
	if !known {
		return
	}
	each := float64(templateBytes)
	if n := s["gatehouse_gallery_templates"]; n >= 1000 { // fixed overhead would distort a smaller gallery
		each = s["gatehouse_gallery_bytes"] / n
	}
	if people := math.Floor(max(0, free-spareMemory) / each); e.People == nil || people < *e.People {
		e.People = &people
	}
}

// zeroIfInf returns 0 for a limit that no node reported.
func zeroIfInf(v float64) float64 {
	if math.IsInf(v, 0) {
		return 0
	}
	return v
}

// TierForecast predicts where the pictures will be if they keep arriving as in the last week. It ignores deletions, so
// it errs on the large side.
type TierForecast struct {
	DailyBytes float64 `json:"daily_bytes"`
	AfterDays  float64 `json:"after_days"`
	// NodeBytes is the size at which the pictures on each node level off.
	NodeBytes   float64    `json:"node_bytes"`
	Bytes       float64    `json:"bytes"`
	BytesInYear float64    `json:"bytes_in_a_year"`
	Full        *time.Time `json:"full_at,omitempty"` // nil for an object store, or if that is more than ten years away
}

// ForecastTier returns the forecast for a cluster with a storage tier, and otherwise nil.
func ForecastTier(nodes []Node, now time.Time) *TierForecast {
	var f *TierForecast
	for _, n := range nodes {
		s := n.Samples
		if s["gatehouse_tier_enabled"] == 0 {
			continue
		}
		if f == nil {
			f = &TierForecast{DailyBytes: s["gatehouse_tier_intake_bytes"], AfterDays: s["gatehouse_tier_after_seconds"] / (24 * 60 * 60),
				Bytes: s["gatehouse_tier_bytes"]}
			f.NodeBytes, f.BytesInYear = f.DailyBytes*f.AfterDays, f.Bytes+365*f.DailyBytes
		}
		if free := s["gatehouse_tier_free_bytes"]; free >= 0 && free < 3650*f.DailyBytes {
			f.Full = new(now.Add(time.Duration(free / f.DailyBytes * float64(24*time.Hour))).UTC())
		}
	}
	return f
}
