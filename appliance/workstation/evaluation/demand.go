package evaluation

import (
	"fmt"
	"math"

	"gatehouse/engine/calibrate"
)

// purpose is what people are needed for.
type purpose int

const (
	measuring purpose = iota
	recalibrating
	calibratingDraft // it also fits a normalisation, on people of its own
)

// margin covers unusable pictures and an uneven split. At 360 people, the split alone would have to be four deviations off.
const margin = 1.2

func countPeople(samples []calibrate.Sample) int {
	people := map[string]bool{}
	for _, s := range samples {
		people[s.Person] = true
	}
	return len(people)
}

// countPairsOfPeople returns the pairs within groups and sexes. It counts people, because more pictures of the
// same few people say little about impostors.
func countPairsOfPeople(samples []calibrate.Sample) (pairs int) {
	seen, cells := map[string]bool{}, map[[2]string]int{}
	for _, s := range samples {
		if cell := [2]string{s.Group, s.Sex}; !seen[s.Person] {
			seen[s.Person] = true
			pairs += cells[cell]
			cells[cell]++
		}
	}
	return pairs
}

// peopleFor returns the people who give a number of impostor pairs, if a share of them is used and their groups are like those of the samples.
func peopleFor(samples []calibrate.Sample, pairs, share float64) float64 {
	alike := 1.0 // the chance that two people have one group and sex
	if n := float64(countPeople(samples)); n > 0 {
		alike = (2*float64(countPairsOfPeople(samples)) + n) / (n * n)
	}
	return math.Sqrt(2*pairs/alike) / share
}

func withMargin(people float64) int {
	step := 10.0
	if people*margin > 1000 {
		step = 100
	}
	return int(step * math.Ceil(people*margin/step))
}

// demand says how many people a purpose takes. It is the only place that asks for people, so that nobody who has collected
// them learns of a larger number afterwards.
func (p purpose) demand(samples []calibrate.Sample) string {
	found := countPeople(samples)
	if p == measuring {
		return fmt.Sprintf("found %d people, and measuring takes about %d with two pictures each", found, withMargin(peopleFor(samples, minMeasuredPairs, 1)))
	}

	share, lacks := fittedShare, "its threshold for rejections is not confirmed"
	if p == calibratingDraft {
		share, lacks = fittedShare*(1-normalisationShare), lacks+", and it may get no normalisation"
	}
	full := max(calibrate.MinMatedPairs/share, peopleFor(samples, calibrate.MinImpostorPairs, share))
	return fmt.Sprintf("found %d people, and calibrating takes about %d with two pictures each; from about %d a pack is written, but %s",
		found, withMargin(full), withMargin(peopleFor(samples, calibrate.MinImpostorPairs, fittedShare)), lacks)
}

// check refuses too few people for any result.
func (p purpose) check(samples []calibrate.Sample) error {
	isEnough := countPairsOfPeople(samples) >= minMeasuredPairs
	if p != measuring {
		fitted, measured := splitForMeasurement(samples)
		isEnough = countPairsOfPeople(fitted) >= calibrate.MinImpostorPairs && countPairsOfPeople(measured) >= minMeasuredPairs
	}
	if isEnough {
		return nil
	}
	return &dataError{"too few people for a false match rate of 1 in 1,000: " + p.demand(samples)}
}

// isMet reports whether people who pass check also suffice for every part of a calibration.
func (p purpose) isMet(samples []calibrate.Sample) bool {
	if p == measuring {
		return true
	}

	forThresholds, _ := splitForMeasurement(samples)
	if p == calibratingDraft {
		_, forThresholds = splitForNormalisation(forThresholds)
	}
	pictures, mated := map[string]int{}, 0
	for _, s := range forThresholds {
		mated += pictures[s.Person]
		pictures[s.Person]++
	}
	return mated >= calibrate.MinMatedPairs && countPairsOfPeople(forThresholds) >= calibrate.MinImpostorPairs
}
