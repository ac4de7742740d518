package offline

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/store/keys"
	"gatehouse/store/state"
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

// runHSM replaces the HSM key after each new root key. It checks that key, the seal policy and the tenants' keys at the
// slow interval, and at once if the state asks for others. It runs beside the rounds, so that a hanging HSM does not
// add to the standby's lag.
func (s *Standby) runHSM(ctx context.Context) {
	var checked hsmNeeds
	for round := 1; task.Sleep(ctx, s.Every) == nil; round++ {
		needed, err := readHSMNeeds(s.state)
		if round%slowRounds != 0 && s.hsmProblem() == nil && !s.keys.HasOldHSMKey(s.HSM.Token) && reflect.DeepEqual(needed, checked) {
			continue
		}
		if err == nil {
			checked, err = needed, s.sealer.checkSealPolicy(ctx, needed, s.keys)
		}
		if failed := s.sealer.Refresh(ctx, s.keys); failed != nil {
			err = fmt.Errorf("the standby could not restart or finish an erasure: %w", failed)
		}
		if ctx.Err() != nil {
			return
		}
		s.mu.Lock()
		s.hsmErr = err
		s.mu.Unlock()
	}
}

func (s *Standby) hsmProblem() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hsmErr
}

// hsmNeeds is what a cluster asks of a server's HSM.
type hsmNeeds struct {
	required bool
	tenants  []membership.TenantKey
}

func readHSMNeeds(s *state.State) (c hsmNeeds, err error) {
	err = s.View(func(v *state.View) error {
		tenants, err := v.Tenants()
		for _, t := range tenants {
			if t.HsmKey != nil {
				c.tenants = append(c.tenants, membership.TenantKey{Tenant: t.Id, Label: t.HsmKey.Label, Secret: t.HsmKey.Secret})
			}
		}
		if err == nil {
			c.required, err = v.RequiresHSM()
		}
		return err
	})
	return c, err
}

var errHSMRequired = errors.New("the cluster requires an HSM, and a standby holds the same keys: " +
	"create the standby in a new directory, with --hsm-library, --hsm-token and --hsm-pin-file")

// checkSealPolicy returns what keeps the directory of k from following the seal policy, or from serving a protected tenant.
func (s *Sealer) checkSealPolicy(ctx context.Context, c hsmNeeds, k *keys.Store) error {
	if c.required && k.Status().Has(keys.File) {
		return errHSMRequired
	}
	for _, t := range c.tenants {
		if err := tenantkey.Try(ctx, s.client, t.Tenant, t.Label, t.Secret); err != nil {
			return err
		}
	}
	return nil
}

// RenewCertificate brings the standby's API certificate up to date, so that clients trust it when it is promoted.
func (s *Standby) RenewCertificate(files membership.APIFiles) error {
	ca, err := state.Read(s.state, (*state.View).APIAuthority)
	if err != nil {
		return err
	}
	return files.Renew(ca, s.keys, time.Now())
}
