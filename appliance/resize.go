package appliance

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
)

// MaxWorkers is above the number of hardware threads of any two-socket server.
const MaxWorkers = 1024

// GPUs gives a running node access to the host's GPUs.
type GPUs interface {
	Device(onnx.CUDA) onnx.Device
	// NoteInUse records the devices in use, so that the next process knows which to suspect after a crash.
	NoteInUse(names []string) error
}

// Reconfigure applies the workers and devices of a changed configuration file. A zero field has not changed.
func (n *Node) Reconfigure(ctx context.Context, change membership.Capacity) error {
	_, err := n.changeCapacity(ctx, access.Caller{}, change, true)
	return err
}

// resize changes the workers and devices until the node restarts.
func (n *Node) resize(ctx context.Context, c access.Caller, change membership.Capacity) (*membership.Sizing, error) {
	return n.changeCapacity(ctx, c, change, false)
}

// changeCapacity applies a change and records it. It undoes a change that the audit log did not take.
func (n *Node) changeCapacity(ctx context.Context, c access.Caller, change membership.Capacity, configured bool) (*membership.Sizing, error) {
	if !n.open.Load() {
		return nil, problem.New(problem.Unavailable, "the node is still starting")
	}
	if change.Workers < 0 || change.Workers > MaxWorkers {
		return nil, problem.New(problem.BadValue, "a node can have 1 to %d workers", MaxWorkers).WithField("workers")
	}
	if err := n.raft.Read(ctx); err != nil {
		return nil, err
	}
	n.resizing.Lock()
	defer n.resizing.Unlock()
	before := n.sizing.Load()
	if err := n.setCapacity(change); err != nil {
		return nil, err
	}
	after := &membership.Sizing{Current: n.capacity(), Configured: before.Configured}
	if configured && change.Workers != 0 {
		after.Configured.Workers = after.Current.Workers
	}
	if configured && change.Devices != nil {
		after.Configured.Devices = after.Current.Devices
	}
	e := proposal.Event(c, audit.NodeResize, "node", n.proposer.Node)
	e.Facts = map[string]string{"workers": fmt.Sprint(after.Current.Workers), "devices": strings.Join(after.Current.Devices, ","),
		"workers_before": fmt.Sprint(before.Current.Workers), "devices_before": strings.Join(before.Current.Devices, ",")}
	// Loading the models on a GPU may outlast the caller's patience.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventTimeout)
	defer cancel()
	if err := n.proposer.Record(ctx, c, e); err != nil {
		if undo := n.setCapacity(before.Current); undo != nil {
			n.sizing.Store(&membership.Sizing{Current: n.capacity(), Configured: before.Configured})
			n.Log.Error("a change of workers or devices could be neither recorded nor undone", "error", undo)
		}
		return nil, err
	}
	n.sizing.Store(after)
	n.Log.Info("the node was resized", "workers", after.Current.Workers, "devices", e.Facts["devices"], "until_restart", !configured)
	return after, nil
}

// setCapacity resizes the engine and the job pool. The other admission limits ask the engine each time.
func (n *Node) setCapacity(to membership.Capacity) error {
	if to.Devices != nil {
		if err := n.setDevices(to.Devices); err != nil {
			return err
		}
	}
	if to.Workers != 0 {
		n.engine.SetCores(to.Workers)
	}
	n.jobs.Resize(n.jobLimits())
	return nil
}

func (n *Node) setDevices(names []string) error {
	var gpus []onnx.Device
	for i, name := range names {
		gpu, isGPU := onnx.ParseCUDA(name)
		switch {
		case slices.Contains(names[:i], name):
			return problem.New(problem.BadValue, "the device %s is named twice", name).WithField("devices")
		case name == "cpu":
		case !isGPU:
			return problem.New(problem.BadValue, "unknown device %.16q: use cpu, or cuda:0 for the first GPU", name).WithField("devices")
		case n.CUDAError != nil:
			return problem.New(problem.ClusterState, "the node cannot add a GPU until it restarts with a usable CUDA pack: %v", n.CUDAError)
		case n.GPUs == nil:
			return problem.New(problem.ClusterState, "the node cannot add a GPU, because it was started without the CUDA pack: restart it with --runtime")
		default:
			gpus = append(gpus, n.GPUs.Device(gpu))
		}
	}
	if n.GPUs == nil {
		return n.engine.SetDevices(nil, true)
	}
	if err := n.GPUs.NoteInUse(slices.Concat(n.engine.DeviceNames(), names)); err != nil { // loading may crash the process
		return err
	}
	err := n.engine.SetDevices(gpus, slices.Contains(names, "cpu"))
	if failed := n.GPUs.NoteInUse(n.engine.DeviceNames()); failed != nil {
		n.Log.Warn("the devices in use could not be noted for the next start", "error", failed)
	}
	if err == nil {
		return nil
	}
	if now := n.engine.DeviceNames(); len(now) != len(names) || slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(now, name) }) {
		return problem.New(problem.ClusterState, "the devices were not changed: %v", err)
	}
	n.Log.Warn("the memory of a removed GPU could not be freed", "error", err)
	return nil
}

func (n *Node) capacity() membership.Capacity {
	return membership.Capacity{Workers: n.engine.Cores(), Devices: n.engine.DeviceNames()}
}

// jobLimits returns the size of the job pool and of its queue.
func (n *Node) jobLimits() (workers, queue int) {
	workers = n.engine.Workers() + 1 // as many as the verifier admits
	return workers, cmp.Or(n.Queue, 32*workers)
}
