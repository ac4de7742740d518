// Package synthetic generates people, so that name screening can be tested before there are customers. The
// names are random combinations of words common in twelve cultures. Any match with a real person is a
// coincidence.
package synthetic

import (
	_ "embed"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
)

//go:embed names.txt
var names string

// Role is the role of a part of a name.
type Role string

// These are the roles.
const (
	Given      Role = "given"
	Middle     Role = "middle"
	Patronymic Role = "patronymic"
	Kunya      Role = "kunya" // Abu and the name of a child
	Particle   Role = "particle"
	Surname    Role = "surname"
)

// Part is one part of a name.
type Part struct {
	Role   Role
	Latin  string
	Native string // empty if the culture uses Latin script
}

// Person is a synthetic person.
type Person struct {
	Culture     string
	Woman       bool
	Parts       []Part // in the culture's order
	Birth       list.Date
	Nationality string
}

// Generator generates an endless sequence of people, determined by its seed.
type Generator struct {
	*rand.Rand
	cultures []*culture
	draw     []*culture // each culture repeated in proportion to its share
}

type culture struct {
	name  string
	form  []nameSlot
	words map[string][]Part
}

// nameSlot is a part of a name, with the percentage of people who have it.
type nameSlot struct {
	role   Role
	chance int
}

// New returns a Generator for a seed.
func New(seed uint64) (*Generator, error) {
	c := &Generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	for line := range strings.Lines(names) {
		w := strings.Fields(line)
		if len(w) == 0 || w[0] == "#" {
			continue
		}
		if len(c.cultures) == 0 || c.cultures[len(c.cultures)-1].name != w[0] {
			c.cultures = append(c.cultures, &culture{name: w[0], words: map[string][]Part{}})
		}
		if err := c.parseLine(c.cultures[len(c.cultures)-1], w[1], w[2:]); err != nil {
			return nil, fmt.Errorf("names.txt: %s %s: %w", w[0], w[1], err)
		}
	}
	for _, u := range c.cultures {
		u.composeSurnames()
	}
	return c, nil
}

func (g *Generator) parseLine(u *culture, what string, words []string) error {
	switch what {
	case "share":
		n, err := strconv.Atoi(words[0])
		for range n {
			g.draw = append(g.draw, u)
		}
		return err
	case "name":
		for _, w := range words {
			role, chance, some := strings.Cut(w, ":")
			p := nameSlot{Role(role), 100}
			if some {
				var err error
				if p.chance, err = strconv.Atoi(chance); err != nil {
					return err
				}
			}
			u.form = append(u.form, p)
		}
		return nil
	}
	for _, w := range words {
		native, latin, two := strings.Cut(strings.ReplaceAll(w, "_", " "), "|")
		if !two {
			native, latin = "", native
		}
		u.words[what] = append(u.words[what], Part{Latin: latin, Native: native})
	}
	return nil
}

// composeSurnames builds the rarer surnames from stems and endings, in a deterministic order.
func (u *culture) composeSurnames() {
	infixes := u.words["infix"]
	if len(infixes) == 0 {
		infixes = []Part{{}}
	}
	for _, sex := range []string{"", "-woman"} {
		endings := u.words["suffix"+sex]
		if len(endings) == 0 {
			continue
		}
		var all []Part
		for _, a := range u.words["stem"] {
			for _, b := range infixes {
				for _, c := range endings {
					all = append(all, Part{Latin: a.Latin + b.Latin + c.Latin, Native: a.Native + b.Native + c.Native})
				}
			}
		}
		r := rand.New(rand.NewPCG(0, 0))
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		u.words["surname"+sex] = append(u.words["surname"+sex], all...)
	}
}

// Chance returns true with probability p.
func (g *Generator) Chance(p float64) bool { return g.Float64() < p }

// pickWord picks a word, favouring the first ones. Real registers are more skewed than this.
func (g *Generator) pickWord(w []Part) Part {
	return w[int(math.Pow(g.Float64(), 1.5)*float64(len(w)))]
}

// Person returns the next person.
func (g *Generator) Person() *Person { return g.newPerson(g.draw[g.IntN(len(g.draw))]) }

// Relative returns another person of the same culture as p.
func (g *Generator) Relative(p *Person) *Person {
	for _, u := range g.cultures {
		if u.name == p.Culture {
			return g.newPerson(u)
		}
	}
	return g.Person()
}

func (g *Generator) newPerson(u *culture) *Person {
	p := &Person{Culture: u.name, Woman: g.Chance(0.25)} // the share of women on the lists
	p.Birth = list.Date{Year: 1935 + g.IntN(70), Month: 1 + g.IntN(12), Day: 1 + g.IntN(28)}
	p.Nationality = g.pickWord(u.words["nationality"]).Latin
	for _, f := range u.form {
		if g.IntN(100) < f.chance {
			part := g.pickPart(u, f.role, p.Woman)
			part.Role = f.role
			p.Parts = append(p.Parts, part)
		}
	}
	return p
}

func (g *Generator) pickPart(u *culture, role Role, woman bool) Part {
	given := firstList(u.words, woman, "given", "woman", "man")
	switch role {
	case Surname, Particle:
		return g.pickWord(firstList(u.words, woman, string(role)+"-woman", string(role)))
	case Patronymic:
		return g.pickWord(firstList(u.words, woman, "daughter", "father", "man"))
	case Kunya:
		child := g.pickWord(u.words["man"])
		return Part{Latin: "Abu " + child.Latin, Native: "أبو " + child.Native}
	case Middle:
		if w := u.words["middle"]; len(w) > 0 {
			return g.pickWord(w)
		}
	}
	syllables := u.words["syllable"]
	if len(syllables) == 0 {
		return g.pickWord(given)
	}
	p := syllables[g.IntN(len(syllables))]
	if g.Chance(0.82) { // the share of two syllables in Chinese given names
		q := syllables[g.IntN(len(syllables))]
		p = Part{Latin: p.Latin + " " + q.Latin, Native: p.Native + q.Native}
	}
	return p
}

// firstList returns the first non-empty word list. Lists of female names are used only for women.
func firstList(words map[string][]Part, woman bool, lists ...string) []Part {
	for _, l := range lists {
		if w := words[l]; len(w) > 0 && (woman || l != "woman" && l != "daughter" && !strings.HasSuffix(l, "-woman")) {
			return w
		}
	}
	return nil
}

// Name returns the full name in Latin script.
func (p *Person) Name() string {
	var w []string
	for _, part := range p.Parts {
		w = append(w, part.Latin)
	}
	return strings.Join(w, " ")
}
