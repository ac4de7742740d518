package mrz_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document/mrz"
)

func TestDiagnose(t *testing.T) {
	const (
		names = "P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<"
		data  = "L898902C36UTO7408122F1204159ZE184226B<<<<<10"
	)
	day := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	for fault, line := range map[string]string{
		"the check digit of number is wrong":               "L898902C37UTO7408122F1204159ZE184226B<<<<<10",
		"the date of birth 120874 is impossible as YYMMDD": "L898902C36UTO1208742F1204159ZE184226B<<<<<10",
		"the country code QQQ is unknown":                  "L898902C36QQQ7408122F1204159ZE184226B<<<<<10",
		"line 2 was read with 37 characters instead of 44": data[:37],
	} {
		invalid := mrz.Diagnose([]string{names, line}, day)
		require.NotNil(t, invalid, "diagnosis of %s", line)
		assert.Contains(t, invalid.Faults, fault, "faults of %s", line)
		assert.Equal(t, "ERIKSSON", invalid.Fields.Surname, "surname beside %s", line)
	}

	assert.Contains(t, mrz.Diagnose([]string{"7" + names[1:], data}, day).Faults[0], "document code 7<", "fault of an unknown kind")
	assert.Len(t, mrz.Diagnose([]string{"", "", ""}, day).Faults, 3, "faults of empty lines")
	assert.Nil(t, mrz.Diagnose([]string{names[:41], data}, day), "diagnosis if only fillers were miscounted")
	assert.Nil(t, mrz.Diagnose([]string{"P<UT0" + names[5:], data}, day), "diagnosis if an O was read as a zero")
	assert.Nil(t, mrz.Diagnose(nil, day), "diagnosis of nothing")
}
