package subsystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/cluster"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/past"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/id"
	"gatehouse/store/keys"
)

const (
	usualPeople = 200_000
	mostPeople  = 10_000_000 // the number of people that the goal applies to
	// atOnce is the number of people added concurrently, since each waits for the disk.
	atOnce = 256
	// pollInterval is how often completion is checked.
	pollInterval = 20 * time.Millisecond
)

// rotatingNode is a single-node cluster with its keys.
type rotatingNode struct {
	*member
	noPeers
	*keyrotation.Distributor
	tenant string
	bank   *keys.Tenant
}

// Keys rotates the keys of a tenant's people as a node does: each key is unwrapped, rewrapped, committed and
// stored, and then the old erasure keys are destroyed.
func Keys(ctx context.Context, r *figure.Report, o rig.Options) (err error) {
	people := cmp.Or(o.Rows, usualPeople)
	if people < 0 || people > mostPeople {
		return fmt.Errorf("%w: --rows %d; up to %d are possible", figure.ErrUsage, people, mostPeople)
	}
	r.Declare(figure.Info("rotation_people", "per_s", 0), figure.Goal("rotation_10m_s", "s", 0, "<", 60), figure.Info("rotation_cpu", "us_per_key", 1),
		figure.Info("rotation_written", "bytes_per_key", 0), figure.Info("rotation_10m_disk_s", "s", 0))
	dir, err := r.TempDir()
	if err != nil {
		return err
	}
	n, err := newRotatingNode(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	if err := figure.Each(ctx, r.Progress, "people", people, atOnce, func(ctx context.Context, _ int) error { return n.add(ctx) }); err != nil {
		return err
	}
	if err := rig.SettleDisk(dir); err != nil {
		return err
	}
	fmt.Fprintln(r.Progress, "measuring: their keys are replaced")
	before, err := rig.Written()
	if err != nil {
		return err
	}
	others, err := rig.WatchOthers()
	if err != nil {
		return err
	}
	var took time.Duration
	cpu, err := rig.Cost(func() (err error) { took, err = n.rotate(ctx); return err })
	if err != nil {
		return err
	}
	share, err := others()
	if err != nil {
		return err
	}
	if err := rig.SettleDisk(dir); err != nil {
		return err
	}
	after, err := rig.Written()
	if err != nil {
		return err
	}
	write, _, err := rig.DiskSpeed(ctx, dir, max(64<<20, after-before))
	if err != nil {
		return err
	}
	each := float64(after-before) / float64(people)
	speed := float64(max(64<<20, after-before)) / write
	r.Measure("rotation_people", float64(people)/took.Seconds())
	r.Measure("rotation_10m_s", took.Seconds()*mostPeople/float64(people))
	r.Measure("rotation_cpu", cpu*1000/float64(people))
	r.Measure("rotation_written", each)
	r.Measure("rotation_10m_disk_s", each*mostPeople/speed)
	t := figure.Table{Title: "Rotation of all subjects' keys", Head: []string{"people", "s", "the disk, MB/s", "cores, by other programs"},
		Note: "On a single node; no picture, result or template is rewritten. The time that 10,000,000 people take is extrapolated from this," +
			"\nand the disk's limit from its sequential speed."}
	t.Add(fmt.Sprint(people), fmt.Sprintf("%.1f", took.Seconds()), fmt.Sprintf("%.0f", speed/1e6), fmt.Sprintf("%.0f %%", 100*share))
	r.Table(t)
	return nil
}

func newRotatingNode(ctx context.Context, dir string) (_ *rotatingNode, err error) {
	n, c := &rotatingNode{}, cluster.Config{Cluster: past.NewID(id.Cluster), ID: past.NewID(id.Node), Log: slog.New(slog.DiscardHandler)}
	ring, err := past.NewKeys(dir, c.Cluster)
	if err != nil {
		return nil, err
	}
	if n.member, err = openMember(ctx, dir, c, cluster.Bootstrap); err != nil {
		return nil, err
	}
	n.run(ctx)
	n.Distributor = keyrotation.New(keyrotation.Config{Proposer: n.acts, Keys: ring, State: n.State, Raft: n, Members: n, Log: c.Log})
	var first past.Tenant
	if err = n.Node.WaitReady(ctx); err == nil {
		first, err = past.Found(ctx, n.acts, c.Cluster, func(tenant string) ([]byte, error) { return n.NewTenant(ctx, tenant) })
	}
	if n.tenant = first.Admin.Tenant; err == nil {
		n.bank, err = ring.Tenant(n.tenant, first.Wrapped)
	}
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// add stores a new person.
func (n *rotatingNode) add(ctx context.Context) error {
	subject := past.NewID(id.Subject)
	_, key, err := n.bank.NewSubject(subject)
	if err != nil {
		return err
	}
	return n.addSubject(ctx, n.tenant, subject, key)
}

// rotate starts a key rotation, and waits until the old keys are destroyed. The idle delays before that are
// left out.
func (n *rotatingNode) rotate(ctx context.Context) (time.Duration, error) {
	r := keyrotation.NewRotator(keyrotation.Rotator{Distributor: n.Distributor, Schedule: keyrotation.Schedule{Every: pollInterval, Pause: 1},
		CompactLog: n.Node.Compact, ReplicatedIndex: func(bool) uint64 { index, _ := n.State.Applied(); return index }})
	ctx, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { r.Run(ctx); close(done) }()
	defer func() { stop(); <-done }()
	begin := time.Now()
	if err := r.Rotate(ctx, access.Caller{}); err != nil {
		return 0, err
	}
	for {
		levels, err := r.Levels(ctx)
		if err != nil {
			return 0, err
		}
		old := 0
		for _, l := range levels {
			old += l.Old
		}
		if old == 0 {
			return time.Since(begin), nil
		}
		if !process.Sleep(ctx, pollInterval) {
			return 0, ctx.Err()
		}
	}
}

func (n *rotatingNode) Read(ctx context.Context) error { return n.Node.Read(ctx) }
func (n *rotatingNode) IsLeader() bool                 { return n.Node.IsLeader() }
func (n *rotatingNode) Leader() string                 { return n.acts.Node }
