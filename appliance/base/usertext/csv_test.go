package usertext_test

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/base/usertext"
)

func TestNoCellStartsAFormula(t *testing.T) {
	for _, first := range "=+-@\t\r\n\x00" {
		if cell := string(first) + "1"; usertext.Cell(cell) != "'"+cell {
			t.Errorf("%q becomes %q", cell, usertext.Cell(cell))
		}
	}
	var file strings.Builder
	if err := usertext.NewCSVWriter(&file).WriteAll([][]string{{"", "a=b", "=A1", `a",=A1`, "a\n=A1"}}); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(file.String())).ReadAll()
	if err != nil || len(rows) != 1 || !slices.Equal(rows[0], []string{"", "a=b", "'=A1", `a",=A1`, "a\n=A1"}) {
		t.Errorf("%q, %v", rows, err)
	}
}
