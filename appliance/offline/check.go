package offline

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"gatehouse/appliance/base/datadir"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Report is the result of checking a data directory.
type Report struct {
	Cluster  string          `json:"cluster"`
	Node     string          `json:"node"`
	Index    uint64          `json:"applied_index"`
	Hash     string          `json:"state_hash"`
	Logs     []LogSize       `json:"logs"`
	Blobs    int             `json:"blobs"`
	Orphans  int             `json:"orphans"` // unreferenced blobs, which the node deletes automatically
	Findings []state.Finding `json:"findings"`
	Notes    []string        `json:"notes,omitempty"`
}

// LogSize holds the size and root hash of an audit log.
type LogSize struct {
	Origin string `json:"origin"`
	Size   uint64 `json:"size"`
	Root   string `json:"root"`
}

// Check verifies the data directory of a stopped node. It checks rows against their checksums and each other,
// audit trees against their leaves and signed checkpoints, and blobs against their names. It needs no key.
func Check(ctx context.Context, dir string, progress func(what string, done, total int)) (*Report, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	f, err := datadir.ReadNode(dir)
	if err != nil {
		return nil, err
	}
	if f == nil {
		return nil, fmt.Errorf("%w: there is no node in %s", datadir.ErrData, dir)
	}
	lock, err := disk.Lock(filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	s, err := state.Open(filepath.Join(dir, "state.db"), false)
	if errors.Is(err, state.ErrDamaged) {
		return nil, fmt.Errorf("%w; start the node, which repairs itself from its peers; without peers, run 'gatehouse restore' into a new directory", err)
	}
	if err != nil {
		return nil, err
	}
	defer s.Close()
	blobs, err := blob.Open(dir, blob.Config{})
	if err != nil {
		return nil, err
	}
	k, err := keys.Open(dir, f.Cluster)
	if err != nil {
		return nil, err
	}
	r := &Report{Cluster: f.Cluster, Node: f.Node, Findings: []state.Finding{}}
	index, hash := s.Applied()
	r.Index, r.Hash = index, fmt.Sprintf("%x", hash)
	var backups state.Backups
	backed := s.View(func(v *state.View) (err error) { backups, err = v.Backups(); return err }) == nil && backups[0] != nil
	absent := 0
	found, err := s.Check(ctx, func(name string) error {
		err := blobs.Check(ctx, name)
		if backed && errors.Is(err, blob.ErrNotFound) { // after a restore, all blobs are missing
			absent++
			return nil
		}
		return err
	}, func(done, total int) { progress("state", done, total) })
	if err != nil {
		return nil, err
	}
	r.Findings = append(r.Findings, found...)
	if covered, err := state.Read(s, func(v *state.View) (bool, error) { return v.HasChecksums(), nil }); err == nil && !covered {
		r.Notes = append(r.Notes, "rows get checksums after 'gatehouse cluster finalise': until then, an altered value may pass this check")
	}
	if absent > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%d pictures are not here: the node fetches them from the other nodes or from the backup", absent))
	}
	tiered, err := state.Read(s, (*state.View).TieredPictures)
	if err == nil && tiered > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%d pictures are in the storage tier and were not checked: the running cluster scrubs them", tiered))
	}
	if err := r.countOrphans(ctx, s, blobs); err != nil {
		return nil, err
	}
	kept, err := filepath.Glob(filepath.Join(dir, preRecoveryPrefix+"*"))
	if err != nil {
		return nil, err
	}
	for _, folder := range kept {
		r.Notes = append(r.Notes,
			fmt.Sprintf("%s contains the node's files from before a recovery, including data of people erased since then: delete it once nobody needs it",
				folder))
	}
	return r, r.checkLogs(s, k, filepath.Join(dir, "audit", "last-signed"))
}

func (r *Report) countOrphans(ctx context.Context, s *state.State, blobs *blob.Store) error {
	return blobs.Walk(ctx, func(name string, _ int64) error {
		r.Blobs++
		return s.View(func(v *state.View) error {
			if !v.IsLocalBlob(name) {
				r.Orphans++
			}
			return nil
		})
	})
}

// checkLogs compares the audit logs with their last signed checkpoints.
func (r *Report) checkLogs(s *state.State, k *keys.Store, signed string) error {
	signer, err := audit.OpenSigner(signed, k.Signers)
	if err != nil {
		return err
	}
	names, err := state.Read(s, (*state.View).AllLogs)
	if err != nil {
		return err
	}
	for _, name := range names {
		log := s.Log(name)
		h, err := log.Head()
		if err != nil {
			return err
		}
		root, err := audit.Root(h.Size, log)
		if err != nil { // already reported by the state check
			continue
		}
		r.Logs = append(r.Logs, LogSize{h.Origin, uint64(h.Size), root.String()})
		if strings.Contains(name, "/") { // a closed log is no longer signed
			continue
		}
		err = signer.Check(h.Origin, h.Size, log)
		switch {
		case errors.Is(err, audit.ErrRollback):
			// After a crash, the newest entries are only in the Raft log until the next start.
			r.Notes = append(r.Notes, fmt.Sprintf("%v; if the node was killed, start it once and check again", err))
		case err != nil:
			r.Findings = append(r.Findings, state.Finding{Kind: "signed", Where: h.Origin, What: err.Error()})
		}
	}
	return nil
}
