package trust

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/country"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/wallet"
	"gatehouse/engine/wallet/testwallet"
)

// Values of Change.Wallet.
const (
	AsIssuer = "issuer" // the anchors of providers of PIDs
	AsStatus = "status" // anchors that sign only status lists
	AsAccess = "access" // the bank's access certificate with its key, and its registration certificate
)

// parseWalletTrust returns what a version says about wallets.
func (c *content) parseWalletTrust() (t measurement.WalletTrust, err error) {
	for _, item := range c.Items {
		if item.Kind != WalletIssuer && item.Kind != WalletStatus && item.Kind != WalletAccess {
			continue
		}
		certificates, err := x509.ParseCertificates(slices.Concat(item.DER...))
		if err != nil {
			return t, fmt.Errorf("item %s: %w", item.ID, err)
		}
		if item.Kind == WalletIssuer {
			t.Issuers = append(t.Issuers, certificates...)
			continue
		}
		if item.Kind == WalletStatus {
			t.StatusAnchors = append(t.StatusAnchors, certificates...)
			continue
		}
		key, err := parseAccessKey(c.accessKey)
		if err != nil {
			return t, fmt.Errorf("item %s: %w", item.ID, err)
		}
		t.Access = &wallet.Access{Key: key, Chain: certificates, Registration: item.Token}
	}
	return t, nil
}

func (e *editor) addForWallets(c Change) error {
	switch {
	case c.Wallet != AsIssuer && c.Wallet != AsStatus && c.Wallet != AsAccess:
		return problem.New(problem.BadValue, "wallet must be %s, %s or %s", AsIssuer, AsStatus, AsAccess).WithField("wallet")
	case c.UIDAI || len(c.Roots) > 0:
		return problem.New(problem.BadValue, "files for wallets have neither a root nor UIDAI's certificates").WithField("wallet")
	case c.Wallet == AsAccess:
		return e.addAccess(c.Files)
	}

	var u unpacker
	for _, f := range c.Files {
		if err := u.add(f, false); err != nil {
			return err
		}
	}
	for _, o := range u.objects {
		if err := e.addWalletAnchor(o.File, c.Wallet); err != nil {
			return err
		}
	}
	return nil
}

func (e *editor) addWalletAnchor(f File, role string) error {
	c, err := x509.ParseCertificate(f.Data)
	if err != nil {
		return refuse(f.Name, "the certificate cannot be read: %v", err)
	}
	specimen, err := testwallet.Specimen()
	switch {
	case err != nil:
		return err
	case specimen.HasKeyOf(c):
		return refuse(f.Name, "everybody has the key of the specimen issuer, so it counts only where specimens are accepted")
	case country.FromWallet(wallet.CountryOf(c)) == "":
		return refuse(f.Name, "the subject %s does not name the issuer's state (C)", c.Subject).WithAdvice("import the provider's own certificate")
	case e.now.After(c.NotAfter):
		return refuse(f.Name, "the certificate has expired on %s", c.NotAfter.Format(time.DateOnly)).WithAdvice("import the current one")
	}

	issuer := walletItem(WalletIssuer, "issuer", []*x509.Certificate{c}, "")
	if role == AsIssuer {
		return e.put(f.Name, issuer)
	}
	if slices.ContainsFunc(e.Items, func(o Item) bool { return o.ID == issuer.ID }) {
		e.Notes = append(e.Notes, fmt.Sprintf("%s can still sign credentials, until you remove %s", clean(f.Name), issuer.ID))
	}
	return e.put(f.Name, walletItem(WalletStatus, "revocation", []*x509.Certificate{c}, ""))
}

// walletItem returns an item whose id changes with its certificates and its token.
func walletItem(kind Kind, prefix string, chain []*x509.Certificate, token string) Item {
	var raw [][]byte
	for _, c := range chain {
		raw = append(raw, c.Raw)
	}
	c := chain[0]
	return Item{
		ID:      newID(prefix, cmp.Or(wallet.CountryOf(c), "xx"), sumOf(append(slices.Concat(raw...), token...))),
		Kind:    kind,
		Name:    c.Subject.String(),
		Country: wallet.CountryOf(c),
		SHA256:  sumOf(c.Raw),
		Issued:  c.NotBefore,
		Expires: c.NotAfter,
		Count:   len(chain),
		DER:     raw,
		Token:   token,
	}
}

