package admin

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"gatehouse/appliance/api"
	"gatehouse/store/id"
)

const (
	listedTenant = "ten_06c2t0e6o1qk5f3b2a1s9d8f7g"
	firstListed  = "sub_06c2t0e6o1qk5f3b2a1s9d8f7g"
	secondListed = "sub_06c2t0e6o1qk5f3b2a1s9d8f80"
)

func sampleErasures() *api.TenantErasures {
	return &api.TenantErasures{Tenant: listedTenant, Export: "req_1", Subjects: []string{firstListed, secondListed}, ExpiredOmitted: 3}
}

func TestErasureListAsPeopleSaveIt(t *testing.T) {
	text := formatErasureList(sampleErasures())
	asJSON, err1 := json.Marshal(sampleErasures())
	wide, err2 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	require.NoError(t, err1)
	require.NoError(t, err2)
	for name, c := range map[string]struct{ file, tenant string }{
		"as written":  {text, listedTenant},
		"JSON":        {"\ufeff" + string(asJSON), listedTenant},
		"PowerShell":  {wide, listedTenant},
		"old Mac":     {strings.ReplaceAll(text, "\n", "\r"), listedTenant},
		"appended":    {text + text, listedTenant},
		"spreadsheet": {"\ufeffDate;Subject\r\n2026-12-01;\"" + secondListed + "\"\r\n;;\r\n2026-12-02;" + firstListed, ""},
		"from a mail": {"  " + strings.ToUpper(firstListed) + "\u00a0\n\n" + secondListed + ",\n", ""},
	} {
		got, err := parseErasureList([]byte(c.file))
		require.NoError(t, err, name)
		assert.Equal(t, c.tenant, got.tenant, "%s: tenant", name)
		assert.Equal(t, sampleErasures().Subjects, got.subjects, "%s: subjects", name)
	}
	if got, err := parseErasureList([]byte(formatErasureList(&api.TenantErasures{Tenant: listedTenant}))); err != nil || len(got.subjects) > 0 {
		t.Errorf("a list without erasures: %+v, %v", got, err)
	}
}

func TestBadErasureLists(t *testing.T) {
	text := formatErasureList(sampleErasures())
	for file, want := range map[string]string{
		"":                               "no ids",
		"%PDF-1.7":                       "no ids",
		text[:len(text)-3]:               "line 6",
		text + "Maria Example\n":         "line 7",
		firstListed + " " + secondListed: "line 1",
		`{"tenant": "` + listedTenant:    "cut off",
		text + "# tenant ten_06c2t0e6o1qk5f3b2a1s9d8f80\n": "second tenant",
	} {
		if _, err := parseErasureList([]byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
}

func FuzzErasureList(f *testing.F) {
	f.Add([]byte(formatErasureList(sampleErasures())))
	f.Add([]byte(`{"tenant":"` + listedTenant + `","subjects":["` + firstListed + `"]}`))
	f.Fuzz(func(t *testing.T, file []byte) {
		list, err := parseErasureList(file)
		if err == nil && slices.ContainsFunc(list.subjects, func(s string) bool { return id.Check(id.Subject, s) != nil }) {
			t.Errorf("accepted %q", list.subjects)
		}
	})
}
