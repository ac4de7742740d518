package faces

import (
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// SealMean encrypts the mean of a session's selfie and portrait by a model. An empty vector records that it has none, so that
// the recomputation does not read the document again.
func SealMean(u *keys.Subject, session, model string, vector []float32) (*command.Mean, error) {
	if len(vector) == 0 {
		return &command.Mean{Model: model}, nil
	}
	plain := EncodeVector(vector)
	defer clear(plain)
	sealed, err := u.Seal(meanPlace(model, session), plain)
	return &command.Mean{Model: model, Sealed: sealed}, err
}

// AddMean adds the probe's mean to the row that stores its templates.
func AddMean(u *keys.Subject, row *command.Template, p *Probe) error {
	mean, err := SealMean(u, row.Session, p.Model, p.Mean)
	row.Means = append(row.Means, mean)
	return err
}

// OpenMean decrypts a face's mean by a model. It is empty if the face has none. Errors: as OpenTemplate.
func OpenMean(u *keys.Subject, row *command.Template, model string, dimension int) (face.Template, error) {
	sealed := state.MeanOf(row, model).GetSealed()
	if len(sealed) == 0 {
		return face.Template{}, nil
	}
	return openVector(u, meanPlace(model, row.Session), sealed, dimension)
}

// meanPlace differs from TemplatePlace, so that no mean can be opened as a selfie's template.
func meanPlace(model, session string) keys.FieldLocation {
	return keys.FieldLocation{Table: "means", Field: model, Row: session, Version: 1}
}