// accessFiles collects the parts of an access certificate, however they are spread over files.
type accessFiles struct {
	key          *ecdsa.PrivateKey
	certificates []*x509.Certificate
	registration string
}

// isJWT matches a signed JWT in compact form.
var isJWT = regexp.MustCompile(`^eyJ[\w-]+\.[\w-]+\.[\w-]+$`)

// tokenIn returns the JWT that a file holds, also if a mail has broken it into lines, or "".
func tokenIn(file []byte) string {
	if text := strings.Join(strings.Fields(string(asciiOf(file))), ""); isJWT.MatchString(text) {
		return text
	}
	return ""
}

func (a *accessFiles) add(f File) error {
	const maxSize = 64 << 10 // every request carries the certificates
	if len(f.Data) > maxSize {
		return refuse(f.Name, "it has more than %d bytes", maxSize)
	}
	if token := tokenIn(f.Data); token != "" {
		if header, _ := base64.RawURLEncoding.DecodeString(token[:strings.IndexByte(token, '.')]); bytes.Contains(header, []byte("statuslist+jwt")) {
			return refuse(f.Name, "it is a status list, and no registration certificate").WithAdvice("send it with 'gatehouse trust push'")
		}
		a.registration = token
		return nil
	}

	var parts [][]byte
	for block, rest := pem.Decode(asciiOf(f.Data)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "EC PARAMETERS" {
			parts = append(parts, block.Bytes)
		}
	}
	if parts == nil {
		parts = [][]byte{f.Data}
	}
	for _, der := range parts {
		if c, err := x509.ParseCertificate(der); err == nil {
			a.certificates = append(a.certificates, c)
			continue
		}
		key, err := parseAccessKey(der)
		if err != nil {
			return refuse(f.Name, "it is neither a certificate, nor a JWT, nor an unencrypted key on the curve P-256").
				WithAdvice("wallets need a certificate for a P-256 key; convert a PKCS #12 file or an encrypted key to PEM, as with 'openssl pkcs12 -noenc'")
		}
		a.key = key
	}
	return nil
}

func parseAccessKey(der []byte) (*ecdsa.PrivateKey, error) {
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		parsed, err = x509.ParseECPrivateKey(der)
	}
	key, ok := parsed.(*ecdsa.PrivateKey)
	if err != nil || !ok || key.Curve != elliptic.P256() {
		return nil, errors.New("it has no key on the curve P-256")
	}
	return key, nil
}

// chain returns the certificate of the key and those above it, without the root. It is empty if none has that key.
func (a *accessFiles) chain() (chain []*x509.Certificate) {
	fits := func(c *x509.Certificate) bool { return a.key.PublicKey.Equal(c.PublicKey) }
	for i := slices.IndexFunc(a.certificates, fits); i >= 0; i = slices.IndexFunc(a.certificates, fits) {
		last := a.certificates[i]
		chain = append(chain, last)
		fits = func(c *x509.Certificate) bool {
			isRoot := bytes.Equal(c.RawSubject, c.RawIssuer)
			return bytes.Equal(c.RawSubject, last.RawIssuer) && !isRoot && !slices.Contains(chain, c)
		}
	}
	return chain
}

// addAccess replaces the access certificate.
func (e *editor) addAccess(files []File) (err error) {
	var a accessFiles
	for _, f := range files {
		if err := a.add(f); err != nil {
			return err
		}
	}
	const name = "the access certificate"
	if a.key == nil {
		return refuse(name, "its private key is missing").WithAdvice("import the certificate and its key in one call")
	}
	chain := a.chain()
	switch {
	case len(chain) == 0:
		return refuse(name, "no certificate belongs to the key").WithAdvice("import the certificate and its key in one call")
	case e.now.After(chain[0].NotAfter):
		return refuse(name, "it has expired on %s", chain[0].NotAfter.Format(time.DateOnly))
	}

	item := walletItem(WalletAccess, "access", chain, a.registration)
	if a.registration == "" {
		e.Notes = append(e.Notes, "The access certificate comes without a registration certificate, so a wallet may warn its holder")
	} else {
		item.Name += ", with the registration certificate " + sumOf([]byte(a.registration))[:16]
	}
	if e.accessKey, err = x509.MarshalPKCS8PrivateKey(a.key); err != nil {
		return err
	}
	e.Items = slices.DeleteFunc(e.Items, func(o Item) bool { return o.Kind == WalletAccess })
	return e.put(name, item)
}
