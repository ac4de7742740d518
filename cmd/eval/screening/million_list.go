package screening

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/synthetic"
)

// pepEntity is a line of OpenSanctions' entities.ftm.json.
type pepEntity struct {
	ID         string              `json:"id"`
	Caption    string              `json:"caption"`
	Schema     string              `json:"schema"`
	Properties map[string][]string `json:"properties"`
	Datasets   []string            `json:"datasets"`
	LastSeen   string              `json:"last_seen"`
	Target     bool                `json:"target"`
}

// writePEPs writes two days' versions of a list of n persons. On the second day, one entry in a hundred is
// replaced by a new one, and another gains an alias. It returns the number of names on the first day, and one
// of them.
func (w *writer) writePEPs(paths [2]string, n int) (names int, listed string, err error) {
	var days [2]*json.Encoder
	for day, path := range paths {
		f, failed := os.Create(path)
		if failed != nil {
			return 0, "", failed
		}
		b := bufio.NewWriter(f)
		defer func() { err = errors.Join(err, b.Flush(), f.Close()) }()
		days[day] = json.NewEncoder(b)
	}
	for i := range n {
		e := w.pep()
		e.ID = fmt.Sprint("Q", 1000+i)
		if err := days[0].Encode(e); err != nil {
			return 0, "", err
		}
		names += 1 + len(e.Properties["alias"])
		switch i % 100 {
		case 0:
			e = w.pep()
			e.ID = fmt.Sprint("Q", 1000+n+i)
		case 1:
			e.Properties["alias"], listed = append(e.Properties["alias"], w.typo(e.Caption)), e.Caption
		}
		if err := days[1].Encode(e); err != nil {
			return 0, "", err
		}
	}
	return names, listed, nil
}

// InventPEPs returns a list of n invented persons as FollowTheMoney JSON.
func InventPEPs(n int) ([]byte, error) {
	w, err := newWriter(usualSeed)
	var file bytes.Buffer
	for i := 0; i < n && err == nil; i++ {
		e := w.pep()
		e.ID = fmt.Sprint("Q", 1000+i)
		err = json.NewEncoder(&file).Encode(e)
	}
	return file.Bytes(), err
}

// pep invents an office holder with aliases, positions and, for a third of them, a note of their own.
func (w *writer) pep() pepEntity {
	p := w.Person()
	if w.Chance(0.4) { // a real list has hundreds of thousands of surnames, far more than the generator
		for i, x := range p.Parts {
			if x.Role == synthetic.Surname {
				p.Parts[i].Latin = w.typo(w.typo(x.Latin))
			}
		}
	}
	name, country := w.write(p, style{}), strings.ToLower(p.Nationality)
	v := map[string][]string{"name": {name}, "topics": {"role.pep"}, "country": {country}, "citizenship": {country}}
	for try := 0; try < 12 && w.Chance(0.8); try++ {
		alias := w.write(p, style{spelled: 0.5, native: w.Chance(0.25), surnameFirst: w.Chance(0.3), noMiddle: w.Chance(0.3), noSecond: w.Chance(0.3)})
		if alias != name && !slices.Contains(v["alias"], alias) {
			v["alias"] = append(v["alias"], alias)
		}
	}
	if w.Chance(0.7) {
		v["birthDate"] = []string{p.Birth.String()}
	}
	offices := []string{"Member of the Regional Assembly", "Mayor", "Judge of the Court of Appeal", "Member of the Municipal Council"}
	for range 1 + w.IntN(2) {
		from := 1990 + w.IntN(32)
		v["position"] = append(v["position"], fmt.Sprintf("%s of district %d (%d-%d)", offices[w.IntN(len(offices))], w.IntN(2000), from, from+4))
	}
	if w.Chance(1.0 / 3) {
		v["notes"] = []string{fmt.Sprintf("%s is a politician and lawyer who was born in %d and has held public office", name, p.Birth.Year)}
	}
	return pepEntity{Caption: name, Schema: "Person", Properties: v, Datasets: []string{"invented_peps"}, LastSeen: "2026-12-01T06:00:00", Target: true}
}
