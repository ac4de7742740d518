package usertext_test

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/usertext"
)

func csvLine(t *testing.T, separator rune, cells ...string) string {
	var file strings.Builder
	require.NoError(t, usertext.NewCSVWriter(&file, separator).WriteAll([][]string{cells}))
	return file.String()
}

func TestNoCellStartsAFormula(t *testing.T) {
	for cell, want := range map[string]string{
		"":            "",
		"Anna-Lena=b": "Anna-Lena=b",
		"=A1":         "'=A1",
		"-1":          "'-1",
		"\x001":       "'\x001",
		"a; b":        `"a; b"`,
		"Anna;=1+1;x": `"Anna;'=1+1;x"`,
		"a\t@b":       "\"a\t'@b\"",
		`a,"+1`:       `"a,""'+1"`,
	} {
		assert.Equal(t, "x,"+want+"\r\n", csvLine(t, ',', "x", cell), "the cell %q", cell)
	}
}

func FuzzCSVHasNoFormulaAtAnySeparator(f *testing.F) {
	for _, cell := range []string{"Anna;=1+1;x", "a\t+1", "a, -1", "a\n=A1", "a\r@b", `a;"=1`, "\t=1"} {
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		for _, separator := range ",;\t" {
			line := csvLine(t, separator, cell, cell)
			assert.NotRegexp(t, `(^|[,;\t\r\n])[ "]*[-=+@]`, line, "a formula")
			r := csv.NewReader(strings.NewReader(line))
			r.Comma = separator
			row, err := r.Read()
			require.NoError(t, err, "reading %q", line)
			assert.Len(t, row, 2, "cells of %q", line)
		}
	})
}

func TestNoCellReversesText(t *testing.T) {
	assert.Equal(t, "ab,'=1\r\n", csvLine(t, ',', "a\u202eb\u2067", "\u202d=1"), "overrides and isolates")
	for _, name := range []string{"محمد\u200f علي", "שָׂרָה לוי", "علی\u200cرضا"} {
		assert.Equal(t, name+"\r\n", csvLine(t, ',', name), "an honest name")
	}
}
