package layout

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"gatehouse/engine/document/mrz"
)

var update = flag.Bool("update", false, "rewrite countries.txt")

func TestCountryNamesFollowCLDR(t *testing.T) {
	var lines []string
	for _, d := range []*display.Dictionary{display.English, display.French, display.Spanish, display.Portuguese, display.EuropeanPortuguese} {
		for _, region := range language.Supported.Regions() {
			name, code := fold(d.Regions().Name(region)).key, region.ISO3()
			// The Republic of China and the People's Republic of China are two issuers.
			if name != "" && code != "CHN" && region.Canonicalize() == region && mrz.IsKnownCountry(code) {
				lines = append(lines, name+" "+code+"\n")
			}
		}
	}
	slices.Sort(lines)
	want := strings.Join(slices.Compact(lines), "")
	if *update {
		if err := os.WriteFile("countries.txt", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if countryNames != want {
		t.Error("countries.txt is out of date: run this test with -update")
	}
}
