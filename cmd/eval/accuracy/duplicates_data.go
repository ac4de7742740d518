package accuracy

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"gatehouse/engine/calibrate"
	"gatehouse/engine/pack"
)

// peoplePerGroup limits FairFace for each group and sex.
const peoplePerGroup = 80

// duplicateData holds the templates with which the search for duplicates is measured.
type duplicateData struct {
	// These have two pictures of each person of LFW who has four, so that no picture is both a selfie and a portrait. poor
	// holds the held-out people's selfies again, and chips their portraits as they were taken.
	selfies, portraits, poor, chips []calibrate.Sample
	// These have one picture of each person of FairFace, in the same order.
	groupSelfies, groupPortraits []calibrate.Sample
}

func (c *corpus) duplicateData(ctx context.Context, p *pack.Pack) (*duplicateData, error) {
	lfw, err := c.pictures(lfwDir)
	if err != nil {
		return nil, err
	}
	fairFace, err := c.pictures(fairFaceDir)
	if err != nil {
		return nil, err
	}

	corrections := lfwCorrections()
	person := func(name string) string {
		return corrections.person(path.Base(path.Dir(name)), strings.TrimSuffix(path.Base(name), ".jpg"))
	}
	var selfies, portraits, poor, chips, groups []string
	for _, own := range groupBy(lfw, person) {
		if len(own) < 4 {
			continue
		}
		selfies = append(selfies, own[:2]...)
		portraits = append(portraits, own[2:4]...)
		if len(halve([]calibrate.Sample{{Person: person(own[0])}}).heldOut) > 0 {
			poor = append(poor, own[:2]...)
			chips = append(chips, own[2:4]...)
		}
	}
	for _, folder := range groupBy(fairFace, path.Dir) {
		groups = append(groups, folder[:min(len(folder), peoplePerGroup)]...)
	}

	d := &duplicateData{}
	for _, set := range []struct {
		to    *[]calibrate.Sample
		dir   string
		names []string
		in    condition
	}{
		{&d.selfies, lfwDir, selfies, asTaken},
		{&d.portraits, lfwDir, portraits, asPrinted},
		{&d.poor, lfwDir, poor, asPoor},
		{&d.chips, lfwDir, chips, asTaken},
		{&d.groupSelfies, fairFaceDir, groups, asTaken},
		{&d.groupPortraits, fairFaceDir, groups, asPrinted},
	} {
		t, err := c.templatesOf(ctx, p, set.dir, set.names, set.in)
		if err != nil {
			return nil, err
		}
		*set.to = label(t, set.dir)
	}
	return d, nil
}

// groupBy groups names by a key, in the order of the keys.
func groupBy(names []string, keyOf func(string) string) (groups [][]string) {
	byKey := map[string][]string{}
	for _, name := range names {
		byKey[keyOf(name)] = append(byKey[keyOf(name)], name)
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		groups = append(groups, byKey[key])
	}
	return groups
}
