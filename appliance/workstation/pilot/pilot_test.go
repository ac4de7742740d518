package pilot

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/csv"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
	"gatehouse/engine/specimen"
	"gatehouse/store/state"
)

const header = "reference,name,birth_date,onboarded,outcome,document_front,selfie,branch\n"

func today() time.Time { return time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC) }

// holder returns a passport that was valid in 2015, and has expired since.
func holder(person uint64) *mrz.Fields {
	f := specimen.RandomHolder(person, time.Date(2015, 1, 1, 0, 0, 0, 0, time.UTC))
	f.Surname, f.GivenNames, f.Expiry = "ZOLTOWSKA", "EMEKA", mrz.Date{Raw: "200630"}
	return f
}

// honest returns the row of a customer of 2015.
func honest(person int, branch string) string {
	return fmt.Sprintf("K-%d,Emeka Zoltowska,,2015-03-01,approved,p%[1]d,p%[1]d,%s\n", person, branch)
}

func honestRows(n int) string {
	var rows strings.Builder
	for i := range n {
		rows.WriteString(honest(i, []string{"Central", "Harbour"}[i%2]))
	}
	return rows.String()
}

// simulate returns a pilot that runs no model. A picture's path says what it shows, such as "p7 selfie.blurred".
func simulate(t testing.TB, rows string) Config {
	file, err := customerfile.Read(t.Context(), "c.csv", []byte(header+rows), customerfile.Options{History: true, GroupBy: []string{"branch"}}, today())
	require.NoError(t, err)
	c := Config{Engine: enginetest.Shared(t), Out: t.TempDir(), Now: today, Progress: func(string, int, int, time.Duration) {}}
	c.Input, err = FromFile(file, today())
	require.NoError(t, err)
	c = withSettings(t, c, nil)
	c.Read = func(path string) ([]byte, error) {
		if path == "missing" {
			return nil, fs.ErrNotExist
		}
		return []byte(path), nil
	}
	parse := func(picture []byte) (uint64, string) {
		number, fault, _ := strings.Cut(strings.TrimPrefix(string(picture), "p"), " ")
		person, _ := strconv.ParseUint(number, 10, 64)
		return person, fault
	}
	faces := specimen.NewTemplateGenerator(1, c.Engine.Faces.Dimension())
	c.Verifier = measurement.New(c.Engine, nil, today).WithScenes(func(in measurement.Evidence) measurement.Scene {
		owner, documentFault := parse(in.Document)
		sitter, selfieFault := parse(in.Selfie)
		return measurement.Scene{
			Holder:        *holder(owner),
			Portrait:      faces.Template(owner, 0),
			Selfie:        faces.Template(sitter, 1),
			DocumentFault: documentFault,
			SelfieFault:   selfieFault,
			Explain:       true,
		}
	})
	return c
}

func withSettings(t testing.TB, c Config, text []byte) Config {
	settings, err := ReadSettings(text, &c.Engine.Pack().Calibration)
	require.NoError(t, err)
	c.Rules, err = ReadRules(t.Context(), nil, settings, &c.Engine.Pack().Calibration)
	require.NoError(t, err)
	return c
}

func withRules(t *testing.T, c Config, rules string) Config {
	var err error
	text := []byte(`{format: 1, name: bank, version: "1", extends: default, rules: [` + rules + `]}`)
	c.Rules, err = ReadRules(t.Context(), text, c.Rules.settings, &c.Engine.Pack().Calibration)
	require.NoError(t, err)
	return c
}

// finish runs a pilot, and returns its page and the columns of its CSV.
func finish(t testing.TB, c Config) (r *Report, page string, columns map[string][]string) {
	r, err := Run(t.Context(), c)
	require.NoError(t, err)
	html, err := os.ReadFile(filepath.Join(c.Out, PageFile))
	require.NoError(t, err)
	text, err := os.ReadFile(filepath.Join(c.Out, RowsFile))
	require.NoError(t, err)
	table, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	require.NoError(t, err)
	columns = map[string][]string{}
	for _, cells := range table[1:] {
		for i, cell := range cells {
			columns[table[0][i]] = append(columns[table[0][i]], cell)
		}
	}
	return r, string(html), columns
}

