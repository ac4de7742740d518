package measurement

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// Specimen is a test tenant's picture, identified by the outcome that it simulates.
type Specimen struct {
	Input Input
	Index int // index of the frame
	Name  string
}

// Simulate is like Start, but for specimens. It runs no model. It invents the measurements that lead to the
// specimens' outcomes, and the rules then decide as usual. Each seed yields a different holder with a unique
// face.
func (v *Verifier) Simulate(seed string, all []Specimen) (*Run, error) {
	r, err := v.newSimulation(seed, v.scope.specimensInScope(all))
	if err != nil {
		return nil, err
	}
	r.dropPartOutOfScope()
	run := newRun(r.verification, func() {}, r.result)
	r.verification.holder <- []match.Query{HolderQuery(r.document)}
	if r.selfie != nil {
		if v.second != nil {
			r.second.template, r.second.err = v.WithEngine(v.second).SimulatedFace(seed)
		}
		r.template <- r.selfie.template
		err = r.compareFaces()
	}
	run.finish(err)
	return run, nil
}

func (r *simulation) result() *Measurements {
	match := &r.v.engine.Pack().Calibration.Match
	r.challengeMatch = &face.Comparison{Similarity: (match.Match + 1) / 2, Model: match.EmbeddingID} // it only counts after a passed challenge
	r.holderMatch = r.comparison
	r.completeSelfie()
	m := r.buildResult()
	m.result.Models = []Model{} // no model ran
	m.result.Signals, m.result.Assurance = r.applyOverrides(m.result.Signals), PictureAssurance()
	m.simulatedMatches = r.matches
	return m
}

// SimulateSelfieCheck is CheckSelfie for a specimen.
func (v *Verifier) SimulateSelfieCheck(ctx context.Context, name string) (SelfieCheck, error) {
	r, err := v.newSimulation("", []Specimen{{Input: Selfie, Name: name}})
	if err != nil {
		return SelfieCheck{}, err
	}
	r.completeSelfie()
	return r.checkSelfie(ctx)
}

// completeSelfie derives what follows from the invented selfie, which has neither frames nor bystanders.
func (r *simulation) completeSelfie() { r.alone, r.foreground = r.liveness, r.faces }

// simulation is a verification with invented measurements.
type simulation struct {
	*verification
	random     *rand.Rand
	similarity float64 // cosine similarity of portrait and selfie
	copy       bool    // the selfie is a copy of the document
	// overrides maps signals that replace measured ones to whether they pass.
	overrides map[string]bool
	matches   []string // the search signals that fail, whatever the galleries hold
	hasBack   bool     // a picture is in the slot for the back
}

// applyOverrides replaces signals derived from the invented document with the overrides.
func (r *simulation) applyOverrides(signals []engine.Signal) []engine.Signal {
	l := &signalList{slices.DeleteFunc(signals, func(s engine.Signal) bool {
		_, stated := r.overrides[s.Name]
		return stated
	})}
	for _, name := range slices.Sorted(maps.Keys(r.overrides)) {
		l.addFact(name, r.overrides[name], 0)
	}
	return l.signals
}

// simulateMatches makes the named search signals report one match.
func (l *signalList) simulateMatches(names []string) {
	for _, name := range names {
		l.signals = slices.DeleteFunc(l.signals, func(s engine.Signal) bool { return s.Name == name })
		l.addMeasured(name, 1, 0, false, 0).Note = "simulated by a specimen"
	}
}

// removeMRZ removes the MRZ and everything that was read from it.
func (r *simulation) removeMRZ() {
	d := r.document
	d.MRZ, d.Print, d.Trusted, d.Fields = nil, nil, false, map[string]document.Field{}
	for _, name := range []string{ruleset.Print, ruleset.PrintConfirmed, ruleset.PrintLegible} {
		delete(r.overrides, name)
	}
}

// addCandidates offers the holder's data as uncertain values, so that reviewers can practise with them.
func (r *simulation) addCandidates() {
	values := r.document.Values()
	r.document.Uncertain = map[string]string{}
	for _, field := range []string{document.FieldSurname, document.FieldGiven, document.FieldBirth, document.FieldNumber, document.FieldExpiry} {
		if values[field] != "" {
			r.document.Uncertain[field] = values[field]
		}
	}
}

// setPrinted sets the printed text of an MRZ field.
func (r *simulation) setPrinted(field, text string) {
	value := r.document.Fields[field].Value
	delete(r.document.Fields, field)
	r.document.Merge(document.Reading{Source: document.FromMRZ, Values: map[string]string{field: value}})
	r.document.Merge(document.Reading{Source: document.FromPrint, Values: map[string]string{field: text}})
}

func (v *Verifier) newSimulation(seed string, all []Specimen) (*simulation, error) {
	hash := sha256.Sum256([]byte(seed))
	return v.newSimulationOf(specimen.RandomHolder(binary.BigEndian.Uint64(hash[:]), v.now()), hash, all)
}

