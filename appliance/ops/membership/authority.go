package membership

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"

	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/pki"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// authorityPlace is the keys.FieldLocation of every CA key. The next CA uses it too, so that its key need not be
// resealed on activation.
var authorityPlace = keys.FieldLocation{Table: "meta", Field: "authority_key", Row: "authority", Version: 1}

// newCA creates a CA and seals its key. Error: keys.ErrSealed.
func (s *Service) newCA() (*command.Authority, error) {
	a, err := pki.NewAuthority(s.Cluster, s.Now(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return sealCA(s.Keys, a)
}

func sealCA(k *keys.Store, a *pki.Authority) (*command.Authority, error) {
	key, err := a.Key()
	if err != nil {
		return nil, err
	}
	defer clear(key)
	sealed, err := k.SealField(authorityPlace, key)
	if err != nil {
		return nil, err
	}
	return &command.Authority{Certificate: a.Certificate.Raw, Key: sealed}, nil
}

func (s *Service) createFirstCA(ctx context.Context) error {
	a, err := s.newCA()
	if err != nil {
		return err
	}
	return s.proposeAsNode(ctx, command.Type_SET_AUTHORITY, &command.SetAuthority{Authority: a}, audit.KeyCreate, "authority", s.Cluster)
}

// loadCA returns the cluster's CA, or a *problem.Problem if there is none yet.
func (s *Service) loadCA() (*command.Authority, error) {
	var row *command.Authority
	err := s.view(func(v *state.View) (err error) { row, err = v.CA(); return err })
	switch {
	case errors.Is(err, state.ErrNotFound) && s.Address == "":
		return nil, problem.New(problem.ClusterState, "the node has no peer port: start it with 'gatehouse run --peer HOST:PORT'")
	case errors.Is(err, state.ErrNotFound):
		return nil, problem.New(problem.ClusterState,
			"the active version does not support clusters yet: run 'gatehouse cluster finalise', then restart the node")
	}
	return row, err
}

// issueCertificate signs a certificate request, and returns the certificate and its issuer. Errors:
// state.ErrNotFound, keys.ErrSealed.
func (s *Service) issueCertificate(request []byte, node string) (cert, by *x509.Certificate, err error) {
	var row *command.Authority
	if err := s.view(func(v *state.View) (err error) { row, err = v.CA(); return err }); err != nil {
		return nil, nil, err
	}
	a, err := openCA(s.Keys, row.Certificate, row.Key)
	if err != nil {
		return nil, nil, err
	}
	cert, err = a.Issue(request, s.Cluster, node, s.Now(), rand.Reader)
	return cert, a.Certificate, err
}

// OpenLatestCA opens the newest CA in a row: the next CA, if one is being introduced. Nodes that know the row
// trust both, and may have dropped the older one by the time an absent node returns. Error: keys.ErrSealed.
func OpenLatestCA(k *keys.Store, row *command.Authority) (*pki.Authority, error) {
	if len(row.NextCertificate) > 0 {
		return openCA(k, row.NextCertificate, row.NextKey)
	}
	return openCA(k, row.Certificate, row.Key)
}

func openCA(k *keys.Store, certificate, sealed []byte) (*pki.Authority, error) {
	key, err := k.OpenField(authorityPlace, sealed)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return pki.ParseAuthority(certificate, key)
}

// trustedCAs returns the certificates of the trusted CAs, the active one first. It returns nil for a nil row.
func trustedCAs(row *command.Authority) (all [][]byte) {
	for _, der := range [][]byte{row.GetCertificate(), row.GetNextCertificate(), row.GetEarlier()} {
		if len(der) > 0 {
			all = append(all, der)
		}
	}
	return all
}

// caFingerprint returns the ID by which nodes refer to a CA: the SHA-256 of its certificate, in hex.
func caFingerprint(certificate []byte) string {
	sum := sha256.Sum256(certificate)
	return hex.EncodeToString(sum[:])
}
