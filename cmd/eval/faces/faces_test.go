package faces

import (
	"slices"
	"testing"

	"gatehouse/cmd/eval/similarity"
)

func TestLabels(t *testing.T) {
	people := func(dir string, names ...string) (labels []string) {
		for _, s := range label(&similarity.Templates{Names: names, Dim: 1, Vectors: make([]float32, len(names))}, dir) {
			labels = append(labels, s.Person+","+s.Group+","+s.Sex)
		}
		return labels
	}
	if got := people(LFWDir, "Nan_Wang/Nan_Wang_0001.jpg", "Wang_Nan/Wang_Nan_0001.jpg"); got[0] != got[1] {
		t.Errorf("two forms of a name: %v", got)
	}
	got := slices.Concat(people(LFWDir, "Jim_OBrien/Jim_OBrien_0001.jpg", "Jim_OBrien/Jim_OBrien_0002.jpg"),
		people(FairFaceDir, "east-asian_male/ff1_20-29.jpg"), people(LondonDir, "black/025_neutral.jpg"))
	if want := []string{"other_3,,", "Jim_OBrien,,", "ff1_20-29,east-asian,male", "025,black,female"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
