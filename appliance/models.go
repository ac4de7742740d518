package appliance

import (
	"context"
	"path/filepath"
	"time"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/engine"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// gpuPatience is how long a start waits for one model on a GPU. One that hangs, or builds its plans, must not keep the node down.
const gpuPatience = 10 * time.Second

// openModels loads the inference runtime, and the packs that the state named when the node stopped.
func (n *Node) openModels(ctx context.Context) (err error) {
	c := n.Config.Engine
	n.Config.Engine.Runtime = onnx.Config{} // this frees 30 MB once the runtime is loaded
	own := c.Pack
	if len(n.Builtin) > 0 && own == n.Builtin[0] {
		own = nil
	}
	c.Pack = nil // the engine would keep that pack's models in memory after its retirement
	c.Runtime.Placed = n.logPlacements
	c.Runtime.Patience = gpuPatience
	if n.engine, err = engine.Open(c); err != nil {
		return err
	}
	n.models = packs.NewRegistry(packs.Config{State: n.state, Engine: n.engine, Builtin: n.Builtin, Own: own,
		Dir: filepath.Join(n.Data, "models"), Blobs: n.blobs, Copies: n.replica, Assets: packs.TrialAssets(c.Decoders),
		HasSpace: n.hasSpace, Memory: n.Memory, Faces: n.countFaces, OnChange: n.onPacksChanged, Log: n.Log})
	if index, _ := n.state.Applied(); n.joined && index == 0 { // the cluster has yet to say which pack it uses
		return nil
	}
	return n.loadPacks(ctx)
}

// loadPacks loads the packs at the start. A node that is stopped meanwhile does not wait for a GPU, which may take minutes.
func (n *Node) loadPacks(ctx context.Context) error {
	defer context.AfterFunc(ctx, n.engine.AbandonDevices)()
	return n.models.LoadPresent(ctx)
}

func (n *Node) logPlacements(rows []onnx.Placement) {
	for _, p := range rows {
		log := n.Log.Info
		if p.Wrong {
			log = n.Log.Error
		}
		log("model placement", "model", p.Model, "device", p.Device, "precision", p.Precision, "single", p.Single, "per_picture", p.PerPicture,
			"batch", p.Batch, "agreement", p.Agreement, "placed", p.Placed, "why", p.Why)
	}
}

func (n *Node) countFaces() (faces int) {
	if n.open.Load() {
		faces, _ = n.faces.Size()
	}
	return faces
}

// onPacksChanged wakes the services that depend on the packs, and records the packs that were loaded. A node that
// lacks the active pack gives its jobs to the others.
func (n *Node) onPacksChanged(ctx context.Context, loaded []*packs.Pack) {
	ready, _ := n.models.Ready()
	n.blockWorkers()
	n.faces.Wake()
	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	if !ready && n.members.AssignOther() != n.proposer.Node {
		if err := n.pipeline.HandOver(ctx, n.members.AssignOther); err != nil {
			n.Log.Warn("waiting jobs could not be given to another node", "error", err)
		}
	}
	for _, p := range loaded {
		if err := n.proposeAsNode(ctx, command.Type_RECORD, nil, loadEvent(p)); err != nil {
			n.Log.Warn("the load of a model pack could not be recorded in the audit log", "pack", p.Ref.Name, "error", err)
		}
	}
}

func loadEvent(p *packs.Pack) *command.Event {
	e := &command.Event{Action: string(audit.ModelLoad), ObjectType: "pack", ObjectId: p.Pack().ID, Result: string(audit.OK),
		Facts: map[string]string{"pack": p.Ref.Name, "model": p.Model()}}
	for _, net := range p.Networks() {
		e.Models = append(e.Models, net.Model.Name+"@"+net.Model.SHA256)
	}
	return e
}

// packStatuses returns the packs that each member has loaded, this node first.
func (n *Node) packStatuses() []packs.NodeStatus {
	all := []packs.NodeStatus{{Node: n.proposer.Node, Name: n.Name, Reachable: true, Status: n.models.Status()}}
	for _, node := range n.directory.Others(n.proposer.Node) {
		r, reachable := n.members.LastReport(node)
		all = append(all, packs.NodeStatus{Node: node, Name: n.directory.Name(node), Reachable: reachable, Status: r.Packs})
	}
	return all
}

// newRollout returns the monitor of a model migration's shadow and canary.
func (n *Node) newRollout() *models.Monitor {
	return models.NewMonitor(models.MonitorConfig{Store: n.records, Models: n.models, Policies: n.policies, IsLeader: n.raft.IsLeader,
		IsBusy: func() bool {
			s := n.jobs.Stats()
			return s.Waiting+s.Batch > 0 || s.Running >= s.Workers
		},
		GallerySize: func(tenant string) (int64, error) {
			s, err := n.faces.Stats(tenant)
			if err != nil {
				return 0, err
			}
			return int64(s.Subjects.Templates + s.Subjects.Fallback + s.Subjects.Others), nil
		},
		RollBack: func(ctx context.Context, revision uint64, reason string) error {
			return models.RollBackCanary(ctx, n.proposer, revision, reason)
		}})
}

// templateSpace returns the model of the templates that the cluster searches.
func (n *Node) templateSpace() (string, error) {
	spaces, err := faces.SpacesOf(n.models)()
	if err != nil {
		return "", err
	}
	return spaces[0].Model, nil
}
