package membership_test

import (
	"crypto/rand"
	"encoding/base64"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/membership"
	"gatehouse/store/id"
)

func token() *membership.Token {
	now := time.Now()
	t := &membership.Token{Cluster: id.New(id.Cluster, now, rand.Reader), Invitation: id.New(id.Invitation, now, rand.Reader),
		Secret: make([]byte, 32), Authority: make([]byte, 32),
		Addresses: []string{"10.0.0.1:8444", "[::1]:8444"}, Expires: now.UTC().Truncate(time.Second)}
	rand.Read(t.Secret)
	rand.Read(t.Authority)
	return t
}

func TestParseToken(t *testing.T) {
	want, two := token(), token()
	two.Next, two.Keys = token().Authority, [][]byte{make([]byte, 16), token().Authority[:16]}
	for text, want := range map[string]*membership.Token{want.String(): want, "  " + want.String() + "\n": want, two.String(): two} {
		if got, err := membership.ParseToken(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v, %v, want %+v", got, err, want)
		}
	}
	text := want.String()
	bad := map[string]string{
		"nothing": "", "another form": strings.Replace(text, "ghj1.", "ghj2.", 1), "no prefix": text[5:], "cut off": text[:len(text)-9],
		"not base64": "ghj1.!", "no JSON": "ghj1." + base64.RawURLEncoding.EncodeToString([]byte("x")), "too long": text + strings.Repeat("A", 4096),
	}
	for what, change := range map[string]func(*membership.Token){
		"no cluster":      func(t *membership.Token) { t.Cluster = "" },
		"another id":      func(t *membership.Token) { t.Invitation = t.Cluster },
		"a short secret":  func(t *membership.Token) { t.Secret = t.Secret[:31] },
		"no authority":    func(t *membership.Token) { t.Authority = nil },
		"a cut next one":  func(t *membership.Token) { t.Next = t.Authority[:31] },
		"a key too few":   func(t *membership.Token) { t.Keys = [][]byte{t.Secret[:16]} },
		"a cut key":       func(t *membership.Token) { t.Keys = [][]byte{t.Secret[:16], t.Secret[:15]} },
		"nobody to reach": func(t *membership.Token) { t.Addresses = nil },
	} {
		changed := *want
		change(&changed)
		bad[what] = changed.String()
	}
	for what, text := range bad {
		_, err := membership.ParseToken(text)
		assert.ErrorIs(t, err, membership.ErrToken, what)
	}
}

// A token that parses is valid, and round-trips.
func FuzzParseToken(f *testing.F) {
	f.Add(token().String())
	f.Add("ghj1.")
	f.Add("ghj1." + base64.RawURLEncoding.EncodeToString([]byte(`{"c":1}`)))
	f.Fuzz(func(t *testing.T, text string) {
		got, err := membership.ParseToken(text)
		if err != nil {
			require.Nil(t, got, "ParseToken")
			require.ErrorIs(t, err, membership.ErrToken)
			return
		}
		require.Len(t, got.Secret, 32, "Secret")
		require.NotEmpty(t, got.Addresses, "Addresses")
		again, err := membership.ParseToken(got.String())
		if len(got.String()) > 4096 { // written as JSON it may be longer than what was read
			return
		}
		if err != nil || again.String() != got.String() {
			t.Fatalf("%+v, %v, want %+v", again, err, got)
		}
	})
}
