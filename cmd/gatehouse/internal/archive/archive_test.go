package archive

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/appliance/workstation/folder"
)

const export = `KD;WER;SEIT;KTO_STAT;BETRUG_KZ;BILD
1;Anna Berg;03/04/21;A;N;D:\Export\Bilder\1.JPG
2;Bo Lind;05/06/21;G;J;\\host\kyc\1.jpg
`

// bank is a folder with an export, in which the test runs.
type bank struct {
	t *testing.T
	Flags
}

func newBank(t *testing.T) *bank {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("bilder", 0o700))
	b := &bank{t: t}
	b.write("export.csv", export)
	b.write("bilder/1.jpg", "\xff\xd8\xff\xe0\x00\x10JFIF\x00")
	b.write("1.jpg", "\xff\xd8\xff\xe0\x00\x10JFIF\x00other")
	return b
}

func (b *bank) write(name, text string) {
	require.NoError(b.t, os.WriteFile(name, []byte(text), 0o600))
}

func (b *bank) mapping() string {
	text, err := os.ReadFile(MappingFile)
	require.NoError(b.t, err, "reading the mapping")
	return string(text)
}

func (b *bank) edit(pairs ...string) {
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(b.t, b.mapping(), pairs[i], "the mapping")
	}
	b.write(MappingFile, strings.NewReplacer(pairs...).Replace(b.mapping()))
}

func (b *bank) dryRun() (*File, error) {
	return b.Read(b.t.Context(), Request{Name: "export.csv", Out: ".", Draft: Always, Check: func(*customerfile.File) error { return nil }})
}

// explain edits the mapping in two rounds, as a person would.
func (b *bank) explain() {
	t := b.t
	_, err := b.dryRun()
	require.ErrorContains(t, err, "--mapping mapping.yaml", "the first dry run")
	assert.Contains(t, b.mapping(), "CHECK: this may be fraud", "the first mapping")
	b.edit("'kd': ignore", "'kd': reference # ours", "'wer': ignore", "'wer': name", "'seit': ignore", "'seit': onboarded",
		"'kto_stat': ignore", "'kto_stat': status", "'betrug_kz': ignore", "'betrug_kz': fraud", "'bild': ignore", "'bild': selfie")
	edited := b.mapping()
	_, err = b.dryRun()
	require.ErrorContains(t, err, "has edits", "a dry run that was not given the mapping")
	require.Equal(t, edited, b.mapping(), "the mapping that was not given")

	b.Mapping = MappingFile
	_, err = b.dryRun()
	require.ErrorContains(t, err, "the day or the month first", "the second dry run")
	assert.True(t, strings.HasPrefix(b.mapping(), edited), "the edits must remain in\n%s", b.mapping())
	b.edit("'A': unknown", "'A': customer", "'G': unknown", "'G': former", "'seit': unknown", "'seit': day-month-year")
}

func (b *bank) digest() string {
	file, err := b.dryRun()
	require.NoError(b.t, err)
	pictures, err := folder.Open(file.Pictures)
	require.NoError(b.t, err)
	defer pictures.Close()
	plan, err := imports.NewPlan(b.t.Context(), nil, file.File, pictures.Read, time.Now(), func(int, int) {})
	require.NoError(b.t, err)
	require.Empty(b.t, plan.Bad, "bad rows")
	return plan.Files.Digest
}

func TestAnExportIsReadByEditingTheMapping(t *testing.T) {
	b := newBank(t)
	b.explain()
	file, err := b.dryRun()
	require.NoError(t, err)
	assert.Empty(t, file.Warnings, "warnings")
	require.Len(t, file.Customers, 2, "customers")
	assert.Equal(t, time.April, file.Customers[0].History.Onboarded.Month(), "month of the onboarding")
	assert.Equal(t, customerfile.StatusFraud, file.Customers[1].History.Status, "status")

	absolute, err := filepath.Abs("1.jpg")
	require.NoError(t, err)
	b.write("export.csv", export+"3;Cy Holm;;Z;;"+absolute+"\n")
	file, err = b.dryRun()
	require.NoError(t, err)
	assert.Contains(t, b.mapping(), "'Z': unknown", "the mapping after a new value")
	assert.NotContains(t, file.Bad[0].Problem, "outside", "problem of the row with an absolute path")
}

