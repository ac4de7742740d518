package customerfile_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
)

func TestColumnsThatMayExcludeAPerson(t *testing.T) {
	for column, want := range map[string]bool{
		"Статус|активен|отказ":           true,
		"Durum|aktif|reddedildi":         true,
		"Keputusan|diterima|ditolak":     true,
		"状态|拒绝":                          true,
		"Active|TRUE|FALSE":              true,
		"KZ7||X":                         true,
		"Blacklisted|0|1":                true,
		"Remarks||Application declined.": true,
		"Blacklisted|0|N":                false,
		"Estado|activo|cerrado":          false,
		"Remarks|prefers letters|":       false,
		"Branch|North|South":             false,
		"Gender|F|M":                     false,
		"Marital status|single|married":  false,
		"Mandant|A|A":                    false,
		"Saldo|1200,50|17,00":            false,
	} {
		cells := strings.Split(column, "|")
		text := "name;" + cells[0] + "\nAnna Berg;" + strings.Join(cells[1:], "\nBo Lind;") + "\n"
		var s customerfile.Survey
		_, err := customerfile.Read(t.Context(), "c.csv", []byte(text), customerfile.Options{Survey: &s}, midnight(2026, 1, 1))
		require.NoError(t, err, "reading %q", column)
		assert.Equal(t, want, s.MayExclude(s.Columns[1]), "doubt about %q", column)
	}
}
