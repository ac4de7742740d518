package state

import (
	"fmt"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/eventlog"
)

// QuorumLost is the reason recorded for an epoch that a quorum recovery starts.
const QuorumLost = "quorum_lost"

// SinceLocations is the version from which members and votes have a location.
const SinceLocations = 5

// isRestore reports whether an epoch with this reason began on a new disk. The nodes keep their disks in a recovery,
// and if they continue after a rollback.
func isRestore(reason string) bool { return reason != QuorumLost && reason != RollbackReason }

// A DataDirRecord describes one data directory of a node, and its period of use. A restored node takes the id
// of a former node, so a node may have had several directories.
type DataDirRecord struct {
	Node, Name string // Name is empty if Replaced is set, because the new server may have the name by now
	SinceNs    int64  // 0 means since the cluster was bootstrapped
	UntilNs    int64  // 0 if still in use
	Replaced   bool   // retired by a restore, rather than by the removal of the node
}

// DataDirRecords returns every data directory that the cluster has used, sorted by node and then by time.
func (s *State) DataDirRecords() ([]DataDirRecord, error) {
	var nodes []*command.Member
	var founded *command.Found
	var epoch uint64
	err := s.View(func(v *View) (err error) {
		if founded, err = v.BootstrapRecord(); err != nil {
			return err
		}
		epoch = v.Epoch()
		nodes, err = v.Members()
		return err
	})
	if err != nil {
		return nil, err
	}
	restores, err := s.loadRestoreEvents(epoch)
	if err != nil {
		return nil, err
	}
	if len(nodes) == 0 { // a single node without a peer port has no member row
		nodes = append(nodes, &command.Member{Id: founded.Node})
	}
	var all []DataDirRecord
	for _, m := range nodes {
		since := m.JoinedNs
		if m.Id == founded.Node { // the first node may have run for years before it became a member
			since = 0
		}
		for _, r := range restores {
			if r.Node == m.Id {
				all = append(all, DataDirRecord{Node: m.Id, SinceNs: since, UntilNs: int64(r.TS), Replaced: true})
				since = int64(r.TS)
			}
		}
		all = append(all, DataDirRecord{Node: m.Id, Name: m.Name, SinceNs: since, UntilNs: m.RemovedNs})
	}
	return all, nil
}

// loadRestoreEvents returns the first audit event of each epoch that a restore has started. The event names
// the restored node and the time. No row records those two, but every release has written the event.
func (s *State) loadRestoreEvents(newest uint64) (all []*audit.Leaf, err error) {
	for epoch := uint64(2); epoch <= newest; epoch++ {
		first, err := s.loadFirstEvent(epoch)
		if err != nil {
			return nil, err
		}
		if isRestore(first.Reason) {
			all = append(all, first)
		}
	}
	return all, nil
}

func (s *State) loadFirstEvent(epoch uint64) (*audit.Leaf, error) {
	b, err := s.Log(eventlog.EpochLogName(audit.System, epoch)).Leaf(0)
	if err != nil {
		return nil, fmt.Errorf("read the first event of epoch %d: %w", epoch, err)
	}
	first, err := audit.DecodeLeaf(b)
	if err != nil {
		return nil, fmt.Errorf("decode the first event of epoch %d: %w", epoch, err)
	}
	return first, nil
}

// sinceClusterTrust is the version from which the API's CA, the seal policy and emergency credentials exist.
const sinceClusterTrust = 6

// SupportsClusterTrust reports whether the active version allows the API's CA, the cluster's shares, the seal policy and
// emergency credentials.
func (v *View) SupportsClusterTrust() bool { return v.Version() >= sinceClusterTrust }