func TestNoSuggestionLeadsToAnotherCustomersPicture(t *testing.T) {
	b := newBank(t)
	b.write("bilder/selfie.jpg", "a picture")
	b.write("export.csv", "name,selfie\nAnna Berg,D:/K-1/selfie.jpg\n")
	_, err := b.dryRun()
	require.NoError(t, err)
	assert.Regexp(t, `'D:/K-1': unknown .*'bilder'`, b.mapping(), "the prefix whose picture has only the same name")
}

func TestTheDigestCoversTheMapping(t *testing.T) {
	b := newBank(t)
	b.explain()
	approved, text := b.digest(), b.mapping()
	for _, edit := range [][]string{
		{"'A': customer", "'A': applicant"}, {"'J': yes", "'J': no"}, {"'betrug_kz': fraud", "'betrug_kz': pep"},
		{"'seit': day-month-year", "'seit': month-day-year"}, {"perpetrators: no", "perpetrators: yes"}, {`kyc': '.'`, `kyc': bilder`},
	} {
		b.edit(edit...)
		assert.NotEqual(t, approved, b.digest(), "digest after %q", edit)
		b.write(MappingFile, text)
	}
	b.edit("# ours", "# theirs")
	assert.Equal(t, approved, b.digest(), "digest after a change to a comment")
}

func TestAMistakeInTheMappingHasItsLine(t *testing.T) {
	b := newBank(t)
	b.Mapping = MappingFile
	for text, want := range map[string]string{
		"  kd: refrence\n":  `line 3, .*did you mean "reference"`,
		"  kd: name\n":      "line 2, .*both the name",
		"  other: status\n": `line 3, .*no column "other"`,
		"  kto_stat: status\nvalues:\n  kto_stat:\n    A: yes\n": `line 6, .*"yes" must be one of`,
		"path_prefixes:\n  'D:': ../up\n":                        "line 4, .*must be a folder inside",
	} {
		b.write(MappingFile, "columns:\n  wer: name\n"+text)
		_, err := b.dryRun()
		assert.Regexp(t, "^mapping.yaml: "+want, err, "error of %q", text)
	}
}

func FuzzMapping(f *testing.F) {
	f.Add("columns:\n  a: name\nvalues:\n  b:\n    '': none", "it's #1: \\\x01")
	f.Fuzz(func(t *testing.T, text, cell string) {
		if _, err := parseMapping("m", []byte(text)); err != nil {
			return
		}
		completed, err := complete(text, []entry{{key: "values", members: []entry{{key: "b", members: []entry{{key: cell, value: customerfile.Unknown}}}}}})
		if err == nil {
			assert.GreaterOrEqual(t, len(completed), len(text), "length of the completed mapping")
		}
	})
}

func TestImportWaitsForAColumnThatMayBeAStatus(t *testing.T) {
	b := newBank(t)
	read := func(header, cell string) error {
		b.write("export.csv", "reference,name,"+header+"\n1,Anna Berg,"+cell+"\n")
		_, err := b.Read(t.Context(), Request{Name: "export.csv", Check: func(*customerfile.File) error { return nil }})
		return err
	}
	assert.ErrorContains(t, read("CDD status", "R"), `--column "cdd status="`, "by its header")
	assert.ErrorContains(t, read("Stage", "Declined"), `--column "stage="`, "by its cells")
	assert.NoError(t, read("Marital status", "single"), "a marital status")
	assert.NoError(t, read("State", "Ohio"), "a part of the address")

	b.Mapping = MappingFile
	b.write(MappingFile, "columns: {stage: ignore}\n")
	assert.Error(t, read("Stage", "Declined"), "as a draft has it")
	b.write(MappingFile, "columns: {stage: irrelevant}\n")
	assert.NoError(t, read("Stage", "Declined"), "once it is set aside")
}

func TestMappingInACodePageIsRefusedWithItsLine(t *testing.T) {
	_, err := parseMapping(MappingFile, []byte("columns:\n  pr\xfcfung: outcome\n"))
	assert.ErrorContains(t, err, "line 2: the text is not UTF-8; save the mapping as UTF-8")
}
