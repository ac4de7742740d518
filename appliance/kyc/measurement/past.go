package measurement

import (
	"time"

	"gatehouse/engine/face"
)

// WithPastDay returns a copy of v that judges expiry, age and centuries as of a day. It is for a pilot. A node must never
// call it, because it would approve an expired document.
func (v *Verifier) WithPastDay(day time.Time) *Verifier {
	own := *v
	own.now = func() time.Time { return day }
	return &own
}

// UsableTemplate is like PortraitTemplate, for the selfie. A node asks again for a selfie that has none.
func (m *Measurements) UsableTemplate() face.Template {
	if s := m.work.selfie; s != nil && s.defect == "" {
		return s.template
	}
	return face.Template{}
}

// SkipCounterfactual makes Decide leave out Result.Turn, which decides nothing and takes most of its time.
func (m *Measurements) SkipCounterfactual() { m.work.unexplained = true }
