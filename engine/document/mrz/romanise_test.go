package mrz_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/mrz"
)

func TestRomanisationMatchesOnlyTheStatesSpellings(t *testing.T) {
	for want, rows := range map[bool][]string{
		true: {"UTO ЮЛИЯ IULIIA", "RUS ЮЛИЯ YULIYA", "RUS АЛЕКСЕЙ ALEXEY", "RUS ИГОРЬ IGOR", "KAZ ҚАСЫМ KASSYM", "KAZ ЕРБОЛ YERBOL", "UKR ДАР'Я DARIA",
			"UKR ЗГУРСЬКИЙ ZGHURSKYI", "SRB ЂУРИЋ DJURIC", "BGR МАРИЯ MARIA", "AZE QULİYEV GULIYEV", "VNM NGUYỄN NGUYEN", "NGA ṢẸGUN SEGUN"},
		false: {"UTO ЮЛИЯ YULIYA", "RUS ГУСЕВ HUSEV", "RUS ШИЛОВ SILOV", "KAZ МАРАТ MAPAT", "KAZ САРА SSARA", "KAZ БЕК BYEK", "KAZ ОМАРОВА OMAROV",
			"KAZ ОМАРОВ OMAROVA", "VNM QUANG GUANG", "VNM TIẾN TIN"},
	} {
		for _, row := range rows {
			f := strings.Fields(row)
			_, got := mrz.RomanisationOf(f[0]).Match(f[1], f[2], false)
			assert.Equal(t, want, got, "whether %s matches", row)
		}
	}
}

func TestRomanisationCompletesATruncatedName(t *testing.T) {
	got, _ := mrz.RomanisationOf("KAZ").Match("ЕЛИЗАВЕТА", "YELI", true)
	assert.Equal(t, "YELIZAVETA", got, "spelling")
}

func TestTransliterateKeepsVietnameseVowels(t *testing.T) {
	assert.Equal(t, "NGUYEN THI PHUONG", mrz.Transliterate("Nguyễn Thị Phượng"), "transliteration")
}

func FuzzRomanisation(f *testing.F) {
	f.Add("KAZ", "ҚАСЫМ", "KASSYM", false)
	f.Add("RUS", "АЛЕКСЕЙ", "ALEX", true)
	f.Fuzz(func(t *testing.T, state, word, inMRZ string, cut bool) {
		if spelling, ok := mrz.RomanisationOf(state).Match(word, inMRZ, cut); ok {
			assert.True(t, spelling == inMRZ || cut && strings.HasPrefix(spelling, inMRZ), "%q must agree with the MRZ's %q", spelling, inMRZ)
		}
	})
}
