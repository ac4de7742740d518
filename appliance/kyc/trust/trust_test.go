package trust

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/state"
	"gatehouse/store/state/restore"
)

const day = 24 * time.Hour

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func issuer(country string) *testissuer.Issuer {
	return must(testissuer.New(testissuer.Options{Country: country, Seed: "trust"}))
}

func files(all ...[]byte) (out []File) {
	for _, b := range all {
		out = append(out, File{"upload", b})
	}
	return out
}

func zipped(name string, b []byte) []byte {
	var buf bytes.Buffer
	w := zip.NewWriter(&buf)
	must(must(w.Create("readme.txt")).Write([]byte("terms of use")))
	must(must(w.Create(name)).Write(b))
	must(0, w.Close())
	return buf.Bytes()
}

// bank is a tenant with two members of staff, and a German list of the German and the French CSCA.
type bank struct {
	*kyctest.Cluster
	*Service
	t         *testing.T
	anna, ben access.Caller
	de, fr    *testissuer.Issuer
	list      []byte
}

func newBank(t *testing.T) *bank {
	c := kyctest.New(t)
	b := &bank{Cluster: c, Service: New(c.Store), t: t, de: issuer("DE"), fr: issuer("FR"),
		anna: kyctest.Caller(kyctest.Bank, "anna"), ben: kyctest.Caller(kyctest.Bank, "ben")}
	b.list = must(b.de.MasterList(c.Now(), b.de.CSCA.Raw, b.fr.CSCA.Raw, b.fr.Signer.Raw))
	return b
}

func (b *bank) propose(c Change) (*Status, error) { return b.Service.Propose(b.t.Context(), b.anna, c) }

func (b *bank) change(c Change) *Status {
	return must(b.Resolve(b.t.Context(), b.ben, must(b.propose(c)).Pending.Version.Id, true, nil))
}

func (b *bank) importList() *Status {
	return b.change(Change{Files: files(b.list), Roots: files(b.de.CSCA.Raw)})
}

// countries returns those of the CSCAs that a restarted node trusts.
func (b *bank) countries() (all string) {
	for _, c := range New(b.Store).Trust(b.t.Context(), kyctest.Bank).CSCAs.CSCAs {
		all += c.Country
	}
	return all
}

func (b *bank) wantRefused(c Change, text string) {
	b.t.Helper()
	var p *problem.Problem
	if _, err := b.propose(c); !errors.As(err, &p) || p.Kind != problem.NotACertificate || !strings.Contains(p.Detail, text) {
		b.t.Errorf("got %v, want a refusal with %q", err, text)
	}
}

func TestFourEyes(t *testing.T) {
	b, ctx := newBank(t), t.Context()
	first := must(b.propose(Change{Files: files(b.list), RootSHA256: []string{strings.ToUpper(b.de.CSCA.Fingerprint())}})).Pending
	if added, _ := first.Totals(); added != 2 || len(first.Countries) != 2 || len(first.Added[0].Defects) != 1 || b.countries() != "" {
		t.Fatalf("preview %+v, trusted %q", first, b.countries())
	}
	crl := Change{Files: files(must(b.fr.CRL(b.Now(), b.Now().Add(day), b.fr.Signer)))}
	_, err := b.Service.Propose(ctx, b.ben, crl)
	kyctest.WantProblem(t, err, problem.Busy)
	second := must(b.propose(crl)).Pending
	_, err = b.Resolve(ctx, b.ben, first.Version.Id, true, nil)
	kyctest.WantProblem(t, err, problem.NotFound)
	_, err = b.Resolve(ctx, b.anna, second.Version.Id, true, nil)
	kyctest.WantProblem(t, err, problem.SecondPerson)
	must(b.Resolve(ctx, b.ben, second.Version.Id, true, nil))
	got := b.Trust(ctx, kyctest.Bank).CSCAs
	if b.countries() != "DEFR" || len(got.CRLs) != 1 || len(b.Trust(ctx, kyctest.OtherBank).CSCAs.CSCAs) != 0 {
		t.Errorf("trusted %q with %d CRLs", b.countries(), len(got.CRLs))
	}
	if got.CSCAs[0] != b.Trust(ctx, kyctest.Bank).CSCAs.CSCAs[0] {
		t.Error("the version was parsed again")
	}
	if s := must(b.propose(Change{Files: files(b.list)})); s.Pending != nil || len(s.Notes) != 1 {
		t.Errorf("the same list again: %+v", s)
	}
	removal := must(b.propose(Change{Remove: []string{"list-de"}})).Pending
	if _, removed := removal.Totals(); removed != 2 || len(removal.Notes) != 1 { // the CRL loses its CSCA
		t.Errorf("preview %+v", removal)
	}
	if s := must(b.Resolve(ctx, b.anna, removal.Version.Id, false, nil)); s.Pending != nil || b.countries() != "DEFR" {
		t.Error("a withdrawn change had an effect")
	}
}

