package design

import (
	"bytes"
	"fmt"
	"image/jpeg"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// bank holds a file of known values, and its pictures.
type bank struct {
	rows     []string
	pictures map[string][]byte
}

func now() time.Time { return time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC) }

// add draws a card, and returns its holder's surname.
func (b *bank) add(t *testing.T, card specimen.Card, seed uint64) string {
	t.Helper()
	s, err := specimen.DrawCard(card, specimen.Options{Seed: seed, Portrait: picture.New(1, 1), Today: now(), Font: enginetest.Asset(t, "OCRB.otf")})
	require.NoError(t, err)
	var file bytes.Buffer
	require.NoError(t, jpeg.Encode(&file, s.Image.Image(), nil))

	name, f := fmt.Sprint(seed, ".jpg"), s.Fields
	b.pictures[name] = file.Bytes()
	b.rows = append(b.rows, strings.Join([]string{name, f.Surname, f.GivenNames, f.Birth.ISO, f.Number}, ","))
	return strings.ToUpper(f.Surname)
}

func (b *bank) learn(t *testing.T) (*Report, error) {
	t.Helper()
	text := "document_front,surname,given_name,birth_date,document_number\n" + strings.Join(b.rows, "\n")
	file, err := customerfile.Read(t.Context(), "known.csv", []byte(text), customerfile.Options{History: true, Pilot: true}, now())
	require.NoError(t, err)
	read := func(path string) ([]byte, error) {
		if b.pictures[path] == nil {
			return nil, fs.ErrNotExist
		}
		return b.pictures[path], nil
	}
	return Learn(t.Context(), Config{Engine: enginetest.Shared(t), File: file, Read: read, About: layout.About{Name: "own"}, Now: now})
}

func TestLearnsAndTestsADesign(t *testing.T) {
	testtier.Full(t)
	b := &bank{pictures: map[string][]byte{}}
	var surnames []string
	for seed := range uint64(FewestHolders) {
		surnames = append(surnames, b.add(t, specimen.PolishCard, seed+3))
	}
	b.add(t, specimen.USLicence, 20)
	b.rows = append(b.rows, "3.jpg,Specimen,Other,1950-01-02,X1234567", "none.jpg,Specimen,Third,1950-01-03,X1234568")

	r, err := b.learn(t)
	require.NoError(t, err)
	assert.Equal(t, Rate{Right: FewestHolders}, r.HeldOut, "the rate of %s", r.File)
	require.Len(t, r.Skipped, 3, "the rows that were left out")
	for i, why := range []string{"another design", "check the row", "does not exist"} {
		assert.Contains(t, r.Skipped[i].Why, why, "line %d", r.Skipped[i].Line)
	}
	for i, p := range r.Pictures {
		assert.NotNil(t, p.Drawing, "the drawing of line %d", p.Line)
		assert.NotContains(t, strings.ToUpper(string(r.File)), surnames[i], "the layout")
	}
}

func TestNamesTooFewHolders(t *testing.T) {
	testtier.Full(t)
	b := &bank{rows: []string{",Specimen,Anna,1950-01-02,X1234567", "1.jpg,Specimen,Otto,,"}}
	r, err := b.learn(t)
	require.ErrorIs(t, err, layout.ErrUnlearned)
	assert.ErrorContains(t, err, "5 different people, and has 0")
	assert.Len(t, r.Skipped, 2, "the rows that were left out")
}
