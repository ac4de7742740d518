package pilot

import (
	"cmp"
	"fmt"
	"path"

	"gatehouse/appliance/workstation/evaluation"
)

// Dataset returns the documents and selfies of the rows, labelled for evaluating a model pack. As in the pilot's own figures
// for face matching, whom the bank rejected is left out, because their two pictures may show different people.
func (in *Input) Dataset(read func(path string) ([]byte, error)) (*evaluation.Dataset, error) {
	var pictures []evaluation.Picture
	people, listed := map[string]evaluation.Picture{}, map[evaluation.Picture]bool{}
	for i := range in.rows {
		r := &in.rows[i]
		if r.skipped != "" || r.isRejected() {
			continue
		}

		p, isKnown := people[r.person()]
		if !isKnown || r.person() == "" {
			p = in.labelsOf(r)
			people[r.person()] = p
		}
		for _, p.File = range []string{r.past.Front, r.past.Selfie} {
			if p.File != "" && !listed[p] {
				listed[p] = true
				pictures = append(pictures, p)
			}
		}
	}
	return evaluation.NewDataset(pictures, read)
}

// labelsOf names a person without their name, which a report must not hold.
func (in *Input) labelsOf(r *row) evaluation.Picture {
	p := evaluation.Picture{Person: cmp.Or(r.reference, fmt.Sprint("line ", r.line))}
	for i, c := range in.groupBy {
		if sexHeader.MatchString(c.Header) {
			p.Sex, _ = evaluation.ParseSex(r.past.Groups[i]) // any other value is an unknown sex
		} else {
			p.Group = path.Join(p.Group, r.past.Groups[i])
		}
	}
	return p
}
