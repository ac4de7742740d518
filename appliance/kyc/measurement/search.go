package measurement

import (
	"cmp"
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/pack"
)

// SearchResult is the result of a 1:N search of a tenant's galleries.
type SearchResult struct {
	// Model is the template space of the deciding pack. It is empty in results of earlier releases.
	Model     string     `json:"model,omitempty"`
	Subjects  ListResult `json:"subjects"` // customers
	Blocklist ListResult `json:"blocklist"`
	// Applicants holds the people not approved in recent weeks, including this person's earlier attempts. It
	// is nil until applicants have their own list.
	Applicants *ListResult `json:"applicants,omitempty"`
	// Documents counts the documents presented with this face in that period, including this one. The signal
	// fails at MaxDocuments.
	Documents    int `json:"documents,omitempty"`
	MaxDocuments int `json:"max_documents,omitempty"`
	// SameAs is a customer on file with the same face and document, who has returned without the bank's
	// reference.
	SameAs string `json:"same_as,omitempty"`
	// Ambiguous means that two people on file have the bank's reference, in different spellings.
	Ambiguous bool `json:"ambiguous,omitempty"`
}

// EarlierAttempts returns the applicants with this face if it has come with too many documents,
// so that a reviewer can compare them.
func (l *SearchResult) EarlierAttempts() []Candidate {
	if l.Applicants == nil || l.Documents < l.MaxDocuments {
		return nil
	}
	return l.Applicants.Candidates
}

// ListResult is the result of an open-set search of one list. Faces below the threshold are not candidates.
type ListResult struct {
	Compared int `json:"compared"` // number of faces compared
	// Fallback counts those of them that lack the deciding model's template, and were compared by the other model of a
	// migration with that model's threshold.
	Fallback int `json:"compared_by_other_model,omitempty"`
	// Others counts the templates that are damaged or belong to other models. While there are any, no face is
	// known to be new.
	Others int    `json:"others"`
	Engine string `json:"engine"`
	// Threshold is the similarity that yields FPIR in a list of this size.
	Threshold    float64 `json:"threshold"`
	ThresholdFMR float64 `json:"threshold_fmr"`
	FPIR         float64 `json:"fpir"`
	// Beyond means that the threshold is above the calibrated range.
	Beyond     bool        `json:"beyond_calibration"`
	Candidates []Candidate `json:"candidates"` // at or above the threshold, most similar first
	// Further holds the customers whom only the mean or the date of birth has found. They send a session to review. They are
	// apart from Candidates so that nothing links them to the applicant, or passes a finding between them.
	Further []Candidate `json:"further,omitempty"`
}

// All returns everybody whom a reviewer must see.
func (l *ListResult) All() []Candidate { return slices.Concat(l.Candidates, l.Further) }

// ThresholdOf returns the threshold that one of All has reached.
func (l *ListResult) ThresholdOf(c Candidate) float64 { return cmp.Or(c.Threshold, l.Threshold) }

// Basis says what has found a customer whom the selfie alone has not.
type Basis string

const (
	ByMean         Basis = "mean" // of selfie and portrait
	ByBirth        Basis = "birth"
	ByMeanAndBirth Basis = "mean_and_birth"
)

// Describe completes "found by ...".
func (b Basis) Describe() string {
	switch b {
	case ByMean:
		return "selfie and portrait together"
	case ByBirth:
		return "selfie and date of birth"
	case ByMeanAndBirth:
		return "selfie, portrait and date of birth"
	}
	return "selfie"
}

// ActualFPIR returns the FPIR of the threshold. It is above the target with a pack whose thresholds were kept when its
// error rates were corrected.
func (l *ListResult) ActualFPIR() float64 {
	const rounding = 1.01
	if actual := pack.FPIR(l.ThresholdFMR, l.Compared); actual > rounding*l.FPIR {
		return actual
	}
	return l.FPIR
}

