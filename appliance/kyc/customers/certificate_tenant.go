package customers

import (
	"context"
	"errors"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// TenantCertificate returns a certificate of what has happened to a deleted tenant's data. It is signed with the keys
// of the system log, which the policies of the platform and of the former tenant both trust.
func (s *Service) TenantCertificate(ctx context.Context, c access.Caller, tenant string) (*Certificate, error) {
	if err := id.Check(id.Tenant, tenant); err != nil {
		return nil, proposal.Refusal(state.NoTenant)
	}
	return s.issueCertificate(ctx, c, audit.System, tenant, func(out *Certificate, v *state.View, disks []state.DataDirRecord) error {
		t, err := v.TenantRecord(tenant)
		switch {
		case errors.Is(err, state.ErrNotFound):
			return proposal.Refusal(state.NoTenant)
		case err != nil:
			return err
		case t.Deletion == nil:
			return problem.New(problem.NotFound, "the tenant was not deleted").WithAdvice("'gatehouse tenant list' shows its status")
		}
		out.addExports(t.Exports)
		// The state treats the purged tenant as one erased subject.
		return out.fillErasure(v, &command.Subject{CreatedNs: t.CreatedNs, ErasedNs: t.Deletion.AtNs, ErasedIndex: t.Deletion.Purged}, disks)
	})
}
