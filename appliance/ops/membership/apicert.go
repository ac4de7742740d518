package membership

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/cluster/pki"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
)

// ServerName is the common name of the certificates that nodes make, and APIAuthorityName that of their CA.
const ServerName, APIAuthorityName = pki.ServerName, pki.APIAuthorityName

// renewAPIAfter is short, so that a node that stays sealed has nearly all of its certificate's two years left.
const renewAPIAfter = 30 * 24 * time.Hour

// APIFiles are the key and the certificates of a node's API.
type APIFiles struct {
	Data string // the data directory
	// Names are the host names and IP addresses by which clients reach the node, besides the server's own name.
	Names []string
	// Configured is the file of a certificate that the node's settings name. It may be empty.
	Configured string
}

// Key returns the path of the node's key.
func (f APIFiles) Key() string { return filepath.Join(f.Data, "tls", "key.pem") }

// Own returns the path of the certificate that the node makes. A client that trusts this file can verify the node,
// whichever certificate it serves.
func (f APIFiles) Own() string { return filepath.Join(f.Data, "tls", "cert.pem") }

// Bank returns the path of the certificate that the bank's CA has issued for the node's key, if it has.
func (f APIFiles) Bank() string { return filepath.Join(f.Data, "tls", "bank.pem") }

// Renew creates the node's own certificate, or replaces it for the same key if that is due. ca is nil if the cluster has
// none, and k may be sealed. A self-signed certificate is replaced only by one from the CA, because clients pin it.
func (f APIFiles) Renew(ca *command.Authority, k *keys.Store, now time.Time) error {
	key, chain, err := f.load()
	if err != nil {
		return err
	}
	names := slices.Concat([]string{"localhost", "127.0.0.1", "::1"}, f.Names)
	if host, err := os.Hostname(); err == nil {
		names = append(names, host)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	slices.Sort(names)
	names = slices.Compact(names)
	var authority *pki.Authority
	unusable, due := chain == nil, false
	if chain != nil {
		leaf, err := x509.ParseCertificate(chain[0])
		if err != nil || leaf.Subject.CommonName != pki.ServerName { // somebody has put a certificate of their own there
			return err
		}
		if chain = chain[:min(2, len(chain))]; pki.IsSelfSigned(leaf) {
			chain = chain[:1]
		} else {
			unusable = now.After(leaf.NotAfter) // without its CA's key, the node can at least be reached to be unsealed
		}
		due = !bytes.Equal(chain[len(chain)-1], ca.GetCertificate()) || len(pki.MissingNames(leaf, names)) > 0 ||
			now.Before(leaf.NotBefore) || now.Sub(leaf.NotBefore) > renewAPIAfter
	}
	if (due || unusable) && ca.GetKey() != nil {
		// The key-ring may be older than the row for a moment.
		if authority, err = openCA(k, ca.Certificate, ca.Key); err != nil && !errors.Is(err, keys.ErrSealed) && !errors.Is(err, keys.ErrUnknownKey) {
			return err
		}
	}
	if unusable || authority != nil {
		if chain, err = pki.IssueServer(authority, key, names, now, rand.Reader); err != nil {
			return err
		}
	}
	served, _ := readPEM(cmp.Or(f.Configured, f.Bank()), "CERTIFICATE") // the listener reports what is wrong with it
	text := EncodeCertificates(slices.Concat(chain, served)...)
	if old, _ := os.ReadFile(f.Own()); bytes.Equal(old, text) {
		return nil
	}
	return disk.WriteFile(f.Own(), text, 0o644)
}

// load returns the node's key, which it creates if there is none, and the certificates of its file, if that exists.
func (f APIFiles) load() (crypto.Signer, [][]byte, error) {
	if _, err := os.Stat(f.Own()); !errors.Is(err, fs.ErrNotExist) {
		pair, err := tls.LoadX509KeyPair(f.Own(), f.Key())
		key, _ := pair.PrivateKey.(crypto.Signer)
		return key, pair.Certificate, err
	}
	if blocks, err := readPEM(f.Key(), "PRIVATE KEY"); err == nil {
		if key, err := pki.ParseKey(blocks[0]); err == nil {
			return key, nil, nil
		}
	}
	key, err := pki.NewKey(rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err == nil {
		err = disk.MkdirAll(filepath.Dir(f.Key()))
	}
	if err != nil {
		return nil, nil, err
	}
	return key, nil, disk.WriteFile(f.Key(), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600)
}

// EncodeCertificates returns certificates in PEM. It leaves out empty ones.
func EncodeCertificates(all ...[]byte) (text []byte) {
	for _, der := range all {
		if len(der) > 0 {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
		}
	}
	return text
}
