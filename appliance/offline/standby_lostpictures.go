package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"gatehouse/store/backup"
	"gatehouse/store/state"
)

// absence describes a picture of which the backup had no intact copy.
type absence struct {
	damaged bool
	sinceNs int64 // when the state got the picture, by the cluster's clock
}

// notePicture records the outcome of syncPicture.
func (s *Standby) notePicture(name string, fault error) error {
	p := &s.pictures
	if fault == nil {
		p.locked(func() { delete(p.absent, name) })
		return nil
	}
	var added, now int64
	if err := s.state.View(func(v *state.View) (err error) { now = v.Time(); added, err = v.PictureAdded(name); return err }); err != nil {
		return err
	}
	p.locked(func() {
		if _, has, _ := s.blobs.Exists(name); has { // a promotion has fetched it meanwhile
			return
		}
		p.absent[name] = absence{damaged: !errors.Is(fault, backup.ErrMissing), sinceNs: cmp.Or(added, p.absent[name].sinceNs, now)}
	})
	return nil
}

// lostPictures counts the pictures that are damaged in the backup or long overdue there, and names a random
// sample of them. It goes by the time of the state's last entry: the pictures of a site's last seconds may never
// arrive, and must not hold up a promotion however long ago that was.
func (s *Standby) lostPictures() (n int, sample []string) {
	s.mu.Lock()
	overdue := s.progress.Until.Add(-s.Watch).UnixNano()
	s.mu.Unlock()
	s.pictures.locked(func() {
		for name, a := range s.pictures.absent {
			if a.damaged || a.sinceNs < overdue {
				if n++; n <= backup.MaxNeededPictures {
					sample = append(sample, name)
				}
			}
		}
	})
	return n, sample
}

func describeLostPictures(n int) string {
	if n == 1 {
		return "1 picture is damaged or missing in the backup"
	}
	return fmt.Sprintf("%d pictures are damaged or missing in the backup", n)
}

// checkNoLostPictures refuses a promotion that would lose pictures which the old site may still have. It first
// tries a batch of the outstanding ones, which may have been repaired or not been read yet.
func (s *Standby) checkNoLostPictures(ctx context.Context) error {
	var names []string
	s.pictures.locked(func() {
		for name := range s.pictures.absent {
			names = append(names, name)
		}
		for name := range s.pictures.changed {
			names = append(names, name)
		}
	})
	if err := s.syncPictures(ctx, names[:min(len(names), pictureBatch)]); err != nil {
		s.Log.Warn("the standby cannot fetch its last pictures, and leaves them to the node", "error", err)
	}
	if n, _ := s.lostPictures(); n > 0 {
		return fmt.Errorf("%s, and the standby has no copy: let the old site repair the backup, or promote with --accept-loss", describeLostPictures(n))
	}
	return nil
}
