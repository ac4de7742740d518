package faulttest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"gatehouse/cmd/chaos/testbed"
	"gatehouse/store/disk/killpoint"
)

// ErrNemesis means that no nemesis has this name, or that this machine cannot run it.
var ErrNemesis = errors.New("no such nemesis")

// Kind is the type of a fault.
type Kind string

const (
	Kill      Kind = "kill"
	Stop      Kind = "stop" // gracefully, as an operator does
	Pause     Kind = "pause"
	Cut       Kind = "cut"
	Deaf      Kind = "deaf" // inbound packets from other nodes are dropped
	Mute      Kind = "mute" // outbound packets to other nodes are dropped
	SlowLink  Kind = "slow link"
	Freeze    Kind = "freeze"
	SlowDisk  Kind = "slow disk"
	Fill      Kind = "fill"
	ClockStep Kind = "clock"
	Move      Kind = "move" // to another address, while another node is off
	Copy      Kind = "copy" // copy its disk, and start the copy too
	Flip      Kind = "flip" // a bit in a row of the state
	LoseKey   Kind = "lose key file"
	Rollback  Kind = "roll back" // to a snapshot of the disk
)

// affectsDisk reports whether the fault may make a node exit and be restarted.
func (k Kind) affectsDisk() bool { return k == Freeze || k == SlowDisk || k == Fill }

// Target selects the node that a fault hits, at the time when the fault begins.
type Target string

const (
	Leader   Target = "leader"
	Follower Target = "follower"
	All      Target = "all"
)

// Operation is a cluster operation that a fault interrupts.
type Operation string

const (
	KeyChange   Operation = "change of keys" // a new audit log key is added, or the older one is retired
	Install     Operation = "install"        // a follower that was down is sent a snapshot
	Transfer    Operation = "transfer"       // of leadership, to the node that has the fault
	Copying     Operation = "copying"        // a follower fetches pictures for a minute
	Replacement Operation = "replacement"    // a new node votes, and still lacks pictures
)

// Fault describes one fault of a round.
type Fault struct {
	Kind    Kind            `json:"kind"`
	On      Target          `json:"on"`
	Which   int             `json:"which,omitempty"`  // which follower: 0 or 1
	At      killpoint.Point `json:"at,omitempty"`     // the kill point; empty means at once
	During  Operation       `json:"during,omitempty"` // the operation to start and interrupt
	Into    time.Duration   `json:"into,omitempty"`   // how far into that operation
	After   time.Duration   `json:"after"`            // delay after the round's first fault
	For     time.Duration   `json:"for"`
	Clients bool            `json:"clients,omitempty"` // a partition also cuts off the clients
	Rate    int64           `json:"rate,omitempty"`    // bytes per second for a link, operations per second for a disk
	Leave   int64           `json:"leave,omitempty"`   // bytes left free on a full disk
	Offset  time.Duration   `json:"offset,omitempty"`  // clock offset
	Bit     int             `json:"bit,omitempty"`     // which bit is flipped
}

func (f Fault) String() string {
	s := fmt.Sprintf("%s %s for %.1f s", f.Kind, f.On, f.For.Seconds())
	switch {
	case f.Kind == ClockStep:
		s += fmt.Sprintf(", %+v", f.Offset)
	case f.Kind == Flip:
		s += fmt.Sprintf(", bit %d", f.Bit)
	case f.Kind == Fill:
		s += fmt.Sprintf(", %d KiB left", f.Leave>>10)
	case f.Rate > 0:
		s += fmt.Sprintf(", %d/s", f.Rate)
	case f.Clients:
		s += ", from the clients too"
	case f.At != "":
		s += fmt.Sprintf(", %s", f.At)
	}
	switch {
	case f.During != "" && f.At != "", f.During == Transfer, f.During == Copying, f.During == Replacement:
		s += fmt.Sprintf(", in the %s", f.During)
	case f.During != "":
		s += fmt.Sprintf(", %.2f s into the %s", f.Into.Seconds(), f.During)
	}
	if f.After > 0 {
		s += fmt.Sprintf(", %.1f s later", f.After.Seconds())
	}
	return s
}

// Round is one nemesis with its parameters.
type Round struct {
	Number  int     `json:"number"` // from 1
	Nemesis string  `json:"nemesis"`
	Faults  []Fault `json:"faults"`
}

// HitsOneNode reports whether a round affects only one node, so that the others must keep serving. If the
// leader is hit while another node lags, no majority is left.
func (r Round) HitsOneNode() bool {
	f := r.Faults[0]
	hitsTwo := f.Kind == Move || f.During == Copying || f.During == Replacement
	return len(r.Faults) == 1 && f.On != All && !hitsTwo && (f.During != Install || f.On != Leader)
}

// clusterRollback names the nemesis that needs a backup.
const clusterRollback = "rollback-cluster"

// nemesis makes the faults of a round.
type nemesis struct {
	name  string
	needs testbed.Ability
	make  func(*rand.Rand) []Fault
}

