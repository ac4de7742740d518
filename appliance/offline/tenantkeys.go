package offline

import (
	"fmt"

	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// TenantKey names a key in the HSM that a tenant's data needs, and that no backup contains.
type TenantKey struct {
	Tenant string `json:"tenant"`
	Label  string `json:"hsm_key"`
}

// tenantKeys returns the keys of the protected tenants.
func (r *rebuiltState) tenantKeys() (all []TenantKey, err error) {
	err = r.View(func(v *state.View) error {
		tenants, err := v.Tenants()
		for _, t := range tenants {
			if t.HsmKey != nil {
				all = append(all, TenantKey{t.Id, t.HsmKey.Label})
			}
		}
		return err
	})
	return all, err
}

// refuseTenantKey keeps a tenant's key out of the seal, because withdrawing it must lock that tenant only.
func (r *rebuiltState) refuseTenantKey(slot keys.Method) error {
	m, ok := slot.(keys.HSMKey)
	if !ok {
		return nil
	}
	return r.View(func(v *state.View) error {
		tenant, err := v.TenantOfHSMKey(m.Label)
		if tenant != "" {
			return fmt.Errorf("the HSM key %q protects the tenant %s, and withdrawing it would seal the node for all tenants: "+
				"leave --hsm-key out, or give the seal a key of its own", m.Label, tenant)
		}
		return err
	})
}
