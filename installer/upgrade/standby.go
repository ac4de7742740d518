package upgrade

import (
	"context"
	"errors"
)

// ApplyToStandby is Apply for a server that is a standby. It serves nobody and is no member of the cluster, so
// it needs no draining and s.Nodes is not used.
func (s *Server) ApplyToStandby(ctx context.Context) error {
	to, err := s.newestRelease()
	if err != nil {
		return err
	}
	return s.switchStandby(ctx, to)
}

// RollBackStandby is RollBackToPrevious for a standby.
func (s *Server) RollBackStandby(ctx context.Context) error {
	to, err := s.rollbackTarget()
	if err != nil {
		return err
	}
	return s.switchStandby(ctx, to)
}

// switchStandby relies on Restart to fail if the standby does not start, as systemctl does.
func (s *Server) switchStandby(ctx context.Context, to string) error {
	was, err := s.testAndSwitch(ctx, to)
	if err != nil {
		return err
	}
	if err := s.Restart(ctx); err != nil {
		s.Logf("release %s does not start, so the standby stays with release %s", to, was)
		return errors.Join(err, s.SwitchRelease(was), s.Restart(ctx))
	}
	s.Logf("the standby runs release %s", to)
	return nil
}
