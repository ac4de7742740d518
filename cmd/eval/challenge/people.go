package challenge

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen/head"
)

// londonDir holds GROUP/NUMBER_neutral.jpg and GROUP/NUMBER_smiling.jpg for each person.
const londonDir = "faces/london"

type person struct {
	number, group    string
	neutral, smiling string // paths
}

// listPeople returns the people with an even number, or those with an odd one for tuning, in the order of their
// numbers. most limits them, unless it is 0.
func listPeople(dir string, tuning bool, most int) ([]person, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*", "*_neutral.jpg"))
	if err != nil {
		return nil, err
	}
	var people []person
	for _, path := range paths {
		stem := strings.TrimSuffix(path, "_neutral.jpg")
		if n, err := strconv.Atoi(filepath.Base(stem)); err == nil && n%2 == 1 == tuning {
			people = append(people, person{filepath.Base(stem), filepath.Base(filepath.Dir(path)), path, stem + "_smiling.jpg"})
		}
	}
	slices.SortFunc(people, func(a, b person) int { return cmp.Compare(a.number, b.number) })
	return people[:min(len(people), cmp.Or(most, len(people)))], nil
}

// neighbour returns the next person of the same group, who is harder to tell apart than any other.
func (e *evaluation) neighbour(i int) (person, bool) {
	for n := 1; n < len(e.people); n++ {
		if other := e.people[(i+n)%len(e.people)]; other.group == e.people[i].group {
			return other, true
		}
	}
	return person{}, false
}

func (e *evaluation) model(ctx context.Context, path string, seed uint64) (*head.Head, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p, err := picture.Decode(ctx, data, picture.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return head.New(ctx, e.engine.Faces, p, seed)
}

// selfie returns the template of a customer's selfie.
func (e *evaluation) selfie(ctx context.Context, c *head.Customer) (*face.Template, error) {
	data, err := c.Selfie()
	if err != nil {
		return nil, err
	}
	p, err := picture.Decode(ctx, data, picture.DefaultLimits())
	if err != nil {
		return nil, err
	}
	faces, err := e.engine.Faces.Detect(ctx, p)
	if err != nil {
		return nil, err
	}
	if len(faces) == 0 {
		return nil, fmt.Errorf("selfie: %w", face.ErrNoFace)
	}
	template, err := e.engine.Faces.Embed(ctx, p, &faces[0])
	return &template, err
}
