package faces

import (
	"encoding/binary"
	"fmt"
	"math"

	"gatehouse/engine/face"
	"gatehouse/engine/gallery"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// SealEmbedding encrypts the template of a session or blocklist entry under its subject's key.
func SealEmbedding(u *keys.Subject, id string, t face.Template) (*command.Embedding, error) {
	vector := EncodeVector(t.Vector)
	defer clear(vector)
	sealed, err := u.Seal(TemplatePlace(t.Model, id), vector)
	return &command.Embedding{Model: t.Model, Sealed: sealed}, err
}

// SealTemplates returns the row that stores a face's templates. second may be empty.
func SealTemplates(u *keys.Subject, id string, first, second face.Template) (*command.Template, error) {
	e, err := SealEmbedding(u, id, first)
	row := &command.Template{Session: id, Model: e.Model, Sealed: e.Sealed}
	if err == nil && len(second.Vector) > 0 {
		row.Second, err = SealEmbedding(u, id, second)
	}
	return row, err
}

// OpenTemplate decrypts a face's template by a model. It returns an empty template if the face has none. Errors:
// gallery.ErrDimension, and those of package keys.
func OpenTemplate(u *keys.Subject, row *command.Template, model string, dimension int) (face.Template, error) {
	sealed := state.SealedTemplate(row, model)
	if sealed == nil {
		return face.Template{}, nil
	}
	return openVector(u, TemplatePlace(model, row.Session), sealed, dimension)
}

// openVector decrypts a vector of the model that is the field of its place.
func openVector(u *keys.Subject, place keys.FieldLocation, sealed []byte, dimension int) (face.Template, error) {
	b, err := u.Open(place, sealed)
	if err != nil {
		return face.Template{}, err
	}
	defer clear(b)
	if len(b) != 4*dimension {
		return face.Template{}, fmt.Errorf("%w: %d bytes", gallery.ErrDimension, len(b))
	}
	t := face.Template{Model: place.Field, Vector: make([]float32, dimension)}
	for i := range t.Vector {
		t.Vector[i] = math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:]))
	}
	return t, nil
}

// TemplatePlace returns the location that an encrypted template is bound to.
func TemplatePlace(model, id string) keys.FieldLocation {
	return keys.FieldLocation{Table: "templates", Field: model, Row: id, Version: 1}
}

// EncodeVector encodes a template for encryption, as little-endian float32 values.
func EncodeVector(v []float32) []byte {
	b := make([]byte, 0, 4*len(v))
	for _, f := range v {
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(f))
	}
	return b
}