func TestRefusedFiles(t *testing.T) {
	b := newBank(t)
	b.wantRefused(Change{Files: files(b.list, b.de.CSCA.Raw)}, "pinned root")
	b.wantRefused(Change{Files: files(b.list), Roots: files(b.fr.CSCA.Raw)}, "pinned root")
	b.wantRefused(Change{Files: files(b.list), RootSHA256: []string{b.fr.CSCA.Fingerprint()}}, "pinned root")
	b.importList()
	b.change(Change{Files: files(must(b.fr.CRL(b.Now(), b.Now().Add(day), b.fr.Signer)))})
	tampered := slices.Clone(b.list)
	tampered[200] ^= 1
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: b.fr.CSCA.Raw})
	for text, file := range map[string][]byte{
		"older than list-de":       must(b.de.MasterList(b.Now().Add(-day), b.de.CSCA.Raw)),
		"older than crl-fr":        must(b.fr.CRL(b.Now().Add(-day), b.Now().Add(day))),
		"in the future":            must(b.de.MasterList(b.Now().Add(9*day), b.de.CSCA.Raw)),
		"no trusted CSCA":          must(issuer("IT").CRL(b.Now(), b.Now().Add(day))),
		"list cannot be used":      tampered,
		"cannot be a CSCA":         b.fr.Signer.Raw,
		"neither a certificate":    b.fr.CSCA.Raw[:200],
		"is empty":                 {},
		"not a certificate":        []byte("<html>Access denied</html>"),
		"PEM block is damaged":     slices.Concat(certificate[:100], []byte("\n"), certificate),
		"archive is damaged":       zipped("a.ml", b.list)[:300],
		"archive inside":           zipped("a.zip", zipped("a.ml", b.list)),
		"takes only certificates":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("x")}),
		"LDIF file has no master ": []byte("dn: c=DE\nc: DE\n"),
	} {
		b.wantRefused(Change{Files: files(file)}, text)
	}
	if must(b.Status(t.Context(), b.anna)).Pending != nil {
		t.Error("a refused file left a pending change")
	}
}

func TestFilesAsPublished(t *testing.T) {
	b := newBank(t)
	text := base64.StdEncoding.EncodeToString(b.list)
	armoured := string(pem.EncodeToMemory(&pem.Block{Type: "CMS", Bytes: b.list}))
	foreign := base64.StdEncoding.EncodeToString(must(issuer("IT").CRL(b.Now(), b.Now().Add(day))))
	for name, file := range map[string]string{
		"zip":     string(zipped("DE_ML.ML", b.list)),
		"base64":  text + "\n",
		"Windows": "\ufeff" + strings.ReplaceAll(armoured, "\n", "\r\n"),
		"UTF-16":  "\xff\xfe" + strings.Join(strings.Split(armoured, ""), "\x00") + "\x00",
		"LDIF": "version: 1\n\ndn: c=DE\npkdMasterListContent:: " + text[:50] + "\r\n " + text[50:] +
			"\n\ndn: c=IT\ncertificateRevocationList;binary:: " + foreign,
	} {
		s, err := Load(t.Context(), files([]byte(file), b.de.CSCA.Raw), nil, b.Now())
		require.NoError(t, err, name)
		assert.Len(t, s.Trust().CSCAs.CSCAs, 2, "%s: Trust.CSCAs.CSCAs", name)
		assert.Equal(t, name == "LDIF", len(s.Notes) == 1, "%s: length of Notes == 1: %+v", name, s)
	}
}

