package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/semver"

	"gatehouse/installer"
)

// Server is the server being upgraded.
type Server struct {
	installer.Layout
	Nodes Cluster
	// Restart restarts the node through its service manager.
	Restart func(context.Context) error
	// MaxVersion returns the newest command version that a binary supports.
	MaxVersion func(ctx context.Context, binary string) (int, error)
	// Test runs a binary's self-test on this server.
	Test func(ctx context.Context, binary string) error
	// Prepare gives a release what it needs besides its binary, before the node is touched. Error: ErrUnfit.
	Prepare func(ctx context.Context, version string) error
	// Progress returns figures, by any names, that rise while the node stops or starts. It leaves out those that cannot be read.
	Progress func(context.Context) map[string]int64
	Logf     func(format string, args ...any)
}

const (
	// stableTime is how long a node must stay healthy, as before a promotion to voter.
	stableTime = 10 * time.Second
	// drainTimeout limits the wait for running verifications, which take seconds. Another node takes over any
	// that remain.
	drainTimeout = time.Minute
	pollInterval = time.Second
)

// Apply upgrades the node to the newest release on this server. If the node does not become healthy, it rolls
// back.
func (s *Server) Apply(ctx context.Context) error {
	to, err := s.newestRelease()
	if err != nil {
		return err
	}
	was, err := s.Current()
	if err != nil {
		return err
	}
	if was == "" {
		return fmt.Errorf("%w that the service runs: run 'gatehouse install' first", ErrNoRelease)
	}
	now, err := s.awaitStatus(ctx)
	if err != nil {
		return err
	}
	if s.alreadyRuns(now, was, to) {
		return nil
	}
	if err := s.checkCompatible(ctx, to, now); err != nil {
		return err
	}
	if err := s.Test(ctx, s.Binary(to)); err != nil {
		return unfitError(to, err)
	}
	if was != to { // otherwise this resumes an interrupted upgrade
		if err := now.checkLeaderLast(to); err != nil {
			return err
		}
	}
	if err := s.Prepare(ctx, to); err != nil {
		return err
	}
	if err := s.drain(ctx, now, was == to); err != nil {
		return err
	}
	err = s.switchAndWait(ctx, to, &now.Self)
	if errors.Is(err, ErrUnhealthy) {
		return errors.Join(err, s.revertFailedUpgrade(ctx, now))
	}
	if err != nil {
		return err
	}
	return s.undrain(ctx, to)
}

// RollBackToPrevious rolls the node back to the previous release.
func (s *Server) RollBackToPrevious(ctx context.Context) error {
	to, err := s.rollbackTarget()
	if err != nil {
		return err
	}
	was, err := s.Current()
	if err != nil {
		return err
	}
	now, err := s.awaitStatus(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	if errors.Is(err, ErrDenied) {
		return err
	}
	if err == nil {
		if now.Quorum && s.alreadyRuns(now, was, to) {
			return nil
		}
		if err := s.checkCompatible(ctx, to, now); err != nil {
			return err
		}
	}
	unasked := err != nil
	if err := s.Prepare(ctx, to); err != nil {
		return err
	}
	if unasked || !now.Quorum {
		// The release itself may be the cause. There is no quorum to ask, and nothing to lose.
		s.Logf("the cluster has no quorum or does not respond, so this server rolls back without draining")
	} else if err := s.drain(ctx, now, was == to); err != nil {
		return err
	}
	err = s.switchAndWait(ctx, to, nil)
	if errors.Is(err, ErrUnhealthy) && unasked && was != to {
		if _, silent := s.Nodes.Status(ctx); silent != nil { // for example, if the upgrade was finalised
			s.Logf("release %s does not start, so this server stays with release %s", to, was)
			return errors.Join(err, s.switchAndWait(ctx, was, nil))
		}
	}
	if err != nil {
		return err
	}
	return s.undrain(ctx, to)
}

// NextStep returns the next step for the operator of this server, or "" if there is none.
func (s *Server) NextStep(now *ClusterStatus) (string, error) {
	to, err := s.newestRelease()
	if errors.Is(err, ErrNoRelease) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	was, err := s.Current()
	if err != nil || was == to && now.Self.Up && now.Self.Release == to && !now.Self.Draining {
		return "", err
	}
	if was != to {
		if err := cmp.Or(now.checkNoneDraining(), now.checkOthersHealthy(), now.checkLeaderLast(to)); err != nil {
			return err.Error(), nil
		}
	}
	return "run 'gatehouse upgrade apply' for release " + to, nil
}

// awaitStatus returns the cluster's status, retrying briefly. A node that has just started does not know the
// other nodes yet, and a follower learns a moment late that the previous server has finished.
func (s *Server) awaitStatus(ctx context.Context) (*ClusterStatus, error) {
	for end, again := time.Now().Add(stableTime), false; ; again = true {
		now, err := s.Nodes.Status(ctx)
		if err == nil && now.Quorum && (again || now.checkNoneDraining() == nil) || errors.Is(err, ErrDenied) || time.Now().After(end) {
			return now, err
		}
		if err := pause(ctx); err != nil {
			return nil, err
		}
	}
}

// newestRelease returns the newest release on this server.
func (s *Server) newestRelease() (string, error) {
	all, err := s.Releases()
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("%w: run 'gatehouse upgrade stage FILE' first", ErrNoRelease)
	}
	if err != nil {
		return "", err
	}
	return slices.MaxFunc(all, CompareVersions), nil
}

