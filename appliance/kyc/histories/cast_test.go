package histories

import (
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/specimen"
)

// passports holds the documents by their names in a story. The part before a hyphen is who carries it.
var passports = map[string]banktest.Person{
	"emeka":            banktest.Emeka,
	"emeka-renewed":    passport("emeka", "EMEKA ZOLTOWSKA", "1974-08-12", "KH77Q2B10"),
	"emeka-respelled":  passport("emeka", "EMEKA SOLTOVSKAYA", "1974-08-12", "KJ20R5C33"),
	"emeka-aadhaar":    passport("emeka", "EMEKA ZOLTOWSKA", "1974-08-12", "AA4410297"),
	"emeka-ktp":        passport("emeka", "EMEKA ZOLTOWSKA", "1974-08-12", "KT7703158"),
	"ingrid":           banktest.Ingrid,
	"ingrid-renewed":   passport("ingrid", "INGRID HALVORSEN", "1988-03-27", "PY1194586"),
	"twin":             passport("emeka", "NKECHI ABERNATHY", "1979-02-14", "NB3318842"),
	"lookalike":        passport("forger", "YUKI MORIMOTO", "1993-06-19", "TR9061443"),
	"impostor":         passport("impostor", "RAFAEL QUINTERO", "1961-11-05", "C5520948T"),
	"impostor-halfway": passport("impostor", "EMEKA QUINTERO", "1961-11-05", "C5520948T"), // only for files
	"forger":           passport("forger", "CASPAR WINTERBOTTOM", "1983-09-30", "FW6402971"),
	"forger-second":    passport("forger", "LUDOVIC PRZYBYLSKI", "1969-04-22", "LP8857130"),
	"forger-as-emeka":  passport("forger", "EMEKA ZOLTOWSKA", "1974-08-12", banktest.Emeka.Number),
	"forger-as-ingrid": passport("forger", "INGRID HALVORSEN", "1988-03-27", banktest.Ingrid.Number), // only for stories
	"listed":           passport("listed", "VIKTOR DRAGOMIROV", "1966-12-03", "VD4471209"),
	"listed-aadhaar":   passport("listed", "VIKTOR DRAGOMIROV", "1966-12-03", "AA9186524"),
	"listed-ktp":       passport("listed", "VIKTOR DRAGOMIROV", "1966-12-03", "KT2059846"),
	"listed-renewed":   passport("listed", "VIKTOR DRAGOMIROV", "1966-12-03", "VE9035518"),
	"listed-redated":   passport("listed", "VIKTOR DRAGOMIROV", "1971-07-17", "VF6120873"), // halfway to the alias
	"listed-alias":     passport("listed", "HORATIO FENWICK", "1971-07-17", "HF2768054"),
}

// validDays is a little less than the time for which the passports are valid.
const validDays = 9 * 365

func passport(face, name, birth, number string) banktest.Person {
	given, surname, _ := strings.Cut(name, " ")
	return banktest.Person{Face: face, GivenNames: given, Surname: surname, Birth: birth, Number: number}
}

// faults holds what can follow a slash in the name of a picture.
var faults = map[string]string{
	"blurred":    "document.blurred",
	"expired":    "document.expired",
	"misprinted": "document.print",
	"ghost":      measurement.OtherGhost,
	"doubtful":   specimen.Review,
	"smeared":    "selfie.blurred",
	"dim":        "liveness.doubtful",
	"replayed":   measurement.Replayed,
	"chipped":    measurement.Chipped,
	"signed":     measurement.SignedCard,
	"registered": measurement.PlainCard,
}

func passportPicture(word string) banktest.Picture {
	name, fault, _ := strings.Cut(word, "/")
	return passports[name].Passport().With(faults[fault])
}

func selfiePicture(word string) banktest.Picture {
	name, fault, _ := strings.Cut(word, "/")
	return passports[name].Selfie().With(faults[fault])
}

// genuine holds the passports that say who their carriers are.
var genuine = strings.Fields(`emeka emeka-renewed emeka-respelled emeka-aadhaar emeka-ktp ingrid ingrid-renewed twin lookalike impostor
	listed listed-renewed listed-aadhaar listed-ktp`)

// innocentFaults holds what can be wrong with an honest customer's pictures.
var innocentFaults = []string{"", "blurred", "expired", "doubtful", "dim", "chipped", "signed", "registered"}

// carrierOf returns who has sent their own passport, their own selfie or both, or "" if the pictures are anything else.
func carrierOf(passport, selfie string) string {
	document, documentFault, _ := strings.Cut(passport, "/")
	face, selfieFault, _ := strings.Cut(selfie, "/")
	carrier, _, _ := strings.Cut(document, "-")
	switch {
	case !slices.Contains(innocentFaults, documentFault), !slices.Contains(innocentFaults, selfieFault):
		return ""
	case document == "":
		return face
	case !slices.Contains(genuine, document), face != "" && face != carrier:
		return ""
	}
	return carrier
}

// cameFrom notes who has sent a visit's pictures, its row or its typed identity. All must be one person's own.
func (v *visit) cameFrom(carrier string) {
	v.isTainted = v.isTainted || carrier == "" || (v.carrier != "" && v.carrier != carrier)
	v.carrier = carrier
	if v.isTainted {
		v.carrier = ""
	}
}