func (l *ListResult) describeFPIR() string {
	return pack.DescribeFPIR(l.ThresholdFMR, l.Compared, l.FPIR)
}

// Candidate is another person whose face is similar to the probe.
type Candidate struct {
	ID         string  `json:"id"` // session or blocklist entry
	Subject    string  `json:"subject"`
	Same       string  `json:"same,omitempty"`  // representative of this person's linked subjects
	Model      string  `json:"model,omitempty"` // that compared the face
	Similarity float64 `json:"similarity"`      // cosine, -1 to 1
	FMR        float64 `json:"fmr"`             // of one face in a gallery, like ThresholdFMR
	FPIR       float64 `json:"fpir"`            // FPIR of this similarity in a list of this size
	// Document is the blind index of the document presented with the face, or empty if unknown.
	Document []byte `json:"-"`

	// These are set only in ListResult.Further, where Similarity is that of the means if the basis names them.
	Basis     Basis   `json:"basis,omitempty"`
	Threshold float64 `json:"threshold,omitempty"`
	// SelfiesMatch means that the selfies alone would pass a 1:1 comparison.
	SelfiesMatch bool `json:"selfies_match,omitempty"`
}

// Person returns one ID for all subjects and faces of the same person.
func (c *Candidate) Person() string { return cmp.Or(c.Same, c.Subject) }

// addSearch adds the signals that no other customer and no blocklist entry has this face.
func (l *signalList) addSearch(found *SearchResult, took float64) {
	if found == nil {
		l.addMissing(ruleset.Unique, "no face")
		l.addMissing(ruleset.NotListed, "no face")
		return
	}
	for _, g := range []struct {
		name string
		of   *ListResult
	}{{ruleset.Unique, &found.Subjects}, {ruleset.NotListed, &found.Blocklist}} {
		note := fmt.Sprintf("compared with %d faces, threshold %.4f (%s)", g.of.Compared, g.of.Threshold, g.of.describeFPIR())
		if g.of.Beyond {
			note += ", above what the calibration measured"
		}
		if g.of.Fallback > 0 {
			note += fmt.Sprintf("; %d of them by the other model of the migration", g.of.Fallback)
		}
		all := g.of.All()
		if len(g.of.Candidates) == 0 && len(all) > 0 {
			note += "; found by " + all[0].Basis.Describe()
		}
		if g.of.Others > 0 && len(all) == 0 {
			l.addMissing(g.name, fmt.Sprintf("%s; %d faces could not be compared, because they belong to another model or are damaged", note, g.of.Others))
			continue
		}
		persons := map[string]bool{}
		for _, c := range all {
			persons[c.Person()] = true
		}
		s := l.addMeasured(g.name, float64(len(persons)), 0, len(persons) == 0, took)
		s.Note = note
		if len(all) > 0 {
			s.FMR = &all[0].FMR
		}
	}
	l.addAttempts(found, took)
}

// addReference adds a failed signal if two people have the same reference.
func (l *signalList) addReference(found *SearchResult) {
	if found != nil && found.Ambiguous {
		l.addFact(ruleset.Reference, false, 0).Note = "two persons on file have this reference, written in two ways"
	}
}

// addAttempts adds the signal that detects one face trying several documents.
func (l *signalList) addAttempts(found *SearchResult, took float64) {
	g := found.Applicants
	if g == nil {
		return
	}
	few := found.Documents < found.MaxDocuments
	if few && g.Others > 0 {
		l.addMissing(ruleset.Attempts, fmt.Sprintf("%d faces could not be compared, because they belong to another model or are damaged", g.Others))
		return
	}
	s := l.addMeasured(ruleset.Attempts, float64(found.Documents), float64(found.MaxDocuments), few, took)
	s.Note = fmt.Sprintf("compared with %d faces of applicants who were not approved, threshold %.4f (%s)", g.Compared, g.Threshold, g.describeFPIR())
}
