package banktest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/specimen"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Person is a face with the data of a passport.
type Person struct {
	Face                string // any text; different texts are unrelated faces
	GivenNames, Surname string // as in an MRZ
	Birth               string // such as 1974-08-12
	Number              string // of the passport
}

// These people have nothing in common.
var (
	Emeka  = Person{"emeka", "EMEKA", "ZOLTOWSKA", "1974-08-12", "KG41Z1E78"}
	Ingrid = Person{"ingrid", "INGRID", "HALVORSEN", "1988-03-27", "PX7730215"}
	Rafael = Person{"rafael", "RAFAEL", "QUINTERO", "1961-11-05", "C5520948T"}
	Yuki   = Person{"yuki", "YUKI", "MORIMOTO", "1993-06-19", "TR9061443"}
)

// Name returns the person's full name.
func (p Person) Name() string { return p.GivenNames + " " + p.Surname }

// WithFaceOf returns a person who has p's data and the face of another.
func (p Person) WithFaceOf(other Person) Person {
	p.Face = other.Face
	return p
}

// Passport returns a picture of the person's passport, whose portrait shows their face.
func (p Person) Passport() Picture { return Picture{Slot: state.SlotFront, Person: p} }

// Selfie returns a selfie of the person.
func (p Person) Selfie() Picture {
	return Picture{Slot: state.SlotSelfie, Person: Person{Face: p.Face}}
}

// Picture describes a photograph.
type Picture struct {
	Slot   string
	Person Person
	Fault  string
	// Shot tells photographs of one face apart. If it is zero, every use takes a new photograph.
	Shot int64
}

// With returns the picture with a fault, which is the name of a specimen, such as "document.blurred". The fault
// "review" makes the face match doubtful. measurement.Replayed and measurement.OtherGhost are faults too.
func (p Picture) With(fault string) Picture {
	p.Fault = fault
	return p
}

// Take takes a photograph, so that the same file can be sent several times.
func (b *Bank) Take(p Picture) Picture {
	if p.Shot == 0 {
		p.Shot = b.shots.Add(1)
	}
	return p
}

// jpegStart makes a description pass for a picture.
const jpegStart = "\xff\xd8\xff\xe0"

// File returns the file that stands for a picture. It cannot be decoded.
func (b *Bank) File(p Picture) []byte {
	b.t.Helper()
	known := slices.ContainsFunc(specimen.Outcomes(), func(o specimen.Outcome) bool { return o.Name == p.Fault })
	ofScene := []string{"", measurement.Replayed, measurement.OtherGhost, measurement.SignedCard, measurement.OtherCode, measurement.Chipped,
		measurement.PlainCard}
	assert.True(b.t, known || slices.Contains(ofScene, p.Fault),
		"the fault %q must be the name of a specimen", p.Fault)
	description, err := json.Marshal(b.Take(p))
	assert.NoError(b.t, err, "encoding a picture")
	return append([]byte(jpegStart), description...)
}

// pictureReader stands in for the models.
type pictureReader struct {
	*Bank
	packs *packs.Set
	store *records.Store
}

// parse returns the picture of a file. If there is no file, it returns one that the kind of session ignores.
func (r pictureReader) parse(file []byte) (p Picture) {
	if file == nil {
		return Emeka.Passport()
	}
	assert.NoError(r.t, json.Unmarshal(bytes.TrimPrefix(file, []byte(jpegStart)), &p), "the file must come from Bank.File")
	return p
}

func (r pictureReader) scene(in measurement.Evidence) measurement.Scene {
	passport, selfie := r.parse(in.Document), r.parse(in.Selfie)
	if in.Wallet != nil {
		passport = r.parse(in.Wallet.Claimed().Portrait)
	}
	holder := passport.Person
	birth, err := time.Parse(time.DateOnly, holder.Birth)
	assert.NoError(r.t, err, "the holder's date of birth")
	return measurement.Scene{
		Holder: mrz.Fields{
			DocumentCode: "P",
			Issuer:       "NLD",
			Nationality:  "NLD",
			Surname:      holder.Surname,
			GivenNames:   holder.GivenNames,
			Number:       holder.Number,
			Sex:          "F",
			Birth:        mrz.Date{Raw: birth.Format("060102")},
			Expiry:       mrz.Date{Raw: "351231"},
		},
		Portrait:      r.template(passport).Vector,
		Selfie:        r.template(selfie).Vector,
		DocumentFault: passport.Fault,
		SelfieFault:   selfie.Fault,
	}
}

// Embed implements faces.Embedder.
func (r pictureReader) Embed(_ context.Context, _ access.Caller, file []byte) (first, second face.Template, err error) {
	return r.template(r.parse(file)), face.Template{}, nil
}

// loadFace returns the face in a session's selfie or else in its document, or nil if neither is kept.
func (r pictureReader) loadFace(ctx context.Context, row *command.Session) (*faces.OnFile, error) {
	e, source := state.EvidenceIn(row, state.SlotSelfie), "selfie"
	if e == nil {
		e, source = state.EvidenceIn(row, state.SlotFront), "portrait"
	}
	if e == nil {
		return nil, nil
	}
	file, err := r.store.ReadEvidence(ctx, row, e)
	if err != nil {
		return nil, err
	}
	return &faces.OnFile{Template: r.template(r.parse(file)), Pack: r.packs.Active, Source: source}, nil
}

// template returns a template whose similarity is about 0.8 to other shots of its face, and about 0 to other faces.
func (r pictureReader) template(p Picture) face.Template {
	if r.Vector != nil {
		return face.Template{Model: r.packs.Active.Model(), Vector: r.Vector(p)}
	}
	ofFace, ofShot := randomSource(p.Person.Face), randomSource(fmt.Sprint(p.Person.Face, "/", p.Shot))
	vector := make([]float32, r.packs.Active.Faces.Dimension())
	var squares float64
	for i := range vector {
		x := ofFace.NormFloat64() + ofShot.NormFloat64()/2
		vector[i] = float32(x)
		squares += x * x
	}
	for i := range vector {
		vector[i] /= float32(math.Sqrt(squares))
	}
	return face.Template{Model: r.packs.Active.Model(), Vector: vector}
}

func randomSource(seed string) *rand.Rand {
	return rand.New(rand.NewChaCha8(sha256.Sum256([]byte(seed))))
}
