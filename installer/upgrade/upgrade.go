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

// Server whose release is changed.
type Server struct {
	installer.Layout
	Nodes Nodes
	// Restart the node, as its service manager does.
	Restart func(context.Context) error
	// Knows gives the newest version of the cluster's commands that a program knows.
	Knows func(ctx context.Context, binary string) (int, error)
	// Test has a program prove that it works here.
	Test func(ctx context.Context, binary string) error
	Tell func(format string, args ...any)
}

const (
	// patience with a node that was restarted. One with a million people enrolled
	// takes 14 s (docs/performance.md), and another 10 until it counts as steady.
	patience = 5 * time.Minute
	// steady for so long is healthy, as for a node that is to get a vote.
	steady = 10 * time.Second
	// finish: a verification takes seconds. What is left then another node takes up.
	finish = time.Minute
	look   = time.Second
)

// Apply has the node run the newest release that is on this server. Where the node does
// not become healthy, it runs the one before again.
func (s *Server) Apply(ctx context.Context) error {
	to, err := s.newest()
	if err != nil {
		return err
	}
	was, err := s.Current()
	if err != nil {
		return err
	}
	if was == "" {
		return fmt.Errorf("%w that the service runs: run 'gatehouse install' first", ErrNothing)
	}
	now, err := s.agreed(ctx)
	if err != nil {
		return err
	}
	if s.done(now, was, to) {
		return nil
	}
	if err := s.allowed(ctx, to, now); err != nil {
		return err
	}
	if err := s.Test(ctx, s.Binary(to)); err != nil {
		return fmt.Errorf("release %s %w: %w", to, ErrUnfit, err)
	}
	if was != to { // else it was this server's turn already
		if err := now.last(to); err != nil {
			return err
		}
	}
	if err := s.begin(ctx, now, was == to); err != nil {
		return err
	}
	err = s.run(ctx, to, &now.Self)
	if errors.Is(err, ErrUnhealthy) {
		return errors.Join(err, s.undo(ctx, now))
	}
	if err != nil {
		return err
	}
	return s.end(ctx, to)
}

// Back has the node run the release that it ran before.
func (s *Server) Back(ctx context.Context) error {
	to, err := s.before()
	if err != nil {
		return err
	}
	was, err := s.Current()
	if err != nil {
		return err
	}
	now, err := s.agreed(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	if errors.Is(err, ErrDenied) {
		return err
	}
	if err == nil {
		if now.Quorum && s.done(now, was, to) {
			return nil
		}
		if err := s.allowed(ctx, to, now); err != nil {
			return err
		}
	}
	unasked := err != nil
	if unasked || !now.Quorum {
		// The release may be the reason: there is nobody to ask, and nothing to lose.
		s.Tell("the cluster cannot agree on anything now, so this server goes back without it")
	} else if err := s.begin(ctx, now, was == to); err != nil {
		return err
	}
	err = s.run(ctx, to, nil)
	if errors.Is(err, ErrUnhealthy) && unasked && was != to {
		if _, silent := s.Nodes.Look(ctx); silent != nil { // as where the upgrade was finalised
			s.Tell("release %s does not start, so this server stays with release %s", to, was)
			return errors.Join(err, s.run(ctx, was, nil))
		}
	}
	if err != nil {
		return err
	}
	return s.end(ctx, to)
}

// Next says what is to be done on this server; empty: nothing.
func (s *Server) Next(now *Standing) (string, error) {
	to, err := s.newest()
	if errors.Is(err, ErrNothing) {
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
		if err := cmp.Or(now.free(), now.spares(), now.last(to)); err != nil {
			return err.Error(), nil
		}
	}
	return "run 'gatehouse upgrade apply' for release " + to, nil
}

// agreed looks at the nodes. One that has just been started does not know the others
// yet, so it is given some time; and a follower hears a moment late that the server before
// has ended its turn.
func (s *Server) agreed(ctx context.Context) (*Standing, error) {
	for end, again := time.Now().Add(steady), false; ; again = true {
		now, err := s.Nodes.Look(ctx)
		if err == nil && now.Quorum && (again || now.free() == nil) || errors.Is(err, ErrDenied) || time.Now().After(end) {
			return now, err
		}
		if err := pause(ctx); err != nil {
			return nil, err
		}
	}
}

// newest release on this server.
func (s *Server) newest() (string, error) {
	all, err := s.Releases()
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("%w: run 'gatehouse upgrade stage FILE' first", ErrNothing)
	}
	if err != nil {
		return "", err
	}
	return slices.MaxFunc(all, Compare), nil
}

// before gives the release to go back to: of the two that are linked the older one, so
// that going back twice does not go forward.
func (s *Server) before() (string, error) {
	current, err1 := s.Current()
	previous, err2 := s.Previous()
	if err := errors.Join(err1, err2); err != nil {
		return "", err
	}
	if current == "" || previous == "" {
		return "", fmt.Errorf("%w to go back to", ErrNothing)
	}
	return slices.MinFunc([]string{current, previous}, Compare), nil
}

// Compare releases by their age.
func Compare(a, b string) int { return semver.Compare("v"+a, "v"+b) }

