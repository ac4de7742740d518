package evaluation

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestLabelByFolders(t *testing.T) {
	for _, want := range []Picture{
		{"a.jpg", "a.jpg", "", ""},
		{"anna_m/a.jpg", "anna_m", "", ""},
		{"north/7/a.jpg", "north/7", "north", ""},
		{"Female/7/a.jpg", "Female/7", "", Female},
		{"north/m/7/a.jpg", "north/m/7", "north", Male},
		{"far-north_female/a.jpg", "far-north_female/a.jpg", "far-north", Female},
	} {
		if got := labelByFolders(want.File); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

const plainLabels = "file,person,group,sex\na/1.jpg,Zoë,north,female\na/2.jpg,Zoë,,\nb.jpg,007,,M\n"

func TestLabelsAsSpreadsheetsSaveThem(t *testing.T) {
	want := []Picture{{"a/1.jpg", "Zoë", "north", Female}, {"a/2.jpg", "Zoë", "north", Female}, {"b.jpg", "007", "", Male}}
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(plainLabels, ",", "\t"))
	for _, text := range []string{
		plainLabels, utf16, strings.Replace(plainLabels, "ë", "e\u0308\x00", 1),
		"\ufeffsep=;\r\n" + strings.NewReplacer(",", ";", "\n", ";;\r\n", "/", `\`).Replace(plainLabels) + ";;;\r\n",
		"Our pictures\r\r" + strings.NewReplacer("ë", "\xeb", "\n", "\r", "file", " File Name", "sex", "Gender").Replace(plainLabels),
	} {
		if got, err := parseLabels([]byte(text)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestLabelMistakesNameTheirLine(t *testing.T) {
	for row, want := range map[string]string{
		"c.jpg,,north": "line 5 needs", "c.jpg,1.23E+11": "line 5: a spreadsheet", "c.jpg,8,,2": "line 5: the sex",
		"c.jpg,Zoë,south": "line 5: the person", "c.jpg,8,,,x": "line 5 has more", `"c.jpg,8`: "line 5",
	} {
		if _, err := parseLabels([]byte(plainLabels + row)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", row, err, want)
		}
	}
}

func TestReadMatchesLabelsWithFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"Labels.csv", "B.JPG", "extra.jpg", "Thumbs.db"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(plainLabels), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(".", filepath.Join(dir, "loop")); err != nil {
		t.Fatal(err)
	}
	s, err := ReadDataset(t.Context(), dir, "")
	if err != nil || len(s.Pictures) != 3 || s.Pictures[0].File != "B.JPG" || len(s.Skipped) != 1 || s.Skipped[0].File != "extra.jpg" {
		t.Errorf("%+v, %v", s, err)
	}
}

func FuzzParseLabels(f *testing.F) {
	f.Add([]byte(plainLabels))
	f.Fuzz(func(t *testing.T, text []byte) {
		pictures, _ := parseLabels(text)
		if slices.ContainsFunc(pictures, func(p Picture) bool { return p.File == "" || p.Person == "" }) {
			t.Errorf("incomplete labels: %v", pictures)
		}
	})
}
