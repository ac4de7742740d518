package person_test

import (
	"testing"

	"gatehouse/appliance/kyc/person"
)

func TestMatches(t *testing.T) {
	for _, c := range []struct {
		typed, surname, given string
		truncated, want       bool
	}{
		{"Anna Maria Eriksson", "ERIKSSON", "ANNA MARIA", false, true},
		{"eriksson, anna-maria", "ERIKSSON", "ANNA MARIA", false, true},
		{"Anna Eriksson", "ERIKSSON", "ANNA MARIA", false, true},
		{"Anna M. Eriksson", "ERIKSSON", "ANNA MARIA", false, true},
		{"Dr. Anna Maria Eriksson", "ERIKSSON", "ANNA", false, true},
		{"Jürgen Müller", "MUELLER", "JUERGEN", false, true},
		{"Ju\u0308rgen Mu\u0308ller", "MULLER", "JURGEN", false, true},
		{"Jurgen Muller", "MUELLER", "JUERGEN", false, true},
		{"Søren Groß", "GROSS", "SOEREN", false, true},
		{"Nguyễn Thị Hương", "NGUYEN", "THI HUONG", false, true},
		{"Seán O'Brien", "O BRIEN", "SEAN", false, true},
		{"Piet van der Berg", "VANDERBERG", "PIET", false, true},
		{"Yulia Ivanova", "IVANOVA", "IULIIA", false, true},
		{"Юлия Щербакова", "SHCHERBAKOVA", "IULIIA", false, true},
		{"Сергей Александрович Хохлов", "KHOKHLOV", "SERGEY", false, true},
		{"Γιώργος Παπαδόπουλος", "PAPADOPOULOS", "GIORGOS", false, true},
		{"محمد حسن", "HASSAN", "MOHAMMED", false, true},
		{"王小明", "WANG", "XIAOMING", false, true},
		{"Sukarno", "SUKARNO", "", false, true},
		{"Chayapa Dejthamrong Krasuang Nilavadhanananda", "NILAVADHANANANDA", "CHAYAPA DEJTHAMRONG K", true, true},
		{"Maximiliane Alexandrina Wolfeschlegelsteinhausen", "WOLFESCHLEGELSTEINHAUSEN", "MAXIM", true, true},

		{"Maximiliane Wolfeschlegelsteinhausen", "WOLFESCHLEGELSTEINHAUSEN", "MAXIM", false, false},
		{"Maria Eriksson", "ERIKSSON", "ANNA MARIA", false, false},
		{"Anna Sofia Eriksson", "ERIKSSON", "ANNA MARIA", false, false},
		{"A. Eriksson", "ERIKSSON", "ANNA", false, false},
		{"Anna Maria Lindqvist", "ERIKSSON", "ANNA MARIA", false, false},
		{"Eriksson", "ERIKSSON", "ANNA", false, false},
		{"Anna Eriksson", "ERIKSSON", "", false, false},
		{"Mario Rossi", "ROSSI", "MARIA", false, false},
		{"Daniela Rossi", "ROSSI", "DANIEL", false, false},
		{"Ivan Ivanov", "IVANOV", "IGOR", true, false},
		{"Иван Петров", "PETROVA", "IVANA", false, false},
		{"خالد حسن", "HASSAN", "MOHAMMED", false, false},
		{"...", "ERIKSSON", "ANNA", false, false},
		{"Anna Eriksson", "", "", true, false},
	} {
		n := person.Name{Surname: c.surname, GivenNames: c.given, Truncated: c.truncated}
		if got := n.Matches(c.typed); got != c.want {
			t.Errorf("%+v matches %q: %t, want %t", n, c.typed, got, c.want)
		}
	}
}

// A card truncates a name that a passport has room for, whichever comes first.
func TestSame(t *testing.T) {
	card := person.Name{Surname: "WOLFESCHLEGELSTEINHAUSEN", GivenNames: "MAXI", Truncated: true}
	passport := person.Name{Surname: "WOLFESCHLEGELSTEINHAUSEN", GivenNames: "MAXIMILIANE"}
	if !person.IsSameName(card, passport) || !person.IsSameName(passport, card) {
		t.Error("a truncated name differs from the full one")
	}
	if person.IsSameName(passport, person.Name{Surname: "SCHMIDT", GivenNames: "MAXIMILIANE"}) {
		t.Error("another surname is the same")
	}
}
