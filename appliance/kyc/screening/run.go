package screening

import (
	"context"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// loadEvery is how often lists are preloaded.
const loadEvery = time.Minute

// Run preloads the active lists until ctx is done, so that the first search need not wait. It also offers
// the rescreening and the forecasts to the scheduler.
func (s *Service) Run(ctx context.Context) {
	s.Walks.Add(s.RescreeningJobs, s.fullRescreeningJobs, s.forecastJobs)
	for range task.Every(ctx, loadEvery, s.cache.wake) {
		if !s.Keys.Sealed() {
			err := s.preloadLists(ctx)
			if !errors.Is(err, keys.ErrSealed) && !errors.Is(err, ErrLoading) {
				s.cache.mu.Lock()
				s.cache.tried = true
				s.cache.mu.Unlock()
			}
		}
	}
}

// Wake triggers the loading of newly activated lists, and their rescreening.
func (s *Service) Wake() {
	task.Signal(s.cache.wake)
	s.Walks.Wake()
}

// Open reloads the lists after the node is unsealed.
func (s *Service) Open() {
	s.cache.open()
	s.Wake()
}

// Drop removes all lists from memory when the node is sealed.
func (s *Service) Drop() { s.cache.drop() }

// DropTenant removes the lists of a locked tenant from memory. The plan of its full rescreening goes within a second.
func (s *Service) DropTenant(tenant string) {
	s.cache.prune(tenant, nil)
	s.cache.forget(tenant)
}

func (s *Service) preloadLists(ctx context.Context) error {
	all, err := s.unlockedTenants()
	if err != nil {
		return err
	}
	corrected, err := s.isCorrected()
	if corrected {
		s.cache.dropProvisional()
	}
	errs := []error{err}
	for _, t := range all {
		if lists, err := s.loadLists(t.Id); err == nil { // activeLists reports the error
			s.cache.prune(t.Id, lists)
		}
		lists, err := s.activeLists(t.Id)
		if len(lists) == 0 {
			s.cache.forget(t.Id)
		} else if err == nil {
			_, err = s.cache.get(ctx, t.Id, lists) // listCache.load logs any error
		}
		if !errors.Is(err, keys.ErrLocked) { // locked meanwhile, which must not keep the node from being ready
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (s *Service) tenants() ([]*command.Tenant, error) {
	return state.Read(s.State, (*state.View).Tenants)
}

// unlockedTenants returns the tenants whose lists and customers this node can decrypt. The others' work waits.
func (s *Service) unlockedTenants() ([]*command.Tenant, error) {
	all, err := s.tenants()
	return slices.DeleteFunc(all, func(t *command.Tenant) bool { return s.Keys.TenantLocked(t.Id, t.Key) }), err
}

// Ready reports whether the lists that were active at startup are loaded, and if not, why. A list that fails
// to load does not block readiness, because the rules handle that case.
func (s *Service) Ready() (bool, string) {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	if s.cache.tried {
		return true, ""
	}
	return false, ErrLoading.Error()
}
