package wallet_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/wallet"
	"gatehouse/engine/wallet/testwallet"
)

func now() time.Time { return time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC) }

func newIssuer(t testing.TB, name string) *testwallet.Issuer {
	issuer, err := testwallet.New(name, "NL")
	require.NoError(t, err)
	return issuer
}

func issue(t testing.TB, by *testwallet.Issuer, visible map[string]any) *testwallet.Credential {
	c, err := by.Issue(testwallet.SpecimenHolder(), visible, now())
	require.NoError(t, err)
	return c
}

func present(t testing.TB, c *testwallet.Credential) wallet.Presentation {
	token, err := c.Present("bank", "nonce", now())
	require.NoError(t, err)
	return wallet.Presentation{Token: token, Audience: "bank", Nonce: "nonce", Attributes: wallet.Attributes(), Received: now()}
}

func disclosure(t testing.TB, parts ...any) string {
	d, err := testwallet.Disclosure(parts...)
	require.NoError(t, err)
	return d
}

func encode(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }

func TestHonestPresentation(t *testing.T) {
	issuer := newIssuer(t, "provider")
	r := wallet.Verify(present(t, issue(t, issuer, nil)), []*x509.Certificate{issuer.Anchor})
	require.Empty(t, r.Fault, "the fault: %s", r.Problem)
	p := r.Person
	assert.Equal(t, []string{"Eriksson", "Anna Maria", "1974-08-12", "Zenith, UT", "ZE184226B"},
		[]string{p.FamilyName, p.GivenName, p.Birth, p.BirthPlace, p.PersonalNumber}, "the holder")
	assert.Equal(t, "NL", wallet.CountryOf(r.Anchor), "the issuer")
	assert.True(t, r.IsShortLived, "a credential of one hour needs no status")
}

func TestEachFaultIsNamed(t *testing.T) {
	issuer := newIssuer(t, "provider")
	changed := func(change func(*testwallet.Credential)) wallet.Presentation {
		c := issue(t, issuer, nil)
		change(c)
		return present(t, c)
	}
	sent := func(change func(*wallet.Presentation)) wallet.Presentation {
		p := present(t, issue(t, issuer, nil))
		change(&p)
		return p
	}
	with := func(name string, value any) wallet.Presentation {
		return present(t, issue(t, issuer, map[string]any{name: value}))
	}
	other := issue(t, issuer, nil)
	resigned := func(c *testwallet.Credential) {
		c.Issued = c.Issued[:strings.LastIndex(c.Issued, ".")] + other.Issued[strings.LastIndex(other.Issued, "."):]
	}

	for name, c := range map[string]struct {
		sent wallet.Presentation
		want wallet.Fault
	}{
		"unknown issuer":       {present(t, issue(t, newIssuer(t, "stranger"), nil)), wallet.UnknownIssuer},
		"expired forgery":      {present(t, issue(t, newIssuer(t, "stranger"), map[string]any{"exp": 1})), wallet.UnknownIssuer},
		"other signature":      {changed(resigned), wallet.Forged},
		"changed disclosure":   {changed(func(c *testwallet.Credential) { c.Disclosures[0] = disclosure(t, "address", "x") }), wallet.Forged},
		"repeated disclosure":  {changed(func(c *testwallet.Credential) { c.Disclosures[1] = c.Disclosures[0] }), wallet.Forged},
		"overriding a claim":   {with(wallet.FamilyName, "Visible"), wallet.Forged},
		"other key":            {changed(func(c *testwallet.Credential) { c.Key = other.Key }), wallet.OtherKey},
		"secret key":           {with("cnf", map[string]any{"jwk": map[string]string{"kty": "oct", "k": "AAAA"}}), wallet.OtherKey},
		"no key binding":       {sent(func(p *wallet.Presentation) { p.Token = p.Token[:strings.LastIndex(p.Token, "~")+1] }), wallet.OtherKey},
		"other audience":       {sent(func(p *wallet.Presentation) { p.Audience = "shop" }), wallet.OtherRequest},
		"other nonce":          {sent(func(p *wallet.Presentation) { p.Nonce = "newer" }), wallet.OtherRequest},
		"wrong clock":          {sent(func(p *wallet.Presentation) { p.Received = now().Add(30 * time.Minute) }), wallet.Unreadable},
		"other type":           {with("vct", "urn:eudi:pid:1:library"), wallet.OtherType},
		"domestic type":        {with("vct", "urn:eudi:pid:nl:1"), ""},
		"expired":              {with("exp", now().Unix()), wallet.Expired},
		"not valid yet":        {with("nbf", now().Add(time.Hour).Unix()), wallet.Expired},
		"withheld given names": {changed(func(c *testwallet.Credential) { c.Disclosures = c.Disclosures[:3] }), wallet.Incomplete},
		"no SD-JWT":            {sent(func(p *wallet.Presentation) { p.Token = "text" }), wallet.Unreadable},
	} {
		r := wallet.Verify(c.sent, []*x509.Certificate{issuer.Anchor})
		assert.Equal(t, c.want, r.Fault, "%s: %s", name, r.Problem)
	}
	assert.Equal(t, wallet.UnknownIssuer, wallet.Verify(with("iss", "x"), nil).Fault, "without anchors")
}