func TestDistrustOutlastsANewList(t *testing.T) {
	b := newBank(t)
	b.importList()
	b.change(Change{Remove: []string{b.fr.CSCA.Fingerprint()}})
	b.Advance(day)
	test := must(testissuer.New(testissuer.Options{})).CSCA
	s := b.change(Change{Files: files(must(b.de.MasterList(b.Now(), b.de.CSCA.Raw, b.fr.CSCA.Raw, test.Raw)))})
	if b.countries() != "DE" {
		t.Errorf("trusted %q", b.countries())
	}
	if b.change(Change{Remove: []string{s.Items[0].ID}}); b.countries() != "DEFR" {
		t.Errorf("trusted %q without %s", b.countries(), s.Items[0].ID)
	}
}

func TestDistrustedKeyVouchesForNoList(t *testing.T) {
	de, fr := issuer("DE"), issuer("FR")
	next := must(testissuer.New(testissuer.Options{Country: "DE", Seed: "successor"}))
	link := must(de.Link(next))
	for name, c := range map[string]struct {
		signer   *testissuer.Issuer
		distrust string
	}{"root": {de, de.CSCA.Fingerprint()}, "root above a link": {next, de.CSCA.Fingerprint()}, "link": {next, link.Fingerprint()}} {
		t.Run(name, func(t *testing.T) {
			b := newBank(t)
			list := Change{Files: files(must(c.signer.MasterList(b.Now(), link.Raw, fr.CSCA.Raw))), Roots: files(de.CSCA.Raw)}
			b.change(list)
			p := must(b.propose(Change{Remove: []string{c.distrust}})).Pending
			if len(p.Notes) != 1 || !strings.Contains(p.Notes[0], "list-de is removed too") {
				t.Errorf("notes %q", p.Notes)
			}
			if must(b.Resolve(t.Context(), b.ben, p.Version.Id, true, nil)); b.countries() != "" {
				t.Errorf("trusted %q", b.countries())
			}
			b.wantRefused(list, "distrusted key")
			list.Remove = []string{p.Added[0].ID}
			if b.change(list); b.countries() != "DEFR" {
				t.Errorf("trusted %q after the distrust was undone", b.countries())
			}
		})
	}
}

func TestDistrustedAndExpiredCSCAsAreMarked(t *testing.T) {
	b := newBank(t)
	b.change(Change{Files: files(b.de.CSCA.Raw, b.fr.CSCA.Raw)})
	s := b.change(Change{Remove: []string{b.fr.CSCA.Fingerprint()}})
	if s.Items[0].Distrusted || !s.Items[1].Distrusted || s.Items[0].Expired || s.CSCAs[0].Expired {
		t.Errorf("items %+v", s.Items)
	}
	for _, again := range []Change{{Files: files(b.fr.CSCA.Raw)}, {Remove: []string{b.fr.CSCA.Fingerprint()}}} {
		if got := must(b.propose(again)); got.Pending != nil || !strings.Contains(got.Notes[0], s.Items[2].ID) {
			t.Errorf("notes %q", got.Notes)
		}
	}
	b.Advance(100 * 365 * day)
	if s := must(b.Status(t.Context(), b.anna)); !s.Items[0].Expired || !s.CSCAs[0].Expired {
		t.Error("the expired CSCA has no mark")
	}
}