// randomDuration returns a duration between from and to seconds, in steps of 0.1 s.
func randomDuration(r *rand.Rand, from, to float64) time.Duration {
	return time.Duration(10*(from+(to-from)*r.Float64())) * (time.Second / 10)
}

func one(f Fault, from, to float64) func(*rand.Rand) []Fault {
	return func(r *rand.Rand) []Fault {
		f := f
		f.For = randomDuration(r, from, to)
		if f.On == Follower {
			f.Which = r.IntN(2)
		}
		switch f.Kind {
		case Cut:
			f.Clients = r.IntN(2) == 0
		case SlowLink:
			f.Rate = 16<<10 + r.Int64N(112<<10)
		case SlowDisk:
			f.Rate = 10 + r.Int64N(90)
		case Flip:
			f.Bit = r.IntN(flipBits)
		case Fill:
			f.Leave = r.Int64N(32 << 10) // with half a megabyte, a node outlasts a brief fault
		}
		return []Fault{f}
	}
}

// nemeses returns all nemeses in report order. We chose the durations to be longer than an election (0.75 s)
// and the watchdog timeout (4 s), and no longer than a round.
func nemeses() []nemesis {
	alone := []nemesis{
		{"kill-leader", testbed.Machines, one(Fault{Kind: Kill, On: Leader}, 0, 10)},
		{"kill-follower", testbed.Machines, one(Fault{Kind: Kill, On: Follower}, 0, 10)},
		{"power", testbed.Machines, one(Fault{Kind: Kill, On: All}, 0, 3)},
		{"restart-leader", testbed.Machines, one(Fault{Kind: Stop, On: Leader}, 0, 3)},
		{"pause-leader", testbed.Machines, one(Fault{Kind: Pause, On: Leader}, 2, 20)},
		{"pause-follower", testbed.Machines, one(Fault{Kind: Pause, On: Follower}, 2, 20)},
		{"cut-leader", testbed.Partition, one(Fault{Kind: Cut, On: Leader}, 3, 15)},
		{"cut-follower", testbed.Partition, one(Fault{Kind: Cut, On: Follower}, 3, 15)},
		{"mute-leader", testbed.Partition, one(Fault{Kind: Mute, On: Leader}, 3, 15)},
		{"deaf-leader", testbed.Partition, one(Fault{Kind: Deaf, On: Leader}, 3, 15)},
		{"slow-link-leader", testbed.SlowLink, one(Fault{Kind: SlowLink, On: Leader}, 5, 15)},
		{"slow-link-follower", testbed.SlowLink, one(Fault{Kind: SlowLink, On: Follower}, 5, 15)},
		{"freeze-leader", testbed.Freeze, one(Fault{Kind: Freeze, On: Leader}, 6, 15)},
		{"freeze-follower", testbed.Freeze, one(Fault{Kind: Freeze, On: Follower}, 6, 15)},
		{"slow-disk-leader", testbed.SlowDevice, one(Fault{Kind: SlowDisk, On: Leader}, 5, 15)},
		{"full-leader", testbed.Machines, one(Fault{Kind: Fill, On: Leader}, 8, 15)},
		{"full-follower", testbed.Machines, one(Fault{Kind: Fill, On: Follower}, 8, 15)},
		{"clock-ahead", testbed.Machines, clockFaults(1)},
		{"clock-behind", testbed.Machines, clockFaults(-1)},
		{"kill-blob", testbed.Machines, killPointFaults(killpoint.BlobKept, killpoint.BlobCopied)},
		{"kill-agreed", testbed.Machines, killPointFaults(killpoint.Agreed)},
		{"kill-applying", testbed.Machines, killPointFaults(killpoint.Applying)},
	}
	mistakes := []nemesis{
		{"new-address", testbed.Machines, one(Fault{Kind: Move, On: Follower}, 3, 10)},
		{"copied-disk", testbed.Machines, onEither(Copy, 0, 5)},
		{"flipped-bit", testbed.Machines, onEither(Flip, 0, 0)},
		{"lost-key-file", testbed.Machines, onEither(LoseKey, 0, 2)},
		{"transfer-dead", testbed.Machines, one(Fault{Kind: Kill, On: Follower, During: Transfer}, 0, 4)},
		{"transfer-paused", testbed.Machines, one(Fault{Kind: Pause, On: Follower, During: Transfer}, 0, 4)},
		{"transfer-frozen", testbed.Freeze, one(Fault{Kind: Freeze, On: Follower, During: Transfer}, 0, 4)},
		{"rollback-node", testbed.Machines, onEither(Rollback, 2, 8)},
		{clusterRollback, testbed.Machines, one(Fault{Kind: Rollback, On: All}, 0, 0)},
	}
	return slices.Concat(alone, mistakes, operationNemeses(), []nemesis{{"two", testbed.Freeze, func(r *rand.Rand) []Fault {
		var faults []Fault
		for _, i := range r.Perm(len(alone))[:2] {
			f := alone[i].make(r)[0]
			f.For = min(f.For, 10*time.Second)
			f.After = time.Duration(len(faults)) * randomDuration(r, 0, 4)
			faults = append(faults, f)
		}
		return faults
	}}})
}