func TestKeyBindingCoversTheDisclosures(t *testing.T) {
	issuer := newIssuer(t, "provider")
	c := issue(t, issuer, nil)
	p := present(t, c)
	p.Token = strings.Replace(p.Token, c.Disclosures[0]+"~", "", 1)
	assert.Equal(t, wallet.OtherKey, wallet.Verify(p, []*x509.Certificate{issuer.Anchor}).Fault, "a disclosure that was removed on the way")
}

// The two disclosures and their digests are the examples of RFC 9901, 4.2.
func TestPublishedDisclosures(t *testing.T) {
	issuer := newIssuer(t, "provider")
	c, err := issuer.Issue(nil, map[string]any{
		"_sd":           []string{"X9yH0Ajrdm1Oij4tWso9UzzKJvPoDxwmuEcO3XAdRC0"},
		"nationalities": []any{"DE", map[string]string{"...": "w0I8EKcdCtUPkGCNUrfwVp2xEgNjtoIDlOxc9-PlOhs"}, map[string]string{"...": "withheld"}},
		"given_name":    "",
		"birthdate":     "1963-00-00",
	}, now())
	require.NoError(t, err)
	c.Disclosures = []string{"WyJfMjZiYzRMVC1hYzZxMktJNmNCVzVlcyIsICJmYW1pbHlfbmFtZSIsICJNw7ZiaXVzIl0", "WyJsa2x4RjVqTVlsR1RQVW92TU5JdkNBIiwgIkZSIl0"}
	r := wallet.Verify(present(t, c), []*x509.Certificate{issuer.Anchor})
	assert.Empty(t, r.Fault, "the fault: %s", r.Problem)
	assert.Equal(t, "Möbius 1963", r.Person.FamilyName+" "+r.Person.Birth, "name and year of birth")
	assert.Equal(t, []string{"DE", "FR"}, r.Person.Nationalities, "nationalities")
}

// The lists are the examples of the IETF's Token Status List, 4.
func TestPublishedStatusLists(t *testing.T) {
	issuer := newIssuer(t, "provider")
	for _, c := range []struct {
		bits   int
		packed string
		want   []int
	}{
		{1, "eNrbuRgAAhcBXQ", []int{1, 0, 0, 1, 1, 1, 0, 1, 1, 1, 0, 0, 0, 1, 0, 1}},
		{2, "eNo76fITAAPfAgc", []int{1, 2, 0, 3, 0, 1, 0, 1, 1, 2, 3, 3}},
	} {
		entries := map[string]any{"bits": c.bits, "lst": c.packed}
		token, err := issuer.Sign("statuslist+jwt", map[string]any{"sub": "a", "iat": now().Unix(), "status_list": entries})
		require.NoError(t, err)
		list, err := wallet.ParseStatusList(token, []*x509.Certificate{issuer.Anchor}, now())
		require.NoError(t, err)
		count, err := list.Count()
		require.NoError(t, err)
		var got []int
		for i := range count {
			status, err := list.Status(i)
			require.NoError(t, err)
			got = append(got, status)
		}
		assert.Equal(t, c.want, got, "entries of %d bits", c.bits)
		assert.Equal(t, now().Add(24*time.Hour), list.Until, "the end of a list without an expiry")
	}
}

func TestLongLivedCredentialNeedsAStatus(t *testing.T) {
	issuer := newIssuer(t, "provider")
	anchors := []*x509.Certificate{issuer.Anchor}
	r := wallet.Verify(present(t, issue(t, issuer, map[string]any{"exp": now().Add(25 * time.Hour).Unix()})), anchors)
	_, err := r.CheckStatus(nil, anchors, now())
	assert.ErrorContains(t, err, "names no status list")
}

