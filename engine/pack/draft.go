package pack

import (
	"fmt"
	"slices"
)

// DraftError is the error of opening a draft: a pack that is intact, but whose match rates have not been
// measured. It carries the draft for the one caller that can use it, the calibration.
type DraftError struct{ Draft *Pack }

func (e *DraftError) Error() string {
	return fmt.Sprintf("face matching %v; calibrate it with 'gatehouse models eval DIR --models PACK --out CALIBRATED'", ErrCalibration)
}

// Unwrap returns ErrCalibration.
func (e *DraftError) Unwrap() error { return ErrCalibration }

// IsDraft reports whether the pack lacks a match calibration. A draft makes templates, but cannot compare them.
func (p *Pack) IsDraft() bool {
	return p.Calibration.Match.EmbeddingID == "" && len(p.Calibration.Match.FMR) == 0
}

// WithMatch returns a copy of the pack with another match calibration. If that has no embedding id, it gets one
// from RecogniserDigest, which changes whenever the templates do.
func (p *Pack) WithMatch(m MatchCalibration) (*Pack, error) {
	q := &Pack{Manifest: p.Manifest, Calibration: p.Calibration, files: p.files}
	q.Models, q.Calibration.Match = slices.Clone(p.Models), m
	if m.EmbeddingID == "" {
		q.Calibration.Match.EmbeddingID = "own/" + q.RecogniserDigest()[:24]
		if len(q.Find(FaceLandmarks)) == 0 { // the digest leaves out the alignment
			q.Calibration.Match.EmbeddingID += "+mesh"
		}
	}
	return q, q.Calibration.validate(q.Dimension())
}
