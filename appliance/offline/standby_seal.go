package offline

import (
	"context"
	"fmt"

	"gatehouse/appliance/base/task"
	"gatehouse/store/keys"
)

// unseal opens the standby's key file or HSM slot.
func (s *Standby) unseal(ctx context.Context) (err error) {
	if s.SealFile != "" && s.keys.Status().Has(keys.File) {
		if err := s.keys.SetKeyFilePath(s.SealFile); err != nil {
			return err
		}
	}
	if s.sealer, err = NewSealer(s.Data, "", HSMOptions{Config: s.HSM}); err != nil {
		return err
	}
	return s.sealer.Unseal(ctx, s.keys)
}

// runHSM replaces the HSM key after each new root key, and checks it at the slow interval. It runs beside the
// rounds, so that a hanging HSM does not add to the standby's lag.
func (s *Standby) runHSM(ctx context.Context) {
	for round := 1; task.Sleep(ctx, s.Every) == nil; round++ {
		if round%slowRounds != 0 && s.hsmProblem() == nil && !s.keys.HasOldHSMKey(s.HSM.Token) {
			continue
		}
		err := s.sealer.Refresh(ctx, s.keys)
		s.mu.Lock()
		s.hsmErr = err
		s.mu.Unlock()
	}
}

func (s *Standby) hsmProblem() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hsmErr == nil {
		return nil
	}
	return fmt.Errorf("the standby could not restart or finish an erasure: %w", s.hsmErr)
}
