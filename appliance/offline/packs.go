package offline

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gatehouse/store/backup"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (r *rebuiltState) models() (*command.Models, error) {
	return state.Read(r.State, (*state.View).Models)
}

// restorePacks copies the files of imported model packs into dir, and returns the packs of which the backup lacks
// an intact part. Pictures are fetched later, but a node can verify nobody without its pack.
func (o *openedBackup) restorePacks(ctx context.Context, dir string, m *command.Models) (lost []*command.ModelPack, err error) {
	if len(state.PackBlobs(m)) == 0 {
		return nil, nil
	}
	blobs, err := blob.Open(dir, blob.Config{})
	if err != nil {
		return nil, err
	}
	for _, p := range []*command.ModelPack{m.Active, m.Other} {
		complete := true
		for i, name := range p.GetBlobs() {
			err := o.archive.ReadPicture(ctx, name, func(f backup.File) error { return blobs.Import(ctx, name, f, f.Size) })
			if errors.Is(err, backup.ErrMissing) || errors.Is(err, backup.ErrDamaged) || errors.Is(err, blob.ErrMismatch) || errors.Is(err, blob.ErrEmpty) {
				complete = false
			} else if err != nil {
				return nil, fmt.Errorf("model pack %s: %w", p.Name, err)
			}
			o.Progress("model pack "+p.Name, i+1, len(p.Blobs))
		}
		if !complete {
			lost = append(lost, p)
		}
	}
	return lost, nil
}

// restorePacksFor is restorePacks for a node that is meant to run. It refuses a backup without the active pack,
// unless the operator accepts the loss.
func (o *openedBackup) restorePacksFor(ctx context.Context, s *rebuiltState, out *RestoreResult) error {
	m, err := s.models()
	if err != nil {
		return err
	}
	lost, err := o.restorePacks(ctx, out.Data, m)
	for _, p := range lost {
		if p == m.Active && !o.AcceptLoss {
			return fmt.Errorf("%w: an intact file of the active model pack %s (SHA-256 %x). If you have that file, restore with --accept-loss "+
				"and start the node with --models FILE", backup.ErrMissing, p.Name, p.Sha256)
		}
		out.MissingPacks = append(out.MissingPacks, p.Name)
	}
	return err
}

// verifyPacks reads the files of the imported packs in full. A pack that is younger than grace may be incomplete.
func (o *openedBackup) verifyPacks(ctx context.Context, dir string, s *rebuiltState, grace time.Duration) error {
	m, err := s.models()
	if err != nil {
		return err
	}
	lost, err := o.restorePacks(ctx, dir, m)
	for _, p := range lost {
		if young := p == m.Other && s.until.Sub(time.Unix(0, m.ChangedNs)) < grace; !young {
			return fmt.Errorf("%w: an intact file of the model pack %s. If the cluster runs, 'gatehouse backup now' writes missing parts again",
				backup.ErrMissing, p.Name)
		}
	}
	return err
}
