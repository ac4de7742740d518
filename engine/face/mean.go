package face

// portraitWeight is that of the portrait in a mean, beside the selfie's 1. Print is the poorer picture, and what all prints have in
// common makes strangers alike. On LFW's fitting half, 0.5 missed fewer people than 0.7 or 1 at the same rate of false alarms.
const portraitWeight = 0.5

// Mean returns the weighted mean of the templates of a selfie and a portrait, as a unit vector. What differs between two pictures
// of a face partly cancels, so two means of one person are more alike than two selfies.
//
// It returns nil if they show different people. A doubtful match gives a mean, because it takes a reviewer to make that face a
// customer's. The portrait may still be a victim's, or morphed, so a mean may raise a question, but must never identify anybody.
func (a *Analyser) Mean(selfie, portrait Template) []float32 {
	if c, err := a.Compare(selfie, portrait); err != nil || (!c.Match && !c.Review) {
		return nil
	}

	mean := make([]float32, len(selfie.Vector))
	for i := range mean {
		mean[i] = selfie.Vector[i] + portraitWeight*portrait.Vector[i]
	}
	length := l2Norm(mean)
	for i := range mean {
		mean[i] /= length
	}
	return mean
}
