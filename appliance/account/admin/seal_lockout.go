package admin

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// This file refuses the requests after which nobody could unseal a node.

// requireOwnSlots refuses to remove the cluster's last shares while they may be all that unseals a node.
func (s *Service) requireOwnSlots(ctx context.Context, shares string) error {
	if _, err := s.Keys.SpareSlot(ctx, shares, s.token()); err != nil {
		return s.sealProblem(err)
	}
	nodes, err := s.MayNeedShares()
	if len(nodes) > 0 {
		return problem.New(problem.LastOne, "the only shares cannot be removed while %s may need them: down, sealed, or with a failing key file or HSM",
			strings.Join(nodes, ", ")).
			WithAdvice("repair that, or add other shares first with 'gatehouse seal add shamir --cluster'")
	}
	return err
}

// requireWayToNewShares refuses to remove the last shares if nobody is left to approve new ones.
func (s *Service) requireWayToNewShares() error {
	hasGoneLive, err1 := state.Read(s.State, (*state.View).HasAnyGoneLive)
	hasTwo, err2 := state.Read(s.State, (*state.View).HasTwoPlatformAdmins)
	if err := cmp.Or(err1, err2); err != nil || hasTwo || !hasGoneLive {
		return err
	}
	return problem.New(problem.LastOne, "the only shares cannot be removed while the cluster has one administrator, who cannot add others alone").
		WithAdvice("first use them with 'gatehouse emergency-access', and appoint a second administrator")
}

// requireWayToUnseal refuses to wipe the keys from memory while that is their only copy.
func (s *Service) requireWayToUnseal(ctx context.Context) error {
	if slices.ContainsFunc(s.Keys.Status().Slots, func(slot keys.Slot) bool { return slot.Kind != keys.File }) {
		return nil
	}
	if _, err := s.Keys.SpareSlot(ctx, "", nil); err != nil {
		return problem.New(problem.ClusterState, "nobody could unseal the node again, because none of its key files opens").WithCause(err).
			WithAdvice("put the file back, or add a slot with 'gatehouse seal add'")
	}
	return nil
}

// checkKeyFilePlace refuses the folders within the data directory, some of which the node empties when it starts.
func (s *Service) checkKeyFilePlace(path string) error {
	data, err := os.Stat(s.Data)
	if err != nil {
		return fmt.Errorf("looking for the data directory: %w", err)
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil // Creating the file will say what is wrong.
	}
	for dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		if above, err := os.Stat(dir); err == nil && os.SameFile(above, data) {
			return problem.New(problem.BadValue, "the node may delete files in the folders of its data directory").WithField("path").
				WithAdvice("put the key file on another medium")
		}
	}
	return nil
}