// rollbackTarget returns the older of the current and previous releases, so that rolling back twice does not
// go forward.
func (s *Server) rollbackTarget() (string, error) {
	current, err1 := s.Current()
	previous, err2 := s.Previous()
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	if current == "" || previous == "" {
		return "", fmt.Errorf("%w to go back to", ErrNoRelease)
	}
	return slices.MinFunc([]string{current, previous}, CompareVersions), nil
}

// CompareVersions orders release versions, oldest first.
func CompareVersions(a, b string) int { return semver.Compare("v"+a, "v"+b) }

func (s *Server) alreadyRuns(now *ClusterStatus, was, to string) bool {
	if was != to || !now.Self.Up || now.Self.Release != to || now.Self.Draining {
		return false
	}
	s.Logf("this server runs release %s", to)
	return true
}

func unfitError(release string, cause error) error {
	return fmt.Errorf("release %s %w, so the node keeps its current one; fix this, and run the command again: %w", release, ErrUnfit, cause)
}

// checkCompatible returns an error unless the release serves under the cluster's active version: its own, or the one before.
func (s *Server) checkCompatible(ctx context.Context, to string, now *ClusterStatus) error {
	known, err := s.MaxVersion(ctx, s.Binary(to))
	if err != nil {
		return unfitError(to, err)
	}
	if known < now.Active {
		return fmt.Errorf("%w than %s, which would stop at the first log entry that it does not support: keep the current release, or upgrade to a newer one",
			ErrFinalised, to)
	}
	if now.Active < known-1 {
		return fmt.Errorf("%w: release %s serves only from command version %d on, and %d is active: finalise the release that runs now, "+
			"or see 'gatehouse manual upgrade'", ErrNotNow, to, known-1, now.Active)
	}
	return nil
}

// drain marks the node as draining, transfers leadership, and waits for its jobs to finish.
func (s *Server) drain(ctx context.Context, now *ClusterStatus, begun bool) error {
	if len(now.Others) == 0 {
		return nil
	}
	if !begun { // checked first, so that nobody is told to start a node that is down for its own upgrade
		if err := now.checkNoneDraining(); err != nil {
			return err
		}
	}
	if now.Self.Up {
		if err := now.checkOthersHealthy(); err != nil {
			return err
		}
	}
	now, err := s.Nodes.Drain(ctx, true)
	if err != nil {
		return err
	}
	if !begun {
		// If two servers start at once, only the server whose drain was committed second sees the other drain
		// here.
		if err := now.checkNoneDraining(); err != nil {
			return s.abortDrain(ctx, err)
		}
	}
	if now.Self.Leads && now.hasOtherVoter() {
		s.Logf("another node takes over leadership")
		if err := s.Nodes.HandOver(ctx); err != nil {
			return s.abortDrain(ctx, err)
		}
	}
	for end := time.Now().Add(drainTimeout); now.Self.Jobs > 0 && time.Now().Before(end); {
		s.Logf("verifications in progress here: %d", now.Self.Jobs)
		if err := pause(ctx); err != nil {
			return err
		}
		if now, err = s.Nodes.Status(ctx); err != nil {
			return err
		}
	}
	return nil
}