// newSimulationOf simulates the passport of a holder. The faces follow from hash.
func (v *Verifier) newSimulationOf(holder *mrz.Fields, hash [sha256.Size]byte, all []Specimen) (*simulation, error) {
	match := &v.engine.Pack().Calibration.Match
	r := &simulation{verification: &verification{v: v, clock: newStopwatch()}, random: rand.New(rand.NewChaCha8(hash)), similarity: (match.Match + 1) / 2}
	r.overrides = map[string]bool{ruleset.Print: true, ruleset.PrintConfirmed: true, ruleset.PrintLegible: true, ruleset.Complete: true,
		ruleset.Validity: true, ruleset.NotSpecimen: true, ruleset.NotSampleName: true}
	about := DocumentFront
	for _, s := range all {
		if s.Name == "document.expired" {
			holder.Expiry.Raw = v.now().AddDate(-1, 0, 0).Format("060102")
		}
		if s.Name == "document.under_age" {
			holder.Birth.Raw = v.now().AddDate(-12, 0, 0).Format("060102")
		}
		r.hasBack = r.hasBack || s.Input == DocumentBack
		if s.Input == DocumentBack && s.Name != specimen.Approved {
			about = DocumentBack // attribute the document's defects to the back
		}
	}
	r.sides = map[ruleset.Part][]Input{ruleset.Document: {about}}
	var err error
	if r.document, err = document.Synthesise(mrz.TD3, holder, v.now()); err != nil {
		return nil, err
	}
	r.portrait, r.selfie, r.faces = r.randomPerson(), r.randomPerson(), 1
	r.selfie.visibility = simulatedVisibility("")
	live := v.engine.Pack().Calibration.Liveness
	r.liveness = &face.Liveness{Live: (live.Live + 1) / 2, ContextRatio: 2 * live.MinContext, Verdict: face.Live, Threshold: live.Live}
	for _, s := range all {
		if s.Input == Frame {
			r.frames++
		}
		if err := r.apply(s); err != nil {
			return nil, &InputError{s.Input, s.Index, err}
		}
	}
	return r, nil
}

// randomPerson returns a unique random face in the middle of a picture.
func (r *simulation) randomPerson() *alignedFace {
	t := face.Template{Model: r.v.engine.Pack().Calibration.Match.EmbeddingID, Vector: make([]float32, r.v.engine.Faces.Dimension())}
	for i := range t.Vector {
		t.Vector[i] = float32(r.random.NormFloat64())
	}
	scale(t.Vector, 1/math.Sqrt(dot(t.Vector, t.Vector)))
	const x, y, size = 300, 200, 200 // pixels; the eyes are 80 apart
	f := face.Face{Box: face.Box{X: x, Y: y, W: size, H: size}, Score: 0.99,
		Landmarks: [5]face.Point{{x + 60, y + 80}, {x + 140, y + 80}, {x + 100, y + 120}, {x + 70, y + 160}, {x + 130, y + 160}}}
	return &alignedFace{face: f, template: t}
}

var errUnusable = errors.New("the picture cannot be used")

