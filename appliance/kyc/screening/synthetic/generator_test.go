package synthetic_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/synthetic"
)

func TestTheSameSeed(t *testing.T) {
	a, err := synthetic.New(1)
	if err != nil {
		t.Fatal(err)
	}
	b, err := synthetic.New(1)
	if err != nil {
		t.Fatal(err)
	}
	cultures, names := map[string]bool{}, map[string]bool{}
	for range 2000 {
		p, q := a.Person(), b.Person()
		require.Equal(t, q, p, "Person")
		assert.NotEmpty(t, p.Name(), "Name")
		assert.NotEmpty(t, p.Nationality, "Nationality")
		assert.NotZero(t, p.Birth.Year, "Birth.Year")
		cultures[p.Culture], names[p.Name()] = true, true
	}
	if len(cultures) != 12 || len(names) < 1800 {
		t.Errorf("%d cultures, %d names", len(cultures), len(names))
	}
}