func TestARowIsJudgedAsOfItsDate(t *testing.T) {
	born, err := time.Parse("20060102", "19"+holder(1).Birth.Raw)
	require.NoError(t, err)
	r, page, columns := finish(t, simulate(t, `=1+1,Emeka Zoltowska,,2020-06-30,,p1,p1,
b,Emeka Zoltowska,,2020-07-01,,p1,p1,
c,Emeka Zoltowska,,,,p1,p1,
d,Ingrid Halvorsen,,2015-03-01,,p1,p1,
e,Emeka Zoltowska,1999-01-02,2015-03-01,,p1,p1,
f,Emeka Zoltowska,,`+born.AddDate(18, 0, -1).Format(time.DateOnly)+`,,p1,p1,
g,Emeka Zoltowska,,,,p1,missing,
h,Emeka Zoltowska,,,,,p1,
i,Emeka Zoltowska,,,,../p1,p1,
`))
	assert.Equal(t, []string{"", "document.expired", "document.expired", "subject.name_mismatch", "subject.birth_mismatch"}, columns["reasons"][:5])
	assert.Equal(t, "24 and under", columns["age"][5], "the age on the day")
	assert.Equal(t, []int{9, 6, 1}, []int{r.Rows, r.Judged, r.Undated}, "rows, judged and undated")
	assert.Len(t, r.NotJudged, 3, "the causes")
	assert.Contains(t, columns["problem"][8], "outside the folder")
	assert.Equal(t, "'=1+1", columns["reference"][0], "a formula")
	assert.NotContains(t, page, "document.expired", "results of fewer than ten people")
}

func TestOutcomesAreThoseOfANode(t *testing.T) {
	bank := banktest.New(t)
	asPilot := map[string]string{
		state.Approved:   customerfile.Approved,
		state.Collecting: askedAgain,
		state.InReview:   customerfile.Review,
		state.Rejected:   customerfile.Rejected,
	}
	var rows string
	var want []string
	for _, document := range []string{"", "document.blurred", "document.expired", "document.under_age", measurement.OtherGhost} {
		for _, selfie := range []string{"", "selfie.blurred", specimen.Review, specimen.Rejected, measurement.Replayed} {
			if selfie == "selfie.blurred" && document != "" {
				continue // an idle node refuses the selfie on arrival, before it looks at the document
			}
			p := banktest.Emeka
			p.Face, p.Number = fmt.Sprint(len(want)), fmt.Sprintf("KG41Z1E%02d", len(want))
			s := bank.Create(state.KindIdentity, p.Face)
			if err := bank.TrySubmit(s, p.Passport().With(document), p.Selfie().With(selfie)); err != nil {
				require.ErrorContains(t, err, "must be taken again")
			}
			want = append(want, asPilot[bank.State(s)])
			rows += fmt.Sprintf(",Emeka Zoltowska,,2015-03-01,,p1 %s,p1 %s,\n", document, selfie)
		}
	}
	_, _, columns := finish(t, simulate(t, rows))
	assert.Equal(t, want, columns["outcome"])
	assert.Subset(t, want, outcomes(), "the cases must reach every outcome")
}

func TestRulesThatNeedANodeDoNotCount(t *testing.T) {
	_, page, columns := finish(t, withRules(t, simulate(t, honestRows(1)), `
		{id: credit, when: 'value("connector.credit") < 500', outcome: review, reason: own.credit, text: low},
		{id: live, when: '!passed("presence.challenge")', outcome: review, reason: own.live, text: absent},
		{id: mixed, when: 'passed("face.match") && !(passed("connector.risk") && passed("face.unique"))', outcome: review, reason: own.mixed, text: risky},
		{id: all, when: 'passed("face.match")', outcome: review, reason: own.all, text: everybody}`))
	assert.Equal(t, []string{"own.all"}, columns["reasons"])
	assert.Contains(t, page, "more than pictures: credit, live.")
}

