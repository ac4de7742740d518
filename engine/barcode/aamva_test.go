package barcode

import (
	"errors"
	"strings"
	"testing"
	"time"
)

type example struct {
	name, text string
	want       AAMVA
}

func examples() []example {
	return []example{
		{"version 10", "@\n\x1e\rANSI 636000100002DL00410278ZV03190008DLDAQT64-235\nDCSO'HARA-LEE\nDDEN\nDACAnna\nDDFN\nDADMAE,JO\nDDGT\nDBD06062019\n" +
			"DBB01021986\nDBA12102034\nDBC2\nDAG2 ELM ST\nDAIRICHMOND\nDAJVA\nDAK232690000  \nDCGUSA\rZVZVADAQ1\r",
			AAMVA{Licence: true, Country: "USA", Number: "T64235", Surname: "O'HARA-LEE", GivenNames: "ANNA MAE JO", GivenNamesTruncated: true, Sex: "F",
				Birth: "1986-01-02", Issued: "2019-06-06", Expiry: "2034-12-10", Address: "2 ELM ST, RICHMOND, VA, 23269"}},
		{"version 1, one name field", "@\n\x1c\rAAMVA6360100101DL00290100DLDAAREED,TOM, LEE\rDAQ77\rDBA20120309\rDBB19411109\rDBCM\r",
			AAMVA{Licence: true, Country: "USA", Number: "77", Surname: "REED", GivenNames: "TOM LEE", Sex: "M", Birth: "1941-11-09", Expiry: "2012-03-09"}},
		{"version 1, undivided name, no subfile type", "@\n\x1e\rANSI 6360250101DL00290100DAQ77\nDAATOM L REED\nDBB19411109\n",
			AAMVA{Licence: true, Country: "USA", Number: "77", Surname: "TOM L REED", Birth: "1941-11-09"}},
		{"version 3, Canada, letters as offsets", "\ufeff@\n\nANSI 604432030001DLxxxxDLDCSROY,   \nDCTLUC,PAUL  \nDADPAUL\nDBB20010203\nDAJAB\nDAQ1-2\n",
			AAMVA{Licence: true, Country: "CAN", Number: "12", Surname: "ROY", GivenNames: "LUC PAUL", Birth: "2001-02-03", Address: "AB"}},
		{"identity card for life", "@\r\nANSI 636026090001ID00319999IDDAQ5\r\nDCSKIM\r\nDDET\r\nDACSU\r\nDADNONE\r\nDBB12201950\r\nDBA12319999\r\nDBC9",
			AAMVA{Country: "USA", Number: "5", Surname: "KIM", SurnameTruncated: true, GivenNames: "SU", Sex: "X", Birth: "1950-12-20", Lifelong: true}},
		{"magnetic stripe", "%BCVICTORIA^ROY,$LUC PAUL^1 BAY ST$VICTORIA BC^?;6360281234567=309919800115=?",
			AAMVA{Licence: true, Country: "CAN", Number: "1234567", Surname: "ROY", GivenNames: "LUC PAUL", Birth: "1980-01-15", Expiry: "2030-01-15",
				Address: "1 BAY ST, VICTORIA BC"}},
	}
}

func TestParse(t *testing.T) {
	for _, e := range examples() {
		if got, err := ParseAAMVA(e.text); err != nil || *got != e.want {
			t.Errorf("%s:\n got %+v, %v\nwant %+v", e.name, got, err, e.want)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	const header = "@\n\x1e\rANSI 636000100001DL00310020"
	for text, want := range map[string]error{
		"":                                      ErrNotAAMVA,
		"M1REED/TOM EABC123 YULFRAAC":           ErrNotAAMVA,
		header + strings.Repeat("D", maxLength): ErrNotAAMVA,
		header:                                  ErrMalformedAAMVA,
		header + "DLDCSREED\nDBB02301990":       ErrMalformedAAMVA,
		header + "DLDBB02031990":                ErrMalformedAAMVA,
	} {
		if _, err := ParseAAMVA(text); !errors.Is(err, want) {
			t.Errorf("%.60q: got %v, want %v", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, e := range examples() {
		f.Add(e.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseAAMVA(text)
		if err != nil {
			if !errors.Is(err, ErrNotAAMVA) && !errors.Is(err, ErrMalformedAAMVA) {
				t.Fatalf("untyped error: %v", err)
			}
			return
		}
		if _, err := time.Parse(time.DateOnly, c.Birth); err != nil || c.Surname == "" || strings.ContainsAny(c.Surname+c.GivenNames+c.Address, "\n\r\x00") {
			t.Errorf("accepted %+v", c)
		}
	})
}
