package screening

import (
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/synthetic"
)

// writer writes the names of synthetic persons in different spellings and orders.
type writer struct{ *synthetic.Generator }

// style describes how a name is written.
type style struct {
	spelled      float64 // probability that a part is respelled
	native       bool    // in the culture's own script
	surnameFirst bool    // reverses the culture's usual order
	noMiddle     bool
	noSecond     bool // omits the second surname
	noParticle   bool
	noArticle    bool
	joined       bool // joins the two syllables of a given name
	initials     initials
	nicknames    map[string]string
}

type initials int

const (
	middleInitial initials = 1 + iota
	allInitials
)

// write returns a person's name in a style.
func (w *writer) write(p *synthetic.Person, s style) string {
	eastern := p.Culture == "chinese" || p.Culture == "korean"
	var given, surname []string
	for _, x := range p.Parts {
		second := x.Role == synthetic.Surname && len(surname) > 0
		switch {
		case s.native && x.Native != "":
		case s.noMiddle && (x.Role == synthetic.Middle || x.Role == synthetic.Patronymic),
			s.noSecond && second,
			s.noParticle && (x.Role == synthetic.Particle || x.Role == synthetic.Kunya):
			continue
		}
		v := w.part(p.Culture, x, s)
		if x.Role == synthetic.Surname || x.Role == synthetic.Particle && p.Culture != "arabic" {
			surname = append(surname, v)
		} else {
			given = append(given, v)
		}
	}
	first, last := given, surname
	if s.surnameFirst != (eastern || p.Culture == "vietnamese") || s.native && eastern {
		first, last = surname, given
	}
	between := " "
	if s.native && eastern {
		between = ""
	}
	return strings.Join(append(first, last...), between)
}

func (w *writer) part(culture string, x synthetic.Part, s style) string {
	if s.native && x.Native != "" {
		return x.Native
	}
	v := x.Latin
	if nick := s.nicknames[v]; nick != "" && x.Role == synthetic.Given {
		v = nick
	} else if s.spelled > 0 && w.Chance(s.spelled) {
		v = w.spelled(culture, x)
	}
	if s.noArticle {
		v = strings.TrimPrefix(v, "al-")
	}
	if culture == "chinese" || culture == "korean" {
		f := strings.Fields(v)
		if x.Role == synthetic.Given && len(f) == 2 {
			switch {
			case s.joined:
				f = []string{f[0] + f[1]}
			case w.Chance(0.5):
				f = []string{f[0] + "-" + f[1]}
			}
		}
		for i := range f {
			f[i] = title(f[i])
		}
		v = strings.Join(f, " ")
	}
	if s.initials > 0 && (x.Role == synthetic.Middle || x.Role == synthetic.Patronymic && culture == "russian") ||
		s.initials == allInitials && x.Role == synthetic.Given {
		v = string([]rune(v)[:1])
		if w.Chance(0.5) {
			v += "."
		}
	}
	return v
}

// typo inserts, deletes, replaces or transposes a letter.
func (w *writer) typo(s string) string {
	r := []rune(s)
	for range 20 {
		i := w.IntN(len(r))
		if r[i] == ' ' || i == 0 && w.Chance(0.8) { // typists rarely get the first letter wrong
			continue
		}
		c := rune('a' + w.IntN(26))
		switch kind := w.IntN(4); {
		case kind == 0:
			return string(r[:i]) + string(c) + string(r[i:])
		case kind == 1 && len(r) >= 6:
			return string(r[:i]) + string(r[i+1:])
		case kind == 2 && r[i] != c:
			r[i] = c
			return string(r)
		case kind == 3 && i+1 < len(r) && r[i+1] != ' ' && r[i] != r[i+1]:
			r[i], r[i+1] = r[i+1], r[i]
			return string(r)
		}
	}
	return s
}

// misread replaces one or two letters with similar-looking ones.
func (w *writer) misread(s string) string {
	s = strings.ToUpper(stripMarks(s))
	alike := [][2]string{{"O", "0"}, {"I", "1"}, {"L", "I"}, {"B", "8"}, {"S", "5"}, {"Z", "2"}, {"M", "RN"}, {"W", "VV"},
		{"D", "O"}, {"G", "C"}, {"E", "F"}, {"U", "V"}, {"H", "N"}, {"I", "L"}, {"Q", "O"}, {"RN", "M"}}
	todo := 1 + w.IntN(2)
	for range 60 {
		if x := alike[w.IntN(len(alike))]; todo > 0 && strings.Contains(s, x[0]) {
			s = strings.Replace(s, x[0], x[1], 1)
			todo--
		}
	}
	return s
}

// listed is a person and the list entry that a publisher would have written.
type listed struct {
	*synthetic.Person
	list.Entry
}

// publish generates a list of n persons.
func (w *writer) publish(n int) []listed {
	all := make([]listed, n)
	for i := range all {
		p := w.Person()
		e := list.Entry{ID: fmt.Sprint(i), Kind: list.Person}
		name := w.write(p, style{spelled: 0.15, joined: w.Chance(0.7)})
		if w.Chance(0.3) {
			name = strings.ToUpper(name)
		}
		e.Names = []list.Name{{Text: name}}
		if p.Parts[0].Native != "" && w.Chance(0.35) {
			e.Names = append(e.Names, list.Name{Text: w.write(p, style{native: true})})
		}
		for w.Chance(0.35) && len(e.Names) < 6 {
			alias := w.write(p, style{spelled: 0.5, joined: w.Chance(0.5), noMiddle: w.Chance(0.3), noSecond: w.Chance(0.3)})
			if !slices.ContainsFunc(e.Names, func(n list.Name) bool { return strings.EqualFold(n.Text, alias) }) {
				e.Names = append(e.Names, list.Name{Text: alias})
			}
		}
		switch x := w.Float64(); { // the shares are those of sanctions lists
		case x < 0.18:
		case x < 0.33:
			e.Births = []list.Date{{Year: p.Birth.Year}}
		default:
			e.Births = []list.Date{p.Birth}
		}
		if !w.Chance(0.2) {
			e.Nationalities = []string{p.Nationality}
		}
		all[i] = listed{p, e}
	}
	return all
}

func entries(all []listed) []list.Entry {
	e := make([]list.Entry, len(all))
	for i := range all {
		e[i] = all[i].Entry
	}
	return e
}