func TestAnInterruptedPilotKeepsWhatHasNotChanged(t *testing.T) {
	rows := honestRows(12)
	first := simulate(t, rows)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first.Progress = func(_ string, done, total int, _ time.Duration) {
		if done == total {
			_, err := Run(ctx, first)
			assert.ErrorContains(t, err, "locked", "a second pilot in the folder")
			cancel()
		}
	}
	_, err := Run(ctx, first)
	require.ErrorIs(t, err, context.Canceled)
	info, err := os.Stat(filepath.Join(first.Out, WorkFile))
	require.NoError(t, err)
	assert.Equal(t, fs.FileMode(0o600), info.Mode(), "the working file")
	work, err := os.ReadFile(filepath.Join(first.Out, WorkFile))
	require.NoError(t, err)

	otherPack := simulate(t, rows)
	otherPack.Engine, err = first.Engine.WithPack(enginetest.Packs(t)[1])
	require.NoError(t, err)
	defer otherPack.Engine.Close()
	otherPack.Input.rows = otherPack.Input.rows[:1]
	otherPack.Verifier = otherPack.Verifier.WithScenes(func(measurement.Evidence) measurement.Scene {
		return measurement.Scene{Holder: *holder(1), SelfieFault: "selfie.no_face"}
	})
	for name, c := range map[string]struct {
		Config
		cut, want int
	}{
		"a torn record":   {simulate(t, rows), 100, 11},
		"a new first row": {simulate(t, honest(99, "")+rows), 0, 12},
		"another picture": {simulate(t, strings.Replace(rows, "p3,p3", "p3,p4", 1)), 0, 11},
		"another date":    {simulate(t, strings.Replace(rows, "2015", "2016", 1)), 0, 11},
		"another name":    {simulate(t, strings.Replace(rows, "Emeka", "Ingrid", 1)), 0, 11},
		"other rules":     {withRules(t, simulate(t, rows), ""), 0, 0},
		"other settings":  {withSettings(t, simulate(t, rows), []byte("{format: 1, minimum_age: 21}")), 0, 0},
		"another pack":    {otherPack, 0, 0},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(c.Out, WorkFile), work[:len(work)-c.cut], 0o600))
		r, _, _ := finish(t, c.Config)
		assert.Equal(t, c.want, r.Resumed, name)
		assert.Equal(t, r.Rows, r.Judged, name)
		assert.NoFileExists(t, filepath.Join(c.Out, WorkFile), name)
		assert.Error(t, CheckOutput(c.Out), "finished results must not be overwritten")
	}
}

func TestThePageHasFiguresAndNobodysName(t *testing.T) {
	secondAccount, returning := honest(3, "Tiny"), strings.Replace(honest(3, "Tiny"), "p3,p3", "p3,p03", 1)
	r, page, columns := finish(t, simulate(t, honestRows(200)+secondAccount+returning+"K-900,Emeka Zoltowska,,2015-03-01,approved,p900,p7,Tiny\n"))
	assert.Equal(t, []string{"", "9"}, columns["same_face_as_row"][200:], "a returning customer, and a second identity")
	assert.InDelta(t, 0.6, r.Duplicates.ExpectedFalse, 0.4, "at most half the rows times the FPIR")
	assert.Equal(t, stricter, columns["agreement"][201])
	for _, want := range []string{"By branch", "Central", "By age", "By sex", "Among 201 people", "(DET)"} {
		assert.True(t, strings.Contains(page, want), "the page must have %q", want)
	}
	for _, secret := range []string{"zoltowska", "k-900", "tiny", "harbour", "<img", "<script", "zgotmplz"} {
		assert.False(t, strings.Contains(strings.ToLower(page), secret), "the page must not have %q", secret)
	}
}

func TestGroupsByNamesOrReferencesAreNotNamed(t *testing.T) {
	for value, column := range map[string]string{"Zoltowska": "branch", "via K-3": "branch", "Halvorsen": "relationship manager"} {
		c := simulate(t, strings.ReplaceAll(honestRows(20), "Central", value))
		c.Input.groupBy[0].Header = column
		_, page, _ := finish(t, c)
		assert.False(t, strings.Contains(page, value), "the page must not have %q", value)
		assert.True(t, strings.Contains(page, "as in row 2"), "a row must stand for %q", value)
	}
}

func TestNoSmallGroupRemainsBySubtraction(t *testing.T) {
	var rows []*row
	for place, n := range map[string]int{"N1": 20, "N2": 3, "S1": 30, "S2": 8, "S3": 8} {
		for range n {
			rows = append(rows, &row{reference: fmt.Sprint(len(rows)), detail: place})
		}
	}
	sizes := func(b breakdown) map[string]int {
		all := map[string]int{}
		for _, g := range b {
			all[g.name] = len(g.rows)
		}
		return all
	}
	branch := func(r *row) string { return r.detail }
	regions := newBreakdown(rows, func(r *row) string { return r.detail[:1] }, nil)
	assert.Equal(t, map[string]int{"N1": 20, "S1": 30, "all others": 19}, sizes(newBreakdown(rows, branch, nil)), "branches alone")
	assert.Equal(t, map[string]int{"S1": 30, "all others": 39}, sizes(newBreakdown(rows, branch, []breakdown{regions})), "N less N1 would be N2")
	for _, r := range rows {
		r.reference = r.detail
	}
	assert.Len(t, newBreakdown(rows, branch, nil), 1, "many rows of one person are no group")
}