func TestLimits(t *testing.T) {
	issuer := newIssuer(t, "provider")
	anchors := []*x509.Certificate{issuer.Anchor}
	deep, wide := strings.Repeat("[", 20_000), "["+strings.Repeat("0,", 500_000)+"0]"
	for want, token := range map[string]string{
		"levels":      encode(deep) + ".e30.~",
		"values":      "e30." + encode(wide) + ".~",
		"header":      strings.Repeat("A", 1<<20) + ".e30.~",
		"disclosures": "e30.e30." + strings.Repeat("~", 1<<20),
		"bytes":       strings.Repeat("A", 3<<20),
	} {
		assert.Contains(t, wallet.Verify(wallet.Presentation{Token: token}, anchors).Problem, want, "the problem")
	}

	var chain []string
	inner := map[string]any{}
	for range 100 {
		chain = append(chain, disclosure(t, "inner", inner))
		inner = map[string]any{"_sd": []string{testwallet.Digest(chain[len(chain)-1])}}
	}
	c := issue(t, issuer, map[string]any{"outer": inner})
	c.Disclosures = append(c.Disclosures, chain...)
	assert.Contains(t, wallet.Verify(present(t, c), anchors).Problem, "nested too deeply", "disclosures within disclosures")

	bomb, err := issuer.StatusList("a", now(), make([]byte, 33<<20))
	require.NoError(t, err)
	list, err := wallet.ParseStatusList(bomb, anchors, now())
	require.NoError(t, err)
	_, err = list.Count()
	assert.ErrorContains(t, err, "more than", "a list that inflates too far")
}

func newRequest(issuer *testwallet.Issuer, secret byte) *wallet.Request {
	return &wallet.Request{
		Access:      issuer.Access,
		Secret:      [32]byte{secret},
		ResponseURI: "https://bank.example/response",
		Attributes:  append(wallet.RequiredAttributes(), wallet.Address, wallet.Picture),
		Anchors:     []*x509.Certificate{issuer.Anchor},
	}
}

func TestRequestAndResponse(t *testing.T) {
	issuer := newIssuer(t, "provider")
	request := newRequest(issuer, 1)
	signed, err := request.Sign(now())
	require.NoError(t, err)
	asked, err := testwallet.ReadRequest(signed)
	require.NoError(t, err)
	form, err := asked.Answer(issue(t, issuer, nil), now())
	require.NoError(t, err)
	p, err := newRequest(issuer, 1).Open(form, now())
	require.NoError(t, err, "opening the response on another node")
	assert.Empty(t, wallet.Verify(*p, request.Anchors).Fault, "the fault")
	_, err = newRequest(issuer, 2).Open(form, now())
	assert.ErrorContains(t, err, "not encrypted for this request")
	_, err = request.Open(url.Values{"error": {"access_denied"}}, now())
	assert.ErrorIs(t, err, wallet.ErrDeclined)
}

func FuzzVerify(f *testing.F) {
	issuer := newIssuer(f, "provider")
	f.Add(present(f, issue(f, issuer, nil)).Token, `{"_sd":["a"],"nationalities":[{"...":"b"}],"status":{"status_list":{"idx":1}}}`)
	f.Fuzz(func(t *testing.T, token, claims string) {
		anchors := []*x509.Certificate{issuer.Anchor}
		r := wallet.Verify(wallet.Presentation{Token: token, Attributes: wallet.Attributes(), Received: now()}, anchors)
		assert.NotEmpty(t, r.Fault, "the fault of a presentation for another verifier")

		var visible map[string]any
		if json.Unmarshal([]byte(claims), &visible) == nil { // so that the fuzzer gets past the signatures
			r = wallet.Verify(present(t, issue(t, issuer, visible)), anchors)
			assert.True(t, r.Fault != "" || r.Person.FamilyName != "", "a credential without a fault has a name")
		}
	})
}

func FuzzStatusList(f *testing.F) {
	issuer := newIssuer(f, "provider")
	f.Add("eNo76fITAAPfAgc", 2, int64(3))
	f.Fuzz(func(t *testing.T, packed string, bits int, index int64) {
		token, err := issuer.Sign("statuslist+jwt", map[string]any{"sub": "a", "iat": now().Unix(), "status_list": map[string]any{"bits": bits, "lst": packed}})
		require.NoError(t, err)
		list, err := wallet.ParseStatusList(token, []*x509.Certificate{issuer.Anchor}, now())
		if err != nil {
			return
		}
		if count, err := list.Count(); err == nil {
			_, err = list.Status(index)
			assert.Equal(t, index >= 0 && index < count, err == nil, "whether entry %d of %d is found", index, count)
		}
	})
}

func FuzzResponse(f *testing.F) {
	issuer := newIssuer(f, "provider")
	signed, err := newRequest(issuer, 1).Sign(now())
	require.NoError(f, err)
	asked, err := testwallet.ReadRequest(signed)
	require.NoError(f, err)
	form, err := asked.Encrypt("a~")
	require.NoError(f, err)
	f.Add(form.Get("response"))
	f.Fuzz(func(t *testing.T, response string) {
		_, err := newRequest(issuer, 2).Open(url.Values{"response": {response}}, now())
		assert.Error(t, err, "a response for another request")
	})
}
