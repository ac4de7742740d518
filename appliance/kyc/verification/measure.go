package verification

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/engine/face"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// measureAll measures the documents that were set aside and the session's own evidence, searches for the face, and screens the names.
func (p *Pipeline) measureAll(ctx context.Context, v *verification) error {
	if err := p.examineSetAside(ctx, v); err != nil {
		return err
	}

	// The models run in the background. Search and screen start as soon as their input is ready.
	run, err := p.measure(ctx, v)
	if err != nil {
		return err
	}
	defer run.Stop()
	if err := p.search(ctx, v, run); err != nil {
		return err
	}
	if err := p.screen(ctx, v, run); err != nil {
		return err
	}
	if v.measured, err = run.Wait(); err != nil {
		return err
	}

	p.addDocumentToProbe(v)
	v.markRetakes()
	return v.compareSetAside()
}

// measure starts the models on the evidence.
func (p *Pipeline) measure(ctx context.Context, v *verification) (*measurement.Run, error) {
	verifier, err := p.verifierFor(ctx, v)
	if err != nil {
		return nil, err
	}
	if v.other != nil && v.other.Model() != v.pack.Model() {
		verifier = verifier.WithSecond(v.other.Engine)
	}
	if v.caller.Test == state.SpecimenTenant {
		return p.simulate(verifier, v.session)
	}
	return verifier.Start(ctx, *v.evidence)
}

// verifierFor returns a verifier with the deciding pack and the tenant's policy.
func (p *Pipeline) verifierFor(ctx context.Context, v *verification) (*measurement.Verifier, error) {
	active, err := p.policies.For(v.session.Tenant, v.pack.Calibration())
	if err != nil {
		return nil, err
	}
	verifier := p.verifier.WithLayouts(active.Layouts).WithEngine(v.pack.Engine).WithTrust(p.trust.Trust(ctx, v.session.Tenant))
	scope, err := p.scopeOf(v, active.Settings)
	if err != nil {
		return nil, err
	}
	if v.caller.Test != "" && v.caller.Test != state.SpecimenTenant {
		verifier = verifier.WithSpecimenWaiver()
	}
	return verifier.WithScope(scope).WithPolicy(&active.Policy), nil
}

// search looks for the selfie's face in the tenant's galleries, leaving out the session's own subject.
func (p *Pipeline) search(ctx context.Context, v *verification, run *measurement.Run) (err error) {
	template, ok := run.Template()
	if !ok {
		v.probe, v.found = faces.Probe{}, nil
		return nil
	}
	v.probe = faces.Probe{Template: template, Calibration: &v.pack.Calibration().Match, Second: sync.OnceValue(func() face.Template {
		second, err := run.Second()
		if err != nil && ctx.Err() == nil {
			p.store.Log.Warn("a face's second template is left to the recomputation", "session", v.session.Id, "pack", v.other.Ref.Name, "error", err)
		}
		return second
	})}
	if v.probe.WantsShortlist, err = p.looksFurther(v.session); err != nil {
		return err
	}
	start := time.Now()
	v.found, err = p.galleries.Identify(ctx, v.session.Tenant, v.session.Subject, v.probe)
	run.RecordSearch(time.Since(start))
	return err
}

// screen compares the document's holder with the tenant's screening lists.
func (p *Pipeline) screen(ctx context.Context, v *verification, run *measurement.Run) error {
	if !state.NeedsDocument(v.session.Kind) {
		return nil
	}
	holder, ok := run.Holder()
	if !ok {
		return nil // Run.Wait returns the cause
	}
	start := time.Now()
	named := slices.DeleteFunc(slices.Clone(holder), func(q match.Query) bool { return len(q.Names) == 0 })
	result, err := p.screening.Search(ctx, v.session.Tenant, v.session.Subject, records.WithSetAside(named, v.setAside)...)
	if result != nil && len(result.Lists) > 0 && len(named) == 0 { // a name that was set aside does not stand for the holder's
		result.Missing = screening.NoName
	}
	if err == nil && hasSpecimen(v.session, specimen.ScreeningAlert) && len(holder[0].Names) > 0 {
		result = result.WithSimulatedAlert(v.session.Id, holder[0].Names[0])
	}
	run.RecordScreening(result, time.Since(start))
	return err
}

// slowTime exceeds the 30 s that a request may wait for a decision, so the client gets a 202 and must poll.
const slowTime = 35 * time.Second

// errSimulatedFailure is returned for the specimen that asks for an internal error.
var errSimulatedFailure = errors.New("simulated failure requested by a specimen")

// hasSpecimen reports whether one of a session's accepted pictures is the specimen of an outcome.
func hasSpecimen(row *command.Session, outcome string) bool {
	return slices.ContainsFunc(row.Evidence, func(e *command.Evidence) bool { return e.Refused == "" && e.Specimen == outcome })
}

// simulate invents the measurements that a session's specimens stand for. The other steps run as usual.
func (p *Pipeline) simulate(verifier *measurement.Verifier, row *command.Session) (*measurement.Run, error) {
	var all []measurement.Specimen
	frames := 0
	for _, e := range records.SortedEvidence(row.Evidence) {
		if e.Refused != "" || e.Challenged {
			continue
		}
		one := measurement.Specimen{Input: InputOf(e.Slot), Name: e.Specimen}
		if one.Input == measurement.Frame {
			one.Index = frames
			frames++
		}
		all = append(all, one)
	}
	switch {
	case hasSpecimen(row, specimen.Failed):
		return nil, errSimulatedFailure
	case hasSpecimen(row, specimen.Slow) && p.store.Now().Before(time.Unix(0, row.SubmittedNs).Add(slowTime)):
		return nil, fmt.Errorf("%w: simulated delay requested by a specimen", jobs.ErrDeferred)
	}
	return verifier.Simulate(row.Id, all)
}
