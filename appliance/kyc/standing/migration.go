package standing

import (
	"context"
	"time"

	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/walk"
	"gatehouse/store/state"
)

// MigrationKind is the kind of the migrations' jobs.
const MigrationKind = "migration"

// migrateWithin is the deadline of a migration, during which its tenant is closed.
const migrateWithin = 24 * time.Hour

// Migrations returns the source of the jobs that turn what earlier versions have stored into findings, and then into records.
// They run on the leader, and keep their progress in the state.
func (s *Service) Migrations(leading func() bool) walk.Source {
	return func() (all []walk.Job, err error) {
		runsHere := leading() && !s.Store.Keys.Sealed()
		err = s.Store.State.View(func(v *state.View) error {
			if barrier.CheckCluster(v) != nil {
				return nil
			}
			tenants, err := v.Tenants()
			for _, t := range tenants {
				name, run := s.dueMigration(v, t.Id)
				if run == nil || s.Store.Keys.TenantLocked(t.Id, t.Key) { // a lock has its own alarm
					continue
				}

				j := walk.Job{Key: walk.Key{Kind: MigrationKind, Tenant: t.Id, Name: name}, Priority: walk.Urgent, Within: migrateWithin}
				if runsHere {
					j.Run = func(ctx context.Context, w *walk.Worker) error { return run(ctx, w, t.Id) }
				}
				all = append(all, j)
			}
			return err
		})
		return all, err
	}
}

func (s *Service) dueMigration(v *state.View, tenant string) (name string, run func(context.Context, *walk.Worker, string) error) {
	if _, isFiled := v.Filing(tenant); !isFiled {
		return "findings", s.fileAll
	}
	if _, isRecorded := v.Recording(tenant); !isRecorded {
		return "records", s.storeRecords
	}
	return "", nil
}
