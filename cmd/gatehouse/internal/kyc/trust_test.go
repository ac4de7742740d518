package kyc

import (
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/api"
)

func TestDescribeTrust(t *testing.T) {
	past, future := time.Date(2020, 1, 2, 0, 0, 0, 0, time.UTC), time.Date(2999, 1, 2, 0, 0, 0, 0, time.UTC)
	s := &api.TrustStore{
		Items: []api.TrustItem{{Id: "csca-de", Kind: "csca", Sha256: "de", ExpiresAt: past}, {Id: "csca-fr", Kind: "csca", Sha256: "fr", ExpiresAt: future},
			{Id: "list-nl", Kind: "master_list", ExpiresAt: past, Stale: true}},
		Cscas:   []api.TrustCertificate{{Sha256: "de", NotAfter: past}},
		Waiting: &api.TrustChange{Added: []api.TrustItem{{Id: "crl-it", Kind: "crl"}}},
	}
	for _, c := range []struct{ got, want string }{
		{describeTrust(s), "2020-01-02, EXPIRED\n"},
		{describeTrust(s), "2999-01-02, KEY DISTRUSTED\n"},
		{describeTrust(s), "+ crl-it"},
		{describeCSCAs(s), "2020-01-02, EXPIRED\n"},
		{describeCSCAs(s), "list-nl is stale since 2020-01-02"},
		{describeCSCAs(&api.TrustStore{Unreadable: new("lost")}), "cannot read the trust store"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%q is missing in:\n%s", c.want, c.got)
		}
	}
	if got := describeTrustChange(s); !strings.Contains(got, "+ crl-it") || strings.Contains(got, "list-nl") {
		t.Errorf("want only the change, got:\n%s", got)
	}
}