// killPointFaults returns a generator of faults that kill a node at one of the given points.
func killPointFaults(at ...killpoint.Point) func(*rand.Rand) []Fault {
	return func(r *rand.Rand) []Fault {
		return one(Fault{Kind: Kill, On: either(r), At: at[r.IntN(len(at))]}, 0, 5)(r)
	}
}

func either(r *rand.Rand) Target { return []Target{Leader, Follower}[r.IntN(2)] }

// onEither returns a generator of faults that hit the leader or a follower.
func onEither(kind Kind, from, to float64) func(*rand.Rand) []Fault {
	return func(r *rand.Rand) []Fault { return one(Fault{Kind: kind, On: either(r)}, from, to)(r) }
}

// operationNemeses returns the nemeses that interrupt a cluster operation. A key rotation takes tens of
// milliseconds, and a snapshot install about sendTime.
func operationNemeses() []nemesis {
	return []nemesis{
		{"kill-key-change", testbed.Machines, func(r *rand.Rand) []Fault {
			at := []killpoint.Point{killpoint.RingStaged, killpoint.RingAgreed, killpoint.RingKept}[r.IntN(3)]
			f := Fault{Kind: Kill, On: Leader, At: at, During: KeyChange}
			if at == killpoint.RingKept { // every node passes this point; only the leader passes the others
				f.On = either(r)
			}
			return one(f, 0, 8)(r)
		}},
		{"fault-key-change", testbed.Partition, func(r *rand.Rand) []Fault {
			kind := []Kind{Kill, Pause, Cut}[r.IntN(3)]
			return one(Fault{Kind: kind, On: either(r), During: KeyChange, Into: time.Duration(r.Int64N(int64(100 * time.Millisecond)))}, 1, 12)(r)
		}},
		{"kill-install", testbed.Machines, func(r *rand.Rand) []Fault {
			at := []killpoint.Point{killpoint.StateKept, killpoint.StateDurable}[r.IntN(2)]
			return one(Fault{Kind: Kill, On: Follower, At: at, During: Install}, 0, 8)(r)
		}},
		{"fault-install", testbed.SlowLink, func(r *rand.Rand) []Fault {
			kind := []Kind{Kill, Pause, Cut}[r.IntN(3)]
			return one(Fault{Kind: kind, On: either(r), During: Install, Into: randomDuration(r, 0, sendTime.Seconds()/2)}, 1, 15)(r)
		}},
		{"slow-job", testbed.SlowLink, one(Fault{Kind: Kill, On: Leader, During: Copying}, 1, 8)},
		{"second-loss", testbed.SlowLink, one(Fault{Kind: Kill, On: Leader, During: Replacement}, 3, 10)},
	}
}

// clockFaults returns a generator of faults that step the leader's or a follower's clock in a direction, and back.
func clockFaults(sign time.Duration) func(*rand.Rand) []Fault {
	const day = 24 * time.Hour
	steps := []time.Duration{2 * time.Minute, time.Hour, 2 * day, 45 * day, 365 * day}
	return func(r *rand.Rand) []Fault {
		by := sign * steps[r.IntN(len(steps))]
		return one(Fault{Kind: ClockStep, On: either(r), Offset: by}, 5, 12)(r)
	}
}

// Names returns the names of all nemeses.
func Names() (names []string) {
	for _, n := range nemeses() {
		names = append(names, n.name)
	}
	return names
}

// Plan generates an endless sequence of rounds from a seed: each nemesis once in random order, then all
// again. It omits those that this machine cannot run.
type Plan struct {
	seed   uint64
	all    []nemesis
	order  []int
	number int
}

// NewPlan returns the plan for a seed, with the nemeses in only, or all if only is empty. A nil able means
// that everything is supported. Error: ErrNemesis.
func NewPlan(seed uint64, only string, able testbed.Abilities) (*Plan, error) {
	for name := range strings.SplitSeq(only, ",") {
		if only != "" && !slices.Contains(Names(), name) {
			return nil, fmt.Errorf("%w: %q; there are %s", ErrNemesis, name, strings.Join(Names(), ", "))
		}
	}
	p := &Plan{seed: seed}
	for _, n := range nemeses() {
		if able[n.needs] == nil && (only == "" || slices.Contains(strings.Split(only, ","), n.name)) {
			p.all = append(p.all, n)
		}
	}
	if len(p.all) == 0 {
		return nil, fmt.Errorf("%w on this machine: %q", ErrNemesis, only)
	}
	return p, nil
}

// Next returns the next round.
func (p *Plan) Next() Round {
	if p.number%len(p.all) == 0 {
		p.order = p.random(0).Perm(len(p.all))
	}
	n := p.all[p.order[p.number%len(p.all)]]
	p.number++
	return Round{Number: p.number, Nemesis: n.name, Faults: n.make(p.random(1))}
}

// random returns a random source for the current round.
func (p *Plan) random(use uint64) *rand.Rand {
	return rand.New(rand.NewPCG(p.seed, uint64(p.number)<<1|use))
}
