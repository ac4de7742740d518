package bundle

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// maxNames is the maximum size of names.jsonl, which a verifier holds in memory: about 100,000 actors.
const maxNames = 8 << 20

// actorName is a line of names.jsonl.
type actorName struct{ ID, Name string }

func (a *actorName) encode() []byte {
	b := appendText([]byte(`{"id":`), a.ID)
	return append(appendText(append(b, `,"name":`...), a.Name), '}')
}

// addNames adds names.jsonl, without the actors that have no name.
func (p *PreparedBundle) addNames(actors map[string]bool) error {
	out := memberBuffer{name: namesName, max: maxNames}
	for _, id := range slices.Sorted(maps.Keys(actors)) {
		a := actorName{id, strings.ToValidUTF8(p.export.ActorName(id), "\uFFFD")}
		if a.ID == "" || a.Name == "" {
			continue
		}
		if err := out.add(append(a.encode(), '\n')); err != nil {
			return err
		}
	}
	p.add(namesName, out.b)
	return nil
}

// parseNames parses names.jsonl, and returns the names by id.
func parseNames(b []byte) (map[string]string, error) {
	names, last := map[string]string{}, ""
	for line := range bytes.Lines(b) {
		line, complete := bytes.CutSuffix(line, []byte{'\n'})
		a, err := parseLine(line, (*actorName).encode)
		if err != nil {
			return nil, err
		}
		if !complete || a.ID <= last || a.Name == "" {
			return nil, fmt.Errorf("%w: line %d is incomplete, or not in ascending order", errFormat, len(names)+1)
		}
		names[a.ID], last = a.Name, a.ID
	}
	return names, nil
}
