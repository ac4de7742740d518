package decisions

import (
	"bytes"
	_ "embed"
	"encoding/csv"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gatehouse/engine/document"
)

const cameraDir = "documents/camera/"

// cameraLabels holds what the data set lacks, model-labelled: the illegible pictures, and the values and MRZs of its documents.
//
//go:embed camera.csv
var cameraLabels []byte

// A shot is a real picture of a document.
type shot struct {
	file, design   string
	copy, passport bool
	legible        bool // a person can read every field
	corners        [4][2]float64
	truth          map[string]string // by field, with | between values that are both right; nil without Latin names
	lines          []string          // of the MRZ, or nil
}

// isForTuning reports whether thresholds may be set on the picture. The split was made before any was.
func (s *shot) isForTuning() bool {
	return slices.Contains([]string{"02", "14", "31", "40", "41", "srb_passport", "alb_id", "esp_id", "rus_internalpassport"}, s.design)
}

func designsOf(shots []*shot) (designs []string) {
	for _, s := range shots {
		designs = append(designs, s.design)
	}
	slices.Sort(designs)
	return slices.Compact(designs)
}

func readTable(name string, data []byte, columns string) ([][]string, error) {
	r := csv.NewReader(bytes.NewReader(data))
	r.Comment = '#'
	rows, err := r.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if len(rows) == 0 || strings.Join(rows[0], ",") != columns {
		return nil, fmt.Errorf("%s: want the columns %s", name, columns)
	}
	return rows[1:], nil
}

// readShots returns the pictures that the truth.csv of a folder lists, with their labels.
func readShots(dir string) ([]*shot, error) {
	name := filepath.Join(dir, "truth.csv")
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	rows, err := readTable(name, data, "file,medium,kind,corners,surname,given_names,birth,number")
	if err != nil {
		return nil, err
	}
	labels, err := readTable("camera.csv", cameraLabels, "prefix,illegible,mrz,surname,given_names,birth,number")
	if err != nil {
		return nil, err
	}
	var all []*shot
	for _, row := range rows {
		s := &shot{file: row[0], copy: row[1] != "original", passport: row[2] == "passport", legible: true}
		s.design, _, _ = strings.Cut(path.Base(s.file), "-")
		c := &s.corners
		if _, err := fmt.Sscanf(row[3], "%f,%f %f,%f %f,%f %f,%f", &c[0][0], &c[0][1], &c[1][0], &c[1][1], &c[2][0], &c[2][1], &c[3][0], &c[3][1]); err != nil {
			return nil, fmt.Errorf("%s: the corners of %s: %w", name, s.file, err)
		}
		s.setTruth(row[4:])
		for _, label := range labels {
			if strings.HasPrefix(path.Base(s.file), label[0]) {
				s.legible = s.legible && label[1] == ""
				if s.setTruth(label[3:]); label[2] != "" {
					s.lines = strings.Fields(label[2])
				}
			}
		}
		all = append(all, s)
	}
	return all, nil
}

func (s *shot) setTruth(v []string) {
	if v[0] != "" {
		s.truth = map[string]string{document.FieldSurname: v[0], document.FieldGiven: v[1], document.FieldBirth: v[2], document.FieldNumber: v[3]}
	}
}
