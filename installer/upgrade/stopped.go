package upgrade

import (
	"context"
	"fmt"
)

// ApplyToStopped makes the newest release current on a server whose node is stopped, for an upgrade in which no node keeps serving.
// It does not start the node, because that would wait for a majority. s.Nodes is not used.
func (s *Server) ApplyToStopped(ctx context.Context) error {
	to, err := s.newestRelease()
	if err != nil {
		return err
	}
	if _, err := s.testAndSwitch(ctx, to); err != nil {
		return err
	}
	s.Logf("the node starts with release %s: once all servers have it, run 'systemctl start gatehouse' on each", to)
	return nil
}

// testAndSwitch makes a release current if it works on this server, and returns the one that was.
func (s *Server) testAndSwitch(ctx context.Context, to string) (was string, err error) {
	if was, err = s.Current(); err != nil {
		return "", err
	}
	if was == "" {
		return "", fmt.Errorf("%w that the service runs: run 'gatehouse install' first", ErrNoRelease)
	}

	if err := s.Test(ctx, s.Binary(to)); err != nil {
		return "", unfitError(to, err)
	}
	if err := s.Prepare(ctx, to); err != nil {
		return "", err
	}
	return was, s.SwitchRelease(to)
}