func TestAFolderHasOneRowPerSubfolder(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a/ID_front.JPG", "a/ID_back.jpg", "a/photo.heic", "a/._photo.heic", "b/1.jpg", "b/2.jpg", "pilot/rows.csv"} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	in, err := FromFolder(dir)
	require.NoError(t, err)
	require.Len(t, in.rows, 2)
	assert.Equal(t, &customerfile.History{Front: "a/ID_front.JPG", Back: "a/ID_back.jpg", Selfie: "a/photo.heic"}, in.rows[0].past)

	c := simulate(t, honestRows(1))
	c.Input, c.Verifier = in, measurement.New(c.Engine, nil, today)
	_, err = Run(t.Context(), c)
	assert.ErrorContains(t, err, "no row can be judged; row 1")
	assert.Equal(t, []string{undecodable, unclearFiles}, []string{in.rows[0].skipped, in.rows[1].skipped})
}

func FuzzJournal(f *testing.F) {
	f.Add([]byte(`{"Verdict":{},"Identity":[{}],"Selfie":"AACAPw=="}`), []byte("\x20\x00\x00\x00torn"))
	f.Fuzz(func(t *testing.T, body, tail []byte) {
		setup := sha256.Sum256(nil)
		var file []byte
		for _, frame := range [][]byte{setup[:], append(make([]byte, sha256.Size), body...)} {
			file = binary.LittleEndian.AppendUint32(file, uint32(len(frame)))
			file = binary.LittleEndian.AppendUint32(file, crc32.ChecksumIEEE(frame))
			file = append(file, frame...)
		}
		path := filepath.Join(t.TempDir(), "journal")
		require.NoError(t, os.WriteFile(path, append(file, tail...), 0o600))
		j, err := openJournal(t.Context(), path, nil)
		require.NoError(t, err, "damage must not keep a pilot from continuing")
		defer j.close()
		if len(body) <= maxFrame-sha256.Size {
			assert.Contains(t, j.earlier, digest{}, "the whole frame before the damage")
		}
		for _, at := range j.earlier {
			_, err := j.read(at)
			assert.NotErrorIs(t, err, errTorn, "a frame that was kept")
		}
	})
}

func FuzzReadRules(f *testing.F) {
	calibration := &enginetest.Shared(f).Pack().Calibration
	const seed = `{format: 1, name: bank, version: "1", extends: default,
  rules: [{id: bank.own, when: 'failed("connector.core")', outcome: review, reason: bank.own, text: refused}]}`
	settings, err := ReadSettings(nil, calibration)
	require.NoError(f, err)
	_, err = ReadRules(f.Context(), []byte(seed), settings, calibration)
	require.NoError(f, err, "the seed")
	f.Add(seed)
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := ReadRules(t.Context(), []byte(text), settings, calibration); err == nil {
			assert.NotEmpty(t, r.version, "version of an accepted set")
		}
	})
}

func TestPilotWithTheStarterPack(t *testing.T) {
	config := simulate(t, honestRows(10)+"K-99,Emeka Zoltowska,,2015-03-01,approved,p99,p99 liveness.doubtful,Central\n")
	starter := *config.Engine.Pack()
	starter.ID = pack.StarterID
	engine, err := config.Engine.WithPack(&starter)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, engine.Close()) })
	config.Engine = engine
	config.Verifier = config.Verifier.WithEngine(engine)

	const accusing = `{id: own, when: 'failed("selfie.liveness")', outcome: rejected, reason: liveness.attack, text: an attack}`
	r, page, columns := finish(t, withRules(t, config, accusing))

	assert.Contains(t, page, "The model pack is <b>starter</b>", "the page")
	assert.Equal(t, pack.StarterID, r.Pack, "the name of the pack")
	assert.Equal(t, "liveness.doubtful", columns["reasons"][10], "reasons of the doubted selfie")
}
