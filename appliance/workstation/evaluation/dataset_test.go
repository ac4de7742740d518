package evaluation

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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
		"Our pictures\r\r" + strings.NewReplacer("\n", "\r", "file", " File Name", "sex", "Gender").Replace(plainLabels),
	} {
		got, err := parseLabels([]byte(text), "UTF-8")
		require.NoError(t, err, "%q", text)
		assert.Equal(t, want, got, "%q: parseLabels", text)
	}
}

func TestLabelsInACodePage(t *testing.T) {
	file := []byte(strings.ReplaceAll(plainLabels, "ë", "\xeb"))
	_, err := parseLabels(file, "")
	assert.ErrorContains(t, err, "line 2: the text is not UTF-8; save the file as UTF-8, or give its encoding with --encoding", "without an encoding")

	pictures, err := parseLabels(file, "windows-1252")
	require.NoError(t, err)
	assert.Equal(t, "Zoë", pictures[0].Person, "the first person")
}

func TestLabelMistakesNameTheirLine(t *testing.T) {
	for row, want := range map[string]string{
		"c.jpg,,north": "line 5 needs", "c.jpg,1.23E+11": "line 5: a spreadsheet", "c.jpg,8,,2": "line 5: the sex",
		"c.jpg,Zoë,south": "line 5: the person", "c.jpg,8,,,x": "line 5 has more", `"c.jpg,8`: "line 5",
	} {
		if _, err := parseLabels([]byte(plainLabels+row), ""); err == nil || !strings.Contains(err.Error(), want) {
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
	s, err := ReadDataset(t.Context(), dir, "", "")
	require.NoError(t, err)
	require.Len(t, s.Pictures, 3, "Pictures")
	assert.Equal(t, "B.JPG", s.Pictures[0].File, "Pictures[0].File")
	require.Len(t, s.Skipped, 1, "Skipped")
	assert.Equal(t, "extra.jpg", s.Skipped[0].File, "Skipped[0].File")
}

func FuzzParseLabels(f *testing.F) {
	f.Add([]byte(plainLabels))
	f.Fuzz(func(t *testing.T, text []byte) {
		pictures, _ := parseLabels(text, "")
		if slices.ContainsFunc(pictures, func(p Picture) bool { return p.File == "" || p.Person == "" }) {
			t.Errorf("incomplete labels: %v", pictures)
		}
	})
}
