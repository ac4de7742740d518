package appliance

import (
	"fmt"
	"runtime"
	"strings"
)

// supportSettings returns the node's startup settings for the vendor's support: paths and addresses, but no
// file contents. Forwarding addresses cannot contain a password.
func (n *Node) supportSettings() map[string]string {
	return map[string]string{
		"data": n.Data, "listen": n.Listen, "names": strings.Join(n.Names, " "), "certificate": n.Certificate, "seal_file": n.SealFile,
		"hsm_library": n.HSM.Library, "hsm_token": n.HSM.Token, "hsm_pin_file": n.HSM.PINFile,
		"peer": n.Peer, "peer_listen": n.PeerListen, "node_name": n.Name,
		"zone": n.Location.Zone, "site": n.Location.Site, "country": n.Location.Country,
		"queue": fmt.Sprint(n.Queue), "stall": n.Stall.String(), "reserve_bytes": fmt.Sprint(n.Reserve), "workers": fmt.Sprint(n.engine.Workers()),
		"applicant_days": fmt.Sprint(n.Attempts.Keep.Hours() / 24), "applicant_documents": fmt.Sprint(n.Attempts.Documents),
		"accept_specimens": fmt.Sprint(n.AcceptSpecimens), "demo": fmt.Sprint(n.Demo), "fonts_dir": n.FontsDir,
		"forward": strings.Join(n.Forward, " "), "webhook_allow": fmt.Sprint(n.WebhookNetworks),
		"webhook_ca": n.WebhookAuthority, "provider_allow": fmt.Sprint(n.ProviderNetworks),
		"capture": n.Capture.Listen, "capture_url": n.Capture.URL, "capture_certificate": n.Capture.Certificate, "capture_proxy": fmt.Sprint(n.Capture.Proxies),
		"processors": fmt.Sprint(runtime.NumCPU()), "gomaxprocs": fmt.Sprint(runtime.GOMAXPROCS(0)),
	}
}