func TestChipCannotLinkToADistrustedKey(t *testing.T) {
	b, old, next := newBank(t), issuer("UT"), must(testissuer.New(testissuer.Options{Seed: "successor"}))
	read := must(next.Issue(testissuer.Document{Portrait: []byte("\xff\xd8\xff\xe0 portrait"), Links: []*chip.Certificate{must(old.Link(next))},
		MRZ: []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"}}))
	want := func(status chip.Status) {
		t.Helper()
		if r := chip.Verify(read, b.Trust(t.Context(), kyctest.Bank).CSCAs, nil); r.Status != status {
			t.Errorf("got %+v, want %v", r, status)
		}
	}
	b.change(Change{Files: files(old.CSCA.Raw, next.CSCA.Raw)})
	want(chip.Authentic)
	b.change(Change{Remove: []string{next.CSCA.Fingerprint()}})
	want(chip.UnknownCSCA)
}

func TestStaleItems(t *testing.T) {
	b := newBank(t)
	key := must(rsa.GenerateKey(rand.Reader, 2048))
	uidai := func(expires time.Duration) []byte {
		c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{Organization: []string{"UIDAI"}}, NotAfter: b.Now().Add(expires)}
		return must(x509.CreateCertificate(rand.Reader, c, c, &key.PublicKey, key))
	}
	want := func(prefix string) {
		t.Helper()
		var alarm string
		must(0, b.Store.State.View(func(v *state.View) (err error) { alarm, err = v.DescribeStaleTrust(b.Now().UnixNano()); return err }))
		stale := slices.ContainsFunc(must(b.Status(t.Context(), b.anna)).Items, func(i ItemStatus) bool { return i.Stale })
		if !strings.Contains(alarm, prefix) || stale != (prefix != "") || stale != (alarm != "") {
			t.Errorf("alarm %q, stale %t; want %q", alarm, stale, prefix)
		}
	}
	b.importList()
	b.change(Change{Files: files(uidai(-day), uidai(20*day), must(b.fr.CRL(b.Now(), b.Now().Add(10*day))))})
	if n := len(b.Trust(t.Context(), kyctest.Bank).UIDAI); n != 2 {
		t.Errorf("%d certificates of UIDAI", n)
	}
	want("")
	b.Advance(11 * day)
	want("crl-fr")
	b.change(Change{Files: files(must(b.fr.CRL(b.Now(), b.Now().Add(300*day))))})
	want("")
	b.Advance(10 * day)
	want("uidai-in")
	b.change(Change{Files: files(uidai(300 * day))})
	b.Advance(listLifetime)
	want("list-de")
	b.Advance(300 * day)
	if a := must(b.Alarms(t.Context())); strings.Count(a.Stale, " since ") != 3 || a.Unreadable != "" {
		t.Errorf("want the list, the CRL and UIDAI's certificate, got %+v", a)
	}
}

func TestUnreadableStoreTrustsNothing(t *testing.T) {
	b := newBank(t)
	must(0, b.Store.Blobs.Remove(b.importList().Active.Blob))
	b.Service = New(b.Store)
	if b.countries() != "" || must(b.Status(t.Context(), b.anna)).Unreadable == "" {
		t.Fatal("the lost file went unnoticed")
	}
	if a := must(b.Alarms(t.Context())); !strings.Contains(a.Unreadable, kyctest.Bank) {
		t.Errorf("alarms %+v", a)
	}
	_, err := b.propose(Change{Files: files(b.fr.CSCA.Raw)})
	kyctest.WantProblem(t, err, problem.Unavailable)
	if b.change(Change{Remove: []string{All}, Files: files(b.fr.CSCA.Raw)}); b.countries() != "FR" {
		t.Errorf("trusted %q", b.countries())
	}
}

func TestRestoreKeepsTheNewestStore(t *testing.T) {
	then, now := newBank(t), newBank(t)
	then.importList()
	now.change(Change{Files: files(now.fr.CSCA.Raw)})
	active := now.change(Change{Files: files(must(now.fr.CRL(now.Now(), now.Now().Add(day))))}).Active
	must(now.propose(Change{Remove: []string{All}}))
	must(restore.MergeNewest(then.Store.State, now.Store.State))
	now.Store.State = then.Store.State // with the newest keys and files, as in a restore
	s := must(New(now.Store).Status(t.Context(), now.anna))
	if s.Active.Id != active.Id || s.Pending != nil || len(s.Items) != 2 || now.countries() != "FR" {
		t.Errorf("restored %+v", s)
	}
}

func FuzzImport(f *testing.F) {
	de, now := issuer("DE"), time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)
	list := must(de.MasterList(now, de.CSCA.Raw))
	for _, seed := range [][]byte{list, zipped("a.ml", list), de.CSCA.Raw, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: de.CSCA.Raw}),
		[]byte("dn: c=DE\npkdMasterListContent:: " + base64.StdEncoding.EncodeToString(list))} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		_, err := new(Set).apply(t.Context(), Change{Files: files(b), RootSHA256: []string{de.CSCA.Fingerprint()}}, now)
		if err != nil && !errors.Is(err, problem.New(problem.NotACertificate, "")) {
			t.Errorf("untyped error %v", err)
		}
	})
}
