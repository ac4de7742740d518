package appliance

import (
	"context"

	"gatehouse/appliance/kyc/models"
)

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
