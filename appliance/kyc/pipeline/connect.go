package pipeline

import (
	"context"

	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/store/state"
)

// connect asks the tenant's connectors about the document's holder. While it waits, the job holds neither a worker
// nor pictures.
func (p *Pipeline) connect(ctx context.Context, v *verification) error {
	by, err := p.policies.For(v.session.Tenant, v.pack.Calibration())
	if err != nil || len(by.Settings.Connectors) == 0 || !state.NeedsDocument(v.session.Kind) {
		return err
	}
	if v.evidence != nil {
		v.evidence = &measurement.Evidence{} // nil would mean that it could not be loaded
	}
	p.store.Memory.Release(v.reserved)
	v.reserved = 0
	p.jobs.Park(v.job, func() {
		v.answers, err = p.connectors.Ask(ctx, v.caller, v.session, by.Settings.Connectors, connector.PersonOf(v.measured.Document()))
	})
	return err
}
