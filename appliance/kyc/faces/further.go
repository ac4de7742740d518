package faces

import (
	"errors"
	"slices"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/face"
	"gatehouse/engine/pack"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Birth is an applicant's date of birth, as a search needs it.
type Birth struct {
	// Sharers is the number of the tenant's people who have it.
	Sharers int
	// IsOf reports whether a subject has it.
	IsOf func(subject string) (bool, error)
}

// LookFurther tries the customers whose selfies have narrowly missed the threshold, by their means and dates of birth, and adds those
// that it finds to f.Subjects.Further. f must come from a probe with WantsShortlist. birth may be nil. Errors: keys.ErrSealed, and those
// of the state and of birth.
func (m *Manager) LookFurther(tenant string, probe Probe, birth *Birth, f *Result) error {
	customers := &f.Subjects
	sharers := customers.Compared
	if birth != nil {
		sharers = birth.Sharers
	}
	calibration := f.calibrations[probe.Model]
	thresholds := calibration.DuplicateThresholds(customers.FPIR, customers.Compared, sharers)

	for _, c := range f.shortlist {
		if c.Model != probe.Model || hasCandidate(customers.All(), c.ID) {
			continue
		}
		means, err := m.compareMeans(tenant, probe, c)
		if err != nil {
			return err
		}

		c.SelfiesMatch = c.Similarity >= calibration.Match
		asSelfies := means / pack.MeanFactor
		switch {
		case means >= thresholds.Mean:
			c.Basis = measurement.ByMean
			c.Similarity = means
			c.Threshold = thresholds.Mean
		case birth == nil:
			continue
		case c.Similarity >= thresholds.BirthSelfie:
			c.Basis = measurement.ByBirth
			c.Threshold = thresholds.BirthSelfie
			asSelfies = c.Similarity
		case means >= thresholds.BirthMean:
			c.Basis = measurement.ByMeanAndBirth
			c.Similarity = means
			c.Threshold = thresholds.BirthMean
		default:
			continue
		}

		among := customers.Compared
		if c.Basis != measurement.ByMean {
			among = max(1, sharers)
			if isSame, err := birth.IsOf(c.Subject); err != nil {
				return err
			} else if !isSame {
				continue
			}
		}
		c.FMR, _ = calibration.SearchFMR(asSelfies)
		c.FPIR = pack.FPIR(c.FMR, among)
		customers.Further = bestCandidates(append(customers.Further, c), maxCandidates)
	}
	f.shortlist = nil
	return nil
}

// noMeans is below every threshold.
const noMeans = -1

// compareMeans returns the similarity of a probe and a stored face, with the mean of each that has one. It returns noMeans if neither
// has, or the face is gone. Nor does a damaged mean stop a decision, because the selfies have been compared.
func (m *Manager) compareMeans(tenant string, probe Probe, c measurement.Candidate) (float64, error) {
	var stored face.Template
	err := m.State.View(func(v *state.View) error {
		row, err := v.Template(tenant, c.ID)
		hasMean := len(state.MeanOf(row, probe.Model).GetSealed()) > 0
		if err != nil || (!hasMean && probe.Mean == nil) {
			return err
		}

		subject, err1 := v.Subject(tenant, c.Subject)
		key, err2 := m.unwrapTenantKey(v, tenant)
		if err := errors.Join(err1, err2); err != nil || subject.ErasedNs != 0 {
			return err
		}
		open := OpenTemplate
		if hasMean {
			open = OpenMean
		}
		u, err := key.Subject(c.Subject, subject.Key)
		if err == nil {
			stored, err = open(u, row, probe.Model, len(probe.Vector))
		}
		if err != nil && !errors.Is(err, keys.ErrSealed) && !errors.Is(err, keys.ErrLocked) {
			m.Log.Error("a mean cannot be compared", "tenant", tenant, "of", c.ID, "error", err)
			return nil
		}
		return err
	})
	if stored.Vector == nil || err != nil {
		return noMeans, ignoreGone(err)
	}
	defer clear(stored.Vector)

	own := probe.Mean
	if own == nil {
		own = probe.Vector
	}
	var similarity float64
	for i, x := range stored.Vector {
		similarity += float64(x) * float64(own[i])
	}
	return min(1, similarity), nil
}

// keepFurther carries over what an earlier result has found or shortlisted beyond its candidates, and is still stored.
func (m *Manager) keepFurther(tenant string, f, was *Result) error {
	f.shortlist = append(f.shortlist, was.shortlist...)
	for _, c := range was.Subjects.Further {
		isStored, err := m.hasTemplate(tenant, c.ID)
		if err != nil {
			return err
		}
		if isStored && !hasCandidate(f.Subjects.Candidates, c.ID) {
			f.Subjects.Further = append(f.Subjects.Further, c)
		}
	}
	return nil
}

func hasCandidate(all []measurement.Candidate, id string) bool {
	return slices.ContainsFunc(all, func(c measurement.Candidate) bool { return c.ID == id })
}
