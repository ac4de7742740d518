package pack

// A verification can find a customer in three ways, which divide the search's false alarms between them. The figures are those
// of 'eval duplicates'. They are not in the packs, because a released pack does not change.
const (
	// SelfieShare is the part of the FPIR that the selfies alone may use. It is the largest, because they are all that some
	// records have, and all that counts against a morphed portrait.
	SelfieShare = 0.6
	meanShare   = 0.3
	// birthShare is used twice: by the selfies and by the means of those with the same date of birth.
	birthShare = 0.05

	// MeanFactor turns a threshold for selfies into one that strangers' means reach no more often. It covers the fitting half
	// of LFW and of every group of FairFace, as measured with gatehouse-default-3.
	MeanFactor = 1.08
	// sameAgeFactor allows for people of one age being more alike. It is a margin: no data set at hand has dates of birth.
	sameAgeFactor = 10

	// shortlistDepth is how far below their threshold two selfies may be if the means are to be compared. Among a million,
	// 0.2 doubles the time of a search, and finds nobody more in LFW's fitting half.
	shortlistDepth = 0.15
)

// ShortlistSize limits the selfies whose means are compared, each of which takes two decryptions. Among a million, a stranger has
// about four.
const ShortlistSize = 32

// DuplicateThresholds are those of one search among a tenant's customers.
type DuplicateThresholds struct {
	Selfie float64
	// Shortlist is the lowest similarity of two selfies at which the other thresholds are tried.
	Shortlist float64
	// Mean applies if either face has a mean.
	Mean float64
	// BirthSelfie and BirthMean replace Selfie and Mean if the dates of birth are the same. They are never above them.
	BirthSelfie, BirthMean float64
}

// DuplicateThresholds returns thresholds that together meet fpir among n faces, of which bornTogether have the applicant's date of
// birth. If that number is not known, pass n.
func (m *MatchCalibration) DuplicateThresholds(fpir float64, n, bornTogether int) (t DuplicateThresholds) {
	t.Selfie, _ = m.DuplicateThreshold(SelfieShare*fpir, n)
	t.Shortlist = max(m.Review, t.Selfie-shortlistDepth)

	// In a small gallery the Match threshold gives fewer false alarms than were asked for, and the shares are of those.
	atMatch, _ := m.SearchFMR(m.Match)
	fpir = min(fpir, FPIR(atMatch, max(1, n)))
	mean, _ := m.DuplicateThreshold(meanShare*fpir, n)
	birth, _ := m.DuplicateThreshold(birthShare*fpir/sameAgeFactor, bornTogether)

	t.Mean = MeanFactor * mean
	t.BirthSelfie = min(birth, t.Selfie)
	t.BirthMean = min(MeanFactor*birth, t.Mean)
	return t
}
