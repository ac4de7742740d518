package offline

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/pki"
)

func TestBanksCertificate(t *testing.T) {
	t.Parallel()
	now, files := time.Now(), membership.APIFiles{Data: t.TempDir(), Names: []string{"idv-1.bank.test", "10.0.0.1"}}
	if err := files.Renew(nil, nil, now); err != nil {
		t.Fatal(err)
	}
	text, _, err := RequestCertificate(files.Data, []string{"idv-1.bank.test"})
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	request, err := x509.ParseCertificateRequest(block.Bytes)
	require.NoError(t, err)
	require.NoError(t, request.CheckSignature())
	key, _ := pki.NewKey(rand.Reader)
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "Bank Root"}, NotAfter: now.AddDate(9, 0, 0), IsCA: true,
		BasicConstraintsValid: true}
	root, _ := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	issue := func(change func(*x509.Certificate)) []byte {
		c := &x509.Certificate{SerialNumber: big.NewInt(2), Subject: request.Subject, DNSNames: request.DNSNames, NotAfter: now.AddDate(1, 0, 0)}
		change(c)
		der, _ := x509.CreateCertificate(rand.Reader, c, ca, request.PublicKey, key)
		return der
	}
	good := issue(func(*x509.Certificate) {})
	for why, given := range map[string][][]byte{
		"does not reach a root": {good},
		"for this node's key":   {root},
		"file 2 has no":         {good, text},
		"expired":               {issue(func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Hour) }), root},
		"key usage":             {issue(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }), root},
		"alternative names":     {issue(func(c *x509.Certificate) { c.DNSNames = nil }), root},
	} {
		if _, err := InstallCertificate(files.Data, given, now); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%v, want %q", err, why)
		}
	}
	if _, err := os.Stat(files.Bank()); err == nil {
		t.Fatal("a refused certificate was installed")
	}
	windows := "\ufeff" + strings.ReplaceAll(string(membership.EncodeCertificates(root)), "\n", "\r\n")
	done, err := InstallCertificate(files.Data, [][]byte{[]byte(windows), good}, now)
	require.NoError(t, err)
	require.Contains(t, strings.Join(done.Lacks, " "), "10.0.0.1")
	err = files.Renew(nil, nil, now)
	if own, _ := os.ReadFile(files.Own()); err != nil || !strings.HasSuffix(string(own), string(membership.EncodeCertificates(good, root))) {
		t.Errorf("cert.pem does not verify the node: %v", err)
	}
}
