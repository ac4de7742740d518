package layout

import (
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
)

var today = time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)

// linesOf turns a drawing of a card into lines. Two spaces separate the lines of a row, a leading ~ marks
// one as illegible, and a leading ^ as small. A rival reading follows a tilde.
func linesOf(card string) (lines []Line) {
	for y, row := range strings.Split(strings.ReplaceAll(card, "\t", ""), "\n") {
		for _, at := range regexp.MustCompile(`\S+( \S+)*`).FindAllStringIndex(row, -1) {
			text, illegible := strings.CutPrefix(row[at[0]:at[1]], "~")
			text, small := strings.CutPrefix(text, "^")
			text, rival, hasRival := strings.Cut(text, "~")
			l := Line{Text: text, Score: 0.99, X: 10 * float64(utf8.RuneCountInString(row[:at[0]])), Y: 24 * float64(y),
				W: 10 * float64(utf8.RuneCountInString(text)), H: 20}
			if illegible {
				l.Score = 0.55
			}
			if small {
				l.Y, l.W, l.H = l.Y+6, l.W/2, 13
			}
			if hasRival {
				l.Rivals = []string{rival}
			}
			lines = append(lines, l)
		}
	}
	return lines
}

func newCatalogue(t testing.TB) *Catalogue {
	t.Helper()
	c, err := NewCatalogue()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// summary returns the layout, issuer, surname, given names, birth, number and expiry.
func summary(r Reading) string {
	parts := []string{r.Layout, r.Issuer}
	for _, field := range []string{Surname, GivenNames, Birth, Number, Expiry} {
		parts = append(parts, r.Fields[field].Value)
	}
	if r.Lifelong {
		parts[len(parts)-1] += lifelong
	}
	return strings.Join(parts, "|")
}

var cards = []struct{ name, card, want string }{
	{"a caption that goes on", `
		IDENTITY CARD
		Name oder Kunstname
		SPECIMEN
		Date of birth
		09.09.1971`, "captions||SPECIMEN||1971-09-09||"},
	{"a middle name that is a given name", `
		National Identification Number Slip
		NIN: 12345678901
		Surname: SPECIMEN
		First Name: ANNA
		Middle Name: MARIA
		Date of birth: 19.09.1971`, "nin-slip|NGA|SPECIMEN|ANNA MARIA|1971-09-19|12345678901|" + lifelong},
	{"one caption for both names", `
		IDENTITY CARD
		Surname and first name
		VAN SPECIMEN
		ANNA MARIA
		Date of birth
		09.09.1971`, "captions||VAN SPECIMEN|ANNA MARIA|1971-09-09||"},
	{"numbers joined to the values", `
		PATENTE DI GUIDA  REPUBBLICA ITALIANA
		1.BIANCHI
		2MARIA LUISA
		3.14/03/71 ROMA (RM)
		4a.19/01/2023 4c.MIT-UCO
		46.14/03/2033
		5.U1H68I903B`, "iso-18013|ITA|BIANCHI|MARIA LUISA|1971-03-14|U1H68I903B|2033-03-14"},
	{"numbers dropped", `
		FÜHRERSCHEIN

		Beispiel

		Jörg
		12.08.64 Berlin
		19.01.15     Landratsamt Au
		18.01.30
		B072RRE2I55`, "iso-18013||BEISPIEL|JÖRG|1964-08-12|B072RRE2I55|2030-01-18"},
	{"no title", `
		1.  NOVAK
		2.  ANA
		3.  01.02.1990
		4a. 03.04.2020   4b. 03.04.2030
		4d. 0102990500123   5. 12345678`, "iso-18013-untitled||NOVAK|ANA|1990-02-01|12345678|2030-04-03"},
	{"British licence", `
		UK  DRIVING LICENCE
		1.  HOLMES
		2.  MRS JANE
		    ELIZABETH
		3.  11.03.1976 UNITED KINGDOM
		4a. 19.01.2021  4c. DVLA
		4b. 18.01.2031
		5.  HOLME753116JE9IJ 35
		8.  1 BAKER STREET`, "gb-licence|GBR|HOLMES|JANE ELIZABETH|1976-03-11|HOLME753116JE9IJ|2031-01-18"},
	{"licence with a name in two scripts", `
		DRIVING LICENCE
		1.  ~MBAHOBA
		    IVANOVA
		2.  MAPNЯ/MARIA
		3.  01.02.1990
		4b. 03.04.2030
		5.  280000001`, "iso-18013||IVANOVA|MARIA|1990-02-01|280000001|2030-04-03"},
	{"American captions", `
		California  DRIVER LICENSE
		DL I1234568        CLASS C
		EXP 08/03/2029     END NONE
		LN DOE
		FN JANE
		2570 24TH STREET
		ANYTOWN, CA 95818
		DOB 08/03/1977
		RSTR NONE          08031977
		SEX F  HAIR BRN  EYES BRN
		DD 00/00/0000NNNAN/ANFD/YY  ISS 08/03/2024`, "aamva|USA|DOE|JANE|1977-08-03|I1234568|2029-08-03"},
	{"American captions without spaces", `
		DRIVERLICENSE
		DLI1234568
		EXP08/03/2029
		LNDOE
		FNJANE
		2570 24TH STREET
		ANYTOWN,CA 95818
		DOB08/03/1977`, "aamva|USA|DOE|JANE|1977-08-03|I1234568|2029-08-03"},
	{"AAMVA numbers", `
		OREGON  DRIVER LICENSE
		4d LIC# WDL1234AB56C   9 CLASS
		1 VAN DYKE
		2 JOHN Q
		3 DOB 01/06/1958   4a ISS 01/06/2025
		8 1 MAIN STREET
		SALEM OR 97301-1234
		15 SEX M 16 HGT 5'-08"
		12 RESTRICTIONS  4b EXP 01/06/2031
		5 DD 1234567890123`, "aamva|USA|VAN DYKE|JOHN Q|1958-01-06|WDL1234AB56C|2031-01-06"},
	{"names above the address", `
		NEW YORK STATE
		DRIVER LICENSE

		ID 123 456 789     Class D
		DOE
		MARIE, M
		2345 ANYWHERE STREET
		ALBANY, NY 12222
		DOB 10/03/1990
		Expires 10/03/2029`, "aamva|USA|DOE|MARIE M|1990-10-03|123456789|2029-10-03"},
	{"one name above the address", `
		DRIVER LICENSE
		DLN: 99 999 999
		JOHN Q PUBLIC JR
		1 MAIN STREET
		APT 2
		DOVER, DE 19901
		DOB: 02-03-80  EXP: 02-03-30`, "aamva|USA|PUBLIC JR|JOHN Q|1980-02-03|99999999|2030-02-03"},
	{"Canadian licence", `
		Ontario  Driver's Licence
		1,2 NAME/NOM
		DOE,
		JOHN
		8 123 ANY STREET
		TORONTO, ON, M0M 0M0
		4d NUMBER/NUMÉRO  D6101 - 40706 - 60905
		4a ISS/DÉL 2024/01/06   4b EXP/EXP 2029/04/03
		3 DOB/DDN 1966/09/05`, "aamva|CAN|DOE|JOHN|1966-09-05|D61014070660905|2029-04-03"},
	{"American title with the day first", `
		NEW ZEALAND DRIVER LICENCE
		Surname  SMITH
		First names  JOHN
		Date of birth  03-04-1980
		Licence No  AB123456
		Expiry  05-06-2030`, "aamva|NZL|SMITH|JOHN|1980-04-03|AB123456|2030-06-05"},
	{"five languages and no caption for the number", `
		Schweizerische Eidgenossenschaft     E1234567
		Name • Nom • Cognome • Num • Surname
		Muster
		Vorname(n) • Prénom(s) • Nome(i) • Prenum(s) • Given name(s)
		Hans Peter
		Geburtsdatum • Date de naissance
		01 08 81`, "captions|CHE|MUSTER|HANS PETER|1981-08-01|E1234567|"},
	{"Nome is the given name beside Cognome", `
		REPUBBLICA ITALIANA        CA00000AA
		COGNOME / SURNAME
		ROSSI
		NOME / NAME
		BIANCA
		LUOGO E DATA DI NASCITA
		PLACE AND DATE OF BIRTH
		PINO (VA) 30.12.1964
		EMISSIONE / ISSUING    SCADENZA / EXPIRY
		30.05.2022             30.12.2032`, "captions|ITA|ROSSI|BIANCA|1964-12-30|CA00000AA|2032-12-30"},
	{"two surnames", `
		PRIMER APELLIDO
		GARCÍA
		SEGUNDO APELLIDO
		LÓPEZ
		NOMBRE
		CARMEN
		FECHA DE NACIMIENTO
		01 02 1980
		NUM SOPORT   VALIDEZ
		BAA000111    PERMANENTE
		DNI 99999999R`, "captions||GARCÍA LÓPEZ|CARMEN|1980-02-01|BAA000111|lifelong"},
	{"damaged captions and merged values", `
		Priimek/Surnarne
		KOS
		lme/Glven name
		EVA
		Datum rojstva/Date of blrth  Velja do/Date of explry
		28.O6.1985                   1. 3. 2032
		Št. dokumenta/Document No.
		IE1204567`, "captions||KOS|EVA|1985-06-28|IE1204567|2032-03-01"},
	{"one caption for two lines of names", `
		RESIDENCE PERMIT
		SURNAMES Forenames
		OKAFOR
		Chidi
		DATE OF BIRTH   CARD EXPIRY
		01 04 1985      31 03 2031`, "captions||OKAFOR|CHIDI|1985-04-01||2031-03-31"},
	{"month names and a middle name", `
		REPUBLIKA NG PILIPINAS
		Apelyido/Last Name
		DELA CRUZ
		Mga Pangalan/Given Names
		JUAN
		Gitnang Apelyido/Middle Name
		MARTINEZ
		Petsa ng Kapanganakan/Date of Birth
		JANUARY 05, 1990`, "captions|PHL|DELA CRUZ|JUAN|1990-01-05||"},
	{"Vietnamese card", `
		CĂN CƯỚC CÔNG DÂN
		Số / No.: 001099012345
		Họ và tên / Full name:
		NGUYỄN VĂN AN
		Ngày sinh / Date of birth: 02/03/1999
		Có giá trị đến: 02/03/2039`, "captions||NGUYỄN VĂN AN||1999-03-02|001099012345|2039-03-02"},
	{"only the parents' names are legible", `
		Nome
		~J0A0 DA S1LVA
		Nome do pai
		JOSÉ DA SILVA
		Guardian's Name: MARIA DA SILVA
		Data de nascimento
		01/02/1990`, "captions||||1990-02-01||"},
	{"a missing value is not the next one", `
		Date of birth
		Date of expiry
		01.02.2030`, "captions||||||2030-02-01"},
	{"dates in the wrong order", `
		Surname: DOE
		Date of birth: 01.02.2020
		Date of expiry: 01.02.2010`, "captions||DOE||||"},
	{"a bare number sign above the number", `
		REPÚBLICA DE MOÇAMBIQUE BILHETE DE IDENTIDADE
		Nome
		ANA MACUÁCUA
		N°
		110100234567B`, "captions|MOZ|ANA MACUÁCUA|||110100234567B|"},
	{"a bare number sign in front of the number", `
		REPÚBLICA DA GUINÉ-BISSAU
		Nº 123456789
		Nome: ANA GOMES`, "captions|GNB|ANA GOMES|||123456789|"},
	{"a house number and a country that is not the issuer", `
		TURKISH REPUBLIC OF NORTHERN CYPRUS
		JORDAN
		Name: ANN LEE
		No. 12345`, "captions||ANN LEE||||"},
	{"a caption outranks a number sign", `
		REPUBLIC OF THE GAMBIA
		N° 99999999
		Card No: 12345678`, "captions|GMB||||12345678|"},
	{"KTP", `
		NIK               : 3201O10203800001
		Nama              : SITI NURHALIZA, S.PD
		Tempat/Tgl Lahir  : BOGOR, 02-03-1980
		Berlaku Hingga    : 02-03-2017`, "ktp|IDN|SITI NURHALIZA||1980-03-02|3201010203800001|lifelong"},
	{"PAN without captions", `
		INCOME TAX DEPARTMENT     GOVT. OF INDIA
		RAVI KUMAR

		MOHAN KUMAR

		16/07/1986
		Permanent Account Number
		ABCPK1234F`, "pan|IND|RAVI KUMAR||1986-07-16|ABCPK1234F|lifelong"},
	{"PAN with captions", `
		INCOME TAX DEPARTMENT
		Permanent Account Number Card
		ABCPK1234F
		T / Name
		RAVI KUMAR
		fT T / Father's Name
		MOHAN KUMAR
		/ Date of Birth
		16/07/1986`, "pan|IND|RAVI KUMAR||1986-07-16|ABCPK1234F|lifelong"},
	{"Aadhaar", `
		Government of India
		~3TRT
		Asha Devi
		f/DOB: 12/04/1985
		/ FEMALE

		9999 4105 7058
		VID : 9123 4567 8901 2345`, "aadhaar|IND|ASHA DEVI||1985-04-12|XXXXXXXX7058|lifelong"},
	{"CNH", `
		CARTEIRA NACIONAL DE HABILITAÇÃO
		NOME
		ANA SOUZA LIMA
		DOC. IDENTIDADE / ÓRG. EMISSOR / UF
		1234567 SSP SP
		CPF              DATA NASCIMENTO
		123.456.789-09   03/04/1985
		FILIAÇÃO
		PEDRO LIMA
		Nº REGISTRO   VALIDADE     1ª HABILITAÇÃO
		01234567890   05/06/2030   07/08/2005`, "cnh|BRA|ANA SOUZA LIMA||1985-04-03|01234567890|2030-06-05"},
}

func TestRead(t *testing.T) {
	catalogue := newCatalogue(t)
	for _, c := range cards {
		if got := summary(catalogue.Read(linesOf(c.card), nil, today)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestOutcomes(t *testing.T) {
	catalogue := newCatalogue(t)
	for card, want := range map[string]Outcome{
		"":                                      NoDocument,
		"Fresh bread\nevery day\nat the corner": NoDocument,
		"Name: Ann Lee\nDOB: 01.02.1990":        Found,
		"LIBRARY PASS\nANN LEE\n12345678":       UnknownLayout,
		"~Sumarne\n~ERlKS5ON\n~Dte ol bh\n~1 2": Illegible,
		"姓名 张测试\n住址 北京市样本区测试路\n1985 04 12":      UnsupportedScript,
		"~ulo 9a\n~jlsy l\n~aoL Ji\n1234567890": UnsupportedScript,
	} {
		if got := catalogue.Read(linesOf(card), nil, today).Outcome; got != want {
			t.Errorf("%q: %s, want %s", card, got, want)
		}
	}
}

func TestLookAlikesAreNoNames(t *testing.T) {
	catalogue := newCatalogue(t)
	// An underscore takes the room of a letter that the recogniser dropped.
	for top, want := range map[string]string{
		"1.__________\n2. B_A _______OA__":                          "unsupported_script  ",
		"D_________ D________\n1.__________\n2. BEPA":               "unsupported_script  ",
		"____________\n1. COKOOBA\n2. BEPA\n4c)________":            "unsupported_script  ",
		"1. ΠAΠAΔOΠOYΛOY\n2. EΛENH ΣOΦIA":                           "unsupported_script  ",
		"PERMIS DE CONDUIRE\n1.__________\n2. BEPA\n4c)________":    "unsupported_script  ",
		"AΔEIA OΔHTHΣHΣ\n1. NIKOΛAOY\n2. MAPIA":                     "unsupported_script  ",
		"1. KOCH\n2. EMMA":                                          "found KOCH EMMA",
		"DRIVING LICENCE\n1. KOCH\n2. TOM\n7.________\n4c.________": "found KOCH TOM",
		"____________\n1. KOX/KOH\n2. AHHA/ANNA\n4c)________":       "found KOH ANNA",
		"____________\n1. SOKOLOVA\n2. ANNA\n4c)________":           "found SOKOLOVA ANNA",
		"DRIVING LICENCE\n1.__________\n2. EMMA":                    "unknown_layout  EMMA",
	} {
		lines := linesOf(top + "\n3. 12.08.1984\n4b. 03.04.2031\n5. 281234567")
		for i := range lines {
			lines[i].Text = strings.ReplaceAll(lines[i].Text, "_", "")
		}
		r := catalogue.Read(lines, nil, today)
		if got := string(r.Outcome) + " " + r.Fields[Surname].Value + " " + r.Fields[GivenNames].Value; got != want || r.Fields[Birth].Value == "" {
			t.Errorf("%q: got %q, want %q; %v", top, got, want, r.Fields)
		}
	}
}

func TestValuesFoundByPositionAreUnsure(t *testing.T) {
	r := newCatalogue(t).Read(linesOf("DRIVER LICENSE\nDL 1234567\nDOE\nJANE\n1 MAIN STREET\nDOVER, DE 19901"), nil, today)
	assert.True(t, r.Fields[Surname].Unsure, "Fields[Surname].Unsure")
	assert.False(t, r.Fields[Number].Unsure, "Fields[Number].Unsure")
}

func TestMaskLeavesNoFullNumber(t *testing.T) {
	r := newCatalogue(t).Read(linesOf("Aadhaar\n9999 4105 7058"), nil, today)
	got := r.Mask("No. 9999 4105 7058")
	assert.Equal(t, "No. XXXX XXXX 7058", got, "Mask")
	assert.Equal(t, "XXXX XXXX 7058", r.Fields[Number].Printed, "Fields[Number].Printed")
}

// Two fields with one caption would make the result depend on the order of the lists.
func TestNoBuiltInCaptionHasTwoFields(t *testing.T) {
	for _, l := range newCatalogue(t).layouts {
		fields := map[string]string{}
		for field, rule := range l.file.Fields {
			for _, key := range foldAll(rule.Captions) {
				if before, ok := fields[key]; ok && before != field {
					t.Errorf("%s: %s is a caption of %s and of %s", l.Name, key, before, field)
				}
				fields[key] = field
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	catalogue := newCatalogue(f)
	for _, c := range cards {
		f.Add(c.card)
	}
	f.Add("REPÚBLICA DE MOÇAMBIQUE BILHETE DE IDENTIDADE\nNome\nANA MACUÁCUA, .\nN°\n110100234567B")
	f.Fuzz(func(t *testing.T, card string) {
		for field, v := range catalogue.Read(linesOf(card), nil, today).Fields {
			if _, err := time.Parse(time.DateOnly, v.Value); v.Value == "" || err != nil && isDate(field) {
				t.Errorf("%s is %q", field, v.Value)
			}
		}
	})
}

func TestLifelongNamesItsText(t *testing.T) {
	r := newCatalogue(t).Read(linesOf("Surname\nSPECIMEN\nDate of birth\n09.09.1971\nDate of expiry\nPERMANENT"), nil, today)
	assert.Equal(t, "PERMANENT", r.LifelongText, "the text that must be read with care")
}

func TestHalfOfANameIsUncertain(t *testing.T) {
	for gap, want := range map[float64]string{6: "", 120: "ANNA"} {
		lines := linesOf("IDENTITY CARD\n\nSurname\nERIKSSON\nGiven names\nANNA\nDate of birth\n12.08.1974")
		rest := lines[4]
		rest.Text = "MARIA"
		rest.X += rest.W + gap
		r := newCatalogue(t).Read(append(lines, rest), nil, today)
		assert.Equal(t, want, r.Fields[GivenNames].Value, "the given names, with a word %v pixels behind them", gap)
	}
}

func TestValuesAtThePicturesEdgeAreUncertain(t *testing.T) {
	lines := linesOf("IDENTITY CARD\n\nSurname\nERIKSS\nGiven names\nANNA\nDate of birth\n12.08.19\nCard No\nD23458")
	for i, l := range lines {
		lines[i].CutOff = l.Text != "ANNA"
	}
	r := newCatalogue(t).Read(lines, nil, today)
	assert.Equal(t, "ANNA", r.Fields[GivenNames].Value, "the name that ends before the edge")
	for _, field := range []string{Surname, Birth, Number} {
		assert.Empty(t, r.Fields[field].Value, field)
	}
}