// abortDrain ends the drain when nothing has been changed. It returns the error why, joined with any error of
// its own.
func (s *Server) abortDrain(ctx context.Context, why error) error {
	_, err := s.Nodes.Drain(ctx, false)
	return errors.Join(why, err)
}

// switchAndWait switches to a release and waits until the node is healthy. An upgrade must not add problems
// that the node did not have before. That is not checked on a rollback, where the older release is itself
// reported as a problem.
func (s *Server) switchAndWait(ctx context.Context, to string, before *Member) error {
	if err := s.SwitchRelease(to); err != nil {
		return err
	}
	advancing, stop := s.untilStalled(ctx)
	defer stop()
	if now, err := s.Nodes.Status(ctx); err != nil || !now.Self.Up || now.Self.Release != to {
		s.Logf("restarting the node with release %s", to)
		// A service manager may wait until the node is ready, however long that takes.
		err := s.Restart(advancing)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrUnhealthy, cmp.Or(context.Cause(advancing), err))
		}
	}
	since, said := time.Time{}, ""
	for {
		err := s.checkHealth(ctx, to, before)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, ErrSealed):
			return err
		case err != nil && advancing.Err() != nil:
			return fmt.Errorf("%w: %w: %w", ErrUnhealthy, context.Cause(advancing), err)
		case err != nil:
			since = time.Time{}
			if err.Error() != said {
				said = err.Error()
				s.Logf("waiting: %s", said)
			}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= stableTime:
			return nil
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// checkHealth returns why the node is not healthy yet, or nil.
func (s *Server) checkHealth(ctx context.Context, to string, before *Member) error {
	now, err := s.Nodes.Status(ctx)
	if err != nil {
		return err
	}
	m := &now.Self
	switch {
	case !m.Up || m.Release != to:
		return errors.New("the node has not started yet")
	case m.Sealed:
		return fmt.Errorf("%w: run 'gatehouse unseal' for it, with --file, --hsm, --passphrase-file FILE or --share-file FILE, "+
			"and then this command again", ErrSealed)
	case m.unavailableReason() != "":
		return errors.New("the node is catching up")
	}
	for _, t := range m.Trouble {
		if before != nil && !before.hadTrouble(t) {
			return errors.New(t)
		}
	}
	return s.Nodes.Ready(ctx)
}

// revertFailedUpgrade reverts an upgrade that did not become healthy. A single-node cluster cannot be queried
// then, so the earlier status is used.
func (s *Server) revertFailedUpgrade(ctx context.Context, last *ClusterStatus) error {
	to, err := s.rollbackTarget()
	if err != nil {
		return err
	}
	s.Logf("the node does not become healthy, so this server goes back to release %s", to)
	if now, err := s.Nodes.Status(ctx); err == nil {
		last = now
	}
	if err := s.checkCompatible(ctx, to, last); err != nil {
		return err
	}
	if err := s.switchAndWait(ctx, to, nil); err != nil {
		return fmt.Errorf("release %s: %w", to, err)
	}
	return s.undrain(ctx, to)
}

// undrain gives the node work again, which lets the next server start its upgrade.
func (s *Server) undrain(ctx context.Context, to string) error {
	for end := time.Now().Add(drainTimeout); ; { // leadership may be changing
		now, err := s.Nodes.Status(ctx)
		if err == nil && len(now.Others) > 0 && now.Self.Draining {
			_, err = s.Nodes.Drain(ctx, false)
		}
		if err == nil {
			s.Logf("this server runs release %s", to)
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("the node runs release %s, but gets no new work yet; run this command again: %w", to, err)
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

func pause(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(pollInterval):
		return nil
	}
}