// apply applies a specimen's outcome. It returns an error if the picture itself is to be refused.
func (r *simulation) apply(s Specimen) error {
	match, live := &r.v.engine.Pack().Calibration.Match, &r.v.engine.Pack().Calibration.Liveness
	reading := r.document.MRZ
	if reading == nil { // the other side was not read
		reading = &mrz.Reading{}
	}
	selfie := r.selfie
	if selfie == nil {
		selfie = r.randomPerson()
	}
	switch s.Name {
	case specimen.Rejected:
		r.similarity = 0
	case specimen.Review, "review.approved", "review.rejected":
		r.similarity = min(r.similarity, (match.Review+match.Match)/2)
	case "duplicate.face":
		if r.v.scope.hasSelfie() && r.v.scope.hasDocument() {
			r.matches = append(r.matches, ruleset.Unique)
		}
	case "blocklist.face":
		if r.v.scope.hasSelfie() {
			r.matches = append(r.matches, ruleset.NotListed)
		}

	case "document.blurred":
		r.removeMRZ()
		r.document.Quality[document.Sharpness] = document.Measurement{Value: 10, Unit: "variance"}
	case "document.unread":
		r.removeMRZ()
	case "document.no_mrz":
		values := r.document.Values()
		r.removeMRZ()
		r.document.Type, r.document.Outcome = document.DrivingLicence, layout.Found
		r.document.Merge(document.Reading{Source: document.FromPrint, Values: values})
	case "document.unknown_layout", "document.unsupported_script":
		if s.Name == "document.unknown_layout" {
			r.addCandidates()
		}
		r.removeMRZ()
		r.document.Type, r.document.Outcome = document.Unknown, layout.Outcome(strings.TrimPrefix(s.Name, "document."))
	case "document.hidden":
		reading.Hidden, reading.Valid, reading.Trusted, r.document.Trusted = []mrz.HiddenChar{{Line: 1, Pos: 4, By: mrz.Reflection}}, false, false, false
		reading.Clear = false
	case "document.several":
		r.several = "two machine-readable zones"
	case "document.check_digits":
		reading.Valid, reading.Trusted, r.document.Trusted = false, false, false
		reading.Clear = false // a misreading, and no misprint
	case "document.unsure":
		reading.Trusted, r.document.Trusted = false, false
	case "document.expiry_unread":
		reading.Fields.Expiry = mrz.Date{Possible: true}
	case "document.no_portrait":
		r.portrait = nil
	case "document.not_taken":
		r.notAccepted = true
	case "document.back_missing":
		if !r.hasBack || s.Input == DocumentBack {
			r.removeMRZ()
			r.overrides[ruleset.Complete] = false
		}
	case "document.front_missing":
		if !r.hasBack || s.Input == DocumentBack {
			r.portrait, r.overrides[ruleset.Complete] = nil, false
		}
	case "document.illegible", "document.unconfirmed":
		for _, field := range document.PrintedFields() {
			r.setPrinted(field, "")
		}
		r.overrides[ruleset.PrintConfirmed], r.overrides[ruleset.PrintLegible] = false, s.Name == "document.unconfirmed"
	case "document.print":
		r.setPrinted("surname", "ANOTHER NAME")
		r.overrides[ruleset.Print] = false
	case "document.under_age": // the printed data settles the century of birth
		reading.Fields.Birth.Uncertain, r.document.Trusted = false, reading.Trusted
	case "document.specimen":
		r.overrides[ruleset.NotSpecimen] = false
	case "subject.name_mismatch":
		r.overrides[ruleset.ExpectedName] = false
	case "match.not_compared":
		r.similarity = 0
		if r.portrait != nil {
			r.portrait.defect = face.Dark
		}

	case "selfie.no_face":
		r.selfie, r.faces, r.liveness = nil, 0, nil
	case "selfie.several_faces":
		r.faces = 2
	case "selfie.too_small":
		selfie.face.Landmarks[1] = face.Point{selfie.face.Landmarks[0][0] + face.MinEyeDistance/2, selfie.face.Landmarks[0][1]}
		r.setDefect(selfie, face.Small)
	case "selfie.blurred":
		r.setDefect(selfie, face.Blurred)
	case "selfie.light":
		r.setDefect(selfie, face.Dark)
	case "selfie.not_human", "selfie.grey", "selfie.mask", "selfie.dark_glasses", "selfie.turned":
		v := simulatedVisibility(s.Name)
		r.setDefect(selfie, v.Defect())
		selfie.visibility = v
	case "selfie.document":
		r.similarity, r.copy = 0.97, true // as similar as a clean copy is
	case "liveness.not_assessed":
		r.liveness = &face.Liveness{ContextRatio: live.MinContext / 2, Verdict: face.NotAssessable, Threshold: live.Live}
	case Replayed:
		r.liveness = &face.Liveness{ContextRatio: 2 * live.MinContext, Verdict: face.Attack, Threshold: live.Live}
	case ruleset.ReasonDoubtful, ruleset.ReasonBackground:
		r.liveness = &face.Liveness{Live: (live.Attack + live.Live) / 2, ContextRatio: 2 * live.MinContext, Verdict: face.Unsure, Threshold: live.Live}
		r.liveness.Background = s.Name == ruleset.ReasonBackground

	case "picture_unusable":
		return errUnusable
	default:
		return picture.ErrorForCode(s.Name) // nil unless the name is a picture error code
	}
	return nil
}

// simulatedVisibility returns the checks of a selfie that needs the retake with this reason, or none.
func simulatedVisibility(reason string) face.Visibility {
	value := func(of string, good, bad float64) float64 {
		if of == reason {
			return bad
		}
		return good
	}
	return face.NewVisibility(value("selfie.not_human", 1, 0), value("selfie.grey", 10, 0), value("selfie.mask", 1, 0),
		value("selfie.dark_glasses", 1, 0), value("selfie.turned", 0, 45))
}

// setDefect gives the selfie's face a defect.
func (r *simulation) setDefect(who *alignedFace, by face.Defect) {
	who.defect, who.visibility = by, nil
	r.liveness = &face.Liveness{Verdict: face.NotAssessable, Threshold: r.v.engine.Pack().Calibration.Liveness.Live, Defect: by}
}

// compareFaces adjusts the portrait's template to the simulated similarity, and compares it with the
// selfie's.
func (r *simulation) compareFaces() (err error) {
	if r.portrait == nil {
		return nil
	}
	one, other := r.portrait.template.Vector, r.selfie.template.Vector
	addScaled(one, other, -dot(one, other)) // make them orthogonal
	scale(one, math.Sqrt((1-r.similarity*r.similarity)/dot(one, one)))
	addScaled(one, other, r.similarity)
	c, err := r.v.engine.Faces.Compare(r.portrait.template, r.selfie.template)
	r.comparison, r.copied = &c, &copyCheck{isCopy: r.copy}
	return err
}

func dot(a, b []float32) (sum float64) {
	for i := range a {
		sum += float64(a[i]) * float64(b[i])
	}
	return sum
}

func scale(a []float32, by float64) {
	for i := range a {
		a[i] *= float32(by)
	}
}

func addScaled(a, b []float32, times float64) {
	for i := range a {
		a[i] += float32(times) * b[i]
	}
}
