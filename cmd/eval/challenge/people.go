package challenge

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gatehouse/engine/challenge"
	"gatehouse/engine/picture"
)

const (
	londonDir = "faces/london"        // GROUP/NUMBER_EXPRESSION.jpg
	turnedDir = "faces/london-turned" // EXPRESSION_SIDE_3quarter/NUMBER_*.jpg, for the odd numbers
)

type person struct{ number, group, stem string }

func (p person) isOdd() bool { return p.number[len(p.number)-1]%2 == 1 }

// listPeople returns the people of the London set, in the order of their numbers.
func listPeople(dir string) (people []person, err error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*", "*_neutral.jpg"))
	for _, path := range paths {
		stem := strings.TrimSuffix(path, "_neutral.jpg")
		people = append(people, person{filepath.Base(stem), filepath.Base(filepath.Dir(path)), stem})
	}
	slices.SortFunc(people, func(a, b person) int { return cmp.Compare(a.number, b.number) })
	return people, err
}

// choose returns the people with an odd or an even number, as far as the options allow. Every other odd one is for tuning.
func (e *evaluation) choose(all []person, odd bool) (people []person) {
	all = slices.DeleteFunc(slices.Clone(all), func(p person) bool { return p.isOdd() != odd })
	for i, p := range all {
		if e.Only == "" || i%2 == 0 {
			people = append(people, p)
		}
	}
	return people[:min(len(people), cmp.Or(e.People, len(people)))]
}

func readPicture(ctx context.Context, path string) (*picture.Picture, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return picture.Decode(ctx, data, picture.DefaultLimits())
}

// turnHeads measures a quick turn that no frame catches halfway: three frames of a frontal photograph, and five of a turned one.
func (e *evaluation) turnHeads(ctx context.Context, all []person) error {
	people := e.choose(all, true)
	series := []struct {
		expression, side string
		kind             challenge.Kind
	}{{"neutral", "left", challenge.TurnRight}, {"neutral", "right", challenge.TurnLeft}, {"smiling", "left", challenge.TurnRight},
		{"smiling", "right", challenge.TurnLeft}}
	answers := make([]answer, len(people))
	err := e.each(ctx, "turns", len(people)*len(series), func(ctx context.Context, i int) error {
		p, s := people[i/len(series)], series[i%len(series)]
		turned, err := filepath.Glob(filepath.Join(e.Data, turnedDir, s.expression+"_"+s.side+"_3quarter", p.number+"_*.jpg"))
		if err != nil || len(turned) == 0 {
			return err
		}
		frames, err := filmTurn(ctx, p.stem+"_"+s.expression+".jpg", turned[0])
		if err != nil {
			return err
		}
		a, err := e.answer(ctx, challenge.Movement(s.kind), frames)
		if i%len(series) == 0 {
			answers[i/len(series)] = a
		}
		return cmp.Or(err, e.count(p.number, a, fmt.Sprintf("all: %s, %s", s.expression, s.kind), "group: "+p.group))
	})
	if err != nil {
		return err
	}
	const swapped = "judged as another person of the same group"
	for i, a := range answers {
		for j, other := range answers {
			if a.person = other.person; i != j && a.HasFrontal && other.HasFrontal && people[i].group == people[j].group {
				err = cmp.Or(err, e.count(people[i].number, a, swapped))
			}
		}
	}
	worst, smaller, accused := 0, 0, 0 // worst is that of the four series
	rows := e.table("Real photographs of a quick turn", "Groups are the data set's own labels.")
	for name, t := range rows {
		if strings.HasPrefix(name, "all") {
			worst, accused = max(worst, t.total()-t[""]), accused+t.accused()
		} else if strings.HasPrefix(name, "group") && name != "group: white" {
			smaller += t.total() - t[""]
		}
	}
	e.report.Measure("challenge_london_not_passed", float64(worst))
	e.report.Measure("challenge_london_smaller_groups_not_passed", float64(smaller))
	e.report.Measure("challenge_other_person_passed", rows[swapped].percent())
	e.accused = accused
	return err
}

func filmTurn(ctx context.Context, frontal, turned string) ([]challenge.Frame, error) {
	var pictures []*picture.Picture
	for i, path := range []string{frontal, turned} {
		p, err := readPicture(ctx, path)
		if err != nil {
			return nil, err
		}
		side := float64(p.Height)
		for range 3 + 2*i {
			drift := 1.5 * float64(len(pictures)) // pixels; no camera repeats a picture
			pictures = append(pictures, p.Extract(480, 640, picture.Crop(side/8+drift, 0, 0.75*side, side, 480, 640), picture.Replicate))
		}
	}
	return film(pictures, 480*time.Millisecond)
}