func (s *Server) done(now *Standing, was, to string) bool {
	if was != to || !now.Self.Up || now.Self.Release != to || now.Self.Draining {
		return false
	}
	s.Tell("this server runs release %s", to)
	return true
}

// allowed says whether a release knows what the cluster uses.
func (s *Server) allowed(ctx context.Context, to string, now *Standing) error {
	known, err := s.Knows(ctx, s.Binary(to))
	if err != nil {
		return fmt.Errorf("release %s %w: %w", to, ErrUnfit, err)
	}
	if known < now.Active {
		return fmt.Errorf("%w than %s: it would stop at the first entry that it does not know", ErrFinalised, to)
	}
	return nil
}

// begin takes the turn, and the node's work and leadership from it.
func (s *Server) begin(ctx context.Context, now *Standing, begun bool) error {
	if len(now.Others) == 0 {
		return nil
	}
	if !begun { // first: one that is away for its own upgrade is not to be started by hand
		if err := now.free(); err != nil {
			return err
		}
	}
	if now.Self.Up {
		if err := now.spares(); err != nil {
			return err
		}
	}
	now, err := s.Nodes.Drain(ctx, true)
	if err != nil {
		return err
	}
	if !begun {
		// Of two that have begun at once, the one that the state had first does not
		// see the other here.
		if err := now.free(); err != nil {
			return s.leave(ctx, err)
		}
	}
	if now.Self.Leads && now.follow() {
		s.Tell("another node takes over leadership")
		if err := s.Nodes.HandOver(ctx); err != nil {
			return s.leave(ctx, err)
		}
	}
	for end := time.Now().Add(finish); now.Self.Jobs > 0 && time.Now().Before(end); {
		s.Tell("verifications in progress here: %d", now.Self.Jobs)
		if err := pause(ctx); err != nil {
			return err
		}
		if now, err = s.Nodes.Look(ctx); err != nil {
			return err
		}
	}
	return nil
}

// leave the turn, as nothing was changed.
func (s *Server) leave(ctx context.Context, why error) error {
	_, err := s.Nodes.Drain(ctx, false)
	return errors.Join(why, err)
}

// run a release, and wait until the node is healthy. A new release may bring no trouble
// that the node did not have before; of one that comes back that is not asked, as its age
// alone is trouble.
func (s *Server) run(ctx context.Context, to string, before *Member) error {
	if err := s.Switch(to); err != nil {
		return err
	}
	end := time.Now().Add(patience)
	if now, err := s.Nodes.Look(ctx); err != nil || !now.Self.Up || now.Self.Release != to {
		s.Tell("restarting the node with release %s", to)
		// A service manager may wait until the node is ready, however long that takes.
		limited, cancel := context.WithDeadline(ctx, end)
		err := s.Restart(limited)
		cancel()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrUnhealthy, err)
		}
	}
	since, said := time.Time{}, ""
	for {
		err := s.unhealthy(ctx, to, before)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, ErrSealed):
			return err
		case err != nil && time.Now().After(end):
			return fmt.Errorf("%w within %v: %w", ErrUnhealthy, patience, err)
		case err != nil:
			since = time.Time{}
			if err.Error() != said {
				said = err.Error()
				s.Tell("waiting: %s", said)
			}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= steady:
			return nil
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
}

// unhealthy says what the node still lacks.
func (s *Server) unhealthy(ctx context.Context, to string, before *Member) error {
	now, err := s.Nodes.Look(ctx)
	if err != nil {
		return err
	}
	m := &now.Self
	switch {
	case !m.Up || m.Release != to:
		return errors.New("the node has not started yet")
	case m.Sealed:
		return fmt.Errorf("%w: run 'gatehouse unseal' for it, and then this command again", ErrSealed)
	case m.wrong() != "":
		return errors.New("the node is catching up")
	}
	for _, t := range m.Trouble {
		if before != nil && !before.had(t) {
			return errors.New(t)
		}
	}
	return s.Nodes.Ready(ctx)
}

// undo what did not become healthy. A node that is alone cannot be asked any more: then the
// standing from before counts.
func (s *Server) undo(ctx context.Context, last *Standing) error {
	to, err := s.before()
	if err != nil {
		return err
	}
	s.Tell("the node does not become healthy, so this server goes back to release %s", to)
	if now, err := s.Nodes.Look(ctx); err == nil {
		last = now
	}
	if err := s.allowed(ctx, to, last); err != nil {
		return err
	}
	if err := s.run(ctx, to, nil); err != nil {
		return fmt.Errorf("release %s: %w", to, err)
	}
	return s.end(ctx, to)
}

// end gives the node its work again, and the turn to the next one.
func (s *Server) end(ctx context.Context, to string) error {
	for end := time.Now().Add(finish); ; { // leadership may be changing
		now, err := s.Nodes.Look(ctx)
		if err == nil && len(now.Others) > 0 && now.Self.Draining {
			_, err = s.Nodes.Drain(ctx, false)
		}
		if err == nil {
			s.Tell("this server runs release %s", to)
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
	case <-time.After(look):
		return nil
	}
}
