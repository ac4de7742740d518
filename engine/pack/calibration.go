package pack

import "fmt"

// Calibration maps scores to error rates. It is valid only for the models of its pack.
type Calibration struct {
	Match    MatchCalibration    `json:"match"`
	Liveness LivenessCalibration `json:"liveness"`
}

// MatchCalibration holds the error rates of the pack's templates. Comparisons (1:1) and searches (1:N) have
// separate rates: an impostor chooses the document of somebody of the same group and sex, whereas a gallery holds
// everybody.
type MatchCalibration struct {
	// EmbeddingID names the template space. Templates from another space are rejected.
	EmbeddingID string `json:"embedding_id"`
	DataSet     string `json:"data_set"`
	// The numbers of pairs used to measure the table.
	GenuinePairs  int `json:"genuine_pairs"`
	ImpostorPairs int `json:"impostor_pairs"`
	// SafetyFactor, FMR and MeasuredTo are the RateTable of comparisons.
	SafetyFactor float64     `json:"safety_factor"`
	FMR          []RatePoint `json:"fmr"`
	MeasuredTo   float64     `json:"measured_to,omitempty"`
	// TAR lists true accept rates at selected thresholds, for information only.
	TAR []RatePoint `json:"tar"`
	// Match, Review, Duplicate are default thresholds on the similarity.
	Match     float64 `json:"threshold_match"`
	Review    float64 `json:"threshold_review"`
	Duplicate float64 `json:"threshold_duplicate"`
	// Groups holds the FMR at the Match threshold by group and sex.
	Groups []GroupRate `json:"groups,omitempty"`
	// Kinds holds the same for each kind of picture, which Group names.
	Kinds []GroupRate `json:"kinds,omitempty"`
	// Search holds the rates of searches. If it is nil, searches use those of comparisons.
	Search *SearchCalibration `json:"search,omitempty"`
	// Frozen, if set, converts tenants' rates to thresholds instead of the other tables. It keeps a cluster's
	// thresholds where they are when the published rates of its pack are corrected.
	Frozen *RateTable `json:"frozen,omitempty"`
	// Ghost holds the thresholds for ghost portraits, if they were measured for this pack.
	Ghost *GhostThresholds `json:"ghost,omitempty"`
	// Normalisation, if set, is the last step in computing a template.
	Normalisation *Normalisation `json:"normalisation,omitempty"`
}

// GhostThresholds are the lowest scores at which a ghost portrait shows the same person as the portrait.
type GhostThresholds struct {
	Threshold float64 `json:"threshold"`
	// Small applies to ghosts with few pixels between the eyes.
	Small float64 `json:"threshold_small"`
}

// GroupRate is the FMR between different people of one group and sex. An empty Group or Sex stands for all of them.
type GroupRate struct {
	Group        string  `json:"group"`
	Sex          string  `json:"sex"`
	People       int     `json:"people"`
	Pairs        int     `json:"pairs"`
	FalseMatches int     `json:"false_matches"`
	Rate         float64 `json:"rate"`
	// Low and High bound the 95 % confidence interval of Rate.
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// LivenessCalibration holds the default thresholds on P(live) and their known error rates.
type LivenessCalibration struct {
	DataSet string `json:"data_set"`
	Note    string `json:"note"`
	// A score of at least Live passes, and one below Attack is an attack. A score in between calls for
	// another picture.
	Live   float64 `json:"threshold_live"`
	Attack float64 `json:"threshold_attack"`
	// MinContext is the minimum ratio of picture size to face box size for a picture to be assessable.
	MinContext float64 `json:"min_context_ratio"`
	// APCER and BPCER are nil if they were not measured.
	APCER *float64 `json:"apcer"`
	BPCER *float64 `json:"bpcer"`
}

// FalseMatchRate returns the published FMR (0..1) of a comparison at a similarity. Below the table it returns 1,
// and above it the last rate.
func (m *MatchCalibration) FalseMatchRate(similarity float64) float64 {
	return m.comparisons().interpolate(similarity)
}

// MatchThreshold returns the threshold of a comparison for an FMR in a tenant's settings.
func (m *MatchCalibration) MatchThreshold(fmr float64) float64 {
	return m.frozenOr(m.comparisons()).threshold(fmrForFPIR(fmr, 1))
}

// SettingFMR returns the FMR that a tenant's settings must name to get this threshold. It differs from
// FalseMatchRate only if the thresholds are frozen.
func (m *MatchCalibration) SettingFMR(threshold float64) float64 {
	return m.frozenOr(m.comparisons()).interpolate(threshold)
}

// GhostOrDefault returns the thresholds for ghost portraits. The default was measured with gatehouse-default-1: on
// documents drawn with 102 London portraits, nearly every holder's ghost reaches it and no look-alike's. A small
// ghost of the holder reaches 0.49 only, and another person's rarely does.
// With gatehouse-default-2, holders scored at least 0.563, and the most similar others at most 0.542.
func (m *MatchCalibration) GhostOrDefault() GhostThresholds {
	if m.Ghost != nil {
		return *m.Ghost
	}
	return GhostThresholds{Threshold: 0.56, Small: 0.48}
}

func (m *MatchCalibration) comparisons() RateTable {
	return RateTable{SafetyFactor: m.SafetyFactor, FMR: m.FMR, MeasuredTo: m.MeasuredTo}
}

func (m *MatchCalibration) frozenOr(published RateTable) RateTable {
	if m.Frozen != nil {
		return *m.Frozen
	}
	return published
}

func (c *Calibration) validate(dimension int) error {
	if !(0 < c.Liveness.Attack && c.Liveness.Attack <= c.Liveness.Live && c.Liveness.Live < 1) {
		return fmt.Errorf("%w: liveness thresholds must be 0 < attack ≤ live < 1", ErrCalibration)
	}
	return c.Match.validate(dimension)
}

func (m *MatchCalibration) validate(dimension int) error {
	switch {
	case m.EmbeddingID == "", m.DataSet == "":
		return fmt.Errorf("%w: match.embedding_id and match.data_set are needed", ErrCalibration)
	case !(m.Review <= m.Match && m.Match <= m.Duplicate):
		return fmt.Errorf("%w: thresholds must be review ≤ match ≤ duplicate", ErrCalibration)
	case m.Ghost != nil && !(0 < m.Ghost.Small && m.Ghost.Small <= m.Ghost.Threshold && m.Ghost.Threshold < 1):
		return fmt.Errorf("%w: match.ghost must have 0 < threshold_small ≤ threshold < 1", ErrCalibration)
	}
	err := m.comparisons().validate("match")
	if err == nil && m.Search != nil {
		err = m.Search.validate("match.search")
	}
	if err == nil && m.Frozen != nil {
		err = m.Frozen.validate("match.frozen")
	}
	if err == nil && m.Normalisation != nil {
		err = m.Normalisation.validate(dimension)
	}
	return err
}
