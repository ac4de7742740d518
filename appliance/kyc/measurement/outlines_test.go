package measurement

import (
	"reflect"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document"
)

func TestOutlinesByPicture(t *testing.T) {
	type byPicture = map[Input][]*document.Outline
	a, b := &document.Outline{{1, 2}}, &document.Outline{{3, 4}}
	for name, c := range map[string]struct {
		pictures    []Input
		first, next *document.Outline
		want        byPicture
	}{
		"two pictures":          {[]Input{DocumentFront, DocumentBack}, a, b, byPicture{DocumentFront: {a}, DocumentBack: {b}}},
		"a tight crop in front": {[]Input{DocumentFront, DocumentBack}, nil, b, byPicture{DocumentBack: {b}}},
		"a scan of two pages":   {[]Input{DocumentFront}, nil, b, byPicture{DocumentFront: {nil, b}}},
		"no outline":            {[]Input{DocumentFront}, nil, nil, byPicture{}},
	} {
		w := &verification{sides: map[ruleset.Part][]Input{ruleset.Document: c.pictures},
			reading: &reading{pages: []*document.Document{{Outline: c.first}, {Outline: c.next}}}}
		if got := w.outlines(); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
