package models

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/pack"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// TenantDryRun says what a promotion would change for one tenant. It holds only counts.
type TenantDryRun struct {
	Tenant, Name  string
	Before, After Thresholds
	// Faces counts the customers' faces, which set the search threshold. FacesLeft counts the faces on any list that
	// have no picture, and stay with the old model.
	Faces, FacesLeft int64
	// Evidence sums the tenant's sessions in the shadow and the last canary. If Evidence.Compared is 0, there is no
	// evidence, and a warning says so.
	Evidence Figures
	Warnings []string
}

// Thresholds holds a tenant's score thresholds with one pack.
type Thresholds struct {
	Pack string
	// Match and OtherPerson have the within-group FMR as their rate. Search has the FPIR at the tenant's number of
	// faces.
	Match, OtherPerson, Search Threshold
}

// Threshold is a similarity, with its published error rate.
type Threshold struct {
	Score, Rate float64
	// Extrapolated means that the score is above the calibration's measurements.
	Extrapolated bool
}

// DryRun returns what exchanging the active and the other pack would change for each tenant that has real customers.
func (m *Monitor) DryRun(ctx context.Context) ([]TenantDryRun, error) {
	if err := m.Store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	set, err := m.Models.Current()
	if err != nil {
		return nil, err
	}
	if set.Other == nil {
		return nil, problem.New(problem.ClusterState, "this node has not loaded a second model pack").WithAdvice("see 'gatehouse models status'")
	}
	var tenants []*command.Tenant
	left := map[string]int64{}
	err = m.Store.State.View(func(v *state.View) (err error) {
		if tenants, err = v.Tenants(); err != nil {
			return err
		}
		_, progress, err := v.TemplateProgress()
		for _, p := range progress {
			left[p.Tenant] = int64(p.WithoutPicture)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	all := []TenantDryRun{}
	for _, t := range tenants {
		if t.Test != "" {
			continue
		}
		d, err := m.dryRunTenant(set, t)
		if errors.Is(err, keys.ErrLocked) {
			d, err = lockedDryRun(set, t), nil
		}
		if err != nil {
			return nil, fmt.Errorf("dry run for tenant %s: %w", t.Id, err)
		}
		d.FacesLeft = left[t.Id]
		all = append(all, d)
	}
	return all, nil
}

func lockedDryRun(set *packs.Set, t *command.Tenant) TenantDryRun {
	return TenantDryRun{Tenant: t.Id, Name: t.Name, Before: Thresholds{Pack: set.Active.Ref.Name}, After: Thresholds{Pack: set.Other.Ref.Name},
		Warnings: []string{"the tenant is locked, so its thresholds are unknown; " +
			"its faces are recomputed when it is unlocked, so do not retire a pack before that"}}
}

func (m *Monitor) dryRunTenant(set *packs.Set, t *command.Tenant) (d TenantDryRun, err error) {
	d = TenantDryRun{Tenant: t.Id, Name: t.Name}
	if d.Faces, err = m.GallerySize(t.Id); err != nil {
		return d, err
	}
	if d.Before, err = m.thresholds(t.Id, set.Active, d.Faces); err != nil {
		return d, err
	}
	if d.After, err = m.thresholds(t.Id, set.Other, d.Faces); err != nil {
		return d, err
	}
	p, err := m.Policies.For(t.Id, set.Other.Calibration())
	if err != nil {
		return d, err
	}
	d.Warnings = p.Warnings
	if ids := p.Rules.SimilarityRules(); len(ids) > 0 && set.Active.Model() != set.Other.Model() {
		d.Warnings = append(d.Warnings, fmt.Sprintf("these rules use the value of a face similarity, which has another scale in %s: %s; "+
			"use passed() and failed() instead", set.Other.Ref.Name, strings.Join(ids, ", ")))
	}
	if set.Row.Stage == state.StagePromoted { // the records compare the packs the other way round
		return d, nil
	}
	trial, err := m.loadTrial(t.Id)
	if err != nil {
		return d, err
	}
	if d.Evidence = newFigures(slices.Concat(trial.Shadow, trial.Canary)); d.Evidence.Compared == 0 {
		d.Warnings = append(d.Warnings, "there is no evidence yet of how many decisions would differ: "+
			"run 'gatehouse models shadow' while customers are verified")
	}
	return d, nil
}

// thresholds returns a tenant's thresholds with a pack that searches this number of faces.
func (m *Monitor) thresholds(tenant string, with *packs.Pack, faces int64) (Thresholds, error) {
	p, err := m.Policies.For(tenant, with.Calibration())
	if err != nil {
		return Thresholds{}, err
	}
	fpir, err := m.Policies.FPIR(tenant)
	if err != nil {
		return Thresholds{}, err
	}
	match, n := &with.Calibration().Match, int(max(1, faces))
	comparison := func(signal string) Threshold {
		score := p.Thresholds[signal]
		return Threshold{Score: score, Rate: p.Published[signal], Extrapolated: score > cmp.Or(match.MeasuredTo, match.FMR[len(match.FMR)-1].Score)}
	}
	t := Thresholds{Pack: with.Ref.Name, Match: comparison(ruleset.Match), OtherPerson: comparison(ruleset.PossibleFace)}
	t.Search.Score, t.Search.Extrapolated = match.DuplicateThreshold(fpir, n)
	fmr, _ := match.SearchFMR(t.Search.Score)
	t.Search.Rate = pack.FPIR(fmr, n)
	return t, nil
}
