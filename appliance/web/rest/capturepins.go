package rest

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

func (s *Server) GetCapturePins(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(access.Caller) error {
		base, chain, err := s.CaptureEndpoint()
		if err != nil {
			return err
		}
		out := api.CapturePins{Url: base + "/capture"}
		for _, der := range chain {
			cert, err := x509.ParseCertificate(der)
			if err != nil {
				return fmt.Errorf("reading the capture page's certificate chain: %w", err)
			}
			sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
			out.Pins = append(out.Pins, api.CapturePin{Subject: cert.Subject.String(), SpkiSha256: base64.StdEncoding.EncodeToString(sum[:]),
				ExpiresAt: cert.NotAfter.UTC()})
		}
		return writeJSON(w, http.StatusOK, out)
	})
}
