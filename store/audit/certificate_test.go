package audit_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
)

func certificate() *audit.Certificate {
	at := func(hour int) time.Time { return time.Date(2026, 12, 23, hour, 0, 0, 0, time.UTC) }
	return &audit.Certificate{Log: log1, Size: 17, Subject: "sub_1", Issued: at(9), Erased: at(1), Keys: at(7),
		Nodes: []audit.NodeErasure{{Node: "nod_a", At: at(8)}, {Node: "nod_b"}}, Removed: []audit.NodeErasure{{Node: "nod_c", At: at(3)}},
		Backup: at(7).AddDate(0, 0, 30)}
}

func TestCertificate(t *testing.T) {
	c := certificate()
	text := string(golden(t, "certificate", []byte(c.Text())))
	got, err := audit.ParseCertificate(text)
	require.NoError(t, err)
	assert.Equal(t, c, got, "ParseCertificate")
	for what, text := range map[string]string{
		"nothing":       "",
		"a checkpoint":  log1 + "\n17\nAAAA\n",
		"a line more":   text + "more 1\n",
		"another order": strings.Replace(text, "subject sub_1\n", "", 1) + "subject sub_1\n",
		"no end":        strings.TrimSuffix(text, "\n"),
		"another time":  strings.Replace(text, "09:00:00Z", "10:00:00+01:00", 1),
		"no log":        strings.Replace(text, log1, "x", 1),
		"no time":       strings.Replace(text, "node nod_b pending", "node nod_b", 1),
	} {
		c, err := audit.ParseCertificate(text)
		assert.ErrorIs(t, err, audit.ErrCertificate, "%s: %+v", what, c)
	}
	for what, change := range map[string]struct {
		do   func(*audit.Certificate)
		want bool
	}{
		"a node waits":      {func(*audit.Certificate) {}, false},
		"the backup has it": {func(c *audit.Certificate) { c.Nodes = c.Nodes[:1] }, false},
		"nothing waits":     {func(c *audit.Certificate) { c.Nodes = c.Nodes[:1]; c.Issued = c.Backup }, true},
		"the keys":          {func(c *audit.Certificate) { c.Nodes = nil; c.Issued = c.Backup; c.Keys = time.Time{} }, false},
	} {
		c := certificate()
		change.do(c)
		if c.Complete() != change.want {
			t.Errorf("%s: complete is %v", what, !change.want)
		}
	}
}

func TestCertificateWithFormerBackups(t *testing.T) {
	c := certificate()
	before := c.Text()
	c.FormerBackups = []time.Time{c.Erased, c.Keys}
	want := before + "former-backup 2026-12-23T01:00:00Z\nformer-backup 2026-12-23T07:00:00Z\n"
	got, err := audit.ParseCertificate(want)
	require.NoError(t, err)
	assert.Equal(t, c, got, "ParseCertificate")
}

func TestCertificateWithTiers(t *testing.T) {
	c := certificate()
	want := c.Text() + "tier pending\nformer-tier 2026-12-23T01:00:00Z\n"
	c.TierPending, c.FormerTiers = true, []time.Time{c.Erased}
	got, err := audit.ParseCertificate(want)
	require.NoError(t, err)
	assert.Equal(t, c, got, "ParseCertificate")
	if c.Nodes, c.Backup = nil, c.Issued; c.Complete() {
		t.Error("complete although the tier is pending")
	}
}

func FuzzParseCertificate(f *testing.F) {
	f.Add(certificate().Text())
	f.Add("gatehouse erasure 1\nnode x pending\n")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := audit.ParseCertificate(text)
		if err != nil {
			require.ErrorIs(t, err, audit.ErrCertificate)
		}
		if err == nil {
			require.Equal(t, text, c.Text(), "Text")
		}
	})
}
