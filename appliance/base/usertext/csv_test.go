package usertext_test

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
	require.NoError(t, err)
	require.Len(t, rows, 1, "rows")
	assert.Equal(t, []string{"", "a=b", "'=A1", `a",=A1`, "a\n=A1"}, rows[0], "rows[0]")
}
