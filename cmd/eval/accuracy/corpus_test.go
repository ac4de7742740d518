package accuracy

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLabels(t *testing.T) {
	people := func(dir string, names ...string) (labels []string) {
		for _, s := range label(&templateSet{Names: names, Dim: 1, Vectors: make([]float32, len(names))}, dir) {
			labels = append(labels, s.Person+","+s.Group+","+s.Sex)
		}
		return labels
	}
	if got := people(lfwDir, "Nan_Wang/Nan_Wang_0001.jpg", "Wang_Nan/Wang_Nan_0001.jpg"); got[0] != got[1] {
		t.Errorf("two forms of a name: %v", got)
	}
	got := slices.Concat(people(lfwDir, "Jim_OBrien/Jim_OBrien_0001.jpg", "Jim_OBrien/Jim_OBrien_0002.jpg"),
		people(fairFaceDir, "east-asian_male/ff1_20-29.jpg"), people(londonDir, "black/025_neutral.jpg"))
	if want := []string{"other_3,,", "Jim_OBrien,,", "ff1_20-29,east-asian,male", "025,black,female"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTemplatesKept(t *testing.T) {
	file := filepath.Join(t.TempDir(), "eval", "t.gob")
	if got, err := readTemplates(file); got != nil || err != nil {
		t.Fatalf("absent: %v, %v", got, err)
	}
	want := &templateSet{Names: []string{"a", "b"}, Dim: 2, Vectors: []float32{1, 0, 0, 1}}
	if err := want.Write(file); err != nil {
		t.Fatal(err)
	}
	got, err := readTemplates(file)
	require.NoError(t, err)
	assert.Equal(t, want.Names, got.Names, "Names")
	assert.Equal(t, []float32{0, 1}, got.Of(1), "Of")
	broken := &templateSet{Names: []string{"a"}, Dim: 2, Vectors: []float32{1}}
	if err := broken.Write(file); err != nil {
		t.Fatal(err)
	}
	if _, err := readTemplates(file); err == nil {
		t.Error("templates that are not whole were taken")
	}
}
