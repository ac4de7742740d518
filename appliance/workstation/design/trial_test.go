package design

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
)

// reportOf returns a report with a picture for each pair of numbers, as read with and without the layout. The right one is 123.
func reportOf(numbers ...[2]string) *Report {
	read := func(number string) *document.Document {
		fields := map[string]document.Field{document.FieldSurname: {Value: "ALDER"}, document.FieldNumber: {Value: number}}
		return &document.Document{Type: document.IdentityCard, Fields: fields}
	}
	r := &Report{}
	for _, pair := range numbers {
		known := layout.Known{Name: "Alder", Numbers: []string{"123"}}
		r.Pictures = append(r.Pictures, &Picture{known: known, tested: read(pair[0]), general: read(pair[1])})
	}
	return r
}

func TestAFieldThatTheGeneralReaderReadsBetterLosesItsBox(t *testing.T) {
	number := []string{document.FieldNumber}
	assert.Equal(t, number, reportOf([2]string{"", "123"}).worseFields(), "with a missed number")
	assert.Equal(t, number, reportOf([2]string{"128", ""}, [2]string{"123", ""}).worseFields(), "with a wrong number beside a right one")
	assert.Empty(t, reportOf([2]string{"", "123"}, [2]string{"123", ""}).worseFields(), "with a tie")
}

func TestRefusesALayoutThatGainsNothing(t *testing.T) {
	err := reportOf([2]string{"123", "123"}, [2]string{"", ""}).judge()
	assert.ErrorIs(t, err, layout.ErrUnlearned)
	assert.ErrorContains(t, err, "gains nothing: of 2 pictures, it reads 1 as in the file, and the general reader 1")

	better := reportOf([2]string{"123", ""}, [2]string{"", ""})
	assert.NoError(t, better.judge(), "a layout that reads more")
	assert.True(t, better.Gains, "the gain of a layout that reads more")

	typed := reportOf([2]string{"", ""})
	typed.Pictures[0].general.Type = document.Unknown
	assert.NoError(t, typed.judge(), "a layout that knows the type")

	easy := reportOf([2]string{"123", "123"}, [2]string{"132", "132"})
	assert.NoError(t, easy.judge(), "pictures that leave nothing to gain, one with a typing error in the file")
	assert.False(t, easy.Gains, "the gain on such pictures")
}
