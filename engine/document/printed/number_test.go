package printed

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/mrz"
)

func TestNumberLongerThanItsField(t *testing.T) {
	const short, whole = "074012345", "001074012345"
	m := Claim{MRZ: &mrz.Reading{
		Format: mrz.TD1,
		Valid:  true,
		Lines:  []string{"IDVNM0740123450001074012345<<7", "7408122M3408129VNM<<<<<<<<<<<0", "NGUYEN<<VAN<AN<<<<<<<<<<<<<<<<"},
		Fields: mrz.Fields{Number: short, Optional: whole + " 7"},
	}}
	for _, c := range []struct {
		print     []string
		number    string
		agreement Agreement
	}{
		{[]string{"Số / No.: " + whole}, whole, Confirmed},
		{[]string{"No" + whole}, whole, Confirmed},
		{[]string{"001 074 012 345"}, whole, Confirmed},
		{[]string{"N" + short}, short, Confirmed},
		{[]string{short, whole}, short, Confirmed},
		{[]string{"002" + short}, short, Conflicts},
		{[]string{"001074012845"}, short, Conflicts},
	} {
		lines := printColumn(c.print...)
		assert.Equal(t, c.number, m.PrintedNumber(lines), "the number for %q", c.print)
		assert.Equal(t, c.agreement, m.checkField(fieldNumber, lines).Agreement, "the agreement of %q", c.print)
	}
}
