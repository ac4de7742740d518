package calibrate

import (
	"context"
	"slices"
)

const (
	// maxPairs bounds the impostor pairs of one statistic, which then takes a few seconds.
	maxPairs = 20_000_000
	// maxPictures bounds the pictures of one person that are used, so that a few people cannot dominate the pairs.
	maxPictures = 20
)

// WithinGroups returns the similarities of different people of the same group and sex.
func WithinGroups(ctx context.Context, samples []Sample) (*Distribution, error) {
	if err := checkSamples(samples); err != nil {
		return nil, err
	}
	return impostors(ctx, byGroupAndSex(samples), blockSize(samples))
}

// Across compares each picture of one kind with those of another kind that have its group and sex. It returns the similarities of
// different people, and those of the same person. It compares all pairs, so it is for a few thousand pictures.
func Across(one, other []Sample) (different, same *Distribution) {
	different, same = newDistribution(), newDistribution()
	for _, a := range one {
		for _, b := range other {
			if a.Person == b.Person {
				same.add(dot(a.Vector, b.Vector))
			} else if a.Group == b.Group && a.Sex == b.Sex {
				different.add(dot(a.Vector, b.Vector))
			}
		}
	}
	return different, same
}

// AllImpostors returns the similarities of different people of any group.
func AllImpostors(ctx context.Context, samples []Sample) (*Distribution, error) {
	if err := checkSamples(samples); err != nil {
		return nil, err
	}
	return impostors(ctx, [][]Sample{samples}, blockSize(samples))
}

// impostors compares different people within each part.
func impostors(ctx context.Context, parts [][]Sample, blockSize int) (*Distribution, error) {
	d := newDistribution()
	for _, part := range parts {
		if err := compareImpostors(ctx, peopleOf(part), blockSize, func(_, _ int, score float32) { d.add(score) }); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// Mated returns the similarities of different pictures of one person.
func Mated(ctx context.Context, samples []Sample) (*Distribution, error) {
	if err := checkSamples(samples); err != nil {
		return nil, err
	}
	d := newDistribution()
	for _, pictures := range peopleOf(samples) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		for i, a := range pictures {
			for _, b := range pictures[:i] {
				d.add(dot(a.Vector, b.Vector))
			}
		}
	}
	return d, nil
}

// peopleOf returns the pictures that are used of each person.
func peopleOf(samples []Sample) [][]Sample {
	people := byPerson(samples)
	for i, pictures := range people {
		people[i] = pictures[:min(len(pictures), maxPictures)]
	}
	return people
}

// blockSize returns the number of pictures that may all be compared with each other within maxPairs.
func blockSize(samples []Sample) int { return max(2*maxPictures, 2*maxPairs/max(1, len(samples))) }

// compareImpostors calls emit for pairs of pictures of different people, with the people's indices. The pictures
// are cut into blocks of this size, and only those of one block are compared: thus every picture takes part, however
// many there are.
func compareImpostors(ctx context.Context, people [][]Sample, size int, emit func(a, b int, score float32)) error {
	type picture struct {
		person int
		vector []float32
	}
	var pictures []picture
	for person, samples := range people {
		for _, s := range samples {
			pictures = append(pictures, picture{person, s.Vector})
		}
	}
	for block := range slices.Chunk(pictures, size) {
		for i, a := range block {
			if err := ctx.Err(); err != nil {
				return err
			}
			for _, b := range block[:i] {
				if a.person != b.person {
					emit(a.person, b.person, dot(a.vector, b.vector))
				}
			}
		}
	}
	return nil
}

// dot uses four accumulators, so that additions do not wait for each other.
func dot(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		s0 += a[0] * b[0]
		s1 += a[1] * b[1]
		s2 += a[2] * b[2]
		s3 += a[3] * b[3]
	}
	for i := range a {
		s0 += a[i] * b[i]
	}
	return s0 + s1 + s2 + s3
}