// habits holds what each person may send. A repeated word is more likely.
var habits = map[string]struct{ passports, selfies, references string }{
	"emeka": {
		"emeka emeka emeka emeka emeka-renewed emeka-respelled emeka/blurred emeka/expired",
		"emeka emeka emeka emeka emeka/doubtful",
		"K-emeka K-emeka K-emeka K-emeka K-emeka K-emeka K-ingrid K-new nothing",
	},
	"ingrid": {
		"ingrid ingrid ingrid ingrid-renewed ingrid/blurred",
		"ingrid ingrid ingrid ingrid/doubtful",
		"K-ingrid K-ingrid K-ingrid K-ingrid K-emeka nothing",
	},
	"twin":      {"twin", "twin", "K-twin K-twin K-twin nothing"},
	"lookalike": {"lookalike", "lookalike", "K-lookalike K-lookalike K-lookalike nothing"},
	"impostor":  {"emeka emeka impostor", "impostor impostor emeka/replayed", "K-emeka K-emeka K-impostor K-new nothing"},
	"forger": {
		"forger forger forger/misprinted forger/ghost forger-second forger-as-emeka forger-as-emeka/ghost",
		"forger forger forger forger/doubtful",
		"K-forger K-forger K-forger K-emeka K-new nothing",
	},
	"listed": {
		"listed listed listed-renewed listed-redated listed-alias",
		"listed listed listed/dim",
		"K-listed K-listed K-listed K-listed K-new K-emeka nothing",
	},
}

// identity is what a document, a file or a list says about somebody. Only the name is always known.
type identity struct{ name, birth, number string }

// identityOf returns the data of a passport. With the suffix "/name" it has only the name.
func identityOf(word string) identity {
	name, part, _ := strings.Cut(word, "/")
	p := passports[name]
	if part == "name" {
		return identity{name: p.Name()}
	}
	return identity{p.Name(), p.Birth, p.Number}
}

// is reports whether both have the same name, and the same date of birth or none.
func (i identity) is(o identity) bool { return same(i.name, o.name) && i.birth == o.birth }

func (i identity) hasOtherBirth(o identity) bool {
	return i.birth != "" && o.birth != "" && i.birth != o.birth
}

func (i identity) differsFrom(o identity) bool { return i.name != o.name || i.hasOtherBirth(o) }

// resembles reports whether the name or the date of birth may be the same.
func (i identity) resembles(o identity) bool { return i.name == o.name || !i.hasOtherBirth(o) }

// isStrangerTo reports whether the whole identity differs. Only the respelled name shares a word with another, the first.
func (i identity) isStrangerTo(o identity) bool {
	given, _, _ := strings.Cut(i.name, " ")
	return !strings.HasPrefix(o.name, given) && !same(i.birth, o.birth)
}

// evidence returns how many of the name, the date of birth and the number agree with a party's entry. In this cast, each
// of them implies the ones before.
func (i identity) evidence(party string) int {
	switch entry := identityOf(party); {
	case i.differsFrom(entry): // another date of birth rules the party out
		return 0
	case i.birth != entry.birth:
		return 1
	case i.number != entry.number:
		return 2
	}
	return 3
}

// topics holds the parties that a publisher may list. The bank's own list may name the impostor.
var topics = map[string]string{"listed": "sanction", "ingrid": "role.pep"}

// confidential is the text of everything that staff write.
const confidential = "suspicious activity reported"

var staff = map[string][]access.Caller{
	"reviewer":      {banktest.Staff("reviewer", access.Reviewer)},
	"officer":       {banktest.Staff("officer", access.Compliance)},
	"other-officer": {banktest.Staff("second_officer", access.Compliance)},
	"reviewer-pair": {banktest.Staff("reviewer", access.Reviewer), banktest.Staff("second_reviewer", access.Reviewer)},
	"other-pair":    {banktest.Staff("second_officer", access.Compliance), banktest.Staff("third_officer", access.Compliance)},
	"officer-pair":  {banktest.Staff("officer", access.Compliance), banktest.Staff("second_officer", access.Compliance)},
}

// legacySettings lets a teller vouch for a customer with a capture link also before the upgrade is finalised.
const legacySettings = "minimum_presence: {capture_link: attended}\n"

// proofSettings enables every proof that needs pictures. Wallets have histories of their own.
const proofSettings = `proofs:
  - {by: chip, type: passport}
  - {by: signed_code, type: identity_card, issuers: [IND]}
  - {by: registry, connector: civil, type: identity_card, issuers: [IDN]}
connectors:
  - {name: civil, url: "` + banktest.RegistryURL + `", send: [issuer, document_number, surname, given_names, birth_date, selfie]}
`

// ruleSets holds changes to the default rules. The lax set drops what it may, and the harsh one rejects under names of its own.
var ruleSets = map[string]string{
	"lax": "without: [face.unique.failed, face.attempts.failed, face.match.failed, subject.same_identity.failed, document.ghost.failed]\n",
	"harsh": `rules:
  - {id: face.unique.failed, when: 'failed("face.unique")', outcome: rejected, reason: duplicate.face, text: a duplicate}
  - {id: selfie.no_attack.failed, when: 'failed("selfie.no_attack")', outcome: rejected, reason: bank.screen, text: a screen}
  - {id: document.ghost.failed, when: 'failed("document.ghost")', outcome: rejected, reason: bank.forgery, text: a forgery}
  - {id: bank.print, when: 'failed("document.print")', outcome: rejected, reason: bank.forgery, text: a forgery}
`,
}
